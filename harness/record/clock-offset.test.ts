// Estimates the offset from simulated exchanges with known offsets, asymmetric delays and drifting clocks.
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  initialClockOffset,
  type ClockExchange,
  type ClockMeasurement,
  offsetContradictionMs,
  refineClockOffset,
  estimateClockOffset,
  offsetMidpointNs,
  type ClockResolution,
  timestampUncertaintyMs,
  offsetUncertaintyMs,
} from './clock-offset.ts';

const EXACT: ClockResolution = { monotonicNs: 1n, wallNs: 1n };

interface Delays {
  readonly requestNs: bigint;
  readonly hostNs: bigint;
  readonly responseNs: bigint;
}

const delayNs = fc.bigInt({ min: 0n, max: 300_000_000n });
const anyDelays: fc.Arbitrary<Delays> = fc.record({
  requestNs: delayNs,
  hostNs: delayNs,
  responseNs: delayNs,
});
/** The host booted up to four months before or after the harness. */
const anyOffsetNs = fc.bigInt({ min: -(10n ** 16n), max: 10n ** 16n });

/** An exchange with a host whose clock is ahead by an offset and has a limited resolution. */
function exchange(
  askedNs: bigint,
  { requestNs, hostNs, responseNs }: Delays,
  offsetNs: bigint,
  resolution = EXACT,
): ClockExchange {
  const read = (ns: bigint): bigint => floored(ns + offsetNs, resolution.monotonicNs);
  const arrivedNs = askedNs + requestNs;
  return {
    askedNs,
    heardNs: arrivedNs + hostNs + responseNs,
    beforeNs: read(arrivedNs),
    afterNs: read(arrivedNs + hostNs),
    wallNs: floored(arrivedNs + hostNs / 2n + WALL_NS, resolution.wallNs),
  };
}

/** The wall clock minus the harness's monotonic clock. */
const WALL_NS = 1_795_000_000n * 1_000_000_000n;

function floored(ns: bigint, stepNs: bigint): bigint {
  const rest = ((ns % stepNs) + stepNs) % stepNs;
  return ns - rest;
}

describe('a clock measurement', () => {
  const resolutions = fc.constantFrom<ClockResolution>(
    EXACT,
    { monotonicNs: 1_000n, wallNs: 1_000n },
    { monotonicNs: 10_000_000n, wallNs: 1n },
    { monotonicNs: 1n, wallNs: 1_000_000n },
  );

  test('contains the real offset for any asymmetry of the delays', async () => {
    await fc.assert(
      fc.property(
        fc.array(anyDelays, { minLength: 1, maxLength: 8 }),
        anyOffsetNs,
        resolutions,
        (delays, offsetNs, resolution) => {
          const exchanges = delays.map((one, index) =>
            exchange(BigInt(index) * 1_000_000_000n, one, offsetNs, resolution),
          );
          const measure = estimateClockOffset(exchanges, resolution);
          expect(measure.leastNs).toBeLessThanOrEqual(offsetNs);
          expect(measure.mostNs).toBeGreaterThanOrEqual(offsetNs);
          const offMs = Math.abs(Number(offsetNs - offsetMidpointNs(measure))) / 1e6;
          expect(offMs).toBeLessThanOrEqual(offsetUncertaintyMs(measure) + 1e-6);
        },
      ),
    );
  });

  test('reports the wall clock within its stated uncertainty', async () => {
    await fc.assert(
      fc.property(anyDelays, anyOffsetNs, resolutions, (delays, offsetNs, resolution) => {
        const measure = estimateClockOffset([exchange(0n, delays, offsetNs, resolution)], resolution);
        const offNs = measure.wallAheadNs - (WALL_NS - offsetNs);
        expect(offNs < 0n ? -offNs : offNs).toBeLessThanOrEqual(measure.wallUncertaintyNs + 1n);
      }),
    );
  });

  test('uses the exchange with the shortest delay, ignoring the time on the host', () => {
    const slow = exchange(0n, { requestNs: 40_000_000n, hostNs: 0n, responseNs: 0n }, 7n);
    const busy = exchange(10n ** 9n, { requestNs: 100_000n, hostNs: 90_000_000n, responseNs: 100_000n }, 7n);
    const measure = estimateClockOffset([slow, busy], EXACT);
    expect(measure.roundTripNs).toBe(200_000n);
    expect(offsetUncertaintyMs(measure)).toBeCloseTo(0.1, 3);
  });

  test('requires at least one exchange', () => {
    expect(() => estimateClockOffset([], EXACT)).toThrow(RangeError);
  });
});

