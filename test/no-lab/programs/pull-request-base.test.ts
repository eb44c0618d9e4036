// The scripts of the CI jobs in a shallow clone of a pull request, with the real Git and a preview of the real holdfast.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { makeRepositories } from '../../support/git-repositories.ts';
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
  const { status, stdout } = spawnSync('bash', ['-eo', 'pipefail', '-c', `exec 2>&1\n${script}`], {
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

/** The event has the commit `old`. The target branch has moved on to `tip`, with which the service has merged the branch `topic`. */
const PULL_REQUEST = `new origin; cat > lab.yaml <<< '${LAB}'; commit; git tag fork; touch old; commit; git tag old; touch tip; commit; git tag tip
git checkout -qb topic fork; touch topic; commit; git checkout -qb merged tip; git merge -q --no-edit topic
git checkout -qb updated topic; git merge -q --no-edit old`;
const EVENTS = {
  GitHub: (head: string) => `PULL_REQUEST_HEAD=${head}\n${JOBS.GitHub('$old', true)}`,
  GitLab: (head: string) =>
    `CI_MERGE_REQUEST_SOURCE_BRANCH_SHA=${head} CI_MERGE_REQUEST_TARGET_BRANCH_SHA=$old\n${JOBS.GitLab('$old', true)}`,
};

test.each([
  ['GitHub', 'merged', 'topic', 'tip'],
  ['GitLab', 'merged', 'topic', 'tip'],
  ['GitHub', 'topic', 'topic', 'fork'],
  ['GitHub', 'updated', 'updated', 'old'],
] as const)(
  '%s, with a checkout of %s for the branch %s, has the base %s',
  (service, checkout, head, base) => {
    const root = makeRepositories(
      `${PULL_REQUEST}; git clone -q --depth 1 -b ${checkout} file://$PWD ../clone`,
    );
    const commitOf = (name: string): string => bash(join(root, 'origin'), `git rev-parse ${name}`).trim();
    const script = `${STAND_INS}\nold=${commitOf('old')}\n${EVENTS[service](commitOf(head))}`;
    expect(bash(join(root, 'clone'), script)).toContain(`commit ${commitOf(base).slice(0, 12)}`);
  },
);
