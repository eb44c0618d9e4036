// Clusters of v1.4.5 with the command line, from the bundle to the verdict.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { runResultSchema } from '../../harness/judge/result.ts';
import { MEASURED, startHoldfast } from '../clusters/holdfast-command.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-legacy-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test('a scenario passes on a cluster of the bundle, which is removed afterwards', MEASURED, () =>
  expectToPass('kill-kubelet-on-standby'),
);

test('failovers pass on a cluster of the bundle', { ...MEASURED, tags: ['long'] }, () =>
  expectToPass('kill-apiserver-on-vip-holder', 'power-off-vip-holder'),
);

async function expectToPass(...wanted: readonly string[]): Promise<void> {
  const state = join(folder, 'state');
  const { exitCode, stdout, stderr } = await startHoldfast(
    state,
    ...['run', ...wanted, '--reports', join(folder, 'reports')],
    ...['--profile', 'v1.4.5', '--bundle', process.env.HOLDFAST_BUNDLE ?? '', '--json'],
  ).ended;
  expect(exitCode, stderr).toBe(0);
  const { run, scenarios, cleanliness } = runResultSchema.parse(JSON.parse(stdout));
  expect(run.profile).toBe('v1.4.5');
  expect(cleanliness).toBe('clean');
  // On a busy machine, the first attempt may be inconclusive and retried.
  const names = new Set(scenarios.map(({ name }) => name));
  expect([...names]).toEqual(wanted);
  const { stdout: left } = await startHoldfast(state, 'status', '--json').ended;
  expect(JSON.parse(left)).toMatchObject({ labs: [] });
}
