// The effect of clock uncertainty on verdicts and measured times.
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { inserted } from '../../../../test/fixtures/runs/altered.ts';
import { clockMeasured, heldTwiceFor, withUncertainty } from '../../../../test/fixtures/runs/clock-runs.ts';
import { goodRun, HOLDER, MOMENTS } from '../../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent, ScenarioRecord } from '../../../record/events.ts';
import { decomposeFailover } from '../../promise/failover/decomposition.ts';
import { certainVipTimelineOf, possibleVipTimelineOf, vipTimelineOf } from '../../timeline/vip-view.ts';
import { clockSteady } from './clock-steady.ts';
import { judgeScenario } from '../../assembly/judge.ts';
import { vipHeldOnce } from './vip-held-once.ts';
import { vipMovedWithinBudget } from './vip-moved-within-budget.ts';

const good = recordOf(goodRun());
const uncertain = recordOf(withUncertainty(goodRun(), 20));

describe('a clock uncertainty of 20 ms', () => {
  test('does not change the verdicts of the good run', () => {
    expect(judgeScenario(uncertain).checks.map(({ name, verdict }) => `${name} ${verdict}`)).toEqual(
      judgeScenario(good).checks.map(({ name, verdict }) => `${name} ${verdict}`),
    );
  });

  test('widens measured durations by the uncertainty of both times', () => {
    const exact = vipMovedWithinBudget.judge(good)?.measured;
    expect(vipMovedWithinBudget.judge(uncertain)?.measured).toEqual({
      lowerMs: (exact?.lowerMs ?? NaN) - 20,
      upperMs: (exact?.upperMs ?? NaN) + 20,
      unit: 'ms',
    });
    const held = recordOf(withUncertainty(heldTwiceFor(700), 20));
    expect(vipHeldOnce.judge(held)).toMatchObject({
      verdict: 'pass',
      measured: { lowerMs: 660, upperMs: 740, unit: 'ms' },
    });
  });

  test('does not widen outages, which are measured with one clock', () => {
    expect(judgeScenario(uncertain).outages).toEqual(judgeScenario(good).outages);
    expect(judgeScenario(uncertain).probes).toEqual(judgeScenario(good).probes);
  });

  test('reduces the VIP times to what is certain', () => {
    const { vip: exact } = judgeScenario(good);
    const { vip } = judgeScenario(uncertain);
    // The injection is timestamped by holdfast's clock, so only the end of this time is uncertain.
    expect(exact.noHolderMs - vip.noHolderMs).toBe(20);
    expect(exact.dualHolderMs).toBe(6);
    expect(vip.dualHolderMs).toBe(0);
    expect((exact.staleArpMs ?? NaN) - (vip.staleArpMs ?? NaN)).toBeGreaterThan(0);
  });

  test('does not widen failover terms between two events of the same clock', () => {
    const sincePreviousByName = (record: ScenarioRecord): Map<string, unknown> =>
      new Map(decomposeFailover(record)?.terms.map(({ name, sincePrevious }) => [name, sincePrevious]));
    const [exact, widened] = [sincePreviousByName(good), sincePreviousByName(uncertain)];
    const names = [...exact.keys()];
    const [arp, entry] = [
      names.find((name) => name.startsWith('gratuitous')),
      names.find((name) => name.startsWith('observer')),
    ];
    expect(widened.get(entry ?? '')).toEqual(exact.get(entry ?? ''));
    expect(widened.get(arp ?? '')).not.toEqual(exact.get(arp ?? ''));
  });
});

test('a record without clock measurements is judged as if all hosts shared one clock', () => {
  expect(certainVipTimelineOf(good)).toEqual(vipTimelineOf(good));
  expect(possibleVipTimelineOf(good)).toEqual(vipTimelineOf(good));
  const shared = inserted(clockMeasured(60_000, { way: 'same kernel', offsetNs: '0', uncertaintyMs: 0 }));
  expect(judgeScenario(recordOf(shared))).toEqual(judgeScenario(good));
});

describe('the clock of a host', () => {
  const judged = (...more: JournalEvent[]): string => clockSteady.judge(recordOf(inserted(...more))).verdict;

  test('may drift, and may change at a reboot', () => {
    expect(judged(clockMeasured(61_000, {}), clockMeasured(70_000, { offsetNs: '86400003000000' }))).toBe(
      'pass',
    );
    expect(
      judged(
        clockMeasured(61_000, {}),
        clockMeasured(MOMENTS.takenBackMs, { boot: '9b1c time:[4026531834] 22', offsetNs: '-5000000000' }),
      ),
    ).toBe('pass');
  });

  test('is compared with its earlier readings, not with other hosts', () => {
    const other = { host: 'another', offsetNs: '1', wallAheadNs: '2' };
    expect(judged(clockMeasured(61_000, {}), clockMeasured(62_000, other), clockMeasured(63_000, {}))).toBe(
      'pass',
    );
  });

  test('is reported when it jumps', () => {
    const events = inserted(clockMeasured(61_000, {}), clockMeasured(70_000, { offsetNs: '86399700000000' }));
    const { explanation } = clockSteady.judge(recordOf(events));
    expect(explanation).toContain(`The monotonic clock of ${HOLDER} jumped by 295 ms`);
  });
});

test('the true time with two VIP holders lies between the certain and the possible time', async () => {
  const third = 'third.master';
  const unsampled = goodRun()
    .filter(({ type }) => type !== 'sample')
    .map((event) => asMaster(event, third));
  const time = fc.integer({ min: MOMENTS.probesStartedMs + 500, max: MOMENTS.faultFromMs - 500 });
  const anyUncertaintyMs = fc.integer({ min: 0, max: 120 });
  const error = fc.double({ min: -1, max: 1, noNaN: true });
  await fc.assert(
    fc.property(
      time,
      time,
      anyUncertaintyMs,
      error,
      error,
      (one, other, uncertaintyMs, gainError, lossError) => {
        const [fromMs, toMs] = [Math.min(one, other), Math.max(one, other)];
        const gainMs = fromMs + gainError * uncertaintyMs;
        // Events of one host keep their order, whatever the error of its clock.
        const lossMs = Math.max(gainMs, toMs + lossError * uncertaintyMs);
        const stamped = (atMs: number, present: boolean): JournalEvent => ({
          type: 'vip.address',
          atMs,
          uncertaintyMs,
          host: third,
          present,
          source: 'event',
        });
        // The two errors may differ, because the clock is measured again in between.
        const events = [stamped(gainMs, true), stamped(lossMs, false)].reduce((earlier, event) => {
          const index = earlier.findIndex(({ atMs }) => atMs > event.atMs);
          return earlier.toSpliced(index, 0, event);
        }, unsampled);
        const record = recordOf(events);
        const baseMs = vipTimelineOf(good).dualHolderMs;
        expect(certainVipTimelineOf(record).dualHolderMs - baseMs).toBeLessThanOrEqual(toMs - fromMs + 1e-6);
        expect(possibleVipTimelineOf(record).dualHolderMs - baseMs).toBeGreaterThanOrEqual(
          toMs - fromMs - 1e-6,
        );
      },
    ),
    { numRuns: 50 },
  );
});

/** Adds a master to the topology, so that its events are counted. */
function asMaster(event: JournalEvent, name: string): JournalEvent {
  if (event.type !== 'run.started') return event;
  const { topology } = event;
  const more = { name, address: '10.10.102.99', roles: ['master' as const], priority: 50 };
  return { ...event, topology: { ...topology, hosts: [...topology.hosts, more] } };
}
