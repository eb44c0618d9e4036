// The scripts of the CI jobs in a shallow clone of a pull request, with the real Git and a preview of the real holdfast.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { ROOT } from '../../support/manual.ts';

const LAB = `vip: 10.1.0.10
hosts: [{ name: a, address: 10.1.0.11, roles: [master, etcd] }, { name: b, address: 10.1.0.12, roles: [node] }]
provision: [sh install.sh]
`;
const COMMIT = 'git add . && git -c user.name=test -c user.email=test@example.com commit -qm Change';
const STAND_INS = `sudo() { "$@"; }; npx() { shift 4; node ${ROOT}/bin/holdfast.mjs "$@"; }`;

const read = (name: string): string => readFileSync(join(ROOT, name), 'utf8');
const step: string = parse(read('action.yml')).runs.steps.find(({ id }: { id?: string }) => id === 'run').run;
const component: string = parseAllDocuments(read('templates/run.yml'))[1]
  ?.toJS()
  ['$[[ inputs.name ]]'].script.join('\n');

const JOBS = {
  GitHub: (base: string, input: boolean) => `BASE=${base} HAS_BASE=${input}\n${step}`,
  GitLab: (base: string, input: boolean) =>
    `CI_MERGE_REQUEST_DIFF_BASE_SHA=${base}\n${component}`
      .replace('$[[ inputs.base ]]', String(input))
      .replaceAll(/\$\[\[ inputs\.\w+ \]\]/g, 'false'),
};

function bash(cwd: string, script: string): string {
  const env = {
    ...process.env,
    GITHUB_ACTION_PATH: ROOT,
    GITHUB_OUTPUT: '/dev/null',
    ARGUMENTS: '--dry-run',
  };
  const { status, stdout } = spawnSync('bash', ['-ec', `exec 2>&1\n${script}`], {
    cwd,
    env,
    encoding: 'utf8',
  });
  expect(status, stdout).toBe(0);
  return stdout;
}

test.each(Object.entries(JOBS))('the job of %s fetches and passes its base', (_, job) => {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-pull-request-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const origin = join(root, 'origin');
  mkdirSync(origin);
  writeFileSync(join(origin, 'lab.yaml'), LAB);
  const base = bash(origin, `git init -qb main; echo old > install.sh; ${COMMIT}; git rev-parse HEAD`).trim();
  bash(origin, `echo new > install.sh; ${COMMIT}; git clone -q --depth 1 file://${origin} ../clone`);
  const run = (script: string): string => bash(join(root, 'clone'), `${STAND_INS}\n${script}`);
  expect(run(job('', true))).not.toContain('apply-commit');
  expect(run(job(base, false))).not.toContain('apply-commit');
  expect(run(job(base, true))).toMatch(new RegExp(`commit ${base.slice(0, 12)}.*apply-commit`, 's'));
});
