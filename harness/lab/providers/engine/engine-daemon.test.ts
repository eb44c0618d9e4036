import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { expect, onTestFinished, test, vi } from 'vitest';
import { readProcessIdentity } from '../../../hosts/processes.ts';
import {
  cgroupArguments,
  engineStateFolder,
  type DockerdEnvironment,
  hasStartedDockerd,
  stopDockerd,
} from './engine-daemon.ts';
import { releaseEngine } from './engine.ts';

test.each([
  [undefined, ['--cgroup-parent=/']],
  [{ 'log-level': 'warn' }, ['--cgroup-parent=/']],
  [{ 'cgroup-parent': '/limited' }, []],
  [{ 'exec-opts': ['native.cgroupdriver=cgroupfs'] }, []],
])('with the configuration %j, dockerd gets %j', (settings, expected) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-daemon-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'daemon.json');
  if (settings) writeFileSync(file, JSON.stringify(settings));
  expect(cgroupArguments(file)).toEqual(expected);
});

/** With a process in the place of dockerd. The commands that restore the kernel do nothing. */
async function machineWithDaemon(find: DockerdEnvironment['find']): Promise<DockerdEnvironment> {
  const stateDirectory = mkdtempSync(join(tmpdir(), 'holdfast-daemon-'));
  const daemon = spawn('sleep', ['60']);
  vi.stubEnv('DOCKER_HOST', undefined);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    daemon.kill();
    rmSync(stateDirectory, { recursive: true });
  });
  const machine = { stateDirectory, find, commandPrefix: ['true'], daemonArguments: [] };
  const before = { hadBridge: true, ipForward: '0', rules: { iptables: '', ip6tables: '' } };
  mkdirSync(engineStateFolder(machine));
  const state = { process: await readProcessIdentity(daemon.pid ?? NaN), before };
  writeFileSync(join(engineStateFolder(machine), 'daemon.json'), JSON.stringify(state));
  return machine;
}

test('a daemon that ends between the check and the signal is cleaned up', async () => {
  const machine = await machineWithDaemon(() => Promise.resolve(undefined));
  const kill = process.kill.bind(process);
  const spy = vi.spyOn(process, 'kill').mockImplementationOnce((pid) => {
    kill(pid, 'SIGKILL');
    throw Object.assign(new Error('kill ESRCH'), { code: 'ESRCH' });
  });
  onTestFinished(() => spy.mockRestore());
  expect([await stopDockerd(machine), hasStartedDockerd(machine)]).toEqual([true, false]);
});

test('a daemon that ends between its ping and the list of containers is cleaned up', async () => {
  const answers = [
    { listContainers: () => Promise.reject(new Error('socket hang up')) } as unknown as Docker,
  ];
  const machine = await machineWithDaemon(() => Promise.resolve(answers.shift()));
  expect([await releaseEngine(machine), hasStartedDockerd(machine)]).toEqual([true, false]);
});
