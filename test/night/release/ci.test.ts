// The commands of the GitLab component and of the Kubernetes Job, with the package of this checkout. --dry-run leaves out the cluster, which
// the tests of clusters create. The services themselves are not tested. github-action.test.ts does the same for the GitHub Action.
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { packPackage } from '../../support/npm-package.ts';
import {
  bash,
  CHECKOUT,
  type Ended,
  expectPruned,
  finishRun,
  type Inputs,
  LATEST,
  OLDER,
  withInputs,
} from './ci-services.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-ci-'));

/** GitLab expands patterns like a shell, and then follows no links: of a link to a folder it uploads only the link. */
function uploadedByGitLab(patterns: readonly string[], cwd: string): readonly string[] {
  const withoutSlash = patterns.map((pattern) => pattern.replace(/\/$/, ''));
  return bash(`find ${withoutSlash.join(' ')} -type f || true`, cwd)
    .said.split('\n')
    .filter((line) => !/^find:|^$/.test(line));
}

afterAll(() => rmSync(folder, { recursive: true }));

describe('the GitLab component', () => {
  const [spec, jobs] = parseAllDocuments(readFileSync(join(CHECKOUT, 'templates/run.yml'), 'utf8'));
  const { inputs } = (spec?.toJS() as { spec: { inputs: Inputs } }).spec;
  const { '$[[ inputs.name ]]': holdfast } = jobs?.toJS() as {
    '$[[ inputs.name ]]': {
      script: string[];
      after_script: string[];
      variables: Record<string, string>;
      artifacts: { paths: string[]; reports: { junit: string } };
    };
  };
  let archive: string;

  beforeAll(async () => {
    archive = await packPackage();
  });

  test.each([
    ['--dry-run', 0, 'dry run on reference'],
    ['--dry-run --nonsense', 3, "unknown option '--nonsense'"],
  ])('with the arguments %s exits with %i', (words, code, text) => {
    const cwd = join(folder, `gitlab-${code}`);
    finishRun(cwd, OLDER);
    const fill = (script: string): string =>
      withInputs(script, /\$\[\[ inputs\.(\w+) \]\]/g, inputs, { package: archive, arguments: words });
    const env = Object.fromEntries(
      Object.entries(holdfast.variables).map(([name, text]) => [name, fill(text)]),
    );
    env.HOLDFAST_KUBERNETES = DEFAULT_PROFILE.kubernetesVersion;
    const ended = bash(fill(holdfast.script.join('\n')), cwd, env);
    expect(ended.said).toContain(text);
    expect(ended.said).toContain('no earlier runs to compare with');
    expect(ended.code).toBe(code);
    // Otherwise the job would show the report of an earlier run.
    expect(existsSync(join(cwd, 'holdfast-reports/latest'))).toBe(false);
    finishRun(cwd, LATEST);
    expect(bash(fill(holdfast.after_script.join('\n')), cwd).code).toBe(0);
    expectPruned(cwd);
    const { paths, reports } = holdfast.artifacts;
    expect(uploadedByGitLab(paths, cwd)).toContain('holdfast-reports/latest/report.html');
    expect(uploadedByGitLab([reports.junit], cwd)).toEqual(['holdfast-reports/latest/junit.xml']);
  });
});

test('the command of the Kubernetes Job runs the shard of its index', () => {
  const cronJob = parse(readFileSync(join(CHECKOUT, 'docs/ci/kubernetes-nightly.yml'), 'utf8')) as {
    spec: {
      jobTemplate: {
        spec: { completions: number; template: { spec: { containers: { args: string[] }[] } } };
      };
    };
  };
  const job = cronJob.spec.jobTemplate;
  const [script = ''] = job.spec.template.spec.containers.flatMap(({ args }) => args);
  const entrypoint = join(folder, 'entrypoint');
  writeFileSync(entrypoint, `#!/bin/sh\nexec node ${CHECKOUT}/bin/holdfast.mjs "$@" --dry-run\n`);
  chmodSync(entrypoint, 0o755);
  const said = (index: number): Ended =>
    bash(script, folder, {
      PATH: `${folder}:${process.env.PATH ?? ''}`,
      JOB_NAME: 'holdfast-1',
      JOB_COMPLETION_INDEX: String(index),
    });
  const { completions } = job.spec;
  expect(said(completions - 1)).toMatchObject({
    code: 0,
    said: expect.stringContaining('dry run') as string,
  });
  expect(said(completions)).toMatchObject({ code: 3, said: expect.stringContaining('shard') as string });
});
