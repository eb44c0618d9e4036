// Detection of steps of the wall clock.
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { wallClockStepMs } from './noise.ts';

const reading = fc.record({
  wallMs: fc.integer({ min: 0, max: 2_000_000_000_000 }),
  monotonicMs: fc.double({ min: 0, max: 1e9, noNaN: true }),
});

it('steps larger than the resolution of the clock are detected in both directions', async () => {
  await fc.assert(
    fc.property(
      reading,
      fc.double({ min: 0, max: 100_000, noNaN: true }),
      fc.integer({ min: -4_000_000, max: 4_000_000 }).filter((stepMs) => Math.abs(stepMs) > 2),
      (from, windowMs, stepMs) => {
        const to = {
          wallMs: Math.floor(from.wallMs + windowMs + stepMs),
          monotonicMs: from.monotonicMs + windowMs,
        };
        expect(Math.abs(wallClockStepMs(from, to) - stepMs)).toBeLessThanOrEqual(1);
      },
    ),
  );
});

it('rounding to milliseconds is never reported as a step', async () => {
  await fc.assert(
    fc.property(
      fc.double({ min: 0, max: 1e6, noNaN: true }),
      fc.double({ min: 0, max: 1e5, noNaN: true }),
      (startMs, windowMs) => {
        const at = (ms: number) => ({ wallMs: Math.floor(1_700_000_000_000 + ms), monotonicMs: ms });
        expect(wallClockStepMs(at(startMs), at(startMs + windowMs))).toBe(0);
      },
    ),
  );
});
