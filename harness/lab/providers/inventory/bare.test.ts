// The requirements for existing hosts, with and without preinstalled Kubernetes.
import { expect, test } from 'vitest';
import { FakeHost } from '../../../../test/support/hosts/fake-host.ts';
import { loadTopology } from '../../../config/read-topology.ts';
import { unmetRequirements } from './bare.ts';

const { topology } = loadTopology('seed');
const [master] = topology.hosts;
if (!master) throw new Error('the reference design has masters');

async function scriptFor(needs: Parameters<typeof unmetRequirements>[3]): Promise<string> {
  const host = new FakeHost(master?.name).when('sh -s', { stdout: 'it does not run systemd\n' });
  expect(master && (await unmetRequirements(host, master, topology, needs))).toEqual([
    'it does not run systemd',
  ]);
  return host.commands[0]?.stdin ?? '';
}

test('hosts that have Kubernetes need the version of the profile', async () => {
  const script = await scriptFor({
    images: ['k8s.gcr.io/pause:3.2'],
    kubernetesVersion: 'v1.20.2',
    openFiles: () => Promise.reject(new Error('nothing is copied')),
  });
  expect(script).toContain("programs='systemctl ip tar'\nlacks=''\nversion=v1.20.2\ncgroup_v1=''\n");
});

test('hosts on which holdfast installs everything only need systemd, their name and their address', async () => {
  const script = await scriptFor(undefined);
  expect(script).toContain("programs='systemctl ip tar curl'\nlacks=''\nversion=''\ncgroup_v1=needed\n");
  expect(script).toContain(`name=${master.name}\naddress=${master.address}\n`);
});
