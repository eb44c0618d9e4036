// Clusters of v1.4.5 with the command line, from the bundle to the verdict.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runResultSchema } from '../../../harness/judge/result/result.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { OLD_KUBELET, problemsIn } from '../../support/verdicts.ts';

const folder = keptFolder('v1.4.5');
const SCENARIOS = ['kill-apiserver-on-vip-holder', 'power-off-vip-holder'];

test('a cluster of the bundle fails over, and is removed afterwards', async () => {
  const state = join(folder, 'state');
  const ended = await startHoldfast(
    state,
    ...['run', ...SCENARIOS, '--reports', join(folder, 'reports')],
    ...['--profile', 'v1.4.5', '--bundle', process.env.HOLDFAST_BUNDLE ?? '', ...NO_RETRIES],
  ).ended;
  const journal = join(folder, 'reports/latest/journal.jsonl');
  expect(problemsIn(journal, SCENARIOS, { accept: OLD_KUBELET }), ended.stderr).toEqual([]);
  expect(ended.stderr).not.toContain('cannot survey');
  const { run, verdict, cleanupFailures } = runResultSchema.parse(
    JSON.parse(readFileSync(join(folder, 'reports/latest/result.json'), 'utf8')),
  );
  // Only this test accepts the weakness, so the run itself fails if it shows.
  const exitCode = { pass: 0, fail: 1, inconclusive: 2, invalid: 2 }[verdict];
  expect([run.profile, cleanupFailures, ended.exitCode], ended.stderr).toEqual([
    'v1.4.5',
    undefined,
    exitCode,
  ]);
  const { stdout: left } = await startHoldfast(state, 'status', '--json').ended;
  expect(JSON.parse(left)).toMatchObject({ labs: [] });
});
