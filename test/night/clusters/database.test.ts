// examples/database: a failing and a passing setting of Patroni, on one lab.
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { keptFolder } from '../../support/kept-folder.ts';
import { expectPassed, NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';
import { docker, ownImage, provideUserPrograms } from './user-programs.ts';

const EXAMPLE = fileURLToPath(new URL('../../../examples/database/', import.meta.url));
const SCENARIO = `${EXAMPLE}primary-lost.scenario.yaml`;
const folder = keptFolder('database');
const reports = join(folder, 'reports');

function runWith(setting: string): Promise<Ended> {
  const probe = ['--probe', 'db=http://db-rw.shop.svc:8008/primary'];
  const lab = ['--topology', `${EXAMPLE}${setting}.yaml`, '--keep'];
  return startHoldfast(folder, 'run', SCENARIO, ...lab, ...probe, '--reports', reports, ...NO_RETRIES).ended;
}

beforeAll(async () => {
  await provideUserPrograms(folder);
  docker(
    'build',
    '--quiet',
    '--network=host',
    '--tag=example/database',
    `--build-arg=BASE=${ownImage('debian')}`,
    EXAMPLE,
  );
});

afterAll(() => startHoldfast(folder, 'down', '--cluster', 'database').ended);

test('asynchronous replication loses acknowledged rows', async () => {
  const { exitCode, stdout, stderr } = await runWith('default');
  expect(exitCode, stdout + stderr).toBe(1);
  expect(stdout).toMatch(
    /^FAIL .*: your check "rows" failed[^]* [1-9]\d* of \d+ acknowledged rows are missing/m,
  );
});

test('synchronous replication loses none', async () => {
  const [scenario] = expectPassed(await runWith('synchronous'), reports, ['primary-lost']).scenarios;
  const [, after] = scenario?.checks.find(({ name }) => name === 'your-checks')?.output ?? [];
  expect(after?.text).toMatch(/^0 of [1-9]\d+ acknowledged rows are missing/);
  const client = scenario?.impact?.[0]?.clients.find(({ capability }) => capability === 'own');
  expect(client?.outage?.lowerMs, 'the fault hit the primary').toBeGreaterThan(10_000);
});
