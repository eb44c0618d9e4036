// A lab like production: stacked etcd in three zones, HAProxy behind the VIP, and addresses of its own.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { keptFolder } from '../../support/kept-folder.ts';
import { expectPassed, NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';

const TOPOLOGY = `vip: 10.10.8.10
balancer: {}
hosts:
  - { name: cp-1, address: 10.10.8.11, roles: [master, etcd], zone: a }
  - { name: cp-2, address: 10.10.8.12, roles: [master, etcd], zone: b }
  - { name: cp-3, address: 10.10.8.13, roles: [master, etcd], zone: c }
  - { name: worker-1, address: 10.10.9.21, roles: [node], zone: a }
  - { name: worker-2, address: 10.10.9.22, roles: [node], zone: b }
`;
const SCENARIO = `hypothesis: The cluster survives the loss of each zone.
faults:
${['a', 'b', 'c'].map((zone) => `  - { fault: power-off, target: 'zone:${zone}', for: 15s }\n`).join('')}`;

const folder = keptFolder('layouts');
const [topology, scenario] = [join(folder, 'zones.yaml'), join(folder, 'each-zone.scenario.yaml')];
const lab = { run: '' };

const holdfast = (...words: readonly string[]): Promise<Ended> => startHoldfast(folder, ...words).ended;

beforeAll(async () => {
  writeFileSync(topology, TOPOLOGY);
  writeFileSync(scenario, SCENARIO);
  const up = await holdfast('up', '--topology', topology, '--json');
  expect(up.exitCode, up.stderr).toBe(0);
  Object.assign(lab, JSON.parse(up.stdout));
});

afterAll(async () => {
  if (lab.run !== '') await holdfast('down', '--cluster', lab.run);
});

test('the nodes have the labels of their zones', async () => {
  const nodes = ['get', 'nodes', '--selector', 'topology.kubernetes.io/zone=b', '--output', 'name'];
  const { stdout } = await holdfast('exec', '--cluster', lab.run, 'cp-1', '--', 'kubectl', ...nodes);
  expect(stdout).toBe('node/cp-2\nnode/worker-2\n');
});

test('behind HAProxy, it survives the loss of each zone', async () => {
  const reports = join(folder, 'reports');
  const ended = await holdfast('run', scenario, '--topology', topology, '--reports', reports, ...NO_RETRIES);
  expectPassed(ended, reports, ['each-zone']);
  expect(ended.stdout).toMatch(/^Survives +Zone a: power off/m);
});
