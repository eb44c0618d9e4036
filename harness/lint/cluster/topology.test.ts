import { describe, expect, test } from 'vitest';
import { NODES, TOPOLOGY, VRRP_INSTANCES } from '../../../test/fixtures/runs/good-run-plan.ts';
import {
  type KeepalivedConfFile,
  readKeepalivedConfFiles,
} from '../../config/keepalived/keepalived-files.ts';
import { mergeAndSortFindings, type LintFinding } from '../../domain/finding.ts';
import { applyRules } from '../index.ts';
import { applyAllVrrpRules } from '../keepalived/instances.ts';
import { UsageError } from '../../util/errors.ts';
import type { HostPlan } from '../../domain/description.ts';
import { lintTopology } from './topology.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import type { TrackScript, VrrpInstance } from '../../domain/vrrp.ts';

const lintConfFiles = (files: readonly KeepalivedConfFile[]) =>
  applyRules(readKeepalivedConfFiles(files)).findings;

/** The reference design with repeated gratuitous ARP, which makes it free of findings. */
const GOOD_INSTANCES = VRRP_INSTANCES.map((instance) => ({ ...instance, garpMasterRefreshS: 10 }));
const [first, second, third] = GOOD_INSTANCES as [VrrpInstance, VrrpInstance, VrrpInstance];
const [CHECK] = first.trackScripts as [TrackScript];

describe('lintTopology', () => {
  test('reports the weak etcd cluster and the VIP mask of the reference design', () => {
    expect(idsOf(lintTopology(TOPOLOGY))).toEqual(['etcd-tolerates-nothing', 'etcd-on-nodes', 'vip-mask']);
    expect(lintTopology(TOPOLOGY)[0]).toMatchObject({
      severity: 'weakness',
      what: 'etcd with 2 members (quorum 2) tolerates no failure, the same as with 1 member',
    });
  });

  test('counts only the voters among the members of etcd', () => {
    const members = ['a', 'b', 'c'].map(
      (id) => ({ id, name: id, isVoter: id !== 'c', health: 'healthy' }) as const,
    );
    expect(lintTopology(goodTopology(), members)).toMatchObject([{ id: 'etcd-tolerates-nothing' }]);
  });

  test('reports nothing for a topology without weaknesses', () => {
    expect(lintTopology(goodTopology())).toEqual([]);
  });

  test.each<[string, Partial<DescribedTopology>, string, LintFinding['severity']]>([
    ['one etcd member', { hosts: withEtcd(1) }, 'etcd-tolerates-nothing', 'weakness'],
    ['four etcd members', { hosts: withEtcd(4) }, 'etcd-even', 'note'],
    ['two masters', { hosts: withEtcd(3).slice(1) }, 'two-masters', 'note'],
    ['one master', { hosts: withEtcd(3).slice(2) }, 'one-master', 'weakness'],
    ['one node', { hosts: withEtcd(3).filter(({ name }) => name !== NODES[0]) }, 'one-node', 'weakness'],
    [
      'a VIP mask longer than that of the network',
      { vip: { ...TOPOLOGY.vip, prefixLength: 24 } },
      'vip-mask',
      'weakness',
    ],
    [
      'etcd on masters',
      {
        hosts: withEtcd(0).map((host) =>
          host.roles.includes('master') ? { ...host, roles: ['master', 'etcd'] } : host,
        ),
      },
      'etcd-on-masters',
      'note',
    ],
  ])('reports %s', (_, change, id, severity) => {
    expect(lintTopology({ ...goodTopology(), ...change })).toMatchObject([{ id, severity }]);
  });
});

