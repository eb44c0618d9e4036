// holdfast removes and uses up only labs that are its own to remove, and leaves none that blocks the next run.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { stateDirectory } from '../../../harness/hosts/state-directory.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import { remains } from '../../support/clusters/machine-remains.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';

const HOSTS = [{ name: 'cp-1', address: '10.77.0.11', roles: ['master', 'node', 'etcd'] }];
const before = await remains();
const start = (...words: readonly string[]) => startHoldfast(stateDirectory(), ...words);

afterEach(async () => {
  vi.unstubAllEnvs();
  const left = await remains();
  await start('down', '--all', '--force').ended;
  expect(left).toEqual(before);
});

/** Each folder is a project of its own. */
function project(name: string, files: Readonly<Record<string, unknown>>): string {
  const folder = keptFolder(`own-labs/${name}`);
  execFileSync('git', ['init', '--quiet', folder]);
  for (const [file, content] of Object.entries(files))
    writeFileSync(join(folder, file), typeof content === 'string' ? content : stringify(content));
  return folder;
}

const runIn = (folder: string, reports = join(folder, 'reports')) =>
  start('run', 'kill-apiserver', '--topology', join(folder, 'lab.yaml'), '--reports', reports);

test('a full disk gets one error, and leaves no lab', async () => {
  const provision = ['yes an ordinary line | head -n 200000; sleep 60'];
  const folder = project('full', { 'lab.yaml': { hosts: HOSTS, provision }, '.gitignore': 'small' });
  const small = join(folder, 'small');
  mkdirSync(small);
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', small]);
  onTestFinished(() => void execFileSync('umount', [small]));
  const { exitCode, stderr } = await runIn(folder, small).ended;
  expect([exitCode, stderr]).toEqual([4, expect.stringMatching(/^the disk is full, .*\n→ .*\n$/m)]);
  expect(stderr).not.toMatch(/^\s+at /m);
});

test('the next run replaces the lab of a killed build, masks what `with` passes, and believes only a real reboot', async () => {
  vi.stubEnv('DB_LOGIN', 'Made"Up$Word').stubEnv('FORKS', '1').stubEnv('PAUSE', '100');
  const provision = [
    { run: 'echo paused; sleep $PAUSE', with: ['PAUSE'] },
    { run: 'cat login.txt; set -x; : "$DB_LOGIN" cp-1 10.77.0.11', with: ['login.txt', 'DB_LOGIN', 'FORKS'] },
    { hosts: 'all', run: 'reboot; sleep 60' },
    { hosts: 'all', run: 'false\nreboot' },
  ];
  const folder = project('killed', {
    'lab.yaml': { hosts: HOSTS, provision },
    'login.txt': 'MadeUpFileWord88\n',
  });
  const log = (): string => readFileSync(join(folder, 'reports/latest/hosts/provision.log'), 'utf8');
  const { child, ended } = runIn(folder);
  await waitFor('the first command', { timeoutMs: 900_000 }, () =>
    Promise.resolve(log().includes('paused') ? { done: true } : { missing: log() }),
  );
  child.kill('SIGKILL');
  await ended;
  vi.stubEnv('PAUSE', '0');
  const { stderr } = await runIn(folder).ended;
  expect(stderr).toMatch(/whose run has died[^]*provision\[3\] \(false\) on cp-1 failed with exit code 1/);
  expect(log()).toContain("***\n+ : '***' cp-1 10.77.0.11");
  expect(spawnSync('grep', ['-rE', 'MadeUpFile|Up.Word', join(folder, 'reports')]).status).toBe(1);
});

test('neither a drill nor the down of another project takes a kept lab', async () => {
  const faults = [{ fault: 'destroy-host', params: { replaced: true }, target: 'cp-1', repair: ['exit 7'] }];
  const folder = project('kept', {
    'lab.yaml': { hosts: [{ ...HOSTS[0], address: '10.10.102.91' }] },
    'drill.scenario.yaml': { hypothesis: 'The runbook rebuilds the host.', faults },
  });
  const topology = ['--topology', join(folder, 'lab.yaml')];
  const holdfastIn = (cwd: string, ...words: readonly string[]) =>
    spawnSync('node', [join(import.meta.dirname, '../../../bin/holdfast.mjs'), ...words], {
      cwd,
      encoding: 'utf8',
    });
  const { run } = JSON.parse(holdfastIn(folder, 'up', ...topology, '--json').stdout) as { run: string };
  expect(holdfastIn(project('other', {}), 'down').stderr).toContain(
    `kept ${run} (lab), which belongs to ${folder}`,
  );
  expect(holdfastIn(folder, 'run', 'drill.scenario.yaml', ...topology, '--force').stdout).toContain(
    'exit code 7',
  );
  expect(holdfastIn(folder, 'exec', 'cp-1', '--', 'kubectl', 'get', 'nodes').stdout).toMatch(/ Ready /);
  expect(holdfastIn(folder, 'down').stdout).toContain(`removed network holdfast-${run}`);
});
