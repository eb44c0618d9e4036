// Starts a second engine in its own network namespace, and tests start, leases and stop.
import { execFile, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { takeLease } from '../../../harness/hosts/leases.ts';
import { listProcessTree } from '../../../harness/hosts/processes.ts';
import { runLabels } from '../../../harness/lab/providers/containers/labels.ts';
import {
  cgroupArguments,
  type DockerdEnvironment,
} from '../../../harness/lab/providers/engine/engine-daemon.ts';
import { ensureEngine, hasEngineDied, releaseEngine } from '../../../harness/lab/providers/engine/engine.ts';
import { silentProgress } from '../../../harness/util/progress.ts';

const execute = promisify(execFile);

describe('an engine that holdfast starts itself', () => {
  const namespace = `hf-test-${randomUUID().slice(0, 6)}`;
  // `ip netns exec` would mount another /sys, without the cgroups that dockerd needs.
  const inNamespace = ['nsenter', `--net=/run/netns/${namespace}`];
  let folder: string;
  let machine: DockerdEnvironment;
  let daemonPid: number;

  const kernel = async (): Promise<string> => {
    const state: string[] = [];
    for (const command of [
      'iptables-save',
      'ip6tables-save',
      'ip -br link',
      'cat /proc/sys/net/ipv4/ip_forward',
    ]) {
      const { stdout } = await execute('nsenter', [...inNamespace.slice(1), ...command.split(' ')]);
      state.push(...stdout.split('\n').filter((line) => !line.startsWith('#')));
    }
    // Counters change, and tables are listed only after their first use.
    return state.filter((line) => !/^(\*|COMMIT|:\w+ ACCEPT)/.test(line)).join('\n');
  };
  let kernelBefore: string;

  beforeAll(async () => {
    await execute('ip', ['netns', 'add', namespace]);
    await execute('nsenter', [
      ...inNamespace.slice(1),
      'iptables',
      '-A',
      'FORWARD',
      '-s',
      '192.0.2.0/24',
      '-j',
      'DROP',
    ]);
    // If forwarding is off, the engine turns it on and sets the FORWARD policy to DROP.
    await execute('nsenter', [...inNamespace.slice(1), 'sysctl', '-qw', 'net.ipv4.ip_forward=0']);
    folder = await mkdtemp(join(tmpdir(), 'holdfast-engine-'));
    const socketPath = join(folder, 'docker.sock');
    const docker = new Docker({ socketPath });
    machine = {
      stateDirectory: folder,
      find: () =>
        docker.ping().then(
          () => docker,
          () => undefined,
        ),
      commandPrefix: inNamespace,
      daemonArguments: [
        ...['--host', `unix://${socketPath}`, '--pidfile', join(folder, 'docker.pid')],
        ...['--data-root', join(folder, 'data'), '--exec-root', join(folder, 'exec')],
        ...['--storage-driver', 'vfs'],
      ],
    };
    kernelBefore = await kernel();
  });
  afterAll(async () => {
    await releaseEngine(machine);
    await execute('ip', ['netns', 'delete', namespace]);
    // A killed dockerd leaves a bind mount of its data folder.
    await execute('umount', ['--quiet', join(folder, 'data')]).catch(() => undefined);
    await rm(folder, { recursive: true, force: true });
  });

  test('two concurrent requests get the same engine, with a log', async () => {
    const [one, two] = await Promise.all([
      ensureEngine({ progress: silentProgress }, machine),
      ensureEngine({ progress: silentProgress }, machine),
    ]);
    expect((await one.version()).Version).toBe((await two.version()).Version);
    daemonPid = Number(readFileSync(join(folder, 'docker.pid'), 'utf8'));
    expect(readFileSync(join(folder, 'engine', 'dockerd.log'), 'utf8')).toContain('API listen on');
    expect(await kernel()).toContain('docker0');
    expect(await kernel()).toContain(':FORWARD DROP');
  });

  test.skipIf(cgroupArguments().length === 0)('it puts containers into top-level cgroups', () => {
    expect(readFileSync(`/proc/${daemonPid}/cmdline`, 'utf8').split('\0')).toContain('--cgroup-parent=/');
  });

  test.runIf(existsSync('/proc/self/autogroup'))(
    'it has the CPU share of a host, unlike its caller',
    async () => {
      const groupOf = (pid: number): string => readFileSync(`/proc/${pid}/autogroup`, 'utf8');
      for (const pid of await listProcessTree(daemonPid)) expect(groupOf(pid)).toContain('nice -6');
      expect(groupOf(process.pid)).toContain('nice 0');
    },
  );

  test('it keeps running while another holdfast process has a lease', async () => {
    const other = spawn('sleep', ['60']);
    await once(other, 'spawn');
    await takeLease(join(folder, 'engine', 'leases'), other.pid);
    expect(await releaseEngine(machine)).toBe(false);
    other.kill('SIGKILL');
    await once(other, 'exit');
    expect(await machine.find()).toBeDefined();
  });

  test('it keeps running while it has any container', async () => {
    const docker = await ensureEngine({ progress: silentProgress }, machine);
    const empty = await execute('sh', [
      '-c',
      `tar -cf - -T /dev/null | docker -H unix://${folder}/docker.sock import -`,
    ]);
    const image = empty.stdout.trim();
    const container = await docker.createContainer({
      Image: image,
      Cmd: ['none'],
      Labels: { holdfast: 'test' },
    });
    expect(await releaseEngine(machine)).toBe(false);
    await container.remove();
  });

  test('it keeps running while the network of a lab is left', async () => {
    const docker = await ensureEngine({ progress: silentProgress }, machine);
    const network = await docker.createNetwork({ Name: 'left', Internal: true, Labels: runLabels('left') });
    expect(await releaseEngine(machine)).toBe(false);
    await network.remove();
  });

  test('it is left alone by a process that uses another engine', async () => {
    vi.stubEnv('DOCKER_HOST', 'unix:///nowhere.sock');
    onTestFinished(() => void vi.unstubAllEnvs());
    const elsewhere = { ...machine, find: () => Promise.resolve(undefined) };
    expect([await hasEngineDied(elsewhere), await releaseEngine(elsewhere)]).toEqual([false, false]);
    expect(await machine.find()).toBeDefined();
  });

  test('it stops with the last lease and restores the kernel state', async () => {
    expect(await releaseEngine(machine)).toBe(true);
    expect(existsSync(`/proc/${daemonPid}`)).toBe(false);
    expect(await kernel()).toBe(kernelBefore);
    expect(await releaseEngine(machine)).toBe(false);
  });

  test('a killed engine is started again, and its rules go with the new one', async () => {
    await ensureEngine({ progress: silentProgress }, machine);
    expect(await hasEngineDied(machine)).toBe(false);
    const pids = ['docker.pid', 'exec/containerd/containerd.pid']
      .map((file) => join(folder, file))
      .filter((path) => existsSync(path))
      .map((path) => Number(readFileSync(path, 'utf8')));
    process.kill(pids[0] ?? NaN, 'SIGKILL');
    await expect
      .poll(() => pids.filter((pid) => existsSync(`/proc/${pid}`)), { timeout: 30_000 })
      .toEqual([]);
    expect(await hasEngineDied(machine)).toBe(true);
    await ensureEngine({ progress: silentProgress }, machine);
    expect(await releaseEngine(machine)).toBe(true);
    expect(await kernel()).toBe(kernelBefore);
  });

  test('the kernel state is also restored after a killed engine', async () => {
    await ensureEngine({ progress: silentProgress }, machine);
    process.kill(Number(readFileSync(join(folder, 'docker.pid'), 'utf8')), 'SIGKILL');
    expect(await releaseEngine(machine)).toBe(true);
    expect(await kernel()).toBe(kernelBefore);
  });

  test('a failed start is reported with the log and leaves nothing behind', async () => {
    const broken = { ...machine, daemonArguments: [...machine.daemonArguments, '--no-such-option'] };
    await expect(ensureEngine({ progress: silentProgress }, broken)).rejects.toThrow(
      /dockerd could not be started/,
    );
    expect(await kernel()).toBe(kernelBefore);
  });
});
