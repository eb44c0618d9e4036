// Known errors in the output of a command are repaired once and reported.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { FakeHost } from '../../../../test/support/hosts/fake-host.ts';
import { NO_MANIFESTS } from '../../../../test/support/no-manifests.ts';
import { loadTopology } from '../../../config/read-topology.ts';
import type { Testbed } from '../../../hosts/provider.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import { planV145Install } from '../plan/plan.ts';
import { KnownErrorRepairer } from './repairs.ts';
import { type InstallActionContext, runWithRepairs } from './supervised.ts';

const { topology } = loadTopology('reference');
const MASTER = '10-10-102-91.master';
const NODE = '10-10-103-96.node';

function outputOf(name: string): string {
  return readFileSync(new URL(`../../../../test/fixtures/seed/outputs/${name}.txt`, import.meta.url), 'utf8');
}

interface Setup {
  readonly hosts: ReadonlyMap<string, FakeHost>;
  readonly repairs: KnownErrorRepairer;
  readonly lines: string[];
  readonly run: (row: string, host: string, command: string) => Promise<string>;
}

function setup(lingeringMs?: number, on = topology): Setup {
  const hosts = new Map(on.hosts.map(({ name }) => [name, new FakeHost(name).when(() => true, {})]));
  const host = (name: string): FakeHost => {
    const found = hosts.get(name);
    if (!found) throw new Error(`no host ${name}`);
    return found;
  };
  const lab = { descriptor: { topology: on }, host } as unknown as Testbed;
  const plan = planV145Install({ topology: on, manifests: NO_MANIFESTS });
  const repairs = new KnownErrorRepairer({ lab, plan, ...(lingeringMs !== undefined && { lingeringMs }) });
  const lines: string[] = [];
  const progress = { output: (_: string, line: string) => lines.push(line) } as unknown as ProgressListener;
  const signal = new AbortController().signal;
  return {
    ...{ hosts, repairs, lines },
    run: (row, name, command) => {
      const turn = {
        lab,
        repairs,
        progress,
        row,
        step: row,
        host: name,
        signal,
      } as unknown as InstallActionContext;
      return runWithRepairs({ command, timeoutMs: 5_000 }, host(name), turn);
    },
  };
}

/** Returns the answers in order, then repeats the last one. */
function respondInOrder(
  host: FakeHost | undefined,
  word: string,
  answers: readonly { exitCode?: number; stdout: string }[],
): void {
  let at = 0;
  host?.when(
    (argv) => argv.join(' ').includes(word),
    () => answers[Math.min(at++, answers.length - 1)] ?? {},
  );
}

function commandsOf(host: FakeHost | undefined): readonly string[] {
  return (host?.commands ?? []).map(({ argv }) => (argv[2] ?? '').replace('exec 2>&1\n', ''));
}

test('errors of kubeadm init are repaired on its host, and init runs again', async () => {
  const { hosts, repairs, lines, run } = setup();
  const master = hosts.get(MASTER);
  respondInOrder(master, 'kubeadm init', [
    { exitCode: 1, stdout: outputOf('kubeadm-init-not-empty') },
    { exitCode: 1, stdout: outputOf('kubeadm-init-port-in-use') },
    { stdout: outputOf('kubeadm-init') },
  ]);
  expect(await run('init', MASTER, 'kubeadm init')).toContain('initialised successfully');
  expect(commandsOf(master)).toEqual([
    'kubeadm init',
    'rm -rf /etc/kubernetes',
    'rm -rf /var/lib/etcd',
    'kubeadm init',
    'docker ps -aq --filter ancestor=$(docker images -q gcr.io/google_containers/etcd-amd64) | xargs -r docker rm -f',
    'docker rmi $(docker images -q gcr.io/google_containers/etcd-amd64)',
    'kubeadm init',
  ]);
  expect(repairs.done.map(({ row, host }) => `${row} ${host}`)).toEqual([
    `repair-kubernetes-not-empty ${MASTER}`,
    `repair-etcd-not-empty ${MASTER}`,
    `repair-port-in-use ${MASTER}`,
  ]);
  expect(lines.join('\n')).toContain('applying the repair from chapter 3.3.2');
});

test('an error that persists after its repair is not repaired again, and the command fails', async () => {
  const { hosts, run } = setup();
  respondInOrder(hosts.get(MASTER), 'kubeadm init', [
    { exitCode: 1, stdout: outputOf('kubeadm-init-port-in-use') },
  ]);
  await expect(run('init', MASTER, 'kubeadm init')).rejects.toThrow(
    /the repair from chapter 3\.3\.2 of the design document did not help: Port 2379 is in use/,
  );
  expect(commandsOf(hosts.get(MASTER)).filter((command) => command.startsWith('docker rmi'))).toHaveLength(1);
});

test('if discovery fails, the firewall is stopped once on every host', async () => {
  const { hosts, repairs, run } = setup();
  const output = `${outputOf('kubeadm-join-no-route')}${outputOf('kubeadm-join')}`;
  for (const { name } of topology.hosts)
    respondInOrder(hosts.get(name), 'kubeadm join', [{ stdout: output }]);
  const [one, other] = await Promise.all([
    run('join', NODE, 'kubeadm join'),
    run('join', '10-10-103-97.node', 'kubeadm join'),
  ]);
  expect(one).toBe(output);
  expect(other).toBe(output);
  expect(repairs.done).toHaveLength(1);
  for (const host of hosts.values()) {
    expect(commandsOf(host).filter((command) => command === 'setenforce 0')).toHaveLength(1);
  }
});

test('discovery that still fails long after the repair is an error', async () => {
  const { hosts, run } = setup(0);
  respondInOrder(hosts.get(NODE), 'kubeadm join', [
    { exitCode: 1, stdout: outputOf('kubeadm-join-no-route') },
  ]);
  await expect(run('join', NODE, 'kubeadm join')).rejects.toThrow('did not help: <node/discovery> failed');
});

test('the data of an etcd member is never deleted', async () => {
  const stacked = {
    ...topology,
    hosts: topology.hosts.map((host) =>
      host.name === MASTER ? { ...host, roles: ['master', 'etcd'] as const } : host,
    ),
  };
  const { hosts, run } = setup(undefined, stacked);
  respondInOrder(hosts.get(MASTER), 'kubeadm init', [
    { exitCode: 1, stdout: '\t/var/lib/etcd is not empty\n' },
  ]);
  await expect(run('init', MASTER, 'kubeadm init')).rejects.toThrow(
    'would delete the data of the etcd member',
  );
  expect(commandsOf(hosts.get(MASTER))).toEqual(['kubeadm init']);
});

test('other errors contain the full output of the command', async () => {
  const { hosts, repairs, run } = setup();
  respondInOrder(hosts.get(MASTER), 'kubeadm init', [
    { exitCode: 1, stdout: 'unknown flag: --use-kubernetes-version\n' },
  ]);
  await expect(run('init', MASTER, 'kubeadm init')).rejects.toThrow('unknown flag: --use-kubernetes-version');
  expect(repairs.done).toEqual([]);
});
