// What is no defect, and who is blamed. The defects themselves are tried on a real cluster (test/night/defects).
import { describe, expect, test } from 'vitest';
import { foundWithRoles } from '../../../test/fixtures/runs/found-topology.ts';
import { lintSnapshot } from '../../advise/lint-report.ts';
import { parseCommandLineFlags } from '../../cluster/survey/manifests.ts';
import type {
  ApiserverTestResult,
  ApiClientConfig,
  TestedApiserver,
  ProgramFacts,
} from '../../domain/inspection.ts';
import type { SnapshotWithDesign } from '../../domain/snapshot.ts';
import { applyRules } from '../index.ts';

const HOSTS = ['a', 'b', 'c'];
const addressOf = (host: string): string => `10.0.0.${HOSTS.indexOf(host) + 1}`;
const QUESTIONS = [
  ['login', ''],
  ...HOSTS.map((host) => ['token', host]),
  ['secret', ''],
  ['kubelet', 'w'],
] as [ApiserverTestResult['kind'], string][];

function apiservers(
  outcomeOf: (host: string, kind: string, about: string) => ApiserverTestResult['outcome'] | false = () =>
    false,
): TestedApiserver[] {
  return HOSTS.map((host) => ({
    ...{ host, address: addressOf(host), port: 6443, version: 'v1.34.3' },
    answers: QUESTIONS.map(([kind, about]) => ({
      kind,
      about,
      outcome: outcomeOf(host, kind, about) || 'ok',
    })),
  }));
}

const FOUND = foundWithRoles('master+etcd master+etcd master+etcd');
const HEALTHY: SnapshotWithDesign = {
  access: 'kubeconfig',
  endpoint: 'https://10.0.0.100:6443',
  design: {
    ...FOUND.topology,
    hosts: HOSTS.map((name) => ({ name, address: addressOf(name), roles: ['master', 'etcd'] })),
    cluster: { ...FOUND.topology.cluster, vip: { by: 'other' }, etcd: { servers: {} } },
  },
  holders: HOSTS.map((host) => ({ host, holds: host === 'a', isCandidate: true, health: 'healthy' })),
  answers: apiservers(),
  programs: [],
};

const found = (change: Partial<SnapshotWithDesign>): string[] =>
  applyRules({ ...HEALTHY, ...change }).findings.map(
    ({ severity, id, where }) => `${severity} ${id} ${where}`,
  );
const using = (...users: readonly ApiClientConfig[]): Partial<SnapshotWithDesign> => ({
  clients: { users, tied: [] },
});
const programs = (...lines: readonly string[]): ProgramFacts[] =>
  HOSTS.map((host, index) => ({
    host,
    name: 'kube-apiserver',
    isRunning: true,
    flags: parseCommandLineFlags((lines[index] ?? lines[0] ?? '').split(' ')),
  }));

