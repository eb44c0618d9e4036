import { expect, test } from 'vitest';
import { FOUND, STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import type { DiscoveredCluster } from '../../cluster/survey/discover.ts';
import { describeAttachedCluster } from './attach.ts';

const DISCOVERY = {
  topology: { ...STACKED, protect: ['cp-3'], cluster: { ...FOUND, distribution: 'RKE2' } },
  kubernetes: { version: 'v1.34.3' },
  vip: { address: '10.0.0.10', port: 6443, facts: FOUND.vip },
} as unknown as DiscoveredCluster;

test('ten lines say what was found and what is unavailable, then comes a command', () => {
  const lines = describeAttachedCluster(
    DISCOVERY,
    Array.from({ length: 9 }, (_, index) => `Limit ${index + 1}.`),
  );
  expect(lines[0]).toContain(': Kubernetes v1.34.3 (RKE2) on containerd, 3 control-plane nodes');
  expect(lines[4]).toContain('protected: cp-3');
  expect(lines.slice(5, 10)).toEqual([
    'Restrictions:',
    '  - Limit 1.',
    '  - Limit 2.',
    '  - Limit 3.',
    '  - 6 more: see "limits" in the output of --json',
  ]);
  expect(lines.find((line) => line.startsWith('→'))).toMatch(/: holdfast run --cluster \S+ --dry-run$/);
  expect(describeAttachedCluster(DISCOVERY, ['One.', 'Two.', 'Three.', 'Four.'])).toContain('  - Four.');
  expect(describeAttachedCluster(DISCOVERY, [])).not.toContain('Restrictions:');
});

test('an address that kube-vip announces to routers has no holder', () => {
  const balancer = { noticeMs: 30_000, hungMs: 'never' } as const;
  const lineFor = (bgp: 'all' | 'leader'): string | undefined => {
    const facts = { by: 'other', bgp } as const;
    const cluster = { ...FOUND, vip: facts, ...(bgp === 'all' && { balancer }) };
    const topology = { ...STACKED, cluster };
    return describeAttachedCluster({ ...DISCOVERY, topology, vip: { ...DISCOVERY.vip, facts } }, [])[1];
  };
  expect(lineFor('all')).toContain('by kube-vip on every control-plane node (BGP, hold time 30 s)');
  expect(lineFor('leader')).toContain('by kube-vip on the holder of its lease (BGP)');
});
