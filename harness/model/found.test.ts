// Expectations for attached clusters.
import { describe, expect, test } from 'vitest';
import {
  BALANCED,
  FOUND,
  STACKED,
  STACKED_INSTANCES,
  STACKED_MASTERS,
} from '../../test/fixtures/runs/found-topology.ts';
import { expectationsOf } from '../../test/support/expectations.ts';
import type { BalancerTimes, ClusterTimers, DurationWithSource } from '../domain/description.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import type { FaultEffect } from '../record/events.ts';
import { subsetsOf } from './damage.ts';
import { scriptSucceeds } from './election.ts';
import type { CapabilityPrediction } from './prediction.ts';

const API = ['api', 'api-read', 'api-write', 'api-watch'];

function predict(
  topology: DescribedTopology,
  effects: readonly FaultEffect[],
  capability: string,
): CapabilityPrediction {
  const instances = topology.cluster?.vip.by === 'keepalived' ? STACKED_INSTANCES : [];
  const found = expectationsOf(topology, instances, effects).find((one) => one.capability === capability);
  if (!found) throw new Error(`no expectation for ${capability}`);
  return found;
}

const etcdDies = (...hosts: string[]): FaultEffect => ({
  processesDown: hosts.map((host) => ({ host, process: 'etcd' as const, how: 'killed' as const })),
});

describe('with etcd stacked on the masters', () => {
  const lost = subsetsOf([...STACKED_MASTERS]).filter((some) => some.length > 0);

  test.each(lost.map((some) => [some]))(
    'the API needs two running masters (without power: %j)',
    (hostsDown) => {
      for (const capability of [...API, 'scheduling']) {
        expect(predict(STACKED, [{ hostsDown }], capability).works, capability).toBe(hostsDown.length < 2);
      }
      expect(predict(STACKED, [{ hostsDown }], 'vip').works).toBe(hostsDown.length < 3);
    },
  );

  test('an apiserver fails if its own etcd member is down', () => {
    const effects = [etcdDies('cp-1')];
    expect(predict(STACKED, effects, 'apiserver cp-1').works).toBe(false);
    expect(predict(STACKED, effects, 'apiserver cp-1').because).toContain('2 are left');
    for (const other of ['cp-2', 'cp-3']) {
      expect(predict(STACKED, effects, `apiserver ${other}`).works).toBe(true);
    }
  });

  test('the VIP leaves a master whose etcd member is down', () => {
    const api = predict(STACKED, [etcdDies('cp-1')], 'api-write');
    expect(api.works).toBe(true);
    expect(api.because).toContain("moves to cp-2 after the holder's check fails");
  });

  test('if systemd runs etcd, apiservers use all members and survive the loss of one', () => {
    const bySystemd: DescribedTopology = {
      ...STACKED,
      cluster: { ...FOUND, etcd: { servers: { 'cp-1': STACKED_MASTERS } } },
    };
    expect(predict(bySystemd, [etcdDies('cp-1')], 'apiserver cp-1').works).toBe(true);
  });

  test('an isolated master has no quorum, but the others accept writes', () => {
    const others = ['cp-2', 'cp-3', 'worker-1', 'observer'];
    const cuts = others.flatMap((other) => [
      { from: 'cp-1', to: other, traffic: 'all' as const },
      { from: other, to: 'cp-1', traffic: 'all' as const },
    ]);
    expect(predict(STACKED, [{ cuts }], 'etcd cp-1').works).toBe(false);
    expect(predict(STACKED, [{ cuts }], 'api-write').works).toBe(true);
  });

  test('the loss of a member on another host affects an apiserver for one leader election at most', () => {
    const down = [{ hostsDown: ['cp-3'] }];
    expect(predict(STACKED, down, 'apiserver cp-2').transitionMs).toBe(4_000);
    const slowElection: DescribedTopology = {
      ...STACKED,
      cluster: { ...FOUND, timers: { etcdElection: { value: 2_500, from: 'etcd on cp-1' } } },
    };
    expect(predict(slowElection, down, 'apiserver cp-2').transitionMs).toBe(10_000);
  });

  test('after a clean shutdown, the election of etcd can begin 7 s later than after a power cut', () => {
    const down = { hostsDown: ['cp-3'] };
    const processesDown = [{ host: 'cp-3', process: 'keepalived', how: 'stopped' }] as const;
    expect(predict(STACKED, [down], 'etcd cp-1').transitionMs).toBe(4_000);
    expect(predict(STACKED, [{ ...down, processesDown }], 'etcd cp-1').transitionMs).toBe(11_000);
  });

  test('a service is expected only if there is a workload', () => {
    const names = expectationsOf(STACKED, STACKED_INSTANCES, []).map(({ capability }) => capability);
    expect(names.filter((name) => name.startsWith('service'))).toEqual([]);
    const withWorkload: DescribedTopology = { ...STACKED, cluster: { ...FOUND, hasWorkload: true } };
    const more = expectationsOf(withWorkload, STACKED_INSTANCES, []).map(({ capability }) => capability);
    expect(more).toContain('service worker-1');
  });
});

