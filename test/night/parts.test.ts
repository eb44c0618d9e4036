// No scenario and no file of tests is left out of both `npm test` and the night.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { scenarioNames } from '../../harness/scenario/files.ts';
import { ROOT } from '../support/manual.ts';
import { GROUPS } from './groups.ts';
import { PARTS } from './parts.ts';

test('every scenario is in one group', () => {
  expect(GROUPS.flatMap(({ scenarios }) => scenarios).toSorted()).toEqual(scenarioNames().toSorted());
});

test('every file of tests on clusters is in one part', () => {
  const files = execFileSync('git', ['ls-files', 'test/clusters/*.test.ts', 'test/ssh/*.test.ts'], {
    cwd: ROOT,
  });
  const named = PARTS.flatMap(({ argv }) =>
    argv.filter((word) => /(clusters|ssh)\/.*\.test\.ts$/.test(word)),
  );
  expect(named.toSorted()).toEqual(String(files).trim().split('\n').toSorted());
});

interface Workflow {
  readonly on: Readonly<Record<string, unknown>>;
  readonly jobs: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
}

test('the night is scheduled with all its shards, and a release needs it', () => {
  const textOf = (name: string): string => readFileSync(join(ROOT, `.github/workflows/${name}.yml`), 'utf8');
  const [night, release] = ['night', 'release'].map((name) => parse(textOf(name)) as Workflow);
  expect(Object.keys(night?.on ?? {})).toEqual(expect.arrayContaining(['schedule', 'workflow_call']));
  const total = Number(/--shard \$\{\{ matrix\.shard \}\}\/(\d+)/.exec(textOf('night'))?.[1]);
  const shard = Array.from({ length: total }, (_, index) => index + 1);
  expect(night?.jobs['night']).toMatchObject({ strategy: { matrix: { shard } } });
  expect(release?.jobs).toMatchObject({
    night: { uses: './.github/workflows/night.yml' },
    release: { needs: 'night' },
  });
});
