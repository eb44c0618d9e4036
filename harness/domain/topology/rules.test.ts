// Each rule for topologies is tested with one error and its position.
import { describe, expect, it } from 'vitest';
import { hostsWith, rejected } from '../../../test/support/topology-files.ts';
import { parseTopology } from '../../config/read-topology.ts';

describe('rule violations', () => {
  it.each<[string, string, RegExp]>([
    [
      "a VIP off the masters' network",
      'vip: 10.10.103.21/24',
      /^lab\.yaml:1:1: vip: .*masters' network.*10\.10\.102\.91/m,
    ],
    [
      'a VIP off the lab network',
      'vip: 10.10.104.21/16',
      /^lab\.yaml:1:1: vip: .*in network 10\.10\.102\.0\/23/m,
    ],
    [
      "a VIP that is a worker's address",
      'vip: 10.10.103.96/24',
      /^lab\.yaml:1:1: vip: .*the address of 10-10-103-96\.node/m,
    ],
    [
      'a duplicate address',
      hostsWith({ m2: '{ name: m2, address: 10.10.102.91, roles: [master] }' }),
      /^lab\.yaml:3:17: hosts\[1\]\.address: found 10\.10\.102\.91, already used by hosts\[0\]\.address/m,
    ],
    [
      'a duplicate name',
      hostsWith({ n2: '{ name: n1, address: 10.10.103.97, roles: [node] }' }),
      /^lab\.yaml:6:7: hosts\[4\]\.name: found n1, already used by hosts\[3\]\.name/m,
    ],
    [
      "the observer's address given to a host",
      `observer: { address: 10.10.103.200 }\n${hostsWith({ n2: '{ name: n2, address: 10.10.103.200, roles: [node] }' })}`,
      /^lab\.yaml:1:13: observer\.address: found 10\.10\.103\.200, already used by hosts\[4\]\.address/m,
    ],
    [
      'a duplicate etcd name',
      hostsWith({ n1: '{ name: n1, address: 10.10.103.96, roles: [node, etcd], etcdName: etcd02 }' }),
      /hosts\[4\]\.etcdName: found etcd02, already used by hosts\[3\]\.etcdName/m,
    ],
    [
      'an address outside of the network',
      `${hostsWith({ n2: '{ name: n2, address: 10.10.104.97, roles: [node] }' })}\nnetwork: 10.10.102.0/23`,
      /^lab\.yaml:6:17: hosts\[4\]\.address: .*expected an address in network 10\.10\.102\.0\/23/m,
    ],
    [
      "the network's broadcast address",
      hostsWith({ n2: '{ name: n2, address: 10.10.103.255, roles: [node] }' }),
      /^lab\.yaml:6:17: hosts\[4\]\.address: .*the network or broadcast address/m,
    ],
    [
      'a role given twice',
      hostsWith({ n1: '{ name: n1, address: 10.10.103.96, roles: [node, node, etcd] }' }),
      /^lab\.yaml:5:40: hosts\[3\]\.roles: .*expected each role once/m,
    ],
    [
      'a priority on a node',
      hostsWith({ n1: '{ name: n1, address: 10.10.103.96, roles: [node, etcd], priority: 3 }' }),
      /hosts\[3\]\.priority: found 3 on a host without the role master/m,
    ],
    [
      'an etcd name without etcd',
      hostsWith({ m1: '{ name: m1, address: 10.10.102.91, roles: [master], etcdName: etcd09 }' }),
      /hosts\[0\]\.etcdName: found etcd09 on a host without the role etcd/m,
    ],
    ['no master', hostsWith({ m1: '', m2: '', m3: '' }), /^lab\.yaml:1:1: hosts: found no master/m],
    [
      'no etcd',
      hostsWith({
        n1: '{ name: n1, address: 10.10.103.96, roles: [node] }',
        n2: '{ name: n2, address: 10.10.103.97, roles: [node] }',
      }),
      /^lab\.yaml:1:1: hosts: found no etcd/m,
    ],
    [
      'a pod network over the lab',
      'podNetwork: 10.0.0.0/8',
      /^lab\.yaml:1:1: podNetwork: .*overlaps network 10\.10/m,
    ],
    [
      'a service network inside the lab',
      'serviceNetwork: 10.10.103.0/24',
      /serviceNetwork: .*overlaps network/m,
    ],
    [
      'pods and services on one network',
      'serviceNetwork: 10.244.0.0/20',
      /serviceNetwork: .*overlaps podNetwork/m,
    ],
  ])('are reported for %s', (_what, text, expected) => {
    expect(rejected(text)).toMatch(expected);
  });

  it('are reported together, in the order of the file', () => {
    const lines = rejected(
      `vip: 10.10.103.21/24\n${hostsWith({ m2: '{ name: m1, address: 10.11.99.92, roles: [master] }' })}`,
    ).split('\n');
    expect(lines).toEqual([
      'invalid topology lab.yaml, 3 problems:',
      expect.stringMatching(/^lab\.yaml:1:1: vip/),
      expect.stringMatching(/^lab\.yaml:4:7: hosts\[1\]\.name/),
      expect.stringMatching(/^lab\.yaml:4:17: hosts\[1\]\.address/),
      expect.stringMatching(/^→ see docs\/topology-reference\.md/),
    ]);
  });

  it('are reported for load balancers that a lab cannot have', () => {
    expect(rejected('balancer: { port: 6443 }')).toMatch(/^lab\.yaml:1:13: balancer\.port: found 6443/m);
    expect(rejected('balancer: {}\nvip: { by: kube-vip }')).toMatch(/balancer: found a balancer beside/);
    const separate = hostsWith({ n2: '{ name: lb, address: 10.10.103.97, roles: [balancer] }' });
    expect(() => parseTopology(separate, 'lab.yaml', 'existing hosts')).toThrow(
      /^lab\.yaml:6:\d+: hosts\[4\]\.roles: found balancer/m,
    );
  });

  it('are reported for local etcd servers where a master has none', () => {
    expect(rejected('etcdServers: local')).toMatch(/^lab\.yaml:1:1: etcdServers: found local, expected all/m);
  });

  it.each<[string, string]>([
    ['stacked etcd', hostsWith({ m1: '{ name: m1, address: 10.10.102.91, roles: [master, etcd] }' })],
    [
      'equal priorities',
      hostsWith({ m1: '{ name: m1, address: 10.10.102.91, roles: [master], priority: 95 }' }),
    ],
    [
      'a host with both roles',
      hostsWith({ m1: '{ name: m1, address: 10.10.102.91, roles: [master, node] }' }),
    ],
    ['a separate balancer', hostsWith({ n2: '{ name: lb, address: 10.10.102.97, roles: [balancer] }' })],
    ['a VIP as /32', 'vip: 10.10.102.21/32'],
  ])('do not include %s', (_what, text) => {
    expect(() => parseTopology(text, 'lab.yaml', 'lab')).not.toThrow();
  });

  it('that concern only labs do not apply to a design that is only judged', () => {
    const elsewhere = `hosts:
  - { name: cp-1, address: 192.168.5.11, roles: [master, node, etcd] }
  - { name: lb-1, address: 192.168.7.1, roles: [balancer] }
`;
    expect(parseTopology(elsewhere, 'prod.yaml').topology.hosts).toHaveLength(2);
    expect(rejected(elsewhere)).toMatch(/vip: found 10\.10\.102\.21, expected an address in network/);
  });
});
