// The interval and timeout of probes. holdfast derives both from a baseline measurement unless the user sets them.
import { formatRoundedTime } from '../util/text.ts';

export interface ProbePace {
  /** The interval of the main probes. The other probes use a fixed multiple of this interval. */
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** The time from a request to its response, on a connection that is already open. */
  readonly roundTripMs: number;
  /** The usual time from a request to its response, including the opening of a new connection. */
  readonly usualMs: number;
  /** The factor by which the cluster's timers are lengthened. Set only for emulated machines. */
  readonly slowness?: number | undefined;
}

export type RequestedProbePace = { readonly [Key in 'intervalMs' | 'timeoutMs']?: number | undefined };

/** The interval and timeout for a fast cluster with low network latency. */
export const FULL_PROBE_PACE = { intervalMs: 100, timeoutMs: 1000 } as const;

export function isFullProbePace({ intervalMs, timeoutMs }: RequestedProbePace): boolean {
  return intervalMs === FULL_PROBE_PACE.intervalMs && timeoutMs === FULL_PROBE_PACE.timeoutMs;
}

export function describeProbePace({ intervalMs, timeoutMs, roundTripMs, slowness }: ProbePace): string {
  const emulated = slowness
    ? `; all times are those of emulation, with the timers of the cluster ${slowness} times as long`
    : '';
  return `round trip ${formatRoundedTime(roundTripMs)}, a sample every ${formatRoundedTime(intervalMs)}, timeout ${formatRoundedTime(timeoutMs)}${emulated}`;
}
