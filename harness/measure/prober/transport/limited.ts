// Wraps one attempt of a probe, so that it ends with a result or at its timeout.
import type { Reading } from '../series.ts';
import { leftMs, msSince } from './exchange.ts';

export type Ask = (startNs: bigint) => Promise<Reading>;
export type Settle = (failure?: Pick<Reading, 'failure' | 'detail'>) => void;

/** @param begin starts the attempt, and returns a function that releases its resources */
export function limited(timeoutMs: number, begin: (settle: Settle) => () => void): Ask {
  return (startNs) =>
    new Promise((resolve) => {
      const settle: Settle = (failure) => {
        clearTimeout(timer);
        resolve({ durationMs: msSince(startNs), ...failure });
        end();
      };
      const timer = setTimeout(settle, leftMs(startNs, timeoutMs), { failure: 'timeout' });
      const end = begin(settle);
    });
}
