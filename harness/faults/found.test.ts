// Faults on attached clusters: the scripts that hosts run, and the reasons for unavailable faults.
import { spawnSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { BALANCED, FOUND, STACKED } from '../../test/fixtures/runs/found-topology.ts';
import { TOPOLOGY } from '../../test/fixtures/runs/good-run-plan.ts';
import { fakeLab } from '../../test/support/hosts/fake-lab.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import { leaveCluster } from './api/leave-cluster.ts';
import { etcdDataLost } from './etcd/etcd-data-lost.ts';
import type { Fault, FaultCall, FaultParams, HostFaultScripts } from './fault.ts';
import { freeze } from './machine/freeze.ts';
import { dropVrrp } from './network/drop-vrrp.ts';
import { interfaceDown } from './network/interface-down.ts';
import { resolveFaultParams } from './parameters.ts';
import { crashLoop } from './process/crash-loop.ts';
import { killProcess } from './process/kill-process.ts';
import { pauseProcess } from './process/pause-process.ts';
import { stopProcess } from './process/stop-process.ts';

const OF_PROCESSES = [killProcess, stopProcess, pauseProcess, crashLoop];
const DOCKER: DescribedTopology = { ...STACKED, cluster: { ...FOUND, runtime: 'docker' } };

function planOf(fault: Fault, topology: DescribedTopology, given: FaultParams, target = 'cp-1') {
  return { topology, targets: [target], params: resolveFaultParams(fault, given), id: 'fault-1' };
}

function actionOf(fault: Fault, topology: DescribedTopology, given: FaultParams): HostFaultScripts {
  const target = topology.hosts[0]?.name ?? '';
  const [action] = fault.scripts?.(planOf(fault, topology, given, target)) ?? [];
  if (!action) throw new Error(`${fault.name} has no action`);
  return action;
}

async function refusal(
  fault: Fault,
  topology: DescribedTopology,
  given: FaultParams = {},
  lab = fakeLab(topology),
): Promise<string | undefined> {
  const call: FaultCall = { ...planOf(fault, topology, given), testbed: lab, limitMs: 1_000 };
  return fault.unavailable?.(call);
}

describe('scripts have valid syntax', () => {
  const processes = ['etcd', 'keepalived', 'containerd', 'kubelet', 'kube-apiserver'];
  test.each(
    OF_PROCESSES.flatMap((fault) => processes.map((process) => [fault.name, process, fault] as const)),
  )('%s of %s', (_, process, fault) => {
    for (const topology of [STACKED, DOCKER, TOPOLOGY]) {
      for (const stays of fault === killProcess ? [true, false] : [undefined]) {
        const given = { process, ...(stays !== undefined && { stays }) };
        const { ready = '', inject, undo } = actionOf(fault, topology, given);
        for (const script of [ready, inject, undo]) {
          const { stderr, status } = spawnSync('sh', ['-n'], { input: script, encoding: 'utf8' });
          expect([status, stderr, script]).toEqual([0, '', script]);
        }
      }
    }
  });
});

describe('a process', () => {
  test.each(['etcd', 'keepalived'])('%s as a static pod is stopped through its manifest', (process) => {
    const { inject, undo } = actionOf(stopProcess, STACKED, { process });
    expect(inject).toContain('mv "$manifest"');
    expect(inject).not.toContain('systemctl');
    expect(undo).toContain('/.holdfast-fault-1" "$manifest"');
    expect(undo).not.toContain('systemctl');
  });

  test.each(['etcd', 'keepalived'])('%s in a lab is stopped through its unit', (process) => {
    const { inject, undo } = actionOf(stopProcess, TOPOLOGY, { process });
    expect(inject).toContain(`systemctl stop ${process}`);
    expect(undo).toContain(`systemctl start --no-block ${process}`);
  });

  test('named containerd stands for the actual container runtime', () => {
    expect(actionOf(stopProcess, DOCKER, { process: 'containerd' }).inject).toContain(
      'systemctl stop docker',
    );
    expect(actionOf(stopProcess, TOPOLOGY, { process: 'containerd' }).inject).toContain(
      'systemctl stop containerd',
    );
    const { impaired } = stopProcess.effect(planOf(stopProcess, DOCKER, { process: 'containerd' }));
    expect(impaired).toEqual([{ host: 'cp-1', by: expect.stringContaining('docker') as string }]);
    expect(stopProcess.effect(planOf(stopProcess, STACKED, { process: 'containerd' }))).not.toHaveProperty(
      'impaired',
    );
  });

  test.each(OF_PROCESSES.map((fault) => [fault.name, fault] as const))(
    '%s is unavailable for keepalived on clusters without it',
    async (_, fault) => {
      expect(await refusal(fault, BALANCED, { process: 'keepalived' })).toContain(
        'keepalived does not manage the VIP',
      );
      expect(await refusal(fault, STACKED, { process: 'keepalived' })).toBeUndefined();
      expect(await refusal(fault, BALANCED, { process: 'etcd' })).toBeUndefined();
    },
  );
});

describe('a fault is unavailable', () => {
  test('if it deletes the data of an attached etcd', async () => {
    expect(await refusal(etcdDataLost, STACKED)).toContain('holdfast did not build this cluster');
    const bySystemd: DescribedTopology = { ...STACKED, cluster: { ...FOUND, components: [] } };
    expect(await refusal(etcdDataLost, bySystemd)).toContain('holdfast did not build this cluster');
  });

  test('if it removes credentials that kubelet keeps elsewhere', async () => {
    const call = (stdout: string): Promise<string | undefined> => {
      const lab = fakeLab(STACKED);
      lab.host('worker-1').when('sh -c', { stdout });
      const plan = planOf(leaveCluster, STACKED, {}, 'worker-1');
      return (
        leaveCluster.unavailable?.({ ...plan, testbed: lab, limitMs: 1_000 }) ?? Promise.resolve(undefined)
      );
    };
    expect(await call('/etc/kubernetes/kubelet.conf\n')).toBe('worker-1 has no /etc/kubernetes/kubelet.conf');
    expect(await call('')).toBeUndefined();
  });

  test('if it drops VRRP and keepalived or a program for the evidence is missing', async () => {
    expect(await refusal(dropVrrp, BALANCED)).toContain('keepalived does not manage the VIP');
    const lab = fakeLab(STACKED);
    lab.observer.when('sh -c', { stdout: 'captures nothing: it is not asked as root\n' });
    lab.host('cp-1').when('sh -c', { stdout: 'has no tcpdump\nhas no socat\n' });
    expect(await refusal(dropVrrp, STACKED, {}, lab)).toBe(
      'observer captures nothing: it is not asked as root; cp-1 has no tcpdump, has no socat',
    );
  });
});

test('interface-down stops keepalived only on clusters that have it', () => {
  const stoppedBy = (topology: DescribedTopology): unknown =>
    interfaceDown.effect(planOf(interfaceDown, topology, {})).processesDown;
  expect(stoppedBy(STACKED)).toEqual([{ host: 'cp-1', process: 'keepalived', how: 'stopped' }]);
  expect(stoppedBy(BALANCED)).toEqual([]);
});

test('a frozen control-plane node is checked at the detected API port', async () => {
  const lab = fakeLab(STACKED);
  lab.observer.when('curl', { exitCode: 28, stdout: '000', stderr: '* Connected to 10.10.102.91' });
  const evidence = await freeze.evidence({ ...planOf(freeze, STACKED, {}), testbed: lab, limitMs: 1_000 });
  expect(evidence.at(-1)).toMatchObject({ holds: true });
  expect(lab.observer.commands.at(-1)?.argv.at(-1)).toBe('https://10.10.102.91:8443/livez');
});
