// The guard on clusters that are not as designed.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseTopology } from '../../config/read-topology.ts';
import type { FaultParams } from '../../faults/fault.ts';
import { faultByName } from '../../faults/index.ts';
import { resolveFaultParams } from '../../faults/parameters.ts';
import { restartEffect } from '../../maintenance/operation.ts';
import type { Description } from '../../domain/description.ts';
import {
  type EtcdMember,
  type Health,
  type VipHostState,
  type ClusterState,
  unreadClusterState,
} from '../../domain/snapshot.ts';
import { type SafetyContext, type PlannedFault, planFault, applySafetyRules } from './refusals.ts';

const MASTERS = ['a', 'b', 'c'];
const DOWN = { broken: 'does not answer' };
const UNREAD = { unread: 'it answers only on its own host' };

function stacked(members = MASTERS): Description {
  const lines = [...MASTERS, 'w1', 'w2'].map((name, index) => {
    const roles = [MASTERS.includes(name) ? 'master' : 'node', ...(members.includes(name) ? ['etcd'] : [])];
    return `  - { name: ${name}, address: 10.10.102.${91 + index}, roles: [${roles.join()}] }`;
  });
  const { topology } = parseTopology(`hosts:\n${lines.join('\n')}\n`, 'stacked.yaml');
  return { ...topology, hosts: topology.hosts.map((host) => ({ ...host, power: { off: 'off', on: 'on' } })) };
}

const STACKED = stacked();
const BALANCED = { ...STACKED, cluster: { ...STACKED.cluster, balancer: { noticeMs: 3000 } } };

const member = (host: string, more: Partial<EtcdMember> = {}): EtcdMember => ({
  ...{ id: host, name: host, host, isVoter: true, health: 'healthy' },
  ...more,
});
const unlisted = (name: string, health: Health): EtcdMember => ({ id: name, name, isVoter: true, health });
const THREE = MASTERS.map((host) => member(host));

function snapshotOf(more: Partial<ClusterState> = {}): ClusterState {
  return {
    etcd: THREE,
    apiservers: MASTERS.map((host) => ({ host, health: 'healthy' })),
    holders: holders(),
    ...more,
  };
}

function holders(changes: Readonly<Record<string, Partial<VipHostState>>> = {}): VipHostState[] {
  return MASTERS.map((host, index) => ({
    ...{ host, holds: index === 0, isCandidate: true, priority: 100 - 5 * index, health: 'healthy' },
    ...changes[host],
  }));
}

function fault(kind: string, target: string, given: FaultParams = {}): PlannedFault {
  const params = resolveFaultParams(faultByName(kind), given);
  return planFault(faultByName(kind), { topology: STACKED, targets: [target], params });
}

function answer(
  intended: PlannedFault,
  snapshot: ClusterState,
  { topology = STACKED, ...more }: Partial<SafetyContext> & { topology?: Description } = {},
): string {
  const clusterRecord = { provider: 'inventory', topology };
  return applySafetyRules(intended, {
    clusterRecord,
    policy: {},
    standing: [],
    losesQuorum: false,
    snapshot,
    ...more,
  })
    .map(({ reason, flag }) => (flag ? `${reason} [${flag}]` : reason))
    .join('; ');
}

const POWER_OFF = fault('power-off', 'a');
const NEVER_STARTED = unlisted('https://10.0.0.9:2380', {
  broken: 'was added to etcd, but has never started',
});

