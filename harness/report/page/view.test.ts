import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  rangeBetween,
  formatSignedSeconds,
  panRange,
  axisTickTimes,
  type VisibleTimeRange,
  zoomRange,
} from './view.ts';

const whole: VisibleTimeRange = { fromMs: -10_000, toMs: 60_000 };
const moments = fc.double({ min: whole.fromMs, max: whole.toMs, noNaN: true });

function expectWithin({ fromMs, toMs }: VisibleTimeRange): void {
  expect(fromMs).toBeGreaterThanOrEqual(whole.fromMs - 1e-6);
  expect(toMs).toBeLessThanOrEqual(whole.toMs + 1e-6);
  expect(toMs - fromMs).toBeGreaterThan(199);
}

describe('a view', () => {
  test('stays within the chart when zoomed and moved', async () => {
    const steps = fc.array(
      fc.tuple(fc.constantFrom('zoom', 'move'), fc.double({ min: -4, max: 4, noNaN: true })),
    );
    await fc.assert(
      fc.property(steps, moments, (all, aroundMs) => {
        let view = whole;
        for (const [what, by] of all) {
          view = what === 'zoom' ? zoomRange(view, whole, 2 ** by, aroundMs) : panRange(view, whole, by);
          expectWithin(view);
        }
      }),
    );
  });

  test('between two times contains both, in either order', async () => {
    await fc.assert(
      fc.property(moments, moments, (one, other) => {
        const view = rangeBetween(one, other, whole);
        expectWithin(view);
        expect(view.fromMs).toBeLessThanOrEqual(Math.min(one, other) + 1e-6);
        expect(view.toMs).toBeGreaterThanOrEqual(Math.max(one, other) - 1e-6);
      }),
    );
  });

  test('between equal times is centred on them', () => {
    expect(rangeBetween(5_000, 5_000, whole)).toEqual({ fromMs: 4_900, toMs: 5_100 });
  });

  test('is unchanged after zooming in and out', () => {
    const view = { fromMs: 10_000, toMs: 20_000 };
    expect(zoomRange(zoomRange(view, whole, 0.5), whole, 2)).toEqual(view);
  });
});

test('ticks are round, within the view, and at most as many as requested', () => {
  expect(axisTickTimes({ fromMs: -1_200, toMs: 5_300 }, 8)).toEqual([-1000, 0, 1000, 2000, 3000, 4000, 5000]);
  expect(axisTickTimes({ fromMs: 3_000, toMs: 3_400 }, 5)).toEqual([3000, 3100, 3200, 3300, 3400]);
});

test('a time is shown relative to the fault', () => {
  expect([formatSignedSeconds(3480), formatSignedSeconds(-12_000, 0)]).toEqual(['+3.48 s', '−12 s']);
});
