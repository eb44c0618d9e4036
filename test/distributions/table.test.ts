import { expect, test } from 'vitest';
import type { ScenarioResult } from '../../harness/judge/result.ts';
import { SUBJECTS } from './clusters.ts';
import { withRow } from './table.ts';

test('a cluster replaces its own row, with the last attempt of each scenario', () => {
  const probes = [
    { name: 'client', capability: 'api', connection: 'new' },
    { name: 'kubelet', capability: 'node-api' },
  ];
  const outages = [{ probe: 'client', lowerMs: 3_000, upperMs: 3_200 }];
  const scenarios = [
    { verdict: 'inconclusive', superseded: true, probes, outages: [{ probe: 'client', lowerMs: 9_000 }] },
    { verdict: 'fail', causes: [{ name: 'one-cause' }], probes, outages },
    { verdict: 'fail', probes, outages: [] },
    { verdict: 'pass', probes, outages: [] },
    { verdict: 'inconclusive', unavailable: 'no etcd', probes: [], outages: [] },
  ] as unknown as ScenarioResult[];
  const subject = SUBJECTS.find(({ name }) => name === 'RKE2');
  if (!subject) throw new Error('no RKE2');
  const page =
    '| other |\n\n| cluster | old |\n| - | - |\n| k3s, stand-in | kept |\n| RKE2, stand-in | old |\n\nAfter\n';
  const lines = withRow(page, { subject, hasKubeVip: false, scenarios }).split('\n');
  expect([lines[0], ...lines.slice(4)]).toEqual([
    '| other |',
    '| RKE2, stand-in | a stand-in for kube-vip, DaemonSet | 1 pass, 2 fail, 1 unavailable | `one-cause`, unknown | 3.0 s | none | – |',
    '| k3s, stand-in | kept |',
    ...['', 'After', ''],
  ]);
});
