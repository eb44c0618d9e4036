import { expect, test } from 'vitest';
import { loadTopology } from '../../../config/read-topology.ts';
import { clusterCreationSteps } from './order.ts';

test('without workers, no step needs one of theirs', () => {
  const { topology } = loadTopology('single', 'lab');
  const steps = clusterCreationSteps({ ...topology, guard: 'on', dns: 'deployment' });
  const names = steps.map(({ name }) => name);
  expect(names).toContain('all hosts Ready');
  expect(names.filter((name) => /node|workload/.test(name))).toEqual([]);
  expect(steps.flatMap(({ needs }) => needs).filter((name) => !names.includes(name))).toEqual([]);
});

test('kube-vip has the VIP before anything but kubeadm init uses it', () => {
  const steps = clusterCreationSteps(loadTopology('kube-vip', 'lab').topology);
  const names = steps.map(({ name }) => name);
  expect(names.filter((name) => name.includes('keepalived'))).toEqual([]);
  expect(names.filter((name) => name.includes('kube-vip'))).toHaveLength(2);
  for (const [index, { needs }] of steps.entries()) {
    expect(names.slice(0, index)).toEqual(expect.arrayContaining([...needs]));
  }
  const [takeover, ...joins] = steps.filter(({ needs }) => needs.includes('first master initialized'));
  expect(takeover?.name).toBe('kube-vip on the first master');
  expect(joins.map(({ needs }) => needs.at(-1))).toEqual([takeover?.name, takeover?.name]);
});

test('keepalived whose check has no weight starts when the first apiserver answers, and before anything else uses the VIP', () => {
  const { topology } = loadTopology('reference', 'lab');
  const keepalived = { ...topology.keepalived, check: { ...topology.keepalived.check, weight: 0 } };
  const steps = clusterCreationSteps({ ...topology, keepalived });
  const names = steps.map(({ name }) => name);
  for (const [index, { needs }] of steps.entries()) {
    expect(names.slice(0, index)).toEqual(expect.arrayContaining([...needs]));
  }
  const [takeover, ...joins] = steps.filter(({ needs }) => needs.includes('first master initialized'));
  expect(takeover?.name).toBe('keepalived on the first master');
  expect(joins.map(({ needs }) => needs.at(-1))).toEqual([takeover?.name, takeover?.name]);
});
