// The commands of the GitHub Action, with the package of this checkout. As on GitHub's runners, an unprivileged user runs them, and
// becomes root with sudo. --dry-run leaves out the cluster, and GitHub's own actions are not tested.
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { imageSpecs } from '../../../harness/lab/images/catalogue.ts';
import { planImages, plannedImage } from '../../../harness/lab/images/plan.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { ensureProgram } from '../../support/debian-packages.ts';
import { installPackage } from '../../support/npm-package.ts';
import {
  bash,
  CHECKOUT,
  expectPruned,
  finishRun,
  type Inputs,
  LATEST,
  OLDER,
  withInputs,
} from './ci-services.ts';

const USER = 'holdfast-ci-test';
const SUDOERS = `/etc/sudoers.d/${USER}`;
const AS_USER = ['setpriv', `--reuid=${USER}`, `--regid=${USER}`, '--init-groups'];
const folder = mkdtempSync(join(tmpdir(), 'holdfast-action-'));
const action = parse(readFileSync(join(CHECKOUT, 'action.yml'), 'utf8')) as {
  readonly inputs: Inputs;
  readonly runs: {
    readonly steps: readonly {
      readonly id?: string;
      readonly run?: string;
      readonly env?: Record<string, string>;
    }[];
  };
};
const installed = await installPackage();

beforeAll(async () => {
  await ensureProgram('sudo');
  execFileSync('useradd', ['--home-dir', join(folder, 'home'), '--create-home', USER]);
  writeFileSync(SUDOERS, `${USER} ALL=(ALL) NOPASSWD:SETENV: ALL\n`, { mode: 0o440 });
  chmodSync(folder, 0o755);
  chmodSync(installed, 0o755);
});
afterAll(() => {
  rmSync(SUDOERS, { force: true });
  execFileSync('userdel', [USER]);
  for (const path of [folder, installed]) rmSync(path, { recursive: true, force: true });
});

function outputsIn(cwd: string): Readonly<Record<string, string>> {
  const lines = readFileSync(join(cwd, 'temp/output'), 'utf8').split('\n');
  return Object.fromEntries(lines.map((line) => line.split('=', 2) as [string, string]));
}

/** Runs the steps up to the gate, which is the last one with a script. */
async function runSteps(cwd: string, chosen: Readonly<Record<string, string>>): Promise<readonly string[]> {
  const temp = join(cwd, 'temp');
  mkdirSync(temp, { recursive: true });
  writeFileSync(join(temp, 'output'), '');
  const { tag } = plannedImage(await planImages(imageSpecs(DEFAULT_PROFILE)), 'pause');
  execFileSync('docker', ['save', '--output', join(temp, 'holdfast-images.tar'), tag]);
  execFileSync('chown', ['--recursive', USER, cwd]);
  const fill = (text: string): string =>
    withInputs(
      text,
      /\$\{\{ (?:inputs|runner|github\.event\.pull_request\.\w+|steps\.\w+\.outputs)\.([\w-]+) \}\}/g,
      action.inputs,
      {
        'cache-matched-key': '',
        sha: '',
        ...chosen,
        ...outputsIn(cwd),
        temp,
      },
    );
  const said: string[] = [];
  for (const { id, run, env = {} } of action.runs.steps) {
    // test/no-lab/programs/watch.test.ts and test/no-lab/programs/lint-in-ci.test.ts
    if (run === undefined || id === 'watch' || id === 'lint') continue;
    const ended = bash(
      run,
      cwd,
      {
        HOME: join(folder, 'home'),
        GITHUB_ACTION_PATH: join(installed, 'node_modules/holdfast'),
        GITHUB_OUTPUT: join(temp, 'output'),
        GITHUB_PATH: join(temp, 'path'),
        RUNNER_TEMP: temp,
        ...Object.fromEntries(Object.entries(env).map(([name, text]) => [name, fill(text)])),
      },
      AS_USER,
    );
    expect(ended.code, ended.said).toBe(0);
    said.push(ended.said);
    // As root, like `holdfast run`.
    if (ended.said.includes('dry run on')) finishRun(cwd, LATEST);
  }
  expect(outputsIn(cwd)['report']).toBe('holdfast-reports/latest');
  return said;
}

test('its first run passes', async () => {
  const cwd = join(folder, 'first');
  const kubernetes = DEFAULT_PROFILE.kubernetesVersion;
  const said = await runSteps(cwd, { kubernetes, arguments: `--dry-run --limit "api outage 5s"` });
  expect(said.at(-1)).toContain('no earlier runs to compare with');
});

