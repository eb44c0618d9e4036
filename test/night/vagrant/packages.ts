// What the tests of virtual machines need.
import { existsSync, readFileSync } from 'node:fs';

/** Of Debian: for the machines, for a libvirt and a network of their own, and to build their box. */
export const VAGRANT_PACKAGES = [
  ...['vagrant', 'vagrant-libvirt', 'qemu-system-x86', 'qemu-utils'],
  ...[
    'libvirt-clients',
    'libvirt-daemon-system',
    'libvirt-daemon-driver-qemu',
    'dnsmasq-base',
    'iproute2',
    'iputils-ping',
    'tcpdump',
    'util-linux',
  ],
  ...['mmdebstrap', 'debian-archive-keyring', 'e2fsprogs', 'fdisk', 'grub-common', 'grub-pc-bin'],
];

export function whyNoBox(): string | undefined {
  const release = existsSync('/etc/os-release') ? readFileSync('/etc/os-release', 'utf8') : '';
  if (/^ID=debian$/m.test(release) && process.getuid?.() === 0) return undefined;
  return "needs root on Debian: it builds a box from Debian's packages, and runs a libvirt of its own";
}
