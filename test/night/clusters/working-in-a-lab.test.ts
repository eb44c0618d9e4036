// A lab as docs/lab.md describes it: up, the kubeconfig, the example operator with both of its settings, down.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readProcessIdentity } from '../../../harness/hosts/processes.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { expectPassed, NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';
import { docker, ownImage } from './user-programs.ts';

const EXAMPLE = fileURLToPath(new URL('../../../examples/operator/', import.meta.url));
const SCENARIO = 'power-off-vip-holder';
const folder = keptFolder('working-in-a-lab');
const reports = join(folder, 'reports');
const lab = { run: '', kubeconfig: '' };

const holdfast = (...words: readonly string[]): Promise<Ended> => startHoldfast(folder, ...words).ended;

function runWith(setting: string, service = 'operator'): Promise<Ended> {
  return holdfast(
    ...['run', SCENARIO, '--topology', `${EXAMPLE}${setting}.yaml`, '--reports', reports, ...NO_RETRIES],
    ...['--probe', `operator=http://${service}.example.svc:8080`, '--limit', 'operator outage 1s'],
  );
}

beforeAll(async () => {
  // The image of logapi has Node.js, and needs no registry.
  docker(
    'build',
    '--quiet',
    '--tag',
    'example/operator',
    '--build-arg',
    `BASE=${ownImage('logapi')}`,
    EXAMPLE,
  );
  const up = await holdfast('up', '--topology', `${EXAMPLE}patient.yaml`, '--json');
  expect(up.exitCode, up.stderr).toBe(0);
  Object.assign(lab, JSON.parse(up.stdout));
});

afterAll(async () => {
  if (lab.run !== '') await holdfast('down', '--cluster', lab.run);
  docker('image', 'rm', 'example/operator');
});

test('the patient operator survives a failover', async () => {
  const [scenario] = expectPassed(await runWith('patient'), reports, [SCENARIO]).scenarios;
  expect(scenario?.checks.find(({ name }) => name === 'limits-kept')?.explanation).toContain('operator-');
});

test('only its owner can read the kubeconfig, which still works after the failover', async () => {
  expect(statSync(lab.kubeconfig).mode & 0o077).toBe(0);
  const { stdout, stderr } = await holdfast('lint', '--kubeconfig', lab.kubeconfig);
  expect(stdout, stderr).toContain('holdfast-operator');
  expect(stdout).toContain('Checked: 3 apiservers, each directly');
});

test('a probe of a Service that does not exist is bad input', async () => {
  const { exitCode, stderr } = await runWith('patient', 'operater');
  expect(stderr).toContain('the lab has no Service operater');
  expect(exitCode).toBe(3);
});

test('the hasty operator replaces it, and does not survive', async () => {
  const { exitCode, stdout, stderr } = await runWith('hasty');
  expect(exitCode, stdout + stderr).toBe(1);
  expect(stdout).toMatch(/^Fails .*“operator”.*; your limit is 1 s/m);
});

test('down ends the proxy and deletes the kubeconfig', async () => {
  const { pid } = JSON.parse(readFileSync(join(dirname(lab.kubeconfig), 'proxy.json'), 'utf8'));
  expect(await readProcessIdentity(pid)).toBeDefined();
  expect((await holdfast('down', '--cluster', lab.run)).exitCode).toBe(0);
  expect(await readProcessIdentity(pid)).toBeUndefined();
  expect(existsSync(dirname(lab.kubeconfig))).toBe(false);
});
