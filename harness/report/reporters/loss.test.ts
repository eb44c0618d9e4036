import { expect, test } from 'vitest';
import { HOLDER, MASTERS, NODES, SUCCESSOR } from '../../../fixtures/runs/good-run.ts';
import { TOPOLOGY } from '../../../fixtures/runs/good-run-plan.ts';
import { FAULTS } from '../../faults/index.ts';
import { type Loss, lossInWords, lossOf, onSameHosts } from './loss.ts';

function loss(kind: string, hosts: readonly string[], params = {}): Loss {
  return lossOf({ kind, target: hosts.join(), params }, TOPOLOGY, [HOLDER]);
}

test.each(FAULTS)('fault $name has a name that people read, with and without parameters', (fault) => {
  const defaults = Object.entries(fault.parameters ?? {}).map(([name, { default: value, values }]) => {
    return [name, value ?? values?.[0] ?? 'etcd'] as const;
  });
  const text = lossInWords([loss(fault.name, [NODES[0]], Object.fromEntries(defaults))]);
  expect(text).toMatch(/ (a worker|an etcd member|of etcd|webhook)$/);
  expect(text).not.toContain(`${fault.name} on`);
  expect(lossInWords([loss(fault.name, [NODES[0]])])).not.toMatch(/undefined|\(\)/);
});

test('the hosts are named by their role, and by how many of them were tried', () => {
  const [one, other] = NODES;
  expect(lossInWords([loss('power-off', [one])])).toBe('the loss of a worker');
  expect(lossInWords([loss('power-off', [one]), loss('power-off', [one])])).toBe('the loss of a worker');
  expect(lossInWords([loss('power-off', [one]), loss('power-off', [other])])).toBe(
    'the loss of either worker',
  );
  expect(lossInWords(MASTERS.map((host) => loss('power-off', [host])))).toBe(
    'the loss of any control-plane node',
  );
  expect(lossInWords([loss('power-off', [one, other])])).toBe('the loss of both workers');
  expect(lossInWords([loss('power-off', MASTERS)])).toBe('the loss of all control-plane nodes');
  expect(lossInWords([loss('power-off', MASTERS.slice(1))])).toBe('the loss of 2 control-plane nodes');
  expect(lossInWords([loss('power-off', [...MASTERS, ...NODES])])).toBe('the loss of all hosts');
  expect(lossInWords([loss('power-off', [HOLDER, one])])).toBe('the loss of 2 hosts');
});

test('a process is named, and the holder of the VIP if the VIP depends on it', () => {
  const process = 'kube-apiserver';
  expect(lossInWords([loss('kill-process', [HOLDER], { process })])).toBe(
    'a crash of kube-apiserver on the VIP holder',
  );
  expect(lossInWords([loss('kill-process', [SUCCESSOR], { process, stays: true })])).toBe(
    'the loss of kube-apiserver on a control-plane node',
  );
  expect(lossInWords([loss('pause-process', [HOLDER], { process: 'kubelet' })])).toBe(
    'a hang of kubelet on a control-plane node',
  );
  expect(lossInWords([loss('stop-process', [NODES[0]], { process: 'etcd' })])).toBe(
    'the loss of an etcd member',
  );
});

test('a fault of the user is named by its kind', () => {
  expect(lossInWords([loss('my-fault', [NODES[0]])])).toBe('my-fault on a worker');
});

test('faults on the same host are one loss', () => {
  const both = onSameHosts([loss('drain', [HOLDER]), loss('reboot', [HOLDER])]);
  expect(lossInWords(both)).toBe('a drain and a reboot of a control-plane node');
  expect(onSameHosts([loss('drain', [HOLDER]), loss('reboot', [SUCCESSOR])])).toHaveLength(2);
});