test('later steps of the job have holdfast on their PATH', () => {
  const cwd = join(folder, 'first');
  const PATH = `${readFileSync(join(cwd, 'temp/path'), 'utf8').trim()}:${process.env.PATH ?? ''}`;
  expect(bash('holdfast --version', cwd, { PATH, HOME: join(folder, 'home') }, AS_USER).said).toMatch(
    /^\d+\.\d+/,
  );
});

test('the images are cached again only when they change, also if no input names the release', async () => {
  const cwd = join(folder, 'cache');
  const savedKey = async (restored: string): Promise<string | undefined> => {
    await runSteps(cwd, { kubernetes: '', arguments: '--dry-run', 'cache-matched-key': restored });
    return outputsIn(cwd)['key'];
  };
  const first = (await savedKey('')) ?? '';
  expect(first).toMatch(/^holdfast-images\/\/\w{8}\/\w{16}$/);
  expect(await savedKey(first)).toBeUndefined();
  const { tag } = plannedImage(await planImages(imageSpecs(DEFAULT_PROFILE)), 'pause');
  const disk = 'holdfast/saved-host:of-the-test';
  execFileSync('docker', ['tag', tag, disk]);
  onTestFinished(() => void execFileSync('docker', ['rmi', disk]));
  execFileSync('docker', ['tag', tag, 'holdfast/your-host:of-the-test']);
  onTestFinished(() => void execFileSync('docker', ['rmi', 'holdfast/your-host:of-the-test']));
  expect(await savedKey(first), 'images that may have secrets').toBeUndefined();
  const list = join(cwd, 'holdfast-reports', LATEST, 'hosts/saved-disks.txt');
  mkdirSync(dirname(list));
  writeFileSync(list, `${disk}\n`);
  expect(await savedKey(first)).toSatisfy((key) => key !== undefined && key !== first);
  rmSync(list);
  execFileSync('docker', ['tag', tag, 'holdfast/another:release']);
  onTestFinished(() => void execFileSync('docker', ['rmi', 'holdfast/another:release']));
  expect(await savedKey(first)).toSatisfy((key) => key !== undefined && key !== first);
});

test('the downloads are cached again only when a large file has changed', async () => {
  const cwd = join(folder, 'downloads');
  const savedKey = async (file: string, bytes: number, restored = ''): Promise<string | undefined> => {
    mkdirSync(join(cwd, 'temp/holdfast-downloads'), { recursive: true });
    writeFileSync(join(cwd, 'temp/holdfast-downloads', file), Buffer.alloc(bytes));
    await runSteps(cwd, { kubernetes: '', arguments: '--dry-run', 'cache-matched-key': restored });
    return outputsIn(cwd)['downloads-key'];
  };
  const first = await savedKey('package', 2e6);
  expect(first).toMatch(/^holdfast-downloads\/\w{8}\/\w{16}$/);
  expect(await savedKey('index', 100, first)).toBeUndefined();
  expect(await savedKey('image', 2e6, first)).toSatisfy((key) => key !== undefined && key !== first);
});

test('later runs keep the last 31 results, and the first run as a reference', async () => {
  const cwd = join(folder, 'later');
  const ids = Array.from({ length: 35 }, (_, night) => `20200101-020000-${1000 + night}`);
  for (const id of ids) finishRun(cwd, id);
  finishRun(cwd, OLDER);
  const kubernetes = DEFAULT_PROFILE.kubernetesVersion;
  await runSteps(cwd, { kubernetes, arguments: '--dry-run' });
  expectPruned(cwd);
  expect(ids.filter((id) => existsSync(join(cwd, 'holdfast-reports', id)))).toEqual(ids.slice(-29));
  expect(readFileSync(join(cwd, 'holdfast-reports/reference-runs.json'), 'utf8')).toContain(ids[0]);
});

test('inputs are not run as commands', () => {
  const cwd = join(folder, 'home');
  const step = action.runs.steps.find(({ run }) => run?.includes('holdfast.mjs" run'))?.run ?? '';
  expect(step).not.toContain('${{');
  const env = {
    ARGUMENTS: 'quick; touch injected; $(touch injected)',
    GITHUB_OUTPUT: '/dev/null',
    IMAGES: '',
  };
  const path = join(installed, 'node_modules/holdfast');
  expect(bash(step, cwd, { ...env, GITHUB_ACTION_PATH: path }, AS_USER).code).toBe(3);
  expect(existsSync(join(cwd, 'injected'))).toBe(false);
});
