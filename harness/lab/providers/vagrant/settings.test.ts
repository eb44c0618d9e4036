import { expect, test } from 'vitest';
import { vagrantSettings } from './settings.ts';

test('has defaults for the size of machines', () => {
  expect(vagrantSettings({})).toEqual({ memoryMiB: 2048, cpus: 1 });
});

test('reads the environment variables', () => {
  expect(
    vagrantSettings({
      HOLDFAST_VAGRANT_BOX: 'debian/bookworm64',
      VAGRANT_DEFAULT_PROVIDER: 'virtualbox',
      HOLDFAST_VAGRANT_DRIVER: 'qemu',
      HOLDFAST_VAGRANT_MEMORY_MIB: '512',
      HOLDFAST_VAGRANT_CPUS: '2',
    }),
  ).toEqual({ box: 'debian/bookworm64', hypervisor: 'virtualbox', driver: 'qemu', memoryMiB: 512, cpus: 2 });
});

test.each([
  ['VAGRANT_DEFAULT_PROVIDER', 'vmware', 'libvirt or virtualbox'],
  ['HOLDFAST_VAGRANT_DRIVER', 'xen', 'kvm or qemu'],
  ['HOLDFAST_VAGRANT_MEMORY_MIB', 'much', 'a whole number of MiB, such as 2048'],
  ['HOLDFAST_VAGRANT_MEMORY_MIB', '64', 'at least 256 MiB, such as 2048'],
  ['HOLDFAST_VAGRANT_CPUS', '1.5', 'a whole number of cores, such as 2'],
])('rejects %s=%s and names the expected value', (name, value, expected) => {
  expect(() => vagrantSettings({ [name]: value })).toThrow(
    `${name}="${value}" is invalid: expected ${expected}`,
  );
});