describe("etcd's quorum", () => {
  it.each([
    ['a member that never started', [...THREE, NEVER_STARTED], /4 etcd members need 3 .* has never started/],
    [
      'a learner among three',
      [member('a'), member('b'), member('c', { isVoter: false })],
      /2 etcd members need 2 .* c is a learner/,
    ],
    [
      'an unlisted member that is down',
      [...THREE, unlisted('d', DOWN)],
      /4 etcd members need 3 .* d does not answer/,
    ],
    ['a member that was removed', [member('a'), member('b')], /2 etcd members need 2/],
    [
      'a leftover at the address of a host',
      [...THREE, member('b', { id: 'old', name: 'old', health: DOWN })],
      /4 etcd members need 3 .* old does not answer/,
    ],
    [
      'followers that cannot connect',
      [member('a'), member('b', { unreached: ['c'] }), member('c', { unreached: ['b'] })],
      /on b and c cannot connect/,
    ],
    [
      'a member that cannot be asked',
      [...THREE, unlisted('d', UNREAD)],
      /^holdfast cannot tell .* d was not checked/,
    ],
    ['no list of members', { unread: 'a does not answer' }, /^holdfast cannot tell .*: a does not answer$/],
  ])('is not risked with %s', (_what, etcd, reason) => {
    for (const intended of [POWER_OFF, fault('isolate-host', 'a'), fault('cpu-hog', 'a')])
      expect(answer(intended, snapshotOf({ etcd }))).toMatch(reason);
    expect(answer(fault('power-off', 'w1'), snapshotOf({ etcd }))).toBe('');
    expect(answer(fault('stop-process', 'a', { process: 'kubelet' }), snapshotOf({ etcd }))).toBe('');
  });

  it.each([
    ['three healthy members', THREE],
    ['a fourth one on an unlisted host', [...THREE, unlisted('d', 'healthy')]],
    ['a learner beside three voters', [...THREE, { ...NEVER_STARTED, isVoter: false }]],
    ['five members, one of them down', [...THREE, member('w1'), member('w2', { health: DOWN })]],
    ['five members, one of them unknown', [...THREE, member('w1'), unlisted('e', UNREAD)]],
    [
      'a connection that only one member can open',
      [member('a'), member('b', { unreached: ['c'] }), member('c', { unreached: [] })],
    ],
  ])('survives the loss of a host with %s', (_what, etcd) => {
    for (const intended of [POWER_OFF, fault('isolate-host', 'a')])
      expect(answer(intended, snapshotOf({ etcd }))).toBe('');
  });

  it('counts a member that a worker has got since the cluster was attached', () => {
    const etcd = [member('a'), member('b'), member('c', { health: DOWN }), member('w1')];
    expect(answer(fault('power-off', 'w1'), snapshotOf({ etcd }))).toContain('etcd would lose its quorum');
  });

  it('counts unlisted members as lost to a host that is isolated', () => {
    const etcd = [member('a'), unlisted('d', 'healthy'), unlisted('e', DOWN)];
    const on = { topology: stacked(['a']), isUnjudged: true };
    expect(answer(fault('isolate-host', 'a'), snapshotOf({ etcd }), on)).toContain('none can reach a quorum');
  });

  it('is enough for inject if the topology lacks healthy members, but not for a verdict', () => {
    const snapshot = snapshotOf({ etcd: [member('a'), member('b'), unlisted('c', 'healthy')] });
    const topology = stacked(['a', 'b']);
    expect(answer(POWER_OFF, snapshot, { topology, isUnjudged: true })).toBe('');
    expect(answer(POWER_OFF, snapshot, { topology })).toContain('add their hosts to the topology');
  });

  it('may be lost if the scenario and the user allow it', () => {
    const snapshot = snapshotOf({ etcd: [...THREE, NEVER_STARTED] });
    expect(answer(POWER_OFF, snapshot, { losesQuorum: true })).toMatch(/\[--allow-quorum-loss\]$/);
    expect(answer(POWER_OFF, snapshot, { losesQuorum: true, policy: { allowQuorumLoss: true } })).toBe('');
  });

  it('is risked exactly if the healthy voters without the target are no majority', async () => {
    const state = fc.record({
      isVoter: fc.boolean(),
      health: fc.constantFrom<Health>('healthy', DOWN, UNREAD),
    });
    await fc.assert(
      fc.property(fc.array(state, { maxLength: 6 }), (states) => {
        const others = states.map((one, index) => ({ ...unlisted(`m${index}`, 'healthy'), ...one }));
        const voters = others.filter(({ isVoter }) => isVoter);
        const isSafe = 2 * voters.filter(({ health }) => health === 'healthy').length > voters.length + 1;
        expect(answer(POWER_OFF, snapshotOf({ etcd: [member('a'), ...others] })) === '').toBe(isSafe);
      }),
    );
  });
});

