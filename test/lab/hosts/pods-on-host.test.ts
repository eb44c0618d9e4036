// What pods get on a host, and may change there. These tests only look: test/night/machines/kernel-shield.test.ts writes, on a kernel of its own.
import { randomUUID } from 'node:crypto';
import Docker from 'dockerode';
import { afterAll, expect, test } from 'vitest';
import { readRunningSettings } from '../../../harness/cluster/state/stamp.ts';
import { ContainersProvider } from '../../../harness/lab/providers/containers/containers.ts';
import { readUntested } from '../../../harness/lab/provision/untested.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { runPrivileged } from '../../support/hosts/privileged-container.ts';
import { TWO_HOSTS } from '../../support/hosts/two-hosts.ts';
import { testImages } from './test-images.ts';

const provider = new ContainersProvider({ docker: new Docker(), images: await testImages() });
const runId = `test-${randomUUID().slice(0, 8)}`;
afterAll(() => provider.destroy(runId));
const topology = { ...TWO_HOSTS, hosts: TWO_HOSTS.hosts.slice(0, 1) };
const lab = await provider.provision({ topology, runId, instance: 84, progress: silentProgress });
const host = lab.host(topology.hosts[0]?.name ?? '');

test('a container that asks for more than the lab has starts with the rest, and the lab names what it lacks', async () => {
  const filter = `.process.capabilities |= { bounding: ["CAP_NET_ADMIN", "CAP_SYS_TIME"] } | .process.capabilities |= { bounding, effective: .bounding, permitted: .bounding }
    | .process.oomScoreAdj = -997 | .process.rlimits[0] += { hard: 65535, soft: 65535 }`;
  expect(await runPrivileged(host, 'grep CapEff /proc/self/status', filter)).toBe(
    'CapEff:\t0000000000001000',
  );
  expect(await readUntested({ lab, signal: new AbortController().signal }, [])).toContain(
    'CAP_SYS_TIME for agent (this lab cannot give it)',
  );
});

test("a privileged container has the host's private copies of the kernel's settings, and a network of its own", async () => {
  const script = `stat -fc %T /proc/sys/kernel/panic /proc/sys/vm/max_map_count /proc/sys/net/ipv4/ip_forward
test -w /sys/kernel/uevent_seqnum || echo read-only; test -w /sys/class/net/lo/mtu; ls /proc/sys/net/ipv4/conf`;
  expect((await runPrivileged(host, script)).split('\n')).toEqual([
    'tmpfs',
    'tmpfs',
    'proc',
    'read-only',
    'all',
    'default',
    'lo',
  ]);
});

test("the rules of a pod network do not make a lab differ from its saved disks, but a user's rule does", async () => {
  const before = await readRunningSettings(lab);
  const rules = `iptables -N cali-INPUT; iptables -A INPUT -m comment --comment cali:Cz_u1IQiXIMmKD4c -j cali-INPUT
iptables -t mangle -N CILIUM_PRE_mangle; iptables -t mangle -A CILIUM_PRE_mangle -p tcp --dport 41231 -j ACCEPT
iptables -A INPUT -p tcp --dport 9 -j DROP`;
  await host.run(['sh', '-ec', rules]);
  expect((await readRunningSettings(lab)).filter((line) => !before.includes(line))).toEqual([
    expect.stringContaining('--dport 9'),
  ]);
});

test("the machine's limits of the network have private copies that sysctl would write", async () => {
  const script =
    'cd /proc/sys/net; stat -fc %T netfilter/nf_conntrack_max; find core netfilter/nf_conntrack_max -type f ! -perm -200';
  expect((await host.run(['sh', '-ec', script])).stdout).toBe('tmpfs\n');
});

test('other files in /run and /tmp are left alone, also a pipe', async () => {
  const script = `cd /tmp; echo '{ "cwd": ' > config.json; mkfifo pipe; cat config.json > pipe & cat pipe; systemctl show --property NRestarts pod-shield`;
  expect((await host.run(['sh', '-ec', script])).stdout).toBe('{ "cwd": \nNRestarts=0\n');
});