describe('applyAllVrrpRules', () => {
  test('advises no check script for the instances that k0s writes', () => {
    const named = (name: string) => GOOD_INSTANCES.map((one) => ({ ...one, name, trackScripts: [] }));
    expect(idsOf(applyAllVrrpRules(named('API')))).toContain('no-check');
    expect(applyAllVrrpRules(named('k0s-vip-0'))).toEqual([]);
  });

  test('reports nothing for instances without mistakes', () => {
    expect(applyAllVrrpRules(GOOD_INSTANCES)).toEqual([]);
  });

  test.each<[string, readonly VrrpInstance[], string]>([
    ['a missing check', GOOD_INSTANCES.map((one) => ({ ...one, trackScripts: [] })), 'no-check'],
    [
      'a check that ignores HTTP 500',
      withCheck({ command: 'curl -k -m 2 https://127.0.0.1:6443/healthz' }),
      'check-ignores-errors',
    ],
    [
      'a check of the insecure port',
      withCheck({ command: 'curl -fk -m 2 http://127.0.0.1:8080/healthz' }),
      'check-insecure-port',
    ],
    [
      'a check without a timeout',
      withCheck({ command: 'curl -fk https://127.0.0.1:6443/healthz' }),
      'check-may-hang',
    ],
    ['a check without a weight', withCheck({ weight: 0 }), 'check-without-weight'],
    ['a weight that is too small to move the VIP', withCheck({ weight: -4 }), 'weight-too-small'],
    ['a weight that only makes priorities equal', withCheck({ weight: -5 }), 'weight-makes-equal'],
    ['equal priorities', [first, { ...second, priority: 100 }, third], 'equal-priorities'],
    [
      'several instances with state MASTER',
      [first, { ...second, state: 'MASTER' }, third],
      'several-masters',
    ],
    [
      'different advert intervals',
      [first, { ...second, advertIntervalS: 2 }, third],
      'advert-intervals-differ',
    ],
    ['different router ids', [first, { ...second, virtualRouterId: 52 }, third], 'router-ids-differ'],
    [
      'different virtual addresses',
      [first, { ...second, virtualAddresses: ['10.10.102.22/24'] }, third],
      'addresses-differ',
    ],
    [
      'different prefix lengths',
      [first, { ...second, virtualAddresses: ['10.10.102.21/32'] }, third],
      'prefixes-differ',
    ],
    ['nopreempt', [{ ...first, state: 'BACKUP', preempt: false }, second, third], 'nopreempt'],
    ['nopreempt with state MASTER', [{ ...first, preempt: false }, second, third], 'nopreempt-master'],
    ['missing repetition of gratuitous ARP', VRRP_INSTANCES, 'no-garp-refresh'],
    [
      'a router id used twice on a host',
      [first, { ...first, name: 'VI_2', state: 'BACKUP', virtualAddresses: ['10.10.102.22/24'] }],
      'router-id-twice',
    ],
  ])('reports %s', (_, instances, id) => {
    expect(idsOf(applyAllVrrpRules(instances))).toContain(id);
    expect(idsOf(applyAllVrrpRules(GOOD_INSTANCES))).not.toContain(id);
  });

  test('accepts a weight that puts the failed master below the next priority', () => {
    expect(idsOf(applyAllVrrpRules(withCheck({ weight: -11 })))).toEqual([]);
    expect(idsOf(applyAllVrrpRules(withCheck({ weight: -6 })))).toEqual([]);
  });
});

describe('lintConfFiles', () => {
  const conf = `vrrp_script check_k8s_master {
    script "curl -k http://127.0.0.1:8080/healthz"
    interval 2
    weight -20
}
vrrp_instance VI_1 {
    state MASTER
    virtual_router_id 51
    priority 100
    authentication {
        auth_type PASS
        auth_pass 123456789
    }
    track_script {
        check_k8s_master
    }
    interface eth0
    virtual_ipaddress {
        10.0.0.10
    }
}`;
  const file = (text: string, host: string) => ({ text, host, address: '0.0.0.0', file: `${host}.conf` });

  test('reports mistakes with file and line', () => {
    const findings = mergeAndSortFindings(lintConfFiles([file(conf, 'm1')]));
    expect(findings.map(({ id, where }) => [id, where])).toEqual([
      ['check-ignores-errors', 'm1.conf:1'],
      ['check-insecure-port', 'm1.conf:1'],
      ['auth-pass-cut', 'm1.conf:12'],
      ['no-garp-refresh', 'm1.conf:6'],
      ['check-may-hang', 'm1.conf:1'],
    ]);
  });

  test('reports a mistake in several files once, and conflicts between hosts', () => {
    const findings = mergeAndSortFindings(lintConfFiles([file(conf, 'm1'), file(conf, 'm2')]));
    expect(findings.find(({ id }) => id === 'check-ignores-errors')?.where).toBe('m1.conf:1, m2.conf:1');
    expect(idsOf(findings)).toContain('equal-priorities');
    expect(idsOf(findings)).toContain('several-masters');
  });

  test('rejects invalid syntax', () => {
    expect(() => lintConfFiles([file('vrrp_instance VI_1 {', 'm1')])).toThrow(UsageError);
  });
});

test('mergeAndSortFindings lists the most severe findings first', () => {
  const found = mergeAndSortFindings([
    ...lintTopology(TOPOLOGY),
    ...applyAllVrrpRules(withCheck({ weight: -4 })),
  ]);
  expect(found.map(({ severity }) => severity)).toEqual(['mistake', 'weakness', 'weakness', 'weakness']);
});

function idsOf(findings: readonly LintFinding[]): string[] {
  return findings.map(({ id }) => id);
}

/** The masters and nodes of the reference design, with this number of dedicated etcd hosts. */
function withEtcd(members: number): HostPlan[] {
  const others = TOPOLOGY.hosts.map((host) => ({
    ...host,
    roles: host.roles.filter((role) => role !== 'etcd'),
  }));
  const own = Array.from({ length: members }, (_, index) => ({
    name: `etcd${index}`,
    address: `10.10.103.${110 + index}`,
    roles: ['etcd' as const],
  }));
  return [...others, ...own];
}

function goodTopology(): DescribedTopology {
  return { ...TOPOLOGY, hosts: withEtcd(3), vip: { ...TOPOLOGY.vip, prefixLength: 32 } };
}

function withCheck(change: Partial<TrackScript>): VrrpInstance[] {
  return GOOD_INSTANCES.map((instance) => ({ ...instance, trackScripts: [{ ...CHECK, ...change }] }));
}
