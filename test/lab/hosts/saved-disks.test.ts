// Hosts that the user's commands have changed boot again from their saved disks. test/night/clusters/saved-labs.test.ts has whole clusters.
import { randomUUID } from 'node:crypto';
import Docker from 'dockerode';
import { expect, onTestFinished, test } from 'vitest';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { ContainersProvider } from '../../../harness/lab/providers/containers/containers.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { TWO_HOSTS } from '../../support/hosts/two-hosts.ts';
import { testImages } from './test-images.ts';

const CHANGE = `echo 10.1.2.3 edited >> /etc/hosts
mkdir -p /var/lib/containerd/pulled /var/log/nginx /var/lib/k0s/etcd/member/wal /data/member/wal
echo one > /var/lib/k0s/etcd/member/wal/log; echo two > /data/member/wal/log; chown -R 123:456 /data /var/lib/k0s
rm -r /var/lib/dpkg/info; echo token > /lab/written`;
const LOOK = `cat /etc/hosts /etc/hostname /var/lib/k0s/etcd/member/wal/log /data/member/wal/log /lab/written
stat -c '%n %u %g' /var/lib/containerd/pulled /var/log/nginx /data/member/wal/log /var/lib/k0s/etcd/member
ls / /var/lib/dpkg`;

const onHosts = ({ hosts }: Testbed, script: string): Promise<string[]> =>
  Promise.all(hosts.map(async (host) => (await host.run(['sh', '-ec', script])).stdout));

test('a saved lab has all that its commands left, and only the same inputs get it', async () => {
  const docker = new Docker();
  const provider = new ContainersProvider({ docker, images: await testImages() });
  const topology = { ...TWO_HOSTS, provision: { folder: '/', commands: [], digest: '' } };
  const [runId, secret] = [`test-${randomUUID().slice(0, 8)}`, randomUUID()];
  const disks: string[] = [];
  onTestFinished(async () => {
    await provider.destroy(runId);
    for (const tag of disks) await docker.getImage(tag).remove();
  });
  const boot = async (savedAs: string): Promise<Testbed> => {
    await provider.destroy(runId);
    return provider.provision({ topology, runId, savedAs, instance: 77, progress: silentProgress });
  };

  const built = await boot(secret);
  await onHosts(built, CHANGE);
  const left = await onHosts(built, LOOK);
  disks.push(...(await provider.save(built, secret, new AbortController().signal)));
  expect(await onHosts(built, LOOK)).toEqual(left);
  expect(JSON.stringify(await docker.getImage(disks[0] ?? '').inspect())).not.toContain(secret);

  const booted = await boot(secret);
  expect(booted.restoredFrom).toEqual(disks);
  expect(await onHosts(booted, LOOK)).toEqual(left);
  expect((await boot(`${secret} and more`)).restoredFrom).toBeUndefined();
});