describe('the clock offset during one boot', () => {
  const SECOND_NS = 1_000_000_000n;

  test('stays within its uncertainty while the clock drifts by up to 500 ppm', async () => {
    const step = fc.record({ delays: anyDelays, afterS: fc.integer({ min: 1, max: 30 }) });
    const ppm = fc.integer({ min: -499, max: 499 });
    await fc.assert(
      fc.property(
        fc.array(step, { minLength: 1, maxLength: 12 }),
        ppm,
        anyOffsetNs,
        fc.integer({ min: 0, max: 20 }),
        (steps, rate, firstNs, laterS) => {
          const offsetAt = (ns: bigint): bigint => firstNs + (ns * BigInt(rate)) / 1_000_000n;
          let nowNs = 0n;
          let offset: ReturnType<typeof initialClockOffset> | undefined;
          for (const { delays, afterS } of steps) {
            nowNs += BigInt(afterS) * SECOND_NS;
            // The delays are short, so that drift within one exchange is negligible.
            const short = {
              requestNs: delays.requestNs / 1000n,
              hostNs: 0n,
              responseNs: delays.responseNs / 1000n,
            };
            const measure = estimateClockOffset(
              [exchange(nowNs, short, offsetAt(nowNs + short.requestNs))],
              EXACT,
            );
            offset = offset ? refineClockOffset(offset, measure) : initialClockOffset(measure);
            expect(offset).toBeDefined();
          }
          if (!offset) throw new Error('never measured');
          const atNs = nowNs + BigInt(laterS) * SECOND_NS;
          const offMs = Math.abs(Number(offsetAt(atNs) - offset.offsetNs)) / 1e6;
          expect(offMs).toBeLessThanOrEqual(timestampUncertaintyMs(offset, atNs) + 0.002);
        },
      ),
    );
  });

  test('changes only if a new measurement contradicts it', () => {
    const first = initialClockOffset(measure(0n, 0n, 400_000n));
    const second = refineClockOffset(first, measure(10n * SECOND_NS, 150_000n, 450_000n));
    expect(second?.offsetNs).toBe(200_000n);
    // Both bounds come from the new measurement, because drift could have exceeded the old upper bound.
    expect(second && timestampUncertaintyMs(second, second.atNs)).toBe(0.26);
    const third = refineClockOffset(first, measure(10n * SECOND_NS, 300_000n, 450_000n));
    expect(third?.offsetNs).toBe(375_000n);
  });

  test('is undefined after a clock jump', () => {
    const first = initialClockOffset(measure(0n, 0n, 400_000n));
    expect(refineClockOffset(first, measure(SECOND_NS, 2_000_000n, 2_400_000n))).toBeUndefined();
  });

  test('becomes less certain with the distance from the last measurement', () => {
    const offset = initialClockOffset(measure(0n, 0n, 2_000_000n));
    expect(timestampUncertaintyMs(offset, 0n)).toBe(1.01);
    expect(timestampUncertaintyMs(offset, 60n * SECOND_NS)).toBe(31.01);
    expect(timestampUncertaintyMs(offset, -60n * SECOND_NS)).toBe(31.01);
  });
});

test('offsetContradictionMs is the difference that neither uncertainty nor drift explains', () => {
  const one = { atMs: 0, offsetMs: 100, uncertaintyMs: 2 };
  expect(offsetContradictionMs(one, { atMs: 10_000, offsetMs: 108, uncertaintyMs: 2 })).toBe(0);
  expect(offsetContradictionMs(one, { atMs: 10_000, offsetMs: 150, uncertaintyMs: 2 })).toBe(41);
  expect(offsetContradictionMs(one, { atMs: 10_000, offsetMs: 50, uncertaintyMs: 2 })).toBe(41);
});

function measure(atNs: bigint, leastNs: bigint, mostNs: bigint): ClockMeasurement {
  return { atNs, leastNs, mostNs, roundTripNs: mostNs - leastNs, wallAheadNs: 0n, wallUncertaintyNs: 0n };
}
