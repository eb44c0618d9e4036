// The scripts with which the GitHub Action and the GitLab component run lint, without the installation of the package.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { edited, HAPROXY, written } from '../unit/advice/files.ts';
import { ROOT } from '../../support/manual.ts';

const ARGUMENTS = '"my haproxy.cfg"';
const JOBS = {
  GitHub: (): string => {
    const { runs } = parse(readFileSync(join(ROOT, 'action.yml'), 'utf8')) as {
      runs: { steps: { id?: string; run?: string }[] };
    };
    return runs.steps.find(({ id }) => id === 'lint')?.run ?? '';
  },
  GitLab: (): string => {
    const [, jobs] = parseAllDocuments(readFileSync(join(ROOT, 'templates/lint.yml'), 'utf8'));
    const { script = [] } = (jobs?.toJS() as Record<string, { script: string[] }>)['holdfast-lint'] ?? {};
    return script
      .join('\n')
      .replace(/npx .*? holdfast /, `node ${ROOT}/bin/holdfast.mjs `)
      .replace('$[[ inputs.arguments ]]', ARGUMENTS);
  },
};

test.each(Object.entries(JOBS))(
  'a finding fails the job on %s, unless holdfast.yaml accepts it',
  (_, scriptOf) => {
    const files = { 'my haproxy.cfg': edited(HAPROXY, 'timeout client 1h', 'timeout client 5s') };
    const accept = 'accept: [{ id: balancer-cuts-idle, where: my haproxy.cfg, reason: a test }]\n';
    const [open, accepted] = [files, { ...files, 'holdfast.yaml': accept }].map((some) => {
      const cwd = dirname(written(some)[0] ?? '');
      const env = { ...process.env, ARGUMENTS, GITHUB_ACTION_PATH: ROOT, GITHUB_OUTPUT: join(cwd, 'output') };
      const { status } = spawnSync('bash', ['-eo', 'pipefail', '-c', scriptOf()], { cwd, env });
      return { status, junit: readFileSync(join(cwd, 'holdfast-reports/lint.xml'), 'utf8') };
    });
    expect(open).toEqual({
      status: 1,
      junit: expect.stringMatching(/balancer-cuts-idle.*\s<failure/) as unknown,
    });
    expect(accepted).toEqual({
      status: 0,
      junit: expect.stringMatching(/balancer-cuts-idle.*\s<skipped/) as unknown,
    });
  },
);
