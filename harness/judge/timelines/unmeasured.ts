// Times in which `holdfast watch` could not measure the cluster, for reasons that have nothing to do with it.
import type { MachineAway, Sample } from '../../record/events.ts';
import type { Span } from './span.ts';

export const UNMEASURED = {
  sleep: 'this machine slept, or holdfast was stopped',
  network: 'this machine had no network, or changed it',
  login: 'the API rejected the login (HTTP status 401)',
} as const satisfies Readonly<Record<MachineAway['why'] | 'login', string>>;

export interface Unmeasured extends Span {
  readonly why: keyof typeof UNMEASURED;
}

/** Failed samples shortly before a change of the network belong to it: systems try to save a connection before they give it up. */
const BEFORE_MS = 30_000;
/** Clients notice only after a timeout that a connection ended with the former network. */
const AFTERWARDS_MS = 5_000;

/**
 * From the last good answer of the API before each event to the first one afterwards, in order.
 * @param samples of new connections to the API, in order
 */
export function awayTimes(
  away: readonly MachineAway[],
  samples: readonly Sample[],
  endMs: number,
): readonly Unmeasured[] {
  const good = away.length === 0 ? [] : samples.filter(({ ok }) => ok);
  const times = away.map(({ fromMs, atMs, why }): Unmeasured => {
    const before = good.findLast((sample) => sample.atMs <= atMs);
    const after = good.find((sample) => sample.atMs > atMs);
    const toMs = after?.folded?.fromMs ?? after?.atMs ?? endMs;
    return { fromMs: Math.max(before?.atMs ?? fromMs, fromMs - BEFORE_MS), toMs, why };
  });
  const apart: Unmeasured[] = [];
  for (const time of times.toSorted((one, other) => one.fromMs - other.fromMs)) {
    const last = apart.at(-1);
    if (last && time.fromMs <= last.toMs)
      apart[apart.length - 1] = { ...last, toMs: Math.max(last.toMs, time.toMs) };
    else apart.push(time);
  }
  return apart;
}

/** Whether a sample says nothing about the cluster, because the machine that took it was away. */
export function isAway({ atMs, ok }: Sample, times: readonly Unmeasured[]): boolean {
  return times.some(({ fromMs, toMs }) => atMs > fromMs && atMs < (ok ? toMs : toMs + AFTERWARDS_MS));
}

/** When the API rejected the login of the user. @param samples in order */
export function rejectedTimes(samples: readonly Sample[], endMs: number): readonly Unmeasured[] {
  const changes = samples.filter(
    ({ status }, index) => (status === 401) !== (samples[index - 1]?.status === 401),
  );
  return changes.flatMap(({ atMs, status }, index) =>
    status === 401 ? [{ fromMs: atMs, toMs: changes[index + 1]?.atMs ?? endMs, why: 'login' as const }] : [],
  );
}

/** New credentials reach the prober within this time. */
const RENEWAL_MS = 500;

/** The times of rejections after which the same credentials were accepted, by any apiserver. @param samples in order */
export function wronglyRejected(
  samples: readonly Sample[],
  renewalsMs: readonly number[],
): readonly number[] {
  return [-Infinity, ...renewalsMs].flatMap((fromMs, index) => {
    const same = samples.filter(
      ({ atMs, durationMs }) =>
        atMs > fromMs + RENEWAL_MS && atMs + durationMs < (renewalsMs[index] ?? Infinity),
    );
    // An open watch presents no credentials.
    const acceptedMs =
      same.findLast(({ ok, firstByteMs }) => ok && firstByteMs !== undefined)?.atMs ?? -Infinity;
    return same
      .filter(({ status, atMs, durationMs }) => status === 401 && atMs + durationMs < acceptedMs)
      .map(({ atMs }) => atMs);
  });
}
