// The lock of a cluster, on containers that stand for its control-plane hosts.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import {
  ClusterLock,
  type LockRequest,
  requireLock,
  checkClusterInUse,
} from '../../../harness/cluster/lock/cluster-lock.ts';
import { loadTopology } from '../../../harness/config/read-topology.ts';
import { DockerExecHost } from '../../../harness/hosts/docker/docker-exec.ts';
import { readProcessIdentity } from '../../../harness/hosts/processes.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { runLabels } from '../../../harness/lab/providers/containers/labels.ts';
import { fakeLab } from '../../support/hosts/fake-lab.ts';
import { testImages } from './test-images.ts';

const docker = new Docker();
const runId = `test-${randomUUID().slice(0, 8)}`;
const state = mkdtempSync(join(tmpdir(), 'holdfast-lock-'));
const NAMES = ['a', 'b'];
const containerOf = (name: string): Docker.Container => docker.getContainer(`holdfast-${runId}-${name}`);
const hostOf = (name: string): DockerExecHost =>
  new DockerExecHost({ docker, name, address: '127.0.0.1', container: `holdfast-${runId}-${name}` });

function testbedOf(names = NAMES): Testbed {
  const plans = names.map((name, index) => ({
    name,
    address: `127.0.0.${index + 1}`,
    roles: ['master' as const],
  }));
  const lab = fakeLab({ ...loadTopology().topology, name: 'prod', hosts: plans });
  const hosts = new Map(names.map((name) => [name, hostOf(name)]));
  const places = { notes: { host: lab.observer, folder: state }, programs: state };
  return { ...lab, places, host: (name) => hosts.get(name) ?? lab.observer };
}

async function take(what: string, more: Partial<LockRequest> = {}, names = NAMES): Promise<ClusterLock> {
  const lock = await ClusterLock.take(testbedOf(names), { what, ...more });
  onTestFinished(() => lock.release());
  return lock;
}

const onAll = (script: string): Promise<readonly string[]> =>
  Promise.all(NAMES.map(async (name) => (await hostOf(name).run(['sh', '-c', script])).stdout.trim()));
const silentFor = (seconds: number): Promise<unknown> =>
  onAll(`echo $(($(cut -d . -f 1 /proc/uptime) - ${seconds})) > /run/holdfast-lock`);
const holder = async (): Promise<string | undefined> => (await checkClusterInUse(testbedOf()))?.message;

beforeAll(async () => {
  vi.stubEnv('HOLDFAST_STATE_DIR', state);
  const { observer } = await testImages();
  for (const name of NAMES) {
    await docker.createContainer({
      name: `holdfast-${runId}-${name}`,
      Image: observer,
      Entrypoint: ['sleep', '600'],
      Labels: runLabels(runId),
      HostConfig: { Tmpfs: { '/run': '' }, NetworkMode: 'none', Init: true },
    });
    await containerOf(name).start();
  }
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await Promise.all(NAMES.map((name) => containerOf(name).remove({ force: true, v: true })));
  rmSync(state, { recursive: true });
});

test('a second run is refused with the name of the first, also if it knows only one host, and nothing stays', async () => {
  const first = await take('run 1');
  const who = `${userInfo().username}@${hostname()}`;
  await expect(take('run 2', {}, ['b'])).rejects.toThrow(
    new RegExp(
      `^prod is in use by run 1, started by ${who} at \\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d UTC$`,
    ),
  );
  await requireLock(testbedOf(), first.id);
  await first.release();
  expect(await onAll('ls -d /var/lib/holdfast /run/holdfast* 2> /dev/null || true')).toEqual(['', '']);
  expect((await take('run 2')).isHeld).toBe(true);
});

test('of runs that start at once, exactly one gets it', async () => {
  const outcomes = await Promise.allSettled(['1', '2', '3', '4'].map((number) => take(`run ${number}`)));
  expect(outcomes.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
});

test('it outlasts a power cut of all hosts', async () => {
  const first = await take('run 1');
  await silentFor(600);
  await containerOf('a').kill();
  await containerOf('b').kill();
  expect(await first.renew()).toBe(true);
  await containerOf('b').start();
  expect(await holder()).toContain('run 1');
  await containerOf('a').start();
  expect(await first.renew()).toBe(true);
});

test('it is renewed while its run lasts', async () => {
  await take('run 1', { renewalMs: 200 });
  await silentFor(600);
  await expect.poll(holder, { timeout: 30_000 }).toContain('run 1');
});

test('it expires after a minute of silence, and its run then stops', async () => {
  const first = await take('run 1', { renewalMs: 600_000 });
  await silentFor(30);
  expect(await holder()).toContain('run 1');
  await silentFor(60);
  const second = await take('run 2');
  await expect(requireLock(testbedOf(), first.id)).rejects.toThrow('is lost: run 2 by');
  expect([await first.renew(), first.lost.aborted]).toEqual([false, true]);
  await first.release();
  await requireLock(testbedOf(), second.id);
});

test('that of a process that was killed on this machine does not count', async () => {
  const first = await take('run 1');
  const child = spawn('sleep', ['600']);
  const owner = { ...(await readProcessIdentity(child.pid ?? 0)), machine: hostname() };
  writeFileSync(join(state, 'locks', first.id), JSON.stringify(owner));
  expect(await holder()).toContain('run 1');
  child.kill('SIGKILL');
  await once(child, 'exit');
  expect(await holder()).toBeUndefined();
});

test('force takes it, and its run stops even if the lock is free again by then', async () => {
  const first = await take('run 1', { renewalMs: 600_000 });
  const heal = await take('heal', { force: true });
  expect(heal.displaced?.what).toBe('run 1');
  await heal.release();
  await expect(requireLock(testbedOf(), first.id)).rejects.toThrow('another holdfast process has removed it');
  expect(await first.renew()).toBe(false);
});

test('no fault follows if no host can keep it', async () => {
  await onAll('touch /var/lib/holdfast');
  const lock = await take('run 1');
  await expect(lock.requireHeld()).rejects.toThrow(/^cannot lock prod against other runs:\na: .*File exists/);
  await onAll('rm /var/lib/holdfast');
  await lock.requireHeld();
});
