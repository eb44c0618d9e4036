import { expect, test } from 'vitest';
import { TWO_HOSTS } from '../../../../test/support/hosts/two-hosts.ts';
import { freeManagementNetwork, vagrantfileInput } from './plan.ts';
import type { VagrantSettings } from './settings.ts';

const topology = TWO_HOSTS;
const settings: VagrantSettings = { memoryMiB: 2048, cpus: 1 };
const choices = {
  hypervisor: 'libvirt',
  box: { box: 'centos/7' },
  driver: 'kvm',
  managementAddress: '192.168.200.0/24',
} as const;

test('the plan has all machines with their addresses, and names with the run id', () => {
  expect(vagrantfileInput({ runId: 'r1', topology }, settings, choices)).toEqual({
    hypervisor: 'libvirt',
    box: 'centos/7',
    memoryMiB: 2048,
    cpus: 1,
    bootTimeoutS: 300,
    prefix: 'holdfast-r1-',
    network: { name: 'holdfast-r1', netmask: '255.255.254.0' },
    libvirt: {
      driver: 'kvm',
      cpuMode: 'host-passthrough',
      managementNetwork: 'holdfast-r1-management',
      managementAddress: '192.168.200.0/24',
    },
    machines: [
      { name: '10-10-102-91.master', address: '10.10.102.91' },
      { name: '10-10-103-96.node', address: '10.10.103.96' },
      { name: 'observer', address: '10.10.103.200' },
    ],
  });
});

test('an emulated machine gets an emulated CPU and more time to boot', () => {
  const plan = vagrantfileInput({ runId: 'r1', topology }, settings, { ...choices, driver: 'qemu' });
  expect(plan.libvirt).toMatchObject({ driver: 'qemu', cpuMode: 'custom', cpuModel: 'EPYC' });
  expect(plan.bootTimeoutS).toBe(900);
});

test('this machine as the observer has its address on the lab network, and no machine', () => {
  const observer = { ...topology.observer, local: true } as const;
  const plan = vagrantfileInput({ runId: 'r1', topology: { ...topology, observer } }, settings, choices);
  expect(plan.network.hostAddress).toBe('10.10.103.200');
  expect(plan.machines.map(({ name }) => name)).toEqual(['10-10-102-91.master', '10-10-103-96.node']);
});

test('the management network is the first free one', () => {
  expect(freeManagementNetwork(['10.0.0.0/8'])).toBe('192.168.200.0/24');
  expect(freeManagementNetwork(['192.168.200.128/25', '192.168.201.1/32'])).toBe('192.168.202.0/24');
  expect(() => freeManagementNetwork(['192.168.0.0/16'])).toThrow(
    'no free management network for Vagrant: 192.168.200.0/24 to',
  );
});
