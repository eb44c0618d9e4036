import { expect, test } from 'vitest';
import { TOPOLOGY } from '../../../test/fixtures/runs/good-run-plan.ts';
import { HOLDER, MASTERS, NODES, SUCCESSOR } from '../../../test/fixtures/runs/good-run.ts';
import { FAULTS } from '../../faults/index.ts';
import { failureSubject } from '../../report/reporters/overview/failure-names.ts';
import { mergeSimilarFaults, failureLabel, type FaultOnHosts, classifyFault } from './fault-labels.ts';

function loss(kind: string, hosts: readonly string[], params = {}): FaultOnHosts {
  return classifyFault({ kind, target: hosts.join(), params }, TOPOLOGY, [HOLDER]);
}

const [WORKER] = NODES;
const APISERVER = { process: 'kube-apiserver' };

test.each(FAULTS)('fault $name has a short label, with and without parameters', (fault) => {
  const defaults = Object.entries(fault.parameters ?? {}).map(([name, { default: value, values }]) => {
    return [name, value ?? values?.[0] ?? 'etcd'] as const;
  });
  const text = failureLabel([loss(fault.name, [WORKER], Object.fromEntries(defaults))]);
  expect(text).toMatch(/^(Worker|etcd member|etcd|Admission webhook): .{1,32}$/);
  expect(text, 'its id is no label').not.toMatch(/: \w+-\w+(-\w+)?$/);
  expect(failureSubject([{ label: text }] as never, TOPOLOGY), 'a headline can name it').not.toContain('“');
  expect(failureLabel([loss(fault.name, [WORKER])])).not.toMatch(/undefined|\(\)/);
});

test.each([
  ['Worker: power off', [loss('power-off', [WORKER])]],
  ['VIP holder: power off', [loss('power-off', [HOLDER])]],
  ['Standby: power off', [loss('power-off', [SUCCESSOR])]],
  ['All workers: power off', [loss('power-off', NODES)]],
  ['2 control-plane nodes: power off', [loss('power-off', MASTERS.slice(1))]],
  ['All hosts: power off', [loss('power-off', [...MASTERS, ...NODES])]],
  ['2 hosts: power off', [loss('power-off', [HOLDER, WORKER])]],
  ['VIP holder: apiserver crashes', [loss('kill-process', [HOLDER], APISERVER)]],
  ['Standby: apiserver killed', [loss('kill-process', [SUCCESSOR], { ...APISERVER, stays: true })]],
  ['Control-plane node: kubelet hangs', [loss('pause-process', [HOLDER], { process: 'kubelet' })]],
  ['etcd member: stopped', [loss('stop-process', [WORKER], { process: 'etcd' })]],
  ['Worker: my-fault', [loss('my-fault', [WORKER])]],
  ['VIP holder: drain, reboot', [loss('drain', [HOLDER]), loss('reboot', [HOLDER])]],
  ['VIP holder: upgrade', [loss('drain', [HOLDER]), loss('kubelet-upgrade', [HOLDER])]],
  ['VIP holder: drain + Standby: reboot', [loss('drain', [HOLDER]), loss('reboot', [SUCCESSOR])]],
  ['2 control-plane nodes: reboot', [loss('reboot', [HOLDER]), loss('reboot', [SUCCESSOR])]],
])('%s', (label, losses) => {
  expect(failureLabel(mergeSimilarFaults(losses))).toBe(label);
});
