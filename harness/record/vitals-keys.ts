// Keys in the vitals of a host that have a special meaning. Older records contain them too, so they must not change.

/** The key whose value tells when the host booted. */
export const VITALS_BOOT_KEY = 'boot';
/** The key whose value is the number of processes that were killed because memory ran out. */
export const VITALS_OOM_KILLS_KEY = 'OOM kills';
/** The word that precedes the start time of a running process. */
export const VITALS_START_TIME_PREFIX = 'since';

/** Whether the value of a unit or process has a start time. Any other value is the state of a systemd unit, such as "failed". */
export function isRunningInVitals(value: string | undefined): boolean {
  return value?.includes(VITALS_START_TIME_PREFIX) === true;
}
