// examples/vitest in an empty project with the packed package and a vitest of its own, and what a timeout and Ctrl-C leave behind there.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { readRun } from '../../../harness/record/journal.ts';
import manifest from '../../../package.json' with { type: 'json' };
import { keptFolder } from '../../support/kept-folder.ts';
import { packPackage } from '../../support/npm-package.ts';
import { remains } from '../../support/clusters/machine-remains.ts';
import { docker, ownImage, provideUserPrograms } from './user-programs.ts';

const CHECKOUT = join(import.meta.dirname, '../../..');
const EXAMPLE = join(CHECKOUT, 'examples/vitest');
const reports = keptFolder('vitest-example');
const project = mkdtempSync(join(tmpdir(), 'holdfast-example-'));
const before = await remains();

/** The first test times out, and the second one waits for Ctrl-C. */
const INTERRUPTED_TESTS = `import { writeFileSync } from 'node:fs';
import { startLab } from 'holdfast';
import { afterAll, test } from 'vitest';

const lab = await startLab();
afterAll(() => lab.stop());
const forever = new Promise(() => undefined);

test('timeout', { timeout: 20_000 }, () =>
  lab.during({ fault: 'kill-process', target: 'standby', params: { process: 'kubelet' } }, () => forever));
test('Ctrl-C', () =>
  lab.during({ fault: 'power-off', target: 'standby' }, () => (writeFileSync('injected', ''), forever)));
`;

/** In a process group of its own, as in a terminal. */
function startVitest(file: string) {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('VITEST')));
  const child = spawn(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', file], {
    cwd: project,
    env,
    detached: true,
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  const signalGroup = (signal: NodeJS.Signals): void => void process.kill(-(child.pid as number), signal);
  onTestFinished(() => void ((child.exitCode ?? child.signalCode) === null && signalGroup('SIGKILL')));
  return { exited: once(child, 'exit'), signalGroup };
}

const latestResult = () => JSON.parse(readFileSync(join(reports, 'latest/result.json'), 'utf8'));

beforeAll(async () => {
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  cpSync(EXAMPLE, project, { recursive: true });
  symlinkSync(reports, join(project, 'reports'));
  await provideUserPrograms(project);
  const packages = [`vitest@${manifest.devDependencies.vitest}`, await packPackage()];
  execFileSync(
    'npm',
    ['install', '--prefer-offline', '--no-audit', '--no-fund', '--ignore-scripts', ...packages],
    { cwd: project },
  );
  // The image of logapi has Node.js, and needs no registry.
  docker(
    'build',
    '--quiet',
    '--tag',
    'example/checkout',
    '--build-arg',
    `BASE=${ownImage('logapi')}`,
    EXAMPLE,
  );
});

afterAll(() => {
  rmSync(project, { recursive: true });
  docker('image', 'rm', 'example/checkout');
});

test('the example has correct types', () => {
  const compilerOptions = { module: 'nodenext', strict: true, noEmit: true, skipLibCheck: true };
  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['shop.test.ts'] }));
  execFileSync(join(CHECKOUT, 'node_modules/typescript/bin/tsc'), ['--project', project], {
    stdio: 'inherit',
  });
});

test('the example passes, and removes its lab', async () => {
  expect(await startVitest('shop.test.ts').exited).toEqual([0, null]);
  expect(latestResult()).toMatchObject({ verdict: 'pass', cleanliness: 'clean' });
  expect(latestResult().scenarios.at(-1)).toMatchObject({
    title: 'no order fails during an update with a control-plane node off',
    about: 'application',
  });
  // The update is measured until its old pods have ended, which is 10 s after the rollout.
  const { events = [] } = readRun(join(reports, 'latest/journal.jsonl')).scenarios[1] ?? {};
  const gone = events.flatMap((one) => (one.type === 'pod' && one.deleted === 'gone' ? one.pod : []));
  expect(new Set(gone.filter((pod) => pod.includes('checkout'))).size).toBe(3);
  expect(await remains()).toEqual(before);
});

test('a timeout and Ctrl-C heal their faults, and the lab is removed after vitest has gone', async () => {
  writeFileSync(join(project, 'interrupted.test.ts'), INTERRUPTED_TESTS);
  const { exited, signalGroup } = startVitest('interrupted.test.ts');
  let hasExited = false;
  void exited.then(() => (hasExited = true));
  await expect
    .poll(() => hasExited || existsSync(join(project, 'injected')), { timeout: 600_000 })
    .toBe(true);
  expect(hasExited).toBe(false);
  signalGroup('SIGINT');
  await exited;
  await expect.poll(() => latestResult().run.finishedAt, { timeout: 180_000, interval: 1_000 }).toBeDefined();
  const { run, scenarios, cleanupFailures } = latestResult();
  expect([run.interrupted, cleanupFailures]).toEqual(['the tests have ended without stop()', undefined]);
  const healed = {
    verdict: 'invalid',
    aborted: expect.any(String),
    faults: [{ healedAtMs: expect.any(Number) }],
  };
  expect(scenarios.at(-1)).toMatchObject({ name: 'during-power-off-standby', ...healed });
  expect(scenarios[0]).toMatchObject({
    title: 'timeout',
    verdict: 'invalid',
    aborted: expect.stringContaining('timed out'),
  });
  // On a slow machine, the timeout may come before the fault.
  for (const fault of scenarios[0].faults)
    expect(fault.healedAtMs).toBeLessThan(scenarios.at(-1).startedAtMs);
  expect(await remains()).toEqual(before);
});
