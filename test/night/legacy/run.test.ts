// Clusters of v1.4.5 with the command line, from the bundle to the verdict.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { expectPassed, NO_RETRIES } from '../../support/clusters/expect-passed.ts';

const folder = keptFolder('v1.4.5');

test('scenarios pass on a cluster of the bundle, which is removed afterwards', async () => {
  const wanted = ['kill-kubelet-on-standby', 'kill-apiserver-on-vip-holder', 'power-off-vip-holder'];
  const state = join(folder, 'state');
  const ended = await startHoldfast(
    state,
    ...['run', ...wanted, '--reports', join(folder, 'reports')],
    ...['--profile', 'v1.4.5', '--bundle', process.env.HOLDFAST_BUNDLE ?? '', ...NO_RETRIES],
  ).ended;
  expect(expectPassed(ended, join(folder, 'reports'), wanted).run.profile).toBe('v1.4.5');
  const { stdout: left } = await startHoldfast(state, 'status', '--json').ended;
  expect(JSON.parse(left)).toMatchObject({ labs: [] });
});
