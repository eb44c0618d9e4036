// What a snapshot says of real etcd members on loopback. Each address stands for a host.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { readEtcdMembers } from '../../../harness/cluster/snapshot/etcd.ts';
import { createHostScriptRunner } from '../../../harness/cluster/snapshot/hosts.ts';
import { loadTopology } from '../../../harness/config/read-topology.ts';
import { LocalHost } from '../../../harness/hosts/local-host.ts';
import { runLocal } from '../../../harness/hosts/local.ts';
import { isUnread, describeHealthProblem } from '../../../harness/domain/snapshot.ts';
import { fakeLab } from '../../support/hosts/fake-lab.ts';
import { copyEtcd } from './etcd-program.ts';

const SOON = { timeout: 60_000, interval: 300 };
const NAMES = ['a', 'b', 'c', 'd'];
const folder = mkdtempSync(join(tmpdir(), 'holdfast-etcd-'));
const running = new Map<string, ChildProcess>();

const addressOf = (name: string): string => `127.0.77.${NAMES.indexOf(name) + 1}`;
const peerOf = (name: string): string => `http://${addressOf(name)}:2380`;
const clientOf = (name: string): string => `http://${addressOf(name)}:2379`;

function start(name: string, members: readonly string[], ...more: readonly string[]): void {
  const flags = [
    ...[`--name=${name}`, `--data-dir=${folder}/data/${name}`, '--unsafe-no-fsync'],
    ...[`--listen-client-urls=${clientOf(name)}`, `--advertise-client-urls=${clientOf(name)}`],
    ...[`--listen-peer-urls=${peerOf(name)}`, `--initial-advertise-peer-urls=${peerOf(name)}`],
    `--initial-cluster=${members.map((one) => `${one}=${peerOf(one)}`).join()}`,
    // Otherwise etcd refuses changes of its members in its first five seconds.
    '--strict-reconfig-check=false',
  ];
  running.set(name, spawn(join(folder, 'etcd'), [...flags, ...more], { stdio: 'ignore' }));
}

async function stop(name: string): Promise<void> {
  const etcd = running.get(name);
  running.delete(name);
  if (etcd?.kill('SIGKILL')) await once(etcd, 'exit');
}

async function add(name: string, isLearner = false): Promise<void> {
  const body = JSON.stringify({ peerURLs: [peerOf(name)], isLearner });
  await runLocal(['curl', '-fsS', '--noproxy', '*', `${clientOf('a')}/v3/cluster/member/add`, '-d', body]);
}

/** One line for each member. @param listed the hosts in the topology; a name in capitals is a worker */
async function membersSeenFrom(...listed: readonly string[]): Promise<readonly string[] | string> {
  const hosts = listed.map((name) => ({
    name: `host-${name.toLowerCase()}`,
    address: addressOf(name.toLowerCase()),
    roles: NAMES.includes(name) ? (['master', 'etcd'] as const) : (['node'] as const),
  }));
  const testbed = {
    ...fakeLab({ ...loadTopology().topology, hosts }),
    host: (name: string) => new LocalHost(name, '127.0.0.1'),
  };
  const members = await readEtcdMembers(createHostScriptRunner(testbed, []));
  if (isUnread(members)) return members.unread;
  return members
    .map(({ name, host, isVoter, health }) => {
      const member = `${name}${host ? ` on ${host}` : ''}${isVoter ? '' : ', a learner,'}`;
      return describeHealthProblem(member, health) ?? member;
    })
    .toSorted();
}

const THREE = ['a on host-a', 'b on host-b', 'c on host-c'];

async function startThree(...flags: readonly string[]): Promise<void> {
  for (const name of ['a', 'b', 'c']) start(name, ['a', 'b', 'c'], ...flags);
  await expect.poll(() => membersSeenFrom('a', 'b', 'c'), SOON).toEqual(THREE);
}

beforeAll(async () => void (await copyEtcd(folder)));
afterEach(async () => {
  await Promise.all([...running.keys()].map(stop));
  rmSync(join(folder, 'data'), { recursive: true, force: true });
});
afterAll(() => rmSync(folder, { recursive: true }));

test('a member on a host that is not in the topology: added, started, and down', async () => {
  await startThree();
  await add('d');
  await expect
    .poll(() => membersSeenFrom('a', 'b', 'c'), SOON)
    .toEqual([...THREE, `${peerOf('d')} was added to etcd, but has never started`]);
  start('d', NAMES, '--initial-cluster-state=existing');
  await expect.poll(() => membersSeenFrom('a', 'b', 'c'), SOON).toEqual([...THREE, 'd']);
  expect(await membersSeenFrom('a', 'b', 'c', 'D')).toEqual([...THREE, 'd on host-d']);
  await stop('d');
  await expect.poll(() => membersSeenFrom('a', 'b', 'c'), SOON).toEqual([...THREE, 'd does not answer']);
});

test('a learner has no vote', async () => {
  for (const name of ['a', 'b']) start(name, ['a', 'b']);
  await expect.poll(() => membersSeenFrom('a', 'b'), SOON).toEqual(THREE.slice(0, 2));
  await add('c', true);
  start('c', ['a', 'b', 'c'], '--initial-cluster-state=existing');
  await expect
    .poll(() => membersSeenFrom('a', 'b', 'c'), SOON)
    .toEqual([...THREE.slice(0, 2), expect.stringMatching(/^c on host-c, a learner,/)]);
});

test('a member that has become a cluster of its own is of no use to the others', async () => {
  await startThree();
  await stop('c');
  rmSync(join(folder, 'data/c'), { recursive: true });
  start('c', ['c']);
  await expect
    .poll(() => membersSeenFrom('a', 'b', 'c'), SOON)
    .toEqual([...THREE.slice(0, 2), 'c on host-c does not know all other members']);
});

test('members without a JSON gateway are counted too, and without any answer nothing is', async () => {
  await startThree('--enable-grpc-gateway=false');
  await Promise.all(['a', 'b', 'c'].map(stop));
  expect(await membersSeenFrom('a', 'b')).toBe('host-a does not answer, host-b does not answer');
});
