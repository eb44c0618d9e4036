import { describe, expect, test } from 'vitest';
import { changed } from '../../../test/fixtures/runs/altered.ts';
import { goodRun, HOLDER, MOMENTS, NODES, SUCCESSOR } from '../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../test/fixtures/runs/record-of.ts';
import type { ProcessName } from '../../domain/description.ts';
import type { JournalEvent } from '../../record/events.ts';
import { expectationsFor, type FaultSpan, faultSpans } from './fault-spans.ts';
import type { CapabilityPrediction } from '../../model/prediction.ts';

describe('the span of a fault', () => {
  test('ends when healing starts, which is estimated for older records', () => {
    const spanOf = (events: readonly JournalEvent[]): FaultSpan => {
      const spans = faultSpans(recordOf(events));
      const [span] = 'unknown' in spans ? [] : spans;
      if (!span) throw new Error('no span');
      return span;
    };
    expect(spanOf(goodRun()).untilMs).toBe(MOMENTS.healedMs - 860);
    const older = changed('fault.healed', ({ type, atMs, id, by }) => ({ type, atMs, id, by }));
    expect(spanOf(older).untilMs).toBe(MOMENTS.healedMs - 3_000);
    expect(spanOf(goodRun().filter(({ type }) => type !== 'fault.healed')).untilMs).toBeGreaterThan(97_000);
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
      expect(faultSpans(recordOf(events))).toMatchObject([{ untilMs: fromMs }]);
    },
  );

  test('ends when another fault is injected, and the next span has the effects of both', () => {
    const events = goodRun().flatMap((event): JournalEvent[] => {
      if (event.type === 'fault.prepared') {
        return [event, { ...event, id: 'fault-2', target: NODES[0], effect: { hostsDown: [NODES[0]] } }];
      }
      if (event.type === 'fault.injected') {
        return [event, { ...event, id: 'fault-2', fromMs: 69_000, toMs: 69_040 }];
      }
      return event.type === 'fault.healed' ? [event, { ...event, id: 'fault-2' }] : [event];
    });
    const spans = faultSpans(recordOf(events));
    if ('unknown' in spans) throw new Error(spans.unknown);
    expect(spans.map(({ fromMs, untilMs, effects }) => [fromMs, untilMs, effects.length])).toEqual([
      [64_310, 69_000, 1],
      [69_000, MOMENTS.healedMs - 860, 2],
    ]);
    const writes = spans.map((span) => span.predictions.find(({ capability }) => capability === 'api-write'));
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
  function apiInSecondSpan(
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
    const spans = faultSpans(recordOf([...events.slice(0, -4), ...more, ...events.slice(-4)]));
    if ('unknown' in spans) throw new Error(spans.unknown);
    return spans[1]?.predictions.find(({ capability }) => capability === 'api');
  }

  test('has expectations that allow for remaining effects of the first', () => {
    expect(apiInSecondSpan([])).toMatchObject({
      expected: 'may-fail',
      works: undefined,
      because: expect.stringContaining('an earlier fault may still have an effect') as string,
    });
  });

  test('allows for a VIP that is just returning to the host with the second fault', () => {
    expect(apiInSecondSpan([], { host: HOLDER, process: 'kube-apiserver' })).toMatchObject({
      expected: 'may-fail',
      transitionMs: expect.closeTo(7_879, 0) as number,
    });
  });

  test('has its own expectations if the cluster was steady in between', () => {
    const steady = { type: 'steady', ok: true, findings: [] } as const;
    const between: JournalEvent = { ...steady, atMs: SECOND_MS - 1_000, when: 'between' };
    expect(apiInSecondSpan([between])).toMatchObject({ works: true });
    expect(apiInSecondSpan([{ ...between, ok: false }])?.works).toBeUndefined();
    expect(apiInSecondSpan([{ ...between, atMs: MOMENTS.healedMs - 5_000 }])?.works).toBeUndefined();
  });
});
