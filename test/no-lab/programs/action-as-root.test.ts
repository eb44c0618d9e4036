// The step of the GitHub action that runs holdfast as root, with a sudo that keeps no variables, like sudo-rs.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';

const action = parse(readFileSync(new URL('../../../action.yml', import.meta.url), 'utf8'));

test('holdfast gets the variables of the job, and the job gets its exit code', () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-action-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'bin'));
  const program = 'console.log(JSON.stringify(process.env)); process.exit(Number(process.argv.at(-1)))';
  writeFileSync(join(folder, 'bin/holdfast.mjs'), program);
  const { run } = action.runs.steps.find(({ id }: { id?: string }) => id === 'run');
  const script = `sudo() { env -i "PATH=$PATH" "$@"; }\n${run}`;
  const variables = { HOLDFAST_KUBERNETES: 'v1.33.4', SHOP_TOKEN: 'two\nlines = $(one)' };
  const step = (exitCode: string): string =>
    execFileSync('bash', ['-eo', 'pipefail', '-c', script], {
      cwd: folder,
      encoding: 'utf8',
      env: {
        ...variables,
        PATH: process.env.PATH,
        GITHUB_ACTION_PATH: folder,
        GITHUB_OUTPUT: '/dev/null',
        ARGUMENTS: exitCode,
      },
    });
  expect(JSON.parse(step('0'))).toMatchObject(variables);
  expect(() => step('2')).toThrow(expect.objectContaining({ status: 2 }));
});
