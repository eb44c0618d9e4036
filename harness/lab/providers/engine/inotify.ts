// Raises the inotify limits of the engine's machine while labs exist, because five systemd hosts exceed the defaults. The original
// values are stored in a label of the lab networks and restored after the last lab.
import type { DockerLabels } from '../containers/labels.ts';

export type InotifyLimits = Readonly<Record<'max_user_instances' | 'max_user_watches', number>>;

const ORIGINAL_LIMITS_LABEL = 'holdfast.inotify';
const INOTIFY_SYSCTL_FOLDER = '/proc/sys/fs/inotify';

const NEEDED_INOTIFY_LIMITS: InotifyLimits = { max_user_instances: 1024, max_user_watches: 524_288 };

export function areInotifyLimitsSufficient(limits: InotifyLimits): boolean {
  return (
    limits.max_user_instances >= NEEDED_INOTIFY_LIMITS.max_user_instances &&
    limits.max_user_watches >= NEEDED_INOTIFY_LIMITS.max_user_watches
  );
}

/** Returns the limits that labs need. A current limit that is already higher is kept. */
export function raisedInotifyLimits(current: InotifyLimits): InotifyLimits {
  const needed = NEEDED_INOTIFY_LIMITS;
  return {
    max_user_instances: Math.max(current.max_user_instances, needed.max_user_instances),
    max_user_watches: Math.max(current.max_user_watches, needed.max_user_watches),
  };
}

/** Returns a shell script that sets the limits. It must run on the Docker Engine's machine. */
export function setInotifyLimitsScript(limits: InotifyLimits, folder = INOTIFY_SYSCTL_FOLDER): string {
  return `echo ${limits.max_user_instances} > ${folder}/max_user_instances
echo ${limits.max_user_watches} > ${folder}/max_user_watches`;
}

/**
 * Returns the label that records the machine's original limits, copied from an existing lab or taken from the current values. No label is
 * needed if the original limits are high enough.
 */
export function originalInotifyLimitsLabel(
  current: InotifyLimits,
  others: readonly DockerLabels[],
): DockerLabels {
  const former = others.map((labels) => labels[ORIGINAL_LIMITS_LABEL]).find((json) => json !== undefined);
  if (former !== undefined) return { [ORIGINAL_LIMITS_LABEL]: former };
  return areInotifyLimitsSufficient(current) ? {} : { [ORIGINAL_LIMITS_LABEL]: JSON.stringify(current) };
}

export function originalInotifyLimits(labels: DockerLabels): InotifyLimits | undefined {
  const json = labels[ORIGINAL_LIMITS_LABEL];
  return json === undefined ? undefined : (JSON.parse(json) as InotifyLimits);
}