describe('with timers read from its programs', () => {
  const sourced = (value: number): DurationWithSource => ({ value, from: 'etcd on cp-1' });
  const withTimers = (timers: ClusterTimers): DescribedTopology => ({
    ...STACKED,
    cluster: { ...FOUND, timers },
  });
  const down = [{ hostsDown: ['cp-3'] }];

  test('an election of etcd takes as long as its timeout says', () => {
    const slow = withTimers({ etcdElection: sourced(5_000) });
    expect(predict(slow, down, 'apiserver cp-2')).toMatchObject({ works: true, transitionMs: 20_000 });
  });

  test('a new leader takes over as the times of the lease say', () => {
    const openshift = withTimers({
      etcdElection: sourced(1_000),
      leaseDuration: sourced(137_000),
      leaseRenewDeadline: sourced(107_000),
      leaseRetryPeriod: sourced(26_000),
    });
    const { transitionMs, because } = predict(openshift, down, 'scheduling');
    expect(transitionMs).toBeCloseTo(137_000 + 2 * 57_200 + 4_000);
    expect(because).toContain('the lease duration of 137 s and two retry periods of up to 57.2 s');
  });

  test('nothing is judged by one that is unknown', () => {
    for (const capability of ['apiserver cp-2', 'scheduling', 'api']) {
      const prediction = predict(withTimers({}), down, capability);
      expect(prediction, capability).toMatchObject({ works: undefined, expected: 'may-fail' });
      expect(prediction.because).toContain('how long that takes is unknown');
      expect(predict(withTimers({}), [], capability).expected).toBe('must-not-fail');
    }
  });
});

describe('an apiserver', () => {
  const withServers = (servers: Readonly<Record<string, readonly string[]>>): DescribedTopology => ({
    ...STACKED,
    cluster: { ...FOUND, etcd: { ...FOUND.etcd, servers } },
  });

  test('that lists all etcd members survives the loss of its own', () => {
    const all = withServers({ 'cp-1': STACKED_MASTERS });
    expect(predict(all, [etcdDies('cp-1')], 'apiserver cp-1').works).toBe(true);
  });

  test('that lists one etcd member of another host needs that one', () => {
    const other = withServers({ 'cp-1': ['cp-2'] });
    expect(predict(other, [etcdDies('cp-1')], 'apiserver cp-1').works).toBe(true);
    expect(predict(other, [etcdDies('cp-2')], 'apiserver cp-1').works).toBe(false);
  });

  test('is not judged after the loss of a member if its own are unknown', () => {
    expect(predict(withServers({}), [etcdDies('cp-2')], 'apiserver cp-1').works).toBeUndefined();
    expect(predict(withServers({}), [], 'apiserver cp-1').expected).toBe('must-not-fail');
  });

  test('works without faults if etcd runs outside of the inventory', () => {
    const hosts = STACKED.hosts.map((host) => ({
      ...host,
      roles: host.roles.filter((role) => role !== 'etcd'),
    }));
    for (const { capability, expected } of expectationsOf({ ...STACKED, hosts }, STACKED_INSTANCES, []))
      expect(expected, capability).toBe('must-not-fail');
  });
});

