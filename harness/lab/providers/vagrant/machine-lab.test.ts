import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { TOPOLOGY } from '../../../../test/fixtures/runs/good-run-plan.ts';
import { resolveSshTarget } from '../../../hosts/ssh/resolve.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { libvirt } from './libvirt.ts';
import { createVirtualMachineLab, withVagrantSshConfig, SSH_CONFIG_FILE } from './machine-lab.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-machines-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Output of Vagrant 2.3.4. */
const VAGRANT_OUTPUT = `Host 10-10-102-91.master
  HostName 192.168.200.158
  User vagrant
  Port 22
  UserKnownHostsFile /dev/null
  StrictHostKeyChecking no
  PasswordAuthentication no
  IdentityFile /labs/x1/.vagrant/machines/10-10-102-91.master/libvirt/private_key
  IdentitiesOnly yes
  LogLevel FATAL

Host observer
  HostName 127.0.0.1
  User vagrant
  Port 2222
  UserKnownHostsFile /dev/null
  StrictHostKeyChecking no
  IdentityFile "/labs/x1/.vagrant/machines/observer/virtualbox/private key"
  IdentitiesOnly yes
  LogLevel FATAL

`;
const config = join(folder, SSH_CONFIG_FILE);
writeFileSync(config, VAGRANT_OUTPUT);

const topology = {
  ...TOPOLOGY,
  hosts: [{ name: '10-10-102-91.master', address: '10.10.102.91', roles: ['master'] }],
  observer: { name: 'observer', address: '10.10.103.200' },
} as unknown as DescribedTopology;

test("uses the SSH settings from Vagrant's output", () => {
  const { hosts, observer } = withVagrantSshConfig(topology, config);
  const [target, other] = [...hosts, observer].map(({ name, address, ssh }) =>
    resolveSshTarget(name, address, ssh),
  );
  expect(target).toMatchObject({
    host: '192.168.200.158',
    port: 22,
    user: 'vagrant',
    sudo: true,
    identityFiles: ['/labs/x1/.vagrant/machines/10-10-102-91.master/libvirt/private_key'],
    hostKeys: { unchecked: true },
  });
  expect(other).toMatchObject({
    host: '127.0.0.1',
    port: 2222,
    identityFiles: ['/labs/x1/.vagrant/machines/observer/virtualbox/private key'],
  });
});

test('hosts keep their addresses on the lab network', () => {
  const descriptor = { runId: 'x1', topology, provider: 'vagrant', instance: 0, createdAt: '' };
  const lab = createVirtualMachineLab(descriptor, libvirt, folder);
  expect(lab.hosts.map(({ name, address }) => `${name} ${address}`)).toEqual([
    '10-10-102-91.master 10.10.102.91',
  ]);
  expect(lab.observer.address).toBe('10.10.103.200');
  expect(() => lab.power('nobody')).toThrow('the lab has no host nobody');
  // The topology itself is not changed.
  expect(JSON.stringify(lab.descriptor)).not.toContain('ssh');
});

test('this machine can be the observer', async () => {
  const observer = { ...topology.observer, local: true } as const;
  const descriptor = {
    runId: 'x1',
    topology: { ...topology, observer },
    provider: 'vagrant',
    instance: 0,
    createdAt: '',
  };
  const lab = createVirtualMachineLab(descriptor, libvirt, folder);
  // Clocks are set and power is cut only there.
  expect(lab.machines.map(({ name }) => name)).toEqual(['10-10-102-91.master']);
  expect((await lab.observer.run(['hostname'])).stdout.trim()).toBe(hostname());
  expect(await lab.power('observer').state()).toBe('on');
  expect(lab.power('observer').cannot?.('off')).toContain('no power commands');
});
