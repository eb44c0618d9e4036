// Reading topology files: defaults, warnings, and the position of errors.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { hostsWith, rejected } from '../../test/support/topology-files.ts';
import { describePlan } from '../domain/topology/topology.ts';
import { explainError } from '../util/errors.ts';
import { listTopologies, loadTopology, parseTopology } from './read-topology.ts';

describe('the default topology', () => {
  it('is the reference design', () => {
    const { topology } = loadTopology();
    expect(topology.hosts.map(({ name, address, roles }) => [name, address, roles.join(' ')])).toEqual([
      ['10-10-102-91.master', '10.10.102.91', 'master'],
      ['10-10-102-92.master', '10.10.102.92', 'master'],
      ['10-10-102-93.master', '10.10.102.93', 'master'],
      ['10-10-103-96.node', '10.10.103.96', 'node etcd'],
      ['10-10-103-97.node', '10.10.103.97', 'node etcd'],
    ]);
    expect(topology.hosts.map((host) => host.priority)).toEqual([100, 95, 90, undefined, undefined]);
    expect(topology.hosts.slice(3).map((host) => [host.etcdName, host.etcdDataDir])).toEqual([
      ['etcd01', '/var/lib/etcd/etcd01'],
      ['etcd02', '/var/lib/etcd/etcd02'],
    ]);
    expect(topology).toMatchObject({
      name: 'reference',
      network: '10.10.102.0/23',
      vip: { address: '10.10.102.21', prefixLength: 24 },
      podNetwork: '10.244.0.0/16',
      serviceNetwork: '10.96.0.0/12',
      keepalived: {
        virtualRouterId: 51,
        advertIntervalS: 1,
        authPass: '1111',
        garpMasterRefreshS: 10,
        check: { intervalS: 2, weight: -20 },
      },
      guard: 'off',
      dns: 'none',
      observer: { name: 'observer', address: '10.10.103.200' },
    });
  });

  it('warns that two etcd members tolerate no failure', () => {
    expect(loadTopology().warnings).toEqual([
      'etcd with 2 members (quorum 2) tolerates no failure, the same as with 1 member',
    ]);
  });
});