describe('with an endpoint that keepalived does not manage', () => {
  test('there are no expectations for the VIP, and nothing may fail without a fault', () => {
    const all = expectationsOf(BALANCED, [], []);
    expect(all.map(({ capability }) => capability)).not.toContain('vip');
    for (const { capability, expected } of all) expect(expected, capability).toBe('must-not-fail');
  });

  test.each<[string, FaultEffect, boolean | undefined]>([
    [
      'the API may fail if one master is down, because clients may be sent to it',
      { hostsDown: ['cp-2'] },
      undefined,
    ],
    ['the API fails without a quorum', { hostsDown: ['cp-2', 'cp-3'] }, false],
    ['the API works without a worker', { hostsDown: ['worker-1'] }, true],
    [
      'the API may fail if one master is unreachable, because clients may be sent to it',
      { cuts: [{ from: 'cp-1', to: 'observer', traffic: 'all' }] },
      undefined,
    ],
  ])('%s', (_, effect, works) => {
    expect(predict(BALANCED, [effect], 'api-write').works).toBe(works);
  });
});

describe('with kube-vip', () => {
  const lease = { name: 'plndr-cp-lock', durationS: 5, retryPeriodS: 1 };
  const topology: DescribedTopology = { ...STACKED, cluster: { ...FOUND, vip: { by: 'kube-vip', lease } } };
  const lost = (process: 'kube-apiserver' | 'kube-vip', how: 'killed' | 'paused'): FaultEffect => ({
    processesDown: [{ host: 'cp-1', process, how }],
  });

  test.each<[string, FaultEffect, number]>([
    ['the holder is down, with its etcd member', { hostsDown: ['cp-1'] }, 14_400],
    ['the apiserver of the holder is dead', lost('kube-apiserver', 'killed'), 10_400],
  ])('the VIP moves when the lease expires if %s', (_, effect, transitionMs) => {
    const api = predict(topology, [effect], 'api');
    expect(api).toMatchObject({ works: true, transitionMs });
    expect(api.because).toContain('the lease plndr-cp-lock expires, and the VIP moves to cp-2 or cp-3');
    expect(predict(topology, [effect], 'vip-unique').expected).toBe('must-not-fail');
  });

  test('the move is not judged if the times of the lease are unknown', () => {
    const vip = { by: 'kube-vip', lease: { ...lease, isGuess: true } } as const;
    const guessed: DescribedTopology = { ...STACKED, cluster: { ...FOUND, vip } };
    expect(predict(guessed, [{ hostsDown: ['cp-1'] }], 'api').works).toBeUndefined();
    expect(predict(guessed, [{ hostsDown: ['cp-2'] }], 'vip').expected).toBe('must-not-fail');
  });

  test('the VIP stays when another node is down', () => {
    expect(predict(topology, [{ hostsDown: ['cp-2'] }], 'vip').expected).toBe('must-not-fail');
  });

  test('a hung kube-vip leaves the address on its host', () => {
    const unique = predict(topology, [lost('kube-vip', 'paused')], 'vip-unique');
    expect(unique).toMatchObject({ works: false });
    expect(unique.because).toContain('cp-1 keeps the address because its kube-vip hangs or is gone');
  });

  test('without a quorum no node can renew the lease, so none holds the VIP', () => {
    expect(predict(topology, [{ hostsDown: ['cp-2', 'cp-3'] }], 'vip').works).toBe(false);
  });
});

describe('with a VIP that every node announces to routers', () => {
  const announced = (hungMs: number | 'never'): DescribedTopology => ({
    ...STACKED,
    cluster: { ...FOUND, vip: { by: 'other', bgp: 'all' }, balancer: { noticeMs: 30_000, hungMs } },
  });
  const dead: FaultEffect = { processesDown: [{ host: 'cp-1', process: 'kube-apiserver', how: 'killed' }] };
  const deaf: FaultEffect = { cuts: [{ from: 'cp-1', to: 'observer', traffic: 'all' }] };

  test.each<[string, FaultEffect, number | 'never', boolean | undefined, number]>([
    [
      'a host without power gets no clients after the hold time',
      { hostsDown: ['cp-1'] },
      'never',
      true,
      30_000,
    ],
    ['a dead apiserver gets clients until healed', dead, 'never', undefined, 4_000],
    ['a dead apiserver gets none after a failed health check', dead, 18_000, true, 18_000],
    ['a node that only clients do not reach may still get them', deaf, 18_000, undefined, 0],
    ['a worker gets none', { hostsDown: ['worker-1'] }, 'never', true, 0],
    ['the API needs a quorum', { hostsDown: ['cp-1', 'cp-2'] }, 18_000, false, 0],
  ])('%s', (_, effect, hungMs, works, leastMs) => {
    const api = predict(announced(hungMs), [effect], 'api-write');
    expect(api.works).toBe(works);
    if (works === true) expect(api.transitionMs).toBe(leastMs);
  });

  test('nothing may fail without a fault, and no host holds the VIP alone', () => {
    const all = expectationsOf(announced('never'), [], []);
    expect(all.map(({ capability }) => capability)).not.toContain('vip');
    for (const { capability, expected } of all) expect(expected, capability).toBe('must-not-fail');
  });
});

