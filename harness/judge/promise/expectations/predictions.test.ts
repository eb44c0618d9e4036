import { describe, expect, test } from 'vitest';
import { changed } from '../../../../test/fixtures/runs/altered.ts';
import { goodRun, HOLDER, MOMENTS, NODES, SUCCESSOR } from '../../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import type { ProcessName } from '../../../domain/description.ts';
import type { JournalEvent } from '../../../record/events.ts';
import type { CapabilityPrediction } from '../../../model/prediction.ts';
import { faultPhases, expectationsFor } from './predictions.ts';

describe('the phase of a fault', () => {
  test('ends when healing starts, which is estimated for older records', () => {
    const untilMsOf = (events: readonly JournalEvent[]) => faultPhases(recordOf(events))[0]?.untilMs;
    expect(untilMsOf(goodRun())).toBe(MOMENTS.healedMs - 860);
    const older = changed('fault.healed', ({ type, atMs, id, by }) => ({ type, atMs, id, by }));
    expect(untilMsOf(older)).toBe(MOMENTS.healedMs - 3_000);
    expect(untilMsOf(goodRun().filter(({ type }) => type !== 'fault.healed'))).toBeGreaterThan(97_000);
  });

  test.each([false, true])(
    'ends with an attempt to heal that fails; a second one succeeds: %s',
    (isHealed) => {
      const fromMs = MOMENTS.healedMs - 5_000;
      const events = goodRun().flatMap((event): JournalEvent[] => {
        if (event.type !== 'fault.healed') return [event];
        const failed = { id: event.id, fromMs, atMs: fromMs + 1_000, reason: 'timed out' };
        return [{ type: 'healing.failed', ...failed }, ...(isHealed ? [event] : [])];
      });
      expect(faultPhases(recordOf(events))).toMatchObject([{ untilMs: fromMs }]);
    },
  );

  test('ends when another fault is injected, and the next phase has the effects of both', () => {
    const events = goodRun().flatMap((event): JournalEvent[] => {
      if (event.type === 'fault.prepared') {
        return [event, { ...event, id: 'fault-2', target: NODES[0], effect: { hostsDown: [NODES[0]] } }];
      }
      if (event.type === 'fault.injected') {
        return [event, { ...event, id: 'fault-2', fromMs: 69_000, toMs: 69_040 }];
      }
      return event.type === 'fault.healed' ? [event, { ...event, id: 'fault-2' }] : [event];
    });
    const phases = faultPhases(recordOf(events));
    expect(phases.map(({ since, untilMs, inForce }) => [since.fromMs, untilMs, inForce.length])).toEqual([
      [64_310, 69_000, 1],
      [69_000, MOMENTS.healedMs - 860, 2],
    ]);
    const writes = phases.map((phase) =>
      phase.predictions.find(({ capability }) => capability === 'api-write'),
    );
    expect(writes.map((one) => one?.expected)).toEqual(['may-fail', 'must-fail']);
    expect(expectationsFor(recordOf(events))?.find(({ capability }) => capability === 'api')).toEqual({
      capability: 'api',
      expected: 'must-fail',
      reason: `2 etcd members need 2 for quorum; ${NODES[0]} is down, 1 is left.`,
    });
  });
});

test('with several faults in a row, the worst expectation for each capability applies', () => {
  const first = { id: 'fault-0', target: SUCCESSOR };
  const events = goodRun().flatMap((event): JournalEvent[] => {
    if (event.type !== 'fault.prepared') return [event];
    const { atMs } = event;
    const effect = { processesDown: [{ host: SUCCESSOR, process: 'kubelet' as const }] };
    return [
      { ...event, ...first, atMs: atMs - 3_000, effect },
      { type: 'fault.injected', id: 'fault-0', atMs: atMs - 2_900, fromMs: atMs - 2_950, toMs: atMs - 2_940 },
      { type: 'fault.healed', id: 'fault-0', atMs: atMs - 1_000, fromMs: atMs - 1_100, by: 'scenario' },
      { type: 'steady', atMs: atMs - 500, when: 'between', ok: true, findings: [] },
      event,
    ];
  });
  const expectedOf = (some: readonly JournalEvent[]): unknown =>
    expectationsFor(recordOf(some))?.find(({ capability }) => capability === 'api');
  expect(expectedOf(events)).toMatchObject({ expected: 'may-fail' });
  expect(expectedOf(events)).toEqual(expectedOf(goodRun()));
});

describe('a second fault after the first was healed', () => {
  const SECOND_MS = 86_000;
  function apiInSecondPhase(
    more: readonly JournalEvent[],
    down: { readonly host: string; readonly process: ProcessName } = { host: SUCCESSOR, process: 'kubelet' },
  ): CapabilityPrediction | undefined {
    const later = { id: 'fault-2', target: SUCCESSOR };
    const events = goodRun().flatMap((event): JournalEvent[] => {
      if (event.type === 'fault.prepared') {
        return [event, { ...event, ...later, atMs: SECOND_MS - 10, effect: { processesDown: [down] } }];
      }
      if (event.type === 'fault.injected') {
        return [event, { ...event, id: 'fault-2', fromMs: SECOND_MS, toMs: SECOND_MS + 40 }];
      }
      return [event];
    });
    const phases = faultPhases(recordOf([...events.slice(0, -4), ...more, ...events.slice(-4)]));
    return phases[1]?.predictions.find(({ capability }) => capability === 'api');
  }

  test('has expectations that allow for remaining effects of the first', () => {
    expect(apiInSecondPhase([])).toMatchObject({
      expected: 'may-fail',
      works: undefined,
      because: expect.stringContaining('an earlier fault may still have an effect') as string,
    });
  });

  test('allows for a VIP that is just returning to the host with the second fault', () => {
    expect(apiInSecondPhase([], { host: HOLDER, process: 'kube-apiserver' })).toMatchObject({
      expected: 'may-fail',
      transitionMs: expect.closeTo(7_879, 0) as number,
    });
  });

  test('has its own expectations if the cluster was steady in between', () => {
    const steady = { type: 'steady', ok: true, findings: [] } as const;
    const between: JournalEvent = { ...steady, atMs: SECOND_MS - 1_000, when: 'between' };
    expect(apiInSecondPhase([between])).toMatchObject({ works: true });
    expect(apiInSecondPhase([{ ...between, ok: false }])?.works).toBeUndefined();
    expect(apiInSecondPhase([{ ...between, atMs: MOMENTS.healedMs - 5_000 }])?.works).toBeUndefined();
  });
});
