// Uses output of the script recorded on a master, shortened.
import { expect, test } from 'vitest';
import { FOUND, STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import { TOPOLOGY } from '../../../test/fixtures/runs/good-run-plan.ts';
import { hostStateScript, parseHostState } from './host-state.ts';

const MASTER = `@@ neighbour
10.10.102.21 dev eth0 lladdr 02:42:0A:0a:66:5c STALE
@@ links
1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536 qdisc noqueue state UNKNOWN \\    link/loopback 00:00:00:00:00:00 brd 00:00:00:00:00:00
38: eth0@if39: <BROADCAST,UP> mtu 1500 state UP \\    link/ether 02:42:0a:0a:66:5b brd ff:ff:ff:ff:ff:ff link-netnsid 0
@@ keepalived.conf
vrrp_instance VI_1 {
}
@@ addresses
1: lo    inet 127.0.0.1/8 scope host lo\\       valid_lft forever
38: eth0    inet 10.10.102.91/23 brd 10.10.103.255 scope global eth0\\       valid_lft forever
38: eth0    inet 10.10.102.21/24 scope global eth0\\       valid_lft forever
@@ queues
qdisc noqueue 0: dev lo root refcnt 2
qdisc noqueue 0: dev eth0 root refcnt 2
@@ routes
default via 10.10.103.254 dev eth0 linkdown
10.10.102.0/24 dev eth0 proto kernel scope link src 10.10.102.21
10.244.0.0/24 dev cni0 proto kernel scope link src 10.244.0.1
@@ rules
@@ services
ExecMainStartTimestampMonotonic=2555718477
Id=containerd.service
LoadState=loaded
ActiveState=active
UnitFileState=enabled

ExecMainStartTimestampMonotonic=0
Id=docker.service
LoadState=not-found
ActiveState=inactive
UnitFileState=

ExecMainStartTimestampMonotonic=0
Id=etcd.service
LoadState=loaded
ActiveState=inactive
UnitFileState=disabled

ExecMainStartTimestampMonotonic=2560000000
Id=kubelet.service
LoadState=loaded
ActiveState=active
UnitFileState=enabled
@@ failed units
@@ mounts
overlay / overlay rw,relatime 0 0
tmpfs /var/lib/kubelet/pods/32e5 tmpfs rw 0 0
tmpfs /run/credentials/a ramfs ro 0 0
@@ files
/etc/systemd/system/*holdfast*
@@ boot
1 (systemd) S 0 1 1 0 -1 4194560 6075 62689 0 32 60 49 208 241 20 0 1 0 254370 20336640
c77d1044-c79e-4045-b870-f97dac24010a
2600.50 5100.00
@@ clock
cpu  1 2 3
btime 1797800000
@@ processes
9 (keepalived) S 1 9 9 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 77 0
10 (keepalived) S 9 9 9 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 78 0
700 (kube-scheduler) S 5 5 5 0 -1 0 0 0 0 0 0 0 0 0 20 0 8 0 300 0
664 (kube-scheduler) S 5 5 5 0 -1 0 0 0 0 0 0 0 0 0 20 0 8 0 20 0
@@ containers
9fe3
e0a3
@@ OOM kills
oom_kill 1
oom_kill 2
`;

test('the state of a host contains what lasts, and when processes started', () => {
  expect(parseHostState(MASTER, '10.10.102.91', TOPOLOGY)).toEqual({
    parts: {
      'firewall rules of holdfast': '',
      'queueing disciplines': 'qdisc noqueue 0: dev eth0 root',
      'static neighbours': '',
      addresses: '10.10.102.91/23',
      routes: 'default via 10.10.103.254 dev eth0',
      units:
        'containerd.service active enabled\ndocker.service inactive \netcd.service inactive disabled\nkubelet.service active enabled',
      'failed units': '',
      manifests: '',
      mounts: '/ overlay',
      'files of holdfast': '',
      limits: '',
    },
    lives: {
      boot: '254370 c77d1044-c79e-4045-b870-f97dac24010a',
      'containerd.service': 'active since 2555718477',
      'etcd.service': 'inactive',
      'kubelet.service': 'active since 2560000000',
      'kube-scheduler': 'since 20, since 300',
      'OOM kills': '3',
    },
    containers: ['9fe3', 'e0a3'],
    vip: { holds: true, linkAddress: '02:42:0a:0a:66:5b', sendsTo: '02:42:0a:0a:66:5c' },
    kubelet: { ageS: 40.5, nowS: 1_797_802_600.5 },
    etcdLinks: 'unknown',
    keepalivedConf: 'vrrp_instance VI_1 {\n}\n',
  });
});

test('without a kubelet of its own, the host counts', () => {
  const { kubelet } = parseHostState(
    MASTER.replace('kubelet.service', 'k3s.service'),
    '10.10.102.91',
    TOPOLOGY,
  );
  expect(kubelet.ageS).toBeCloseTo(2600.5 - 2543.7);
});

test('an attached cluster may move its VIP, and can run more as static pods', () => {
  const { parts, lives } = parseHostState(MASTER, '10.10.102.91', STACKED);
  expect(parts).toMatchObject({
    addresses: '10.10.102.91/23',
    routes: 'default via 10.10.103.254 dev eth0',
    mounts: '/ overlay',
    manifests: '',
  });
  expect(lives).toMatchObject({ keepalived: 'since 77' });
  expect(hostStateScript(STACKED)).toContain(
    'keepalived|kube-vip|etcd|kube-apiserver|kube-controller|kube-scheduler',
  );
});

test('namespaces of CRI-O and snapd, and addresses that kube-vip moves, are no part of it', () => {
  const components = [{ host: 'cp', program: 'kube-vip', supervisor: 'static-pod' }] as const;
  const topology = { ...STACKED, cluster: { ...FOUND, components } };
  const mounts = ['/run/ipcns/1f', '/run/utsns/1f', '/run/snapd/ns/lxd.mnt', '/snap/core/1'].map(
    (path) => `nsfs ${path} nsfs rw 0 0\n`,
  );
  const output = MASTER.replace('@@ files', `${mounts.join('')}@@ files`).replace(
    '@@ queues',
    '38: eth0    inet 10.10.102.200/32 scope global eth0\n@@ queues',
  );
  expect(parseHostState(output, '10.10.102.91', topology).parts).toEqual(
    parseHostState(MASTER, '10.10.102.91', topology).parts,
  );
});