describe('with HAProxy behind the VIP', () => {
  const behind = (balancer: BalancerTimes): DescribedTopology => ({
    ...STACKED,
    cluster: { ...FOUND, endpointPort: 9443, balancer },
  });
  const topology = behind({ noticeMs: 3_000 });

  test('a dead apiserver causes errors until HAProxy detects it', () => {
    const killed: FaultEffect = {
      processesDown: [{ host: 'cp-2', process: 'kube-apiserver', how: 'killed' }],
    };
    expect(predict(topology, [killed], 'api')).toMatchObject({ works: true, transitionMs: 3_000 });
    expect(predict(STACKED, [killed], 'api').expected).toBe('must-not-fail');
  });

  const paused: FaultEffect = {
    processesDown: [{ host: 'cp-2', process: 'kube-apiserver', how: 'paused' }],
  };
  const unreachable: FaultEffect = {
    cuts: ['cp-1', 'cp-3', 'worker-1', 'observer'].flatMap((other) => [
      { from: 'cp-2', to: other, traffic: 'all' as const },
      { from: other, to: 'cp-2', traffic: 'all' as const },
    ]),
  };

  test.each<[string, FaultEffect, number]>([
    ['hung apiserver', paused, 36_000],
    ['frozen host', { hostsFrozen: ['cp-2'] }, 36_000],
    ['host without power', { hostsDown: ['cp-2'] }, 12_000],
    ['unreachable host', unreachable, 12_000],
  ])('a %s causes errors until the checks time out', (_, effect, transitionMs) => {
    const api = predict(behind({ noticeMs: 12_000, hungMs: 36_000 }), [effect], 'api');
    expect(api).toMatchObject({ works: true, transitionMs });
  });

  test('a hung apiserver may cause errors until healed if the checks only open a connection', () => {
    const unnoticed = behind({ noticeMs: 3_000, hungMs: 'never' });
    expect(predict(unnoticed, [paused], 'api').works).toBeUndefined();
    expect(predict(unnoticed, [{ hostsDown: ['cp-2'] }], 'api').works).toBe(true);
    expect(predict(unnoticed, [], 'api').expected).toBe('must-not-fail');
  });

  test('older records have one time for all faults', () => {
    expect(predict(topology, [paused], 'api')).toMatchObject({ works: true, transitionMs: 3_000 });
  });
});

describe('a check script', () => {
  const command = '"/etc/keepalived/check_apiserver.sh"';
  const content = (options: string): string => `#!/bin/sh
# a comment that contains curl -f
[ -f /etc/keepalived/off ] && exit 0
curl ${options} https://127.0.0.1:6443/ \\
  -o /dev/null || errorExit "Error GET https://127.0.0.1:6443/"
`;

  test('is judged by its curl command', () => {
    expect(scriptSucceeds({ command, content: content('-k -m 2') }, false, true)).toBe(true);
    expect(scriptSucceeds({ command, content: content('-k -m 2') }, false, false)).toBe(false);
    expect(scriptSucceeds({ command, content: content('-fsk') }, false, true)).toBe(false);
  });

  test('has an unknown result if its content is missing or does not request the local host', () => {
    expect(scriptSucceeds({ command }, true, true)).toBeUndefined();
    expect(
      scriptSucceeds({ command, content: '#!/bin/sh\npgrep kube-apiserver\n' }, true, true),
    ).toBeUndefined();
  });
});
