// Faults on programs without a unit or static pod of their own: children, as of k0s, and parts of one process, as of k3s.
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, expect, onTestFinished, test } from 'vitest';
import { FOUND, STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import { fakeLab } from '../../../test/support/hosts/fake-lab.ts';
import { type Workbench, workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import { type ClusterComponent, CLUSTER_PROCESS_NAMES, type Supervisor } from '../../domain/description.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { sleepFor } from '../../util/wait.ts';
import type { Fault, FaultPlan } from '../fault.ts';
import { killProcess } from './kill-process.ts';
import { stopProcess } from './stop-process.ts';

function clusterOf(supervisor: Supervisor, unit: string): DescribedTopology {
  const components = CLUSTER_PROCESS_NAMES.map((program): ClusterComponent => ({
    host: 'cp-1',
    program,
    supervisor,
    unit,
  }));
  const [first, ...others] = STACKED.hosts;
  if (!first) throw new Error('no host');
  const hosts = [{ ...first, isNode: false as const }, ...others];
  return { ...STACKED, hosts, cluster: { ...FOUND, components } };
}
const K0S = clusterOf('parent', 'k0scontroller');
const K3S = clusterOf('systemd', 'k3s');

function planOf(
  topology: DescribedTopology,
  params: FaultPlan['params'],
): FaultPlan & { readonly id: string } {
  return { topology, targets: ['cp-1'], params, id: 'fault-1' };
}

/** A program that starts another one again and again, as k0s does. Only its children can be found. */
function parentIn(bench: Workbench): ChildProcess {
  const parent = spawn('sh', ['-c', 'while :; do sleep 60; echo $? >> endings; done'], {
    stdio: 'ignore',
    cwd: bench.folder,
  });
  onTestFinished(() => {
    parent.kill('SIGKILL');
    spawnSync('sh', ['-c', `pkill -P ${parent.pid}`]);
  });
  bench.program('pgrep', `/usr/bin/pgrep -P ${parent.pid}`);
  bench.program('readlink', 'echo net:[1]');
  bench.program('systemd-run', `shift 2; "$@" > /dev/null 2>&1 & echo $! > ${bench.folder}/loop`);
  bench.program('systemctl', `[ "$1" != stop ] || kill $(cat ${bench.folder}/loop)`);
  return parent;
}

describe('a child that its parent starts again', () => {
  test.each<[string, Fault, FaultPlan['params'], number]>([
    ['killed', killProcess, { process: 'etcd', stays: true }, 137],
    ['stopped', stopProcess, { process: 'etcd' }, 143],
  ])('stays %s until the fault is healed', async (_, fault, params, status) => {
    const bench = workbench();
    const { pid } = parentIn(bench);
    const children = (): string =>
      spawnSync('sh', ['-c', `pgrep -P ${pid}`], { encoding: 'utf8' }).stdout.trim();
    while (children() === '') await sleepFor(20);
    const first = children();
    const [action] = fault.scripts?.(planOf(K0S, params)) ?? [];
    const here = (script = ''): string => script.replaceAll('/run/', `${bench.folder}/`);
    expect(bench.shell(here(action?.inject)).status).toBe(0);
    await sleepFor(1_000);
    expect(children()).not.toBe(first);
    expect(bench.shell(here(action?.undo)).status).toBe(0);
    await sleepFor(500);
    const survivor = children();
    await sleepFor(500);
    expect(survivor).not.toBe('');
    expect(children()).toBe(survivor);
    // Only the first one gets the time for a shutdown.
    expect(readFileSync(`${bench.folder}/endings`, 'utf8')).toMatch(new RegExp(`^${status}\n(137\n)+$`));
  });
});

test('a part of one process takes the others with it', () => {
  const plan = planOf(K3S, { process: 'kube-apiserver', stays: true });
  const down = killProcess.effect(plan).processesDown?.map(({ process }) => process);
  expect(down).toEqual(CLUSTER_PROCESS_NAMES);
  const [action] = killProcess.scripts?.(plan) ?? [];
  // The control group also contains the pods.
  expect(action?.inject).toContain('systemctl show -p MainPID k3s');
  expect(action?.inject).not.toContain('cgroup.procs');
  expect(killProcess.effect(planOf(K0S, plan.params)).processesDown).toHaveLength(1);
});

test('a controller that is no node has no kubelet to fail', async () => {
  const call = { ...planOf(K0S, { process: 'kubelet' }), testbed: fakeLab(K0S), limitMs: 1_000 };
  expect(await killProcess.unavailable?.(call)).toBe(
    'cp-1 is not a node of the cluster, so it runs no kubelet',
  );
  expect(await killProcess.unavailable?.({ ...call, params: { process: 'etcd' } })).toBeUndefined();
});
