import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startHoldfast } from '../../../test/support/holdfast-command.ts';
import { loadTopology } from '../../config/read-topology.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { EnvironmentError, explainError } from '../../util/errors.ts';
import { type MachineResources, refuseBeyondCapacity } from './capacity.ts';

const GIB = 1024 ** 3;
const { topology } = loadTopology();
const small: DescribedTopology = { ...topology, hosts: topology.hosts.slice(0, 2) };

function lab(runId: string, of = topology): TestbedDescriptor {
  return { provider: 'vagrant', runId, instance: 0, createdAt: '2026-11-23T06:45:01.000Z', topology: of };
}

function refusal(
  wanted: DescribedTopology,
  running: readonly TestbedDescriptor[],
  machine: MachineResources,
): string | undefined {
  try {
    refuseBeyondCapacity(wanted, running, machine);
    return undefined;
  } catch (thrown) {
    expect(thrown).toBeInstanceOf(EnvironmentError);
    return explainError(thrown);
  }
}

test('a second lab is refused with the numbers where the first needs all cores', () => {
  expect(refusal(topology, [lab('a')], { cores: 2, availableBytes: 20 * GIB })).toBe(
    'this machine is too small for another lab of 5 hosts: 1 lab with 5 hosts already running (a); ' +
      'together they need 4.0 cores under load, and this machine has 2\n' +
      '→ remove a lab (holdfast down --cluster a), reuse an idle one with holdfast run, ' +
      'or add --force to create another one anyway',
  );
});

test('a second lab is refused where too little memory is left', () => {
  expect(refusal(topology, [lab('a')], { cores: 8, availableBytes: 3 * GIB })).toContain(
    'the new lab needs 4.0 GiB of memory, and 3.0 GiB is available',
  );
});

test.each<[string, DescribedTopology, readonly TestbedDescriptor[], MachineResources]>([
  ['the first, whatever the machine', topology, [], { cores: 1, availableBytes: 0 }],
  ['a second where there are cores for both', topology, [lab('a')], { cores: 4, availableBytes: 4 * GIB }],
  ['two of two hosts on two cores', small, [lab('a', small)], { cores: 2, availableBytes: 4 * GIB }],
])('a lab is made: %s', (_, wanted, running, machine) => {
  expect(refusal(wanted, running, machine)).toBeUndefined();
});

test('up refuses with exit code 4 before it makes anything', async () => {
  const state = mkdtempSync(join(tmpdir(), 'holdfast-capacity-'));
  try {
    // More hosts than any machine can run. Without a plan, the vagrant provider cannot report them as off.
    const hosts = Array.from({ length: 1000 }, () => topology.hosts).flat();
    mkdirSync(join(state, 'vagrant'));
    writeFileSync(join(state, 'vagrant/a.json'), JSON.stringify(lab('a', { ...topology, hosts })));
    const { exitCode, stderr } = await startHoldfast(state, 'up', '--provider', 'vagrant').ended;
    expect(stderr).toContain('this machine is too small for another lab');
    expect(exitCode).toBe(4);
    expect(readdirSync(state, { recursive: true })).toEqual(['vagrant', 'vagrant/a.json']);
  } finally {
    rmSync(state, { recursive: true, force: true });
  }
});
