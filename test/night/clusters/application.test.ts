// A user's way to a running application, with the real Helm: mistakes, their correction on the same lab, and a pod that does not recover.
// The tests depend on their order.
import { spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { readManifests } from '../../../harness/config/manifests.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';
import { docker, ownImage, provideUserPrograms } from './user-programs.ts';

const folder = keptFolder('application');
const file = (name: string): string => join(folder, 'project', name);
const TOPOLOGY = ['--topology', file('lab.yaml'), '--verbose'];
const RUN = ['run', '--reports', join(folder, 'reports'), file('store-off.scenario.yaml')];

async function holdfast(exitCode: number, ...words: readonly string[]): Promise<Ended> {
  const ended = await startHoldfast(folder, ...words).ended;
  appendFileSync(
    join(folder, 'commands.log'),
    `$ holdfast ${words.join(' ')}\n${ended.stderr}${ended.stdout}\n`,
  );
  expect(ended.exitCode, ended.stderr + ended.stdout).toBe(exitCode);
  return ended;
}

const kubectl = (exitCode: number, ...words: readonly string[]): Promise<Ended> =>
  holdfast(exitCode, 'exec', '--cluster', 'store', 'cp-1', '--', 'kubectl', ...words);

function editForThisTest(name: string, from: string, to: string): void {
  const text = readFileSync(file(name), 'utf8');
  writeFileSync(file(name), text.replace(from, to));
  onTestFinished(() => writeFileSync(file(name), text));
}

beforeAll(async () => {
  // In CI, a run keeps no lab.
  delete process.env['CI'];
  cpSync(new URL('../../fixtures/application', import.meta.url), file(''), { recursive: true });
  await provideUserPrograms(folder);
  docker('tag', ownImage('logapi'), 'example/store');
});

afterAll(async () => {
  await startHoldfast(folder, 'down', '--cluster', 'store').ended;
  docker('image', 'rm', 'example/store');
});

test('holdfast reads manifests as kubectl does', () => {
  const words = [
    'patch',
    '--local',
    '--type=merge',
    '--patch={}',
    '--output=jsonpath={@}{"\\n"}',
    '--filename',
    file('dialect.yaml'),
  ];
  const { stdout, stderr } = spawnSync('kubectl', words, {
    encoding: 'utf8',
    env: { ...process.env, KUBECONFIG: '/dev/null' },
  });
  const read = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(
    readManifests([file('dialect.yaml')]).map(({ object }) => object),
    stderr,
  ).toEqual(read);
});

test('a manifest is refused before an image is copied, and the run keeps its lab', async () => {
  editForThisTest('store.yaml', 'replicas:', 'replica:');
  const { stderr } = await holdfast(3, ...RUN, ...TOPOLOGY);
  expect(stderr).toMatch(/store\.yaml:6: .*unknown field "spec\.replica"/);
  expect(stderr).not.toContain('image example/store');
});

test('a pod without its image ends the wait of Helm, on the same lab', async () => {
  editForThisTest('chart/values.yaml', 'holdfast/logapi:v1', 'example/none:1');
  const { stderr } = await holdfast(3, ...RUN, ...TOPOLOGY);
  expect(stderr).toMatch(
    /image example\/store[^]*gate\/gate-\S+: container gate has not started: .*example\/none/,
  );
  expect(stderr).not.toContain('hosts booted');
});

test('a claim that cannot be bound ends the wait with its reason, and no image is copied again', async () => {
  editForThisTest('store.yaml', 'accessModes:', 'storageClassName: fast, accessModes:');
  const { stderr } = await holdfast(3, 'up', ...TOPOLOGY);
  expect(stderr).toMatch(/default\/store-0: [^]*"fast" not found/);
  expect(stderr).not.toContain('image example/store');
});

test('the corrected application runs, with its webhook and its aggregated API, beside what the user has added', async () => {
  await kubectl(0, 'create', 'configmap', 'by-hand');
  await holdfast(0, 'up', ...TOPOLOGY);
  await kubectl(0, 'get', 'configmap', 'by-hand');
  await kubectl(0, 'get', 'quota', 'allowed', '--namespace=gate');
  expect((await kubectl(1, 'create', 'quota', 'forbidden')).stderr).toContain('denied the request');
  expect((await kubectl(0, 'get', '--raw', '/apis/gate.example.com/v1')).stdout).toContain('doors');
  const resolver = await kubectl(
    0,
    'exec',
    'store-0',
    '--',
    'node',
    '-p',
    'fs.readFileSync("/etc/resolv.conf", "utf8")',
  );
  expect(resolver.stdout).toMatch(
    /^search default\.svc\.cluster\.local svc\.cluster\.local cluster\.local$/m,
  );
  expect((await holdfast(0, 'up', ...TOPOLOGY)).stderr).not.toContain('helm');
});

test.each([
  ['a target without pods', 'app=store', 'app=none', 'no running pod matches pods:default/app=none'],
  ['a check that fails before the fault', 'data-store-0', 'none', 'persistentvolumeclaims "none" not found'],
])('%s is invalid', async (_, from, to, reason) => {
  editForThisTest('store-off.scenario.yaml', from, to);
  const { stdout } = await holdfast(2, ...RUN, '--cluster', 'store', ...NO_RETRIES);
  expect(stdout).toMatch(/^INVALID/m);
  expect(stdout).toContain(reason);
});

test('a lab is not used by its name after an edit of its topology', async () => {
  editForThisTest('lab.yaml', 'hosts:', 'dns: daemonset\nhosts:');
  expect((await holdfast(3, ...RUN, '--cluster', 'store')).stderr).toContain('before the change of dns');
});

test('the volume outlasts a power cut, and the pod that does not recover is named first', async () => {
  const { stdout } = await holdfast(1, ...RUN, 'kill-scheduler-leader', '--cluster', 'store');
  expect(stdout).toMatch(/^FAIL .*: default\/store-0 did not become ready again/m);
  expect(stdout).toMatch(/Readiness probe failed[^]*waiting for \/data\/lock; password=\*\*\*/);
  expect(stdout).toContain(
    'cannot start, because default/store-0 did not become ready again after store-off',
  );
  expect(stdout).not.toMatch(/Not restored|Unexplained/);
});