describe('a topology file', () => {
  it('takes missing keys from the reference design, and its name from the file name', () => {
    const { topology } = parseTopology('keepalived: { check: { weight: -30 } }', 'a/lab.yaml');
    const seed = loadTopology().topology;
    expect(topology).toEqual({
      ...seed,
      name: 'lab',
      keepalived: { ...seed.keepalived, check: { intervalS: 2, weight: -30 } },
    });
  });

  it('gives the VIP to kube-vip, with its defaults', () => {
    const times = { durationS: 15, renewDeadlineS: 10, retryPeriodS: 2 };
    const image = 'ghcr.io/kube-vip/kube-vip:v1.2.3';
    const { topology } = parseTopology('vip: { by: kube-vip }', 'lab.yaml');
    const vip = { address: '10.10.102.21', prefixLength: 32 };
    expect(topology).toEqual(
      describePlan({ ...loadTopology().topology, name: 'lab', vip, kubeVip: { ...times, image } }),
    );
    expect(topology.cluster.vip).toMatchObject({ by: 'kube-vip', lease: { durationS: 15 } });
    const own = 'vip: { by: kube-vip, address: 10.10.102.5, retryPeriodS: 1, program: bin/kube-vip }';
    expect(parseTopology(own, '/labs/lab.yaml').topology).toMatchObject({
      vip: { address: '10.10.102.5' },
      kubeVip: { ...times, retryPeriodS: 1, program: '/labs/bin/kube-vip' },
    });
  });

  it('has default priorities, member names and data directories in the order of hosts', () => {
    const { topology } = parseTopology(hostsWith({}), 'lab.yaml');
    expect(topology.hosts.map((host) => host.priority)).toEqual([100, 95, 90, undefined, undefined]);
    expect(topology.hosts[4]).toEqual({
      name: 'n2',
      address: '10.10.103.97',
      roles: ['node', 'etcd'],
      etcdName: 'etcd02',
      etcdDataDir: '/var/lib/etcd/etcd02',
    });
  });

  it('is found by path', () => {
    const folder = mkdtempSync(join(tmpdir(), 'topology-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const path = join(folder, 'wide.yaml');
    writeFileSync(path, 'network: 10.10.0.0/16\n');
    expect(loadTopology(path).topology).toMatchObject({ name: 'wide', network: '10.10.0.0/16' });
  });

  it('that cannot be read causes an error with its path', () => {
    expect(() => loadTopology('./nowhere.yaml')).toThrow(/cannot read the topology \.\/nowhere\.yaml/);
  });

  it('with an unknown name causes an error that lists the built-in ones', () => {
    expect(listTopologies()).toContain('reference');
    try {
      loadTopology('referenc');
      expect.unreachable('the name was accepted');
    } catch (error) {
      expect(explainError(error)).toMatch(
        /unknown topology referenc\n→ did you mean reference\? built-in topologies: guarded, kube-vip, kubeadm, pair, reference, single, stacked, three-etcd/,
      );
    }
  });

  it.each(listTopologies())('that is built in is valid: %s', (name) => {
    expect(loadTopology(name).topology.name).toBe(name);
  });
});

describe('warnings', () => {
  const members = (count: number): string =>
    `hosts:\n  - { name: m, address: 10.10.102.91, roles: [master] }\n` +
    `  - { name: n, address: 10.10.103.1, roles: [node] }\n` +
    Array.from({ length: count }, (_, index) => index)
      .map((index) => `  - { name: e${index}, address: 10.10.103.${10 + index}, roles: [etcd] }\n`)
      .join('');

  it.each([
    [1, ['etcd with 1 member (quorum 1) tolerates no failure']],
    [3, []],
    [4, ['etcd with 4 members (quorum 3) tolerates 1 failure, the same as with 3 members']],
    [5, []],
  ])('for %i etcd members are %j', (count, warnings) => {
    expect(parseTopology(members(count), 'lab.yaml').warnings).toEqual(warnings);
  });
});

describe('schema errors', () => {
  it.each<[string, string, RegExp]>([
    ['invalid YAML', 'hosts: [', /^lab\.yaml:1:9: invalid YAML/m],
    ['a key given twice', 'vip: 10.10.102.21/24\nvip: 10.10.102.22/24\n', /^lab\.yaml:2:1: .*unique/m],
    ['a list', '- 1', /^lab\.yaml:1:1: found a list, expected a mapping/m],
    ['an unknown key', '\nvap: 1', /^lab\.yaml:2:1: vap: unknown key.*did you mean vip\?/m],
    [
      'an unknown key of keepalived',
      'keepalived:\n  priority: 1',
      /^lab\.yaml:2:3: keepalived\.priority: unknown key\. Valid keys/m,
    ],
    [
      'an unknown key of a host',
      hostsWith({ m2: '{ name: m2, adress: 10.10.102.92, address: 10.10.102.92, roles: [master] }' }),
      /^lab\.yaml:3:17: hosts\[1\]\.adress: unknown key.*did you mean address\?/m,
    ],
    [
      'an unknown role',
      hostsWith({ m1: '{ name: m1, address: 10.10.102.91, roles: [mastr] }' }),
      /^lab\.yaml:2:48: hosts\[0\]\.roles\[0\]: found "mastr", expected one of the roles master, node, etcd/m,
    ],
    [
      'no role',
      hostsWith({ n1: '{ name: n1, address: 10.10.103.96, roles: [] }' }),
      /^lab\.yaml:5:40: hosts\[3\]\.roles: found an empty list, expected at least one role/m,
    ],
    [
      'a missing address, at the host that lacks it',
      hostsWith({ m3: '{ name: m3, roles: [master] }' }),
      /^lab\.yaml:4:5: hosts\[2\]\.address: found nothing, expected an IPv4 address/m,
    ],
    [
      'an incomplete address',
      hostsWith({ m3: '{ name: m3, address: 10.10.102, roles: [master] }' }),
      /^lab\.yaml:4:17: hosts\[2\]\.address: found "10\.10\.102", expected an IPv4 address/m,
    ],
    [
      'a host name that DNS would refuse',
      hostsWith({ m3: '{ name: M_3, address: 10.10.102.93, roles: [master] }' }),
      /^lab\.yaml:4:7: hosts\[2\]\.name: found "M_3", expected a DNS name/m,
    ],
    [
      'a CIDR without a prefix',
      'network: 10.10.102.0',
      /^lab\.yaml:1:1: network: .*expected an IPv4 network/m,
    ],
    [
      'a CIDR with host bits',
      'podNetwork: 10.244.0.1/16',
      /^lab\.yaml:1:1: podNetwork: .*without host bits/m,
    ],
    ['a CIDR beyond 32 bits', 'serviceNetwork: 10.96.0.0/33', /^lab\.yaml:1:1: serviceNetwork: /m],
    ['a VIP that is no address', 'vip: 10.10.102.321', /^lab\.yaml:1:1: vip: .*with a prefix length/m],
    [
      'another program with the VIP',
      'vip: { by: haproxy }',
      /^lab\.yaml:1:8: vip\.by: found "haproxy", expected kube-vip; without by, keepalived/m,
    ],
    [
      'a lease that ends before its renewal',
      'vip:\n  by: kube-vip\n  leaseDurationS: 5',
      /^lab\.yaml:3:3: vip\.leaseDurationS: found 5, expected more than the renew deadline of 10 s/m,
    ],
    [
      'a guard of kube-vip',
      'guard: on\nvip: { by: kube-vip }',
      /^lab\.yaml:1:1: guard: found on, expected off/m,
    ],
    [
      'a missing program',
      'vip: { by: kube-vip, program: /nowhere/kube-vip }',
      /^lab\.yaml:1:22: vip\.program: found \/nowhere\/kube-vip, which does not exist; expected the program kube-vip$/m,
    ],
    [
      'a program that needs libraries',
      `vip: { by: kube-vip, program: ${process.execPath} }`,
      /^lab\.yaml:1:22: vip\.program: found .*, which is no static Linux program/m,
    ],
    [
      'VRID 0',
      'keepalived: { virtualRouterId: 0 }',
      /^lab\.yaml:1:15: .*found 0, expected .* from 1 to 255/m,
    ],
    [
      'VRID 256',
      'keepalived: { virtualRouterId: 256 }',
      /^lab\.yaml:1:15: .*found 256, expected .* from 1 to 255/m,
    ],
    [
      'a negative refresh',
      'keepalived: { garpMasterRefreshS: -1 }',
      /^lab\.yaml:1:15: .*found -1, expected .* from 0 to 3600 \(seconds; 0 disables it\)/m,
    ],
    ['an invalid guard value', 'guard: maybe', /^lab\.yaml:1:1: guard: found "maybe", expected on or off/m],
    [
      'an unknown kind of DNS',
      'dns: coredns',
      /^lab\.yaml:1:1: dns: found "coredns", expected one of none, deployment, daemonset/m,
    ],
    [
      'a password that is a number',
      'keepalived: { authPass: 1111 }',
      /found 1111, expected a string .* quoted/m,
    ],
  ])('are reported with their position: %s', (_what, text, expected) => {
    expect(rejected(text)).toMatch(expected);
  });
});

it.each([
  ['', 32],
  ['vip: 10.10.102.21/24', 24],
])('with etcd on the masters and "%s", the VIP is a /%i', (vip, prefixLength) => {
  const hosts = [1, 2, 3].map((at) => `{ name: cp-${at}, address: 10.10.102.9${at}, roles: [master, etcd] }`);
  const { topology } = parseTopology(`hosts: [${hosts.join(', ')}]\n${vip}`, 'stacked.yaml', 'lab');
  expect(topology.vip).toEqual({ address: '10.10.102.21', prefixLength });
});
