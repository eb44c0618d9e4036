// Finds the periods in which `holdfast watch` could not measure, for reasons that have nothing to do with the cluster.
import type { LocalMachineInterruption, Sample } from '../../record/events.ts';
import type { Span } from './span.ts';

export const UNMEASURED_REASON_TEXTS = {
  sleep: 'this machine slept, or holdfast was stopped',
  network: 'this machine had no network, or changed it',
  login: 'the API rejected the login (HTTP status 401)',
} as const satisfies Readonly<Record<LocalMachineInterruption['why'] | 'login', string>>;

export interface UnmeasuredPeriod extends Span {
  readonly why: keyof typeof UNMEASURED_REASON_TEXTS;
}

/**
 * Samples that fail up to this long before a network change are attributed to that change, because an operating system tries to keep a
 * connection before it gives up.
 */
const OFFLINE_MARGIN_BEFORE_MS = 30_000;
/**
 * Failures are ignored for this long after the machine is back, because clients notice only after a timeout that their old connections are
 * dead.
 */
const OFFLINE_MARGIN_AFTER_MS = 5_000;

/**
 * Returns the periods in which the machine was asleep or offline, in order. Each period lasts from the last good API answer before the
 * event to the first good answer after it.
 * @param samples the samples of new connections to the API, in order of time
 */
export function findOfflinePeriods(
  away: readonly LocalMachineInterruption[],
  samples: readonly Sample[],
  endMs: number,
): readonly UnmeasuredPeriod[] {
  const good = away.length === 0 ? [] : samples.filter(({ ok }) => ok);
  const times = away.map(({ fromMs, atMs, why }): UnmeasuredPeriod => {
    const before = good.findLast((sample) => sample.atMs <= atMs);
    const after = good.find((sample) => sample.atMs > atMs);
    const toMs = after?.folded?.fromMs ?? after?.atMs ?? endMs;
    return { fromMs: Math.max(before?.atMs ?? fromMs, fromMs - OFFLINE_MARGIN_BEFORE_MS), toMs, why };
  });
  const apart: UnmeasuredPeriod[] = [];
  for (const time of times.toSorted((one, other) => one.fromMs - other.fromMs)) {
    const last = apart.at(-1);
    if (last && time.fromMs <= last.toMs)
      apart[apart.length - 1] = { ...last, toMs: Math.max(last.toMs, time.toMs) };
    else apart.push(time);
  }
  return apart;
}

/** Whether a sample says nothing about the cluster, because the measuring machine was asleep or offline. */
export function wasTakenWhileOffline({ atMs, ok }: Sample, times: readonly UnmeasuredPeriod[]): boolean {
  return times.some(
    ({ fromMs, toMs }) => atMs > fromMs && atMs < (ok ? toMs : toMs + OFFLINE_MARGIN_AFTER_MS),
  );
}

/**
 * Returns the periods in which the API rejected the user's credentials (HTTP 401).
 * @param samples samples in order of time
 */
export function loginRejectedPeriods(samples: readonly Sample[], endMs: number): readonly UnmeasuredPeriod[] {
  const changes = samples.filter(
    ({ status }, index) => (status === 401) !== (samples[index - 1]?.status === 401),
  );
  return changes.flatMap(({ atMs, status }, index) =>
    status === 401 ? [{ fromMs: atMs, toMs: changes[index + 1]?.atMs ?? endMs, why: 'login' as const }] : [],
  );
}

/** New credentials reach the prober within this time. */
const CREDENTIAL_DELIVERY_MS = 500;

/**
 * Returns the times of rejections that an expired login cannot explain, because an apiserver later accepted the same credentials.
 * @param samples samples in order of time
 */
export function wrongRejectionTimesMs(
  samples: readonly Sample[],
  renewalsMs: readonly number[],
): readonly number[] {
  return [-Infinity, ...renewalsMs].flatMap((fromMs, index) => {
    const same = samples.filter(
      ({ atMs, durationMs }) =>
        atMs > fromMs + CREDENTIAL_DELIVERY_MS && atMs + durationMs < (renewalsMs[index] ?? Infinity),
    );
    // An open watch sends no credentials, so only new requests prove that the credentials were accepted.
    const acceptedMs =
      same.findLast(({ ok, firstByteMs }) => ok && firstByteMs !== undefined)?.atMs ?? -Infinity;
    return same
      .filter(({ status, atMs, durationMs }) => status === 401 && atMs + durationMs < acceptedMs)
      .map(({ atMs }) => atMs);
  });
}
