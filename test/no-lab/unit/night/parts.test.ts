// No scenario and no file of tests is left out of both `npm test` and the night.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { PROPOSED_SYSTEMS } from '../../../../harness/advise/proposal/installer.ts';
import { builtInScenarioNames } from '../../../../harness/scenario/files.ts';
import { CAUSES } from '../../../../harness/judge/verdict/causes/index.ts';
import { DESIGNS } from '../../../night/drawn/designs.ts';
import { ROOT } from '../../../support/manual.ts';
import { GROUPS } from '../../../night/scenarios/groups.ts';
import { NIGHT, partsWith, POD_NETWORK_PARTS } from '../../../night/parts.ts';
import { chosen } from '../../../runner/stages.ts';

const PARTS = partsWith(1);

test('every scenario is in one group', () => {
  expect(GROUPS.flatMap(({ scenarios }) => scenarios).toSorted()).toEqual(builtInScenarioNames().toSorted());
});

test('every test file of the night is in a part, and each path of a part exists', () => {
  const files = String(execFileSync('git', ['ls-files', 'test/night'], { cwd: ROOT }))
    .trim()
    .split('\n');
  const paths = PARTS.flatMap(({ argv }) => argv.filter((word) => word.startsWith('test/')));
  expect(paths.filter((path) => !files.some((file) => file.startsWith(path)))).toEqual([]);
  // This program starts vitest in a network of its own.
  const folders = paths.map((path) => path.replace(/(?<=vagrant\/)main\.ts$/, ''));
  const tests = files.filter((file) => file.endsWith('.test.ts'));
  expect(tests.filter((file) => !folders.some((path) => file.startsWith(path)))).toEqual([]);
});

test('the night is planned for at most 90 minutes, the pod networks for 30, and the other parts for six hours', () => {
  const [night = NaN, networks = NaN, all = NaN] = [chosen(PARTS, NIGHT), POD_NETWORK_PARTS, PARTS].map(
    (parts) => parts.reduce((sum, { minutes }) => sum + minutes, 0),
  );
  expect(night).toBeLessThanOrEqual(90);
  expect(networks).toBeLessThanOrEqual(30);
  expect(all - night - networks).toBeLessThanOrEqual(6 * 60);
});

test('the accepted weaknesses name causes and scenarios that exist', () => {
  const causes = [
    ...GROUPS.flatMap(({ accept = [] }) => accept.map(({ cause }) => cause)),
    ...DESIGNS.flatMap(({ weaknesses }) => weaknesses.map(({ cause }) => cause)),
  ];
  const scenarios = GROUPS.flatMap(({ accept = [], unavailable = [] }) => [
    ...accept.map(({ scenario }) => scenario),
    ...unavailable,
  ]);
  expect(CAUSES.map(({ name }) => name)).toEqual(expect.arrayContaining(causes));
  expect(builtInScenarioNames()).toEqual(expect.arrayContaining(scenarios));
});

interface Workflow {
  readonly on: Readonly<Record<string, unknown>>;
  readonly jobs: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
}

test('pull requests and the night run the tests of every change', () => {
  const [tests, night] = ['test', 'night'].map(
    (name) => parse(readFileSync(join(ROOT, `.github/workflows/${name}.yml`), 'utf8')) as Workflow,
  );
  expect(Object.keys(tests?.on ?? {})).toEqual(['pull_request', 'workflow_call']);
  expect(JSON.stringify(tests?.jobs)).toMatch(/npm run test:fast.*\.ci\/run/);
  expect(night?.jobs['test']).toEqual({ uses: './.github/workflows/test.yml' });
});

test('the scheduled workflow builds an installer on each system that init can propose', () => {
  const { jobs } = parse(readFileSync(join(ROOT, '.github/workflows/night.yml'), 'utf8')) as Workflow;
  expect(jobs['systems']).toMatchObject({ strategy: { matrix: { os: PROPOSED_SYSTEMS } } });
});

test('the night is scheduled with all its shards, and a release needs every part', () => {
  const textOf = (name: string): string => readFileSync(join(ROOT, `.github/workflows/${name}.yml`), 'utf8');
  const [night, release] = ['night', 'release'].map((name) => parse(textOf(name)) as Workflow);
  expect(Object.keys(night?.on ?? {})).toEqual(expect.arrayContaining(['schedule', 'workflow_call']));
  expect(textOf('night')).toContain("${{ inputs.all && '--all' || '' }}");
  expect(textOf('night')).toContain('--shard ${{ matrix.shard }}/${{ strategy.job-total }}');
  expect(release?.jobs).toMatchObject({
    night: { uses: './.github/workflows/night.yml', with: { all: true } },
    release: { needs: 'night' },
  });
});
