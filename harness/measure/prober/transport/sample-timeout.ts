// Wraps one attempt of a probe, so that it ends with a result or at its timeout.
import type { ProbeReading } from '../series.ts';
import { remainingTimeoutMs, msSince } from './exchange.ts';

export type TakeSample = (startNs: bigint) => Promise<ProbeReading>;
export type FinishSample = (failure?: Pick<ProbeReading, 'failure' | 'detail'>) => void;

/** @param begin starts the attempt, and returns a function that releases its resources */
export function samplerWithTimeout(
  timeoutMs: number,
  begin: (settle: FinishSample) => () => void,
): TakeSample {
  return (startNs) =>
    new Promise((resolve) => {
      const settle: FinishSample = (failure) => {
        clearTimeout(timer);
        resolve({ durationMs: msSince(startNs), ...failure });
        end();
      };
      const timer = setTimeout(settle, remainingTimeoutMs(startNs, timeoutMs), { failure: 'timeout' });
      const end = begin(settle);
    });
}