describe('a step of maintenance', () => {
  const allowed = { policy: { allowLastingChanges: true }, hasLastingChanges: true };
  const step = (program: 'etcd' | 'kubelet'): PlannedFault => ({
    ...{ kind: 'replace-node', targets: ['a'], effect: restartEffect('a', [program]) },
    ...{ actions: undefined, isLasting: true },
  });

  it('that touches etcd needs every member, also if the quorum would hold', () => {
    const snapshot = snapshotOf({ etcd: [...THREE, member('w1'), NEVER_STARTED] });
    expect(answer(step('etcd'), snapshot, allowed)).toMatch(/^maintenance of etcd needs all its members/);
    expect(answer(step('kubelet'), snapshot, allowed)).toBe('');
    expect(answer(step('etcd'), snapshotOf(), allowed)).toBe('');
  });

  const restore = { ...step('etcd'), targets: MASTERS, effect: { etcdRestoredTo: 0 } };
  const forAll = {
    ...allowed,
    losesQuorum: true,
    policy: { allowLastingChanges: true, allowQuorumLoss: true, allowHosts: 3 },
  };

  it('that restores etcd needs the host of every member', () => {
    const snapshot = snapshotOf({ etcd: [...THREE, unlisted('d', 'healthy')] });
    expect(answer(restore, snapshot, forAll)).toContain('the member d is on no etcd host');
    expect(answer(restore, snapshotOf(), forAll)).toBe('');
  });

  it("may repair what the scenario's own fault has broken", () => {
    const standing = MASTERS.map((host) => fault('kill-process', host, { process: 'etcd', stays: true }));
    for (const repair of [restore, step('etcd')])
      expect(answer(repair, unreadClusterState('no answer'), { ...forAll, standing })).toBe('');
  });
});

describe('the API', () => {
  const noProxy = { health: { broken: 'has no proxy on port 8443' } };
  const out = { isCandidate: false, health: { broken: 'does not run keepalived' } };
  const readyOn = (...hosts: readonly string[]): ClusterState['apiservers'] =>
    MASTERS.map((host) => ({ host, health: hosts.includes(host) ? 'healthy' : DOWN }));

  it('does not lose its last apiserver', () => {
    const snapshot = snapshotOf({ apiservers: readyOn('a') });
    const kill = (host: string): PlannedFault => fault('kill-process', host, { process: 'kube-apiserver' });
    expect(answer(kill('a'), snapshot, { topology: BALANCED })).toMatch(
      /^no apiserver would be left: that on b/,
    );
    expect(answer(kill('b'), snapshot, { topology: BALANCED })).toBe('');
  });

  it.each([
    ['no standby takes part', { b: out, c: out }, /^no host could take over the VIP: b does not run/],
    ['the next holder has no proxy', { b: noProxy }, /^the VIP could move to .*: b has no proxy/],
    ['the only standby has no proxy', { b: out, c: noProxy }, /^no host could take over/],
    ['the next holder cannot be read', { b: { health: UNREAD } }, /b was not checked/],
  ])('does not lose its holder if %s', (_what, changes, reason) => {
    const snapshot = snapshotOf({ holders: holders(changes) });
    for (const intended of [POWER_OFF, fault('stop-process', 'a', { process: 'keepalived' })])
      expect(answer(intended, snapshot, { topology: BALANCED })).toMatch(reason);
    expect(answer(fault('power-off', 'c'), snapshot, { topology: BALANCED })).toBe('');
  });

  it.each([
    ['one standby takes no part', { b: out }],
    ['the last in line has no proxy', { c: noProxy }],
    ['a failed check has moved a standby to the end of the line', { b: { ...noProxy, priority: 65 } }],
  ])('may lose its holder if %s', (_what, changes) => {
    expect(answer(POWER_OFF, snapshotOf({ holders: holders(changes) }), { topology: BALANCED })).toBe('');
  });

  it('does not get a second holder that is broken', () => {
    const on = (changes: Parameters<typeof holders>[0]): string =>
      answer(fault('drop-vrrp', 'a'), snapshotOf({ holders: holders(changes) }), { topology: BALANCED });
    expect(on({ b: noProxy })).toContain('b has no proxy');
    expect(on({ b: out, c: out })).toBe('');
  });

  it('needs the apiserver of the next holder, unless a proxy passes clients on', () => {
    const snapshot = snapshotOf({ apiservers: readyOn('a', 'c') });
    expect(answer(POWER_OFF, snapshot)).toContain('the apiserver on b does not answer');
    expect(answer(POWER_OFF, snapshot, { topology: BALANCED })).toBe('');
  });

  it('is not touched if its state is unknown', () => {
    const snapshot = { ...unreadClusterState('no answer'), etcd: THREE };
    expect(answer(POWER_OFF, snapshot)).toBe(
      'holdfast cannot tell whether an apiserver would be left: no answer',
    );
  });
});
