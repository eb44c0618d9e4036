// Uses the output of ip(8) and tc(8) from hosts with IPv6, a VLAN and a routing table of their own.
import { expect, test } from 'vitest';
import { STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import { parseOutputSections } from '../sections.ts';
import { networkFingerprint } from './host-network.ts';

const OUTPUT = `@@ links
1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536
2: eth0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500
5: eth0.7@eth0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500
9: cali1@if3: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500
@@ addresses
2: eth0    inet 10.10.102.91/23 brd 10.10.103.255 scope global dynamic noprefixroute eth0\\       valid_lft 3000sec preferred_lft 3000sec
2: eth0    inet 10.10.102.200/32 scope global eth0\\       valid_lft forever preferred_lft forever
5: eth0.7    inet 192.0.2.5/24 scope global eth0.7\\       valid_lft forever preferred_lft forever
@@ IPv6 addresses
2: eth0    inet6 2001:db8::91/64 scope global \\       valid_lft forever preferred_lft forever
2: eth0    inet6 2001:db8::200/64 scope global nodad \\       valid_lft forever preferred_lft forever
2: eth0    inet6 2001:db8::201/128 scope global \\       valid_lft forever preferred_lft forever
2: eth0    inet6 2001:db8::c0de/64 scope global temporary dynamic \\       valid_lft 900sec preferred_lft 900sec
9: cali1    inet6 fe80::1/64 scope link \\       valid_lft forever preferred_lft forever
@@ keepalived.conf
unicast_src_ip 10.10.102.91
virtual_ipaddress {
  10.10.102.200
}
@@ queues
qdisc fq 8001: dev eth0 root refcnt 3 limit 10000p
qdisc clsact ffff: dev eth0 parent ffff:fff1
qdisc noqueue 0: dev cali1 root refcnt 2
@@ routes
default via 10.10.103.254 dev eth0 proto dhcp src 10.10.102.91 metric 100 linkdown
10.50.0.0/16 metric 7 \\	nexthop via 10.10.102.2 dev eth0 weight 1 \\	nexthop via 10.10.102.3 dev eth1 weight 1
10.60.0.0/16 via 192.0.2.1 dev eth0.7 table 42
10.70.0.0/16 via 10.10.102.1 dev eth0 src 10.10.102.200
10.244.0.5 dev cali1 scope link
10.244.133.192/26 via 10.10.102.22 dev eth0 proto 80 onlink
10.244.134.0/26 via 10.10.102.23 dev eth0 proto bird
10.244.135.0/24 via 10.10.102.24 dev eth0 proto kernel
10.10.102.0/23 dev eth0 proto kernel scope link src 10.10.102.91
local 10.10.102.91 dev eth0 table local proto kernel scope host src 10.10.102.91
2001:db8:5::/48 via 2001:db8::1 dev eth0 metric 1024 pref medium
default via fe80::1 dev eth0 proto ra metric 1024 expires 1700sec pref medium
@@ rules
:cali-pri-kns.holdfast - [0:0]
-A cali-tw-calif88a34314ef -m comment --comment "cali:vYSvrdcA1wt68kv2" -j cali-pri-kns.holdfast
-A INPUT -j holdfast-1
@@ static neighbours
10.10.102.77 dev eth0 lladdr 02:00:00:00:00:77 PERMANENT
10.244.0.5 dev cali1 lladdr 02:00:00:00:00:05 PERMANENT
`;

test('contains both address families, all tables and VLANs, but nothing that moves, expires or belongs to a pod network', () => {
  const sections = parseOutputSections(OUTPUT);
  const linesOf = (title: string): string[] => (sections.get(title) ?? '').split('\n').filter(Boolean);
  expect(networkFingerprint(linesOf, '10.10.102.91', STACKED)).toEqual({
    'firewall rules of holdfast': '-A INPUT -j holdfast-1',
    'queueing disciplines': 'qdisc fq 8001: dev eth0 root limit 10000p',
    addresses: ['10.10.102.91/23', '192.0.2.5/24', '2001:db8::91/64'].join('\n'),
    routes: [
      '10.10.102.0/23 dev eth0 proto kernel scope link src 10.10.102.91',
      '10.50.0.0/16 metric 7 nexthop via 10.10.102.2 dev eth0 weight 1 nexthop via 10.10.102.3 dev eth1 weight 1',
      '10.60.0.0/16 via 192.0.2.1 dev eth0.7 table 42',
      '2001:db8:5::/48 via 2001:db8::1 dev eth0 metric 1024 pref medium',
      'default via 10.10.103.254 dev eth0 proto dhcp src 10.10.102.91 metric 100',
    ].join('\n'),
    'static neighbours': '10.10.102.77 dev eth0 lladdr 02:00:00:00:00:77 PERMANENT',
  });
});
