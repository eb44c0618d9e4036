import { describe, expect, test } from 'vitest';
import { isBetween } from '../../../../test/fixtures/runs/altered.ts';
import { FOUND } from '../../../../test/fixtures/runs/found-topology.ts';
import { goodRun } from '../../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import type { ClusterTimers } from '../../../domain/description.ts';
import { eventsOfType, injectedFaults } from '../../timeline/scenario-view.ts';
import {
  compareScheduling,
  compareVipHolders,
  type ExpectationResult,
  type ComparedPhase,
} from './comparison-of-states.ts';
import type { CapabilityPrediction } from '../../../model/prediction.ts';

const SPAN: ComparedPhase = {
  since: { fromMs: 64_310, toMs: 64_352 },
  untilMs: 95_000,
  fault: injectedFaults(recordOf(goodRun()))[0],
  predictions: [],
};

describe('leases', () => {
  const record = recordOf(goodRun());
  const renewed = { works: true, transitionMs: 23_800 };

  test('pass if renewed, fail if not, and are inconclusive if the cluster was not watched', () => {
    expect(compareScheduling(record, predictionOf(renewed), { ...SPAN, untilMs: 99_000 }).verdict).toBe(
      'pass',
    );
    const notRenewed = recordOf(goodRun().filter((event) => event.type !== 'lease' || event.atMs < 65_000));
    expect(compareScheduling(notRenewed, predictionOf(renewed), { ...SPAN, untilMs: 99_000 })).toMatchObject({
      verdict: 'fail',
      text: expect.stringContaining('The lease kube-controller-manager was not renewed') as string,
    });
    const unmonitored = recordOf(
      goodRun().filter(
        (event) =>
          (event.type !== 'lease' && event.type !== 'cluster.watch') ||
          event.atMs < 65_000 ||
          (event.type === 'cluster.watch' && event.change === 'closed'),
      ),
    );
    expect(compareScheduling(unmonitored, predictionOf(renewed), { ...SPAN, untilMs: 99_000 }).verdict).toBe(
      'inconclusive',
    );
  });

  test('may be renewed as rarely as the cluster is configured, and are not judged if that is unknown', () => {
    const every26s = goodRun().filter(
      (event) => event.type !== 'lease' || event.atMs < 65_000 || isBetween(event, 80_000, 84_000),
    );
    const verdictWith = (timers?: ClusterTimers): ExpectationResult['verdict'] => {
      const run = recordOf(every26s);
      const topology = { ...run.run.topology, cluster: { ...FOUND, ...(timers && { timers }) } };
      const span = { ...SPAN, untilMs: 99_000 };
      const works = predictionOf({ works: true, transitionMs: 1_000 });
      return compareScheduling({ ...run, run: { ...run.run, topology } }, works, span).verdict;
    };
    expect(verdictWith()).toBe('fail');
    expect(verdictWith({ leaseRenewDeadline: { value: 26_000, from: 'cp-1' } })).toBe('pass');
    expect(verdictWith({})).toBeUndefined();
  });

  test('pass if one is still renewed while scheduling must fail, unless writes must fail too', () => {
    const [first] = eventsOfType(record.events, 'lease');
    const events = record.events.filter(
      (one) => one.type !== 'lease' || one.lease !== first?.lease || one.atMs < SPAN.since.fromMs,
    );
    const lost = predictionOf({ works: false, transitionMs: 1_000 });
    expect(compareScheduling({ ...record, events }, lost, SPAN).verdict).toBe('pass');
    const withoutWrites = { ...SPAN, predictions: [{ ...lost, capability: 'api-write' as const }] };
    expect(compareScheduling({ ...record, events }, lost, withoutWrites).verdict).toBe('fail');
  });

  test('fail if they are renewed although writes must fail', () => {
    const { verdict } = compareScheduling(record, predictionOf({ works: false, transitionMs: 1_000 }), SPAN);
    expect(verdict).toBe('fail');
    const early = { ...SPAN, untilMs: 79_000 };
    expect(
      compareScheduling(record, predictionOf({ works: false, transitionMs: 1_000 }), early).verdict,
    ).toBe('pass');
  });

  test('are not judged if no renewal was due or they were not watched', () => {
    expect(
      compareScheduling(record, predictionOf(renewed), { ...SPAN, untilMs: 74_000 }).verdict,
    ).toBeUndefined();
    const withoutLeases = recordOf(goodRun().filter(({ type }) => type !== 'lease'));
    expect(compareScheduling(withoutLeases, predictionOf(renewed), SPAN).verdict).toBeUndefined();
  });
});

describe('the VIP', () => {
  const record = recordOf(goodRun());
  const works = { ...SPAN, untilMs: 74_000 };
  const transitionMs = 3_879;

  test('fails with exactly one holder if two or none are expected', () => {
    const two = { ...predictionOf({ works: false, transitionMs }), capability: 'vip-unique' };
    expect(compareVipHolders(record, two, works)).toMatchObject({
      verdict: 'fail',
      text: expect.stringContaining('Two hosts held the VIP for only 0 ms of 5.8 s') as string,
    });
    const none = { ...predictionOf({ works: false, transitionMs }), capability: 'vip' };
    expect(compareVipHolders(record, none, works).verdict).toBe('fail');
    const one = { ...predictionOf({ works: true, transitionMs }), capability: 'vip' };
    expect(compareVipHolders(record, one, works).verdict).toBe('pass');
  });
});

function predictionOf(change: Partial<CapabilityPrediction>): CapabilityPrediction {
  return {
    capability: 'any',
    expected: 'may-fail',
    because: 'why',
    works: true,
    transitionMs: 0,
    ...change,
  };
}