describe('answers', () => {
  const ownKey = {
    answers: apiservers(
      (host, kind, about) => kind === 'token' && (host === 'b') !== (about === 'b') && 'failed',
    ),
  };

  test('of apiservers that reject each other, the odd one is blamed, and the loss of the holder brings that out', () => {
    expect(found(ownKey)).toEqual(['weakness tokens-rejected b']);
    const { hosts: losses = [] } = lintSnapshot({ ...HEALTHY, ...ownKey });
    expect(losses.map(({ survives }) => survives)).toEqual([false, true, true]);
    expect(losses[0]?.sentence).toBe('Without a: if b takes over, pods cannot use the API.');
  });

  test('a kubelet that no apiserver reaches is a note', () => {
    expect(found({ answers: apiservers((_, kind) => kind === 'kubelet' && 'failed') })).toEqual([
      'note fails-everywhere kubelets',
    ]);
  });

  test.each(
    [...new Set(QUESTIONS.map(([kind]) => kind))].flatMap((kind) => ['b', 'abc'].map((on) => [kind, on])),
  )('a timeout of the %s test on %s is no finding, and no pass', (slow, hosts) => {
    const answers = apiservers((host, kind) => hosts.includes(host) && kind === slow && 'silent');
    const { findings, answer, notChecked } = lintSnapshot({ ...HEALTHY, answers });
    expect([findings.filter(({ proof }) => proof), answer]).toEqual([[], 'cannot tell']);
    expect(notChecked).toContainEqual(expect.stringContaining('through the apiserver on b'));
  });

  test('a timeout hides no failure of the same apiserver', () => {
    const outcomes: Record<string, 'silent' | 'failed'> = { login: 'silent', secret: 'failed' };
    const answers = apiservers((host, kind) => host === 'b' && (outcomes[kind] ?? false));
    expect(found({ answers })).toContain('weakness secrets-unreadable b');
  });

  test('a missing right is named, and no finding', () => {
    const asked = apiservers((_, kind) => kind === 'secret' && 'forbidden');
    expect(found({ answers: asked })).toEqual([]);
    const report = lintSnapshot({ ...HEALTHY, answers: asked });
    expect(report.answer).toBe('cannot tell');
    expect(report.needsAccess).toEqual(['Secrets through each apiserver: needs the right to list secrets']);
  });

  test('nothing is said to survive if the apiservers are out of reach', () => {
    const { findings, hosts = [] } = lintSnapshot({ ...HEALTHY, answers: apiservers(() => 'silent') });
    expect(findings).toEqual([]);
    expect(hosts.map(({ survives }) => survives)).toEqual([undefined, undefined, undefined]);
  });

  test('a rejected login is one finding', () => {
    expect(found({ answers: apiservers((host) => host === 'c' && 'failed') })).toEqual([
      'weakness login-rejected c',
    ]);
  });
});

describe('flags', () => {
  test.each([
    ['--external-hostname=a --v=2', '--external-hostname=b --v=4'],
    ['--feature-gates=A=true,B=true', '--feature-gates B=true --feature-gates=A=true'],
    ['--anonymous-auth', ''],
    ['--client-ca-file=/one/ca.crt', '--client-ca-file=/other/ca.crt'],
  ])('"%s" and "%s" are alike', (one, other) => {
    expect(found({ programs: programs(one, other) })).toEqual([]);
  });

  test('a difference is a weakness, but a note during an upgrade', () => {
    const differing = { programs: programs('', '--feature-gates=A=true') };
    const upgraded = apiservers().map((one) => (one.host === 'b' ? { ...one, version: 'v1.35.0' } : one));
    expect(found(differing)).toEqual(['weakness settings-differ b']);
    expect(found({ ...differing, answers: upgraded })).toEqual([
      'note upgrade-running kube-apiserver',
      'note settings-differ b',
    ]);
  });

  test('passwords are not kept', () => {
    expect(
      JSON.stringify(
        parseCommandLineFlags(['--peerPass', 'sesame', '--etcd-servers=https://me:sesame@db:2379']),
      ),
    ).not.toContain('sesame');
  });
});

test.each([
  [['10.0.0.1:6443'], undefined, true],
  [['a:6443'], 'b', true],
  [['10.0.0.1:6443'], 'a', false],
  [['10.0.0.1:6443', '10.0.0.2:6443'], undefined, false],
  [['10.0.0.1:9100'], undefined, false],
  [['10.0.0.100:6443'], undefined, false],
])('a client of %j on the host %s is pinned: %s', (servers, host, isPinned) => {
  // The node with the VIP reports it.
  const nodes = [{ name: 'a', isReady: true, addresses: ['10.0.0.100'] }];
  expect(found({ nodes, ...using({ who: 'agent', where: 'there', host, servers }) })).toEqual(
    isPinned ? ['weakness pinned-to-one-apiserver there'] : [],
  );
});

