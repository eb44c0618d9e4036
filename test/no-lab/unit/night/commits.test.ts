// The catalogue, its patches and the manual agree. main.ts tries the commits on labs.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { textOfPage } from '../../../support/manual.ts';
import { COMMITS } from '../../../night/commits/catalogue.ts';
import { type EndedJob, problemsOfJob } from '../../../night/commits/outcome.ts';
import { checkOut, EXAMPLE, PATCHES, SHORT_JOB_OF_EXAMPLE } from '../../../night/commits/repository.ts';

test('every patch is in the catalogue, with a scenario of the short job', () => {
  expect(COMMITS.map(({ name }) => `${name}.patch`).toSorted()).toEqual(readdirSync(PATCHES).toSorted());
  expect(new Set(COMMITS.map(({ scenario }) => scenario))).toEqual(new Set(SHORT_JOB_OF_EXAMPLE));
});

test.each(COMMITS)('$name changes the example', { tags: ['night'] }, ({ name }) => {
  const folder = mkdtempSync(join(tmpdir(), 'commit-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  checkOut(folder, name);
  const [, file = ''] = /^\+\+\+ b\/(.*)/m.exec(readFileSync(join(PATCHES, `${name}.patch`), 'utf8')) ?? [];
  expect(readFileSync(join(folder, file), 'utf8')).not.toBe(readFileSync(join(EXAMPLE, file), 'utf8'));
});

test('the README has each bad commit, with its source and how it is found', () => {
  const rows = textOfPage('test/night/commits/README.md').split('\n');
  for (const { name, harm } of COMMITS) {
    if (!harm) continue;
    const row = rows.find((one) => one.includes(`/${name}.patch)`));
    expect(row, name).toContain(harm.source ? `(${harm.source})` : '| –');
    expect(row, name).toContain(harm.isMeasured ? '| measured' : '| surveyed');
  }
});

test.each(['pull-request', 'nightly'])('the example has the workflow %s of the manual', (name) => {
  const workflow = readFileSync(join(EXAMPLE, `.github/workflows/${name}.yml`), 'utf8');
  const documented = textOfPage(`docs/ci/github-${name}.yml`);
  expect(parse(workflow)).toEqual(parse(documented));
  expect(textOfPage('docs/ci.md')).toContain(documented.replaceAll(/^#.*\n/gm, ''));
});

test('a bad commit counts only if the job is red for its reason, and names the file', () => {
  const harm = { source: '', isMeasured: true, named: /haproxy\.cfg/ };
  const red: EndedJob = {
    exitCode: 1,
    screen: 'haproxy.cfg:7',
    result: { scenarios: [{ verdict: 'fail' }] },
  };
  expect(problemsOfJob(red, harm)).toEqual([]);
  expect(problemsOfJob(red)).toEqual(['exit code 1, expected 0']);
  expect(problemsOfJob({ ...red, exitCode: 3 }, harm)).toEqual(['exit code 3, expected 1']);
  expect(problemsOfJob({ ...red, result: { scenarios: [] } }, harm)).toEqual(['no scenario failed']);
  expect(problemsOfJob(red, { ...harm, isMeasured: false })).toEqual(['no finding']);
  expect(problemsOfJob({ ...red, screen: `${'\n'.repeat(40)}haproxy.cfg` }, harm)).toHaveLength(1);
});
