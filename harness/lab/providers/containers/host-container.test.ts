import { expect, test } from 'vitest';
import { TOPOLOGY } from '../../../../test/fixtures/runs/good-run-plan.ts';
import { hostContainerOptions } from './host-container.ts';

const [plan] = TOPOLOGY.hosts;
const privilegesWithout = (...missing: readonly string[]): object | undefined =>
  plan &&
  hostContainerOptions(
    { runId: 'r', topology: TOPOLOGY, provider: 'containers', instance: 0, createdAt: '' },
    plan,
    { reference: 'host', command: [] },
    { missingCapabilities: missing, hasModules: true, hasCgroupV2: true, memoryBytes: 1, kernel: {} },
  ).HostConfig;

test('a host gets neither the clock nor the disks of the machine', () => {
  const host = privilegesWithout();
  expect(host).toMatchObject({ CapAdd: ['ALL'], CapDrop: ['SYS_TIME', 'SYS_RAWIO'] });
  expect(JSON.stringify(host).match(/Privileged|"[ab] [^"]*"/g)).toEqual(['"b 7:* rwm"']);
});

test('without a capability of the machine, a host gets the others that every engine knows', () => {
  const host = privilegesWithout('SYS_RESOURCE', 'AUDIT_WRITE', 'PERFMON', 'BPF', 'CHECKPOINT_RESTORE');
  expect(host).toMatchObject({
    CapAdd: expect.arrayContaining(['SYS_ADMIN', 'NET_ADMIN']) as string[],
    CapDrop: ['AUDIT_WRITE'],
  });
  expect(host).not.toHaveProperty('Privileged');
  expect(JSON.stringify(host)).not.toMatch(/PERFMON|"ALL"|SYS_RESOURCE|SYS_TIME/);
});
