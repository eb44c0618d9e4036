// Creates clusters on existing bare hosts over SSH with the command line: unmet requirements, interruptions, and complete
// restoration of the hosts.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import type { Provider } from '../../../harness/hosts/provider.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { newRunId } from '../../../harness/record/run-folder.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { testImages } from '../../lab/hosts/test-images.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { type BareFingerprint, takeBareFingerprint } from './bare-fingerprint.ts';
import { type BareHosts, makeBareHosts } from './bare-hosts.ts';
import { type Ended, type Started, startHoldfast } from '../../support/holdfast-command.ts';
import { makePlain } from './plain-debian.ts';

const MASTER1 = '10-10-102-91.master';
const MASTER2 = '10-10-102-92.master';
const MASTER3 = '10-10-102-93.master';
const NODE1 = '10-10-103-96.node';
const NODE2 = '10-10-103-97.node';

interface File {
  readonly hosts: { name: string; address: string; ssh?: object }[];
}

describe('bare hosts over SSH', () => {
  const folder = keptFolder('bare-hosts');
  const runId = newRunId(new Date());
  let provider: Provider;
  let bare: BareHosts;
  let before: BareFingerprint;

  const start = (...words: readonly string[]): Started => startHoldfast(join(folder, 'state'), ...words);
  const up = (topology: string): Started =>
    start('up', '--verbose', '--provider', 'inventory', '--topology', topology);
  const fingerprint = (): Promise<BareFingerprint> => takeBareFingerprint(bare.lab.hosts);
  const shell = (host: string, script: string): Promise<unknown> =>
    bare.lab.host(host).run(['sh', '-euc', script]);
  /** Ids of the runs that are recorded as labs on these hosts. */
  const noted = (): readonly string[] =>
    readdirSync(join(folder, 'state/inventory')).map((name) => name.replace(/\.json$/, ''));

  beforeAll(async () => {
    provider = await providerDefinition('containers').open(await testImages());
    bare = await makeBareHosts({ provider, runId, folder, progress: silentProgress });
    before = await fingerprint();
  });
  afterAll(async () => {
    await provider.destroy(runId);
  });

  test('are rejected with all problems of all hosts, and not changed', async () => {
    const file = parse(readFileSync(bare.behindJump, 'utf8')) as File;
    for (const host of file.hosts) {
      if (host.name === NODE1) host.address = host.address.replace(/\d+$/, '196');
      if (host.name === NODE2) host.ssh = { ...host.ssh, sudo: false };
    }
    const { vip } = bare.lab.descriptor.topology;
    const wrong = join(folder, 'wrong.yaml');
    writeFileSync(wrong, stringify(file));
    await shell(MASTER1, 'hostname other');
    // Without arping, the VIP is looked for in another way.
    await shell(MASTER1, 'mv /usr/bin/arping /usr/bin/arping.kept');
    await shell(
      MASTER2,
      'mv /usr/sbin/keepalived /usr/sbin/keepalived.kept; mount -t tmpfs -o ro tmpfs /opt',
    );
    await shell(MASTER3, 'echo kept > /etc/kubernetes/kubelet.conf');
    await shell(
      'observer',
      `mv /usr/bin/node /usr/bin/node.kept
printf '#!/bin/sh\\necho v16.20.2\\n' > /usr/bin/node; chmod +x /usr/bin/node
ip address add ${vip.address}/32 dev eth0`,
    );
    let ended: Ended;
    try {
      ended = await up(wrong).ended;
    } finally {
      await shell(MASTER1, `hostname ${MASTER1}; mv /usr/bin/arping.kept /usr/bin/arping`);
      await shell(MASTER2, 'umount /opt; mv /usr/sbin/keepalived.kept /usr/sbin/keepalived');
      await shell(MASTER3, 'rm /etc/kubernetes/kubelet.conf');
      const restored = 'mv -f /usr/bin/node.kept /usr/bin/node';
      await shell('observer', `${restored}; ip address del ${vip.address}/32 dev eth0`);
    }
    const { exitCode, stderr } = ended;
    expect(stderr).toContain(`${MASTER1}: it calls itself other: hostnamectl set-hostname ${MASTER1}`);
    expect(stderr).toContain(`${MASTER1}: somebody on its network has the VIP ${vip.address} already`);
    expect(stderr).toContain(`${MASTER2}: programs are missing and cannot be added: /opt is read-only`);
    expect(stderr).toContain(`${MASTER3}: it is a member of a cluster already: /etc/kubernetes/kubelet.conf`);
    expect(stderr).toMatch(new RegExp(`${NODE1}: it has no address \\S+196, but`));
    expect(stderr).toContain(`${NODE2}: commands run as admin, not as root`);
    expect(stderr).toContain('observer: its Node is v16.20.2, expected 18 or newer');
    expect(exitCode).toBe(3);
    expect(await fingerprint()).toEqual(before);
  });

  test('are reported together if they are unreachable', async () => {
    await Promise.all([MASTER2, NODE1].map((host) => shell(host, 'systemctl stop ssh')));
    const { exitCode, stderr } = await up(bare.topology).ended;
    await Promise.all([MASTER2, NODE1].map((host) => shell(host, 'systemctl start ssh')));
    expect(stderr).toMatch(new RegExp(`${MASTER2} \\(.*\\): SSH connection failed`));
    expect(stderr).toMatch(new RegExp(`${NODE1} \\(.*\\): SSH connection failed`));
    expect(exitCode).toBe(4);
    expect(await fingerprint()).toEqual(before);
  });

  test('are restored when holdfast is interrupted', async () => {
    const { child, ended, said } = up(bare.topology);
    await said('etcd running: done');
    child.kill('SIGINT');
    expect((await ended).exitCode).toBe(130);
    expect(noted()).toEqual([]);
    expect(await fingerprint()).toEqual(before);
  });

  test('are restored by the next "holdfast up", or by "holdfast down", after holdfast was killed', async () => {
    // From here on, one host gets its programs and images from holdfast.
    await makePlain(bare.lab.host(MASTER2));
    before = await fingerprint();
    const killedAfter = async (step: string): Promise<Ended> => {
      const { child, ended, said } = up(bare.topology);
      await said(step);
      child.kill('SIGKILL');
      return ended;
    };
    await killedAfter('first master initialized: started');
    const [first] = noted();
    // A host that is still a member of a cluster would be rejected before this step.
    const { stderr } = await killedAfter('etcd running: done');
    expect(stderr).toContain(`removing the lab ${first}, whose run has died`);
    expect(await fingerprint()).not.toEqual(before);
    const [left = '', ...others] = noted();
    expect(others).toEqual([]);
    const down = await start('down', '--cluster', left).ended;
    expect(down).toMatchObject({ exitCode: 0, stdout: 'removed the cluster on the hosts of bare\n' });
    expect(await fingerprint()).toEqual(before);
    expect((await start('down', '--cluster', left).ended).stdout).toBe(`no cluster named ${left}\n`);
  });
});
