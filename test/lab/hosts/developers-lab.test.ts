// A lab that a developer creates while the tests run is out of their reach.
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import type { Host } from '../../../harness/hosts/host.ts';
import { ContainersProvider } from '../../../harness/lab/providers/containers/containers.ts';
import { runLabels } from '../../../harness/lab/providers/containers/labels.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { removeLabsSince } from '../../runner/leftovers.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { TWO_HOSTS } from '../../support/hosts/two-hosts.ts';
import { useOwnLabGroup } from '../../support/own-labs.ts';
import { testImages } from './test-images.ts';

const docker = new Docker();
const start = new Date();
const state = mkdtempSync(join(tmpdir(), 'holdfast-developer-'));
const newRunId = (): string => `test-${randomUUID().slice(0, 8)}`;
const developersRun = newRunId();
const provider = new ContainersProvider({ docker, images: await testImages() });
/** Created before the tests. */
const hosts: Host[] = [];

const becomeDeveloper = (): void => void vi.stubEnv('HOLDFAST_LAB_GROUP', undefined);

/** Leaves a host behind, as a test that is killed does. @returns its run */
async function leaveHost(): Promise<string> {
  const runId = newRunId();
  const { observer } = await testImages();
  await docker.createContainer({ name: runId, Image: observer, Cmd: ['true'], Labels: runLabels(runId) });
  return runId;
}

async function expectLabToWork(): Promise<void> {
  for (const host of hosts) await host.run(['true']);
}

beforeAll(async () => {
  becomeDeveloper();
  const lab = await provider.provision({
    topology: TWO_HOSTS,
    runId: developersRun,
    progress: silentProgress,
  });
  hosts.push(...lab.hosts, lab.observer);
  // This starts a new group, so the cleanups below spare the labs of the other test files too.
  useOwnLabGroup();
});

afterAll(async () => {
  becomeDeveloper();
  await provider.destroy(developersRun);
  vi.unstubAllEnvs();
  rmSync(state, { recursive: true });
});

test('the tests do not find the lab, so no run of theirs reuses it', async () => {
  expect(await provider.list()).toEqual([]);
});

test('the cleanup after a part removes only what the tests left', async () => {
  const left = await leaveHost();
  expect(await removeLabsSince(new Date(Date.now() + 2_000))).toEqual([]);
  expect(await removeLabsSince(start)).toEqual([left]);
  await expect(docker.getContainer(left).inspect()).rejects.toMatchObject({ statusCode: 404 });
  await expectLabToWork();
});

test('"holdfast down" in a test removes only what the tests left', async () => {
  const left = await leaveHost();
  const { stdout, stderr } = await startHoldfast(state, 'down', '--all').ended;
  expect(stdout.match(/(container|network) .*/g), stderr).toEqual([`container ${left}`]);
  await expectLabToWork();
});
