// Clusters of v1.4.5 with the command line, from the bundle to the verdict.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readRun } from '../../../harness/record/journal.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { problemsIn, weakness } from '../../support/verdicts.ts';

const folder = keptFolder('v1.4.5');
const SCENARIOS = ['kill-apiserver-on-vip-holder', 'power-off-vip-holder'];
/** The kubelet of a former holder keeps its connections from the VIP (docs/seed-v1.4.5.md). */
const accept = weakness('connections-from-the-vip', SCENARIOS.slice(0, 1), 120, 'kubelet uses the VIP.');

test('a cluster of the bundle fails over, and is removed afterwards', async () => {
  const state = join(folder, 'state');
  const ended = await startHoldfast(
    state,
    ...['run', ...SCENARIOS, '--reports', join(folder, 'reports')],
    ...['--profile', 'v1.4.5', '--bundle', process.env.HOLDFAST_BUNDLE ?? '', ...NO_RETRIES],
  ).ended;
  const journal = join(folder, 'reports/latest/journal.jsonl');
  expect([0, 1, 2], ended.stderr).toContain(ended.exitCode);
  expect(problemsIn(journal, SCENARIOS, { accept }), ended.stderr).toEqual([]);
  expect(ended.stderr).not.toContain('cannot survey');
  expect(readRun(journal).run.profile).toBe('v1.4.5');
  const { stdout: left } = await startHoldfast(state, 'status', '--json').ended;
  expect(JSON.parse(left)).toMatchObject({ labs: [] });
});
