// The outage of a recorded upgrade with kubeadm, which ended before the new pod of the apiserver was reported.
import { describe, expect, test } from 'vitest';
import { goodRun } from '../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../test/fixtures/runs/record-of.ts';
import { sampleAt } from '../../../test/fixtures/runs/sample-at.ts';
import type { JournalEvent, ProbeDefinition } from '../../record/events.ts';
import { datedClusterChanges, findChangesNearOutage } from './cluster-changes.ts';

const PROBE: ProbeDefinition = {
  ...{ name: 'apiserver-cp-a', kind: 'https', url: 'https://10.0.0.11:6443/readyz', connection: 'reused' },
  ...{ capability: 'apiserver', host: 'cp-a', intervalMs: 1_000, timeoutMs: 1_000 },
};

function upgrade(probes: readonly ProbeDefinition[]): readonly JournalEvent[] {
  const pod = (atMs: number, version: string): JournalEvent => ({
    ...{ type: 'pod', atMs, pod: 'kube-system/kube-apiserver-cp-a', node: 'cp-a' },
    ...{ phase: 'Running', ready: true, version },
  });
  const samples = Array.from({ length: 90 }, (_, second) =>
    sampleAt(second * 1_000, second < 22 || second > 31, 5, PROBE.name),
  );
  return [
    ...goodRun().slice(0, 1),
    {
      type: 'scenario.started',
      atMs: 0,
      scenario: 'watch',
      iteration: 1,
      hypothesis: '',
      checks: [],
      changedByOthers: true,
    },
    { type: 'probes.started', atMs: 0, probes },
    ...[pod(0, 'v1.33.4'), ...(probes.length > 0 ? samples : []), pod(68_080, 'v1.34.3')],
    { type: 'scenario.finished', atMs: 90_000, scenario: 'watch', iteration: 1 },
  ];
}

describe('an upgrade', () => {
  test.each([
    ['begins when the apiserver stopped answering', [PROBE], 22_000],
    ['may have begun a minute before it was reported, if nothing measured the apiserver', [], 8_080],
  ])('%s', (_, probes, fromMs) => {
    const changes = datedClusterChanges(recordOf(upgrade(probes)));
    expect(changes).toMatchObject([{ what: 'version', host: 'cp-a', fromMs, atMs: 68_080 }]);
    expect(findChangesNearOutage({ startMs: 22_200, endMs: 31_300 }, changes)).toEqual({
      when: 'while',
      changes,
    });
  });

  test('does not include an earlier restart', () => {
    const events = upgrade([PROBE]);
    const next = events.findIndex(({ atMs }) => atMs > 40_000);
    const twice = events.toSpliced(next, 0, {
      ...{ type: 'pod', atMs: 40_000, pod: 'kube-system/kube-apiserver-cp-a', node: 'cp-a' },
      ...{ phase: 'Running', ready: true, version: 'v1.33.5' },
    });
    const times = datedClusterChanges(recordOf(twice)).map(({ fromMs, atMs }) => [fromMs, atMs]);
    expect(times).toEqual([
      [22_000, 40_000],
      [68_080, 68_080],
    ]);
  });

  test.each([
    ['before it', 10_000, undefined],
    ['when the host shuts down', 20_000, 'while'],
    ['when the host returns', 75_000, 'shortly after'],
    ['long after it', 85_000, undefined],
  ])('explains an outage %s: at %i ms', (_, startMs, when) => {
    const changes = datedClusterChanges(recordOf(upgrade([PROBE])));
    expect(findChangesNearOutage({ startMs, endMs: startMs + 500 }, changes)?.when).toBe(when);
  });
});