test.each([
  ['abc', 'ac', ['pods on w cannot reach the apiserver on b']],
  ['ac', 'ac', ['w cannot reach the apiserver on b']],
  ['abc', '', []],
])('a node that reaches %j, with a pod that reaches %j', (ofNode, ofPod, expected) => {
  const paths = HOSTS.flatMap((to) => [
    { kind: 'apiserver' as const, from: 'w', to, target: to, isOpen: ofNode.includes(to) },
    { kind: 'apiserver-from-pod' as const, from: 'w', to, target: to, isOpen: ofPod.includes(to) },
  ]);
  expect(applyRules({ ...HEALTHY, paths }).findings.map(({ what }) => what)).toEqual(expected);
});

test('a host that could open no connection at all proves no blocked path', () => {
  const paths = HOSTS.map((to) => ({ kind: 'apiserver' as const, from: 'w', to, target: to, isOpen: false }));
  const { findings, gaps } = applyRules({ ...HEALTHY, paths });
  expect(findings).toEqual([]);
  expect(gaps).toContainEqual(expect.objectContaining({ section: 'paths', needsAccess: false }));
});

test.each([
  ['https://10.0.0.1:2379,https://a:2379', ['b', 'c']],
  ['https://10.0.0.1:2379,https://10.0.0.2:2379', []],
  ['https://10.0.0.1:2379,https://etcd.test:2379', []],
])('apiservers with the etcd servers %s depend on one member: %j', (servers, hosts) => {
  expect(found({ programs: programs(`--etcd-servers=${servers}`) })).toEqual(
    hosts.map((host) => `weakness pinned-to-one-member ${host}`),
  );
});

test.each([
  [23790, '10.0.0.1:2379 10.0.0.2:6443', ['weakness pinned-to-one-member b']],
  [23790, '10.0.0.1:2379 10.0.0.3:2379', []],
  [2379, '10.0.0.1:2379', []],
])('an apiserver that finds etcd at its own port %i, beside a proxy for %s', (port, servers, expected) => {
  const hosts = [{ host: 'b', programs: [], facts: [['proxy', 'haproxy', 'haproxy.cfg', servers] as const] }];
  expect(found({ hosts, programs: programs(`--etcd-servers=https://127.0.0.1:${port}`) })).toEqual(expected);
});

test.each([
  ['encryption-provider-config', 'weakness'],
  ['listen-peer-urls', 'weakness'],
  ['profiling', 'note'],
])('--%s, which kubeadm would drop on all nodes, is one %s', (flag, severity) => {
  const lostFlags = HOSTS.map((host) => ({ host, program: 'kube-apiserver', flag, isReplaced: false }));
  expect(found({ lostFlags })).toEqual([`${severity} flags-not-in-kubeadm-config a, b, c`]);
});

test('a learner does not help etcd to survive the loss of a zone', () => {
  const nodes = HOSTS.map((name) => ({
    name,
    isReady: true,
    zone: `zone-${name}`,
    addresses: [addressOf(name)],
  }));
  const zonesWith = (learner?: string): string[] => {
    const etcd = HOSTS.map((host) => ({
      id: host,
      name: host,
      host,
      isVoter: host !== learner,
      health: 'healthy' as const,
    }));
    return found({ nodes, etcd }).filter((one) => one.includes('zone-must-not-be-lost'));
  };
  expect(zonesWith()).toEqual([]);
  expect(zonesWith('c')).toEqual([
    'weakness zone-must-not-be-lost zone-a',
    'weakness zone-must-not-be-lost zone-b',
  ]);
});

test.each([
  { isLab: false, findings: ['weakness pinned-to-one-gateway a'] },
  { isLab: true, findings: [] },
])("a route to one node's pods through another, where isLab is $isLab", ({ isLab, findings }) => {
  const { design } = HEALTHY;
  const all = found({
    access: 'hosts',
    design: { ...design, cluster: { ...design.cluster, isLab } },
    nodes: [
      { name: 'b', isReady: true, podNetwork: '10.244.1.0/24', addresses: [addressOf('b')], published: [] },
    ],
    hosts: [{ host: 'a', programs: [], facts: [['gateway', '10.244.1.0/24', addressOf('c')]] }],
  });
  expect(all.filter((one) => one.includes('gateway'))).toEqual(findings);
});
