// How often holdfast asks, and how long it waits. Both follow from a baseline, unless the user sets them.
import { readableTime } from '../util/text.ts';

export interface Pace {
  /** Of the main series. The others are a fixed multiple of it. */
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** From a request on an open connection to its answer. */
  readonly roundTripMs: number;
  /** The same with a new connection. */
  readonly usualMs: number;
  /** Of emulated machines. */
  readonly slowness?: number | undefined;
}

export type PaceRequest = { readonly [Key in 'intervalMs' | 'timeoutMs']?: number | undefined };

/** For a cluster that is near and fast. */
export const FULL_PACE = { intervalMs: 100, timeoutMs: 1000 } as const;

export function isFullPace({ intervalMs, timeoutMs }: PaceRequest): boolean {
  return intervalMs === FULL_PACE.intervalMs && timeoutMs === FULL_PACE.timeoutMs;
}

export function paceInWords({ intervalMs, timeoutMs, roundTripMs, slowness }: Pace): string {
  const emulated = slowness
    ? `; all times are those of emulation, with the timers of the cluster ${slowness} times as long`
    : '';
  return `round trip ${readableTime(roundTripMs)}, a sample every ${readableTime(intervalMs)}, timeout ${readableTime(timeoutMs)}${emulated}`;
}
