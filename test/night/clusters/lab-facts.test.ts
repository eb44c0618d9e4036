// A kept lab is searched for hidden defects again if, and only if, something has changed.
import { afterAll, expect, test } from 'vitest';
import { readClusterStamp } from '../../../harness/cluster/state/stamp.ts';
import { createPersistentLab } from '../../../harness/run/labs/create.ts';
import { destroy, startLab } from '../../../harness/index.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { withCluster } from '../../../harness/run/testbeds/find.ts';
import { keptFolder } from '../../support/kept-folder.ts';

const reports = keptFolder('lab-facts');
const { cluster, lab: descriptor } = await createPersistentLab();
afterAll(() => destroy({ cluster }));
const testbed = await (await providerDefinition('containers').open()).attach(descriptor);
const standby = testbed.host('10-10-102-93.master');
const onStandby = (script: string): Promise<unknown> => standby.run(['sh', '-ec', script]);
const stamp = (): Promise<string> => withCluster(testbed, readClusterStamp);

async function notesOfRun(...scenarios: readonly string[]): Promise<string> {
  const notes: string[] = [];
  const lab = await startLab({ cluster, reports }, { note: (text) => notes.push(text) });
  for (const scenario of scenarios) await lab.run(scenario);
  await lab.stop();
  return notes.join('\n');
}

test('a new lab is not searched, and neither is a lab whose faults were healed', async () => {
  expect(await notesOfRun('power-off-vip-holder')).toContain('the lab is unchanged');
  expect(await notesOfRun()).toContain('the lab is unchanged');
});

test.each([
  ['echo "net.ipv4.ip_forward = 0" > /etc/sysctl.d/zz.conf', 'rm /etc/sysctl.d/zz.conf'],
  ['chmod 644 /usr/lib/cni/bridge', 'chmod 755 /usr/lib/cni/bridge'],
  ['iptables -A INPUT -p tcp --dport 9 -j DROP', 'iptables -D INPUT -p tcp --dport 9 -j DROP'],
  ['ip route add 192.0.2.1 dev eth0', 'ip route delete 192.0.2.1'],
  ['sysctl net.ipv4.conf.all.arp_ignore=1', 'sysctl net.ipv4.conf.all.arp_ignore=0'],
  ['kubectl -n kube-system create configmap more', 'kubectl -n kube-system delete configmap more'],
])('the stamp changes with: %s', async (change, undo) => {
  const before = await stamp();
  await onStandby(change);
  const changed = await stamp();
  await onStandby(undo);
  expect([changed === before, (await stamp()) === before]).toEqual([false, true]);
});

test('a new defect is found by every run', async () => {
  await onStandby('systemctl disable keepalived');
  for (const notes of [await notesOfRun(), await notesOfRun()]) {
    expect(notes).toMatch(/^hidden defect: .*keepalived/m);
    expect(notes).not.toContain('the lab is unchanged');
  }
});
