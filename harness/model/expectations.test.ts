import { describe, expect, test } from 'vitest';
import {
  HOLDER,
  MASTERS,
  NODES,
  SUCCESSOR,
  TOPOLOGY,
  VRRP_INSTANCES,
} from '../../test/fixtures/runs/good-run-plan.ts';
import { expectationsOf } from '../../test/support/expectations.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import type { FaultEffect } from '../record/events.ts';
import { subsetsOf } from './damage.ts';
import type { CapabilityPrediction } from './prediction.ts';

const THIRD_ETCD = '10-10-103-98.etcd';
const THREE_ETCD: DescribedTopology = {
  ...TOPOLOGY,
  name: 'three-etcd',
  hosts: [
    ...TOPOLOGY.hosts,
    { name: THIRD_ETCD, address: '10.10.103.98', roles: ['etcd'], etcdName: 'etcd03' },
  ],
};

test('while etcd refuses writes, reads and the VIP must not fail', () => {
  const expected = ['api', 'api-read', 'vip', 'service', 'api-write', 'scheduling', 'api-watch'].map(
    (capability) => predict([{ etcdRefusesWrites: true }], capability, TOPOLOGY).expected,
  );
  const [not, must] = ['must-not-fail', 'must-fail'];
  expect(expected).toEqual([not, not, not, not, must, must, 'may-fail']);
});

test('while the API rejects new pods, only new pods may fail', () => {
  const predictions = ['new-pod', 'api', 'api-write', 'vip', 'service'].map(
    (capability) => predict([{ podsRefused: true }], capability, TOPOLOGY).expected,
  );
  const not = 'must-not-fail';
  expect(predictions).toEqual(['may-fail', not, not, not, not]);
  const lost = { processesDown: [{ host: NODES[0], process: 'kubelet' as const }] };
  expect(predict([lost], 'service', TOPOLOGY).expected).toBe(not);
  // Perhaps all pods were there.
  expect(predict([lost, { podsRefused: true }], 'service', TOPOLOGY).expected).toBe('may-fail');
});

test('without a fault, every new pod must start', () => {
  expect(predict([], 'new-pod', TOPOLOGY).expected).toBe('must-not-fail');
});

test('new pods must recover from the loss of a worker, but not from that of the last', () => {
  const worksWithout = (hostsDown: readonly string[]): boolean | undefined =>
    predict([{ processesDown: hostsDown.map((host) => ({ host, process: 'kubelet' })) }], 'new-pod', TOPOLOGY)
      .works;
  expect(worksWithout([NODES[0]])).toBe(true);
  expect(worksWithout(NODES)).toBeUndefined();
});

test('while one etcd member is slow, all of them may fail their health checks', () => {
  const [slow, other] = NODES;
  const effect = { impaired: [{ host: slow, by: 'its disk is slow' }] };
  expect(predict([effect], `etcd ${other}`, TOPOLOGY).expected).toBe('may-fail');
});

describe.each([
  ['the reference design', TOPOLOGY, [...NODES]],
  ['three etcd members', THREE_ETCD, [...NODES, THIRD_ETCD]],
])('with %s and any set of hosts without power', (_, topology, members) => {
  const subsets = subsetsOf(topology.hosts.map(({ name }) => name)).filter((down) => down.length > 0);

  test('the API works exactly if most etcd members and a master are running', () => {
    for (const hostsDown of subsets) {
      const alive = members.filter((member) => !hostsDown.includes(member)).length;
      const masters = MASTERS.filter((master) => !hostsDown.includes(master)).length;
      const works = 2 * alive > members.length && masters > 0;
      for (const capability of ['api', 'api-read', 'api-write', 'api-watch', 'scheduling']) {
        const found = predict([{ hostsDown }], capability, topology);
        expect(found.works, `${capability} without ${hostsDown.join(', ')}`).toBe(works);
        expect(found.expected === 'must-fail').toBe(!works);
      }
      expect(predict([{ hostsDown }], 'vip', topology).works).toBe(masters > 0);
      expect(predict([{ hostsDown }], 'vip-unique', topology).works).toBe(true);
    }
  });

  test('the apiserver and the service fail on hosts without power', () => {
    for (const hostsDown of subsets) {
      for (const { name, roles } of topology.hosts) {
        const isDown = hostsDown.includes(name);
        if (roles.includes('master') && isDown) {
          expect(predict([{ hostsDown }], `apiserver ${name}`, topology).works).toBe(false);
        }
        if (roles.includes('node')) {
          expect(predict([{ hostsDown }], `service ${name}`, topology).works === false).toBe(isDown);
        }
      }
    }
  });

  test('fewer failed hosts never make an expectation worse', () => {
    const rank = ({ works }: CapabilityPrediction): number =>
      works === false ? 0 : works === undefined ? 1 : 2;
    for (const hostsDown of subsets) {
      const worse = expectationsOf(topology, VRRP_INSTANCES, [{ hostsDown }]);
      const better = expectationsOf(topology, VRRP_INSTANCES, [{ hostsDown: hostsDown.slice(1) }]);
      for (const [index, prediction] of worse.entries()) {
        expect(rank(prediction)).toBeLessThanOrEqual(rank(better[index] as CapabilityPrediction));
      }
    }
  });
});

describe('without a fault', () => {
  test('nothing may fail', () => {
    for (const { capability, expected } of expectationsOf(TOPOLOGY, VRRP_INSTANCES, [])) {
      expect(expected, capability).toBe('must-not-fail');
    }
  });
});

describe('the reason of an expectation', () => {
  test('contains the numbers of members and the way the VIP moves', () => {
    expect(predict([{ hostsDown: [NODES[0]] }], 'api-write').because).toBe(
      '2 etcd members need 2 for quorum; 10-10-103-96.node is down, 1 is left',
    );
    const { expected, because, transitionMs } = predict([{ hostsDown: [HOLDER] }], 'api');
    expect(expected).toBe('may-fail');
    expect(transitionMs).toBeCloseTo(3_879, 0);
    expect(because).toMatch(/^the VIP moves to 10-10-102-92.master after 3 missed adverts/);
  });
});

describe('the expectations', () => {
  const others = [...MASTERS.slice(1), ...NODES, TOPOLOGY.observer.name];
  const isolated = (traffic: 'all' | 'vrrp', from: readonly string[]): FaultEffect => ({
    cuts: from.flatMap((other) => [
      { from: HOLDER, to: other, traffic },
      { from: other, to: HOLDER, traffic },
    ]),
  });
  const lost = (
    process: NonNullable<FaultEffect['processesDown']>[number]['process'],
    more = {},
  ): FaultEffect => ({
    processesDown: [{ host: HOLDER, process, ...more }],
  });

  test.each<[string, FaultEffect, Record<string, CapabilityPrediction['expected']>]>([
    [
      'isolate-vip-holder',
      isolated('all', others),
      { api: 'may-fail', 'vip-unique': 'must-fail', 'api-write': 'may-fail' },
    ],
    [
      'drop-vrrp-only',
      isolated('vrrp', MASTERS.slice(1)),
      { api: 'may-fail', vip: 'must-not-fail', 'vip-unique': 'must-fail' },
    ],
    [
      'cut-vip-holder-from-etcd',
      isolated('all', NODES),
      { api: 'may-fail', [`apiserver ${HOLDER}`]: 'must-fail', 'vip-unique': 'must-not-fail' },
    ],
    ['kill-kubelet-on-vip-holder', lost('kubelet'), { api: 'must-not-fail', vip: 'must-not-fail' }],
    [
      'kill-apiserver-on-vip-holder',
      lost('kube-apiserver'),
      { api: 'may-fail', [`apiserver ${HOLDER}`]: 'must-fail' },
    ],
    ['hang-apiserver-on-vip-holder', lost('kube-apiserver', { how: 'paused' }), { api: 'may-fail' }],
    [
      'stop-keepalived-on-vip-holder',
      lost('keepalived', { how: 'stopped' }),
      { api: 'may-fail', 'vip-unique': 'must-not-fail' },
    ],
    [
      'hang-keepalived-on-vip-holder',
      lost('keepalived', { how: 'paused' }),
      { api: 'may-fail', 'vip-unique': 'must-fail' },
    ],
    [
      'kill-scheduler-leader',
      lost('kube-scheduler', { comesBack: true }),
      { api: 'must-not-fail', scheduling: 'may-fail', 'new-pod': 'may-fail' },
    ],
    [
      'kill-kubelet-on-standby',
      { processesDown: [{ host: SUCCESSOR, process: 'kubelet' }] },
      { scheduling: 'must-not-fail', 'new-pod': 'may-fail' },
    ],
    [
      'an etcd that refuses writes',
      { etcdRefusesWrites: true },
      { 'api-read': 'must-not-fail', 'new-pod': 'must-fail' },
    ],
    [
      'power-off-two-masters',
      { hostsDown: MASTERS.slice(0, 2) },
      { api: 'may-fail', 'api-write': 'may-fail' },
    ],
    [
      'power-off-all-masters',
      { hostsDown: MASTERS },
      { api: 'must-fail', vip: 'must-fail', service: 'must-not-fail', 'new-pod': 'must-fail' },
    ],
    [
      'power-off-node1',
      { hostsDown: [NODES[0]] },
      {
        'api-write': 'must-fail',
        'api-read-cached': 'may-fail',
        vip: 'must-not-fail',
        [`service ${NODES[1]}`]: 'may-fail',
      },
    ],
    [
      'reboot-vip-holder',
      {
        hostsDown: [HOLDER],
        hostsComeBack: [HOLDER],
        processesDown: [{ host: HOLDER, process: 'keepalived', how: 'stopped', comesBack: true }],
      },
      { api: 'may-fail', 'vip-unique': 'must-not-fail', [`apiserver ${HOLDER}`]: 'may-fail' },
    ],
    [
      'reboot of an etcd member',
      { hostsDown: [NODES[0]], hostsComeBack: [NODES[0]] },
      { 'api-write': 'may-fail', vip: 'must-not-fail', [`etcd ${NODES[0]}`]: 'may-fail' },
    ],
    [
      'freeze of the VIP holder',
      { hostsFrozen: [HOLDER] },
      { 'vip-unique': 'must-fail', vip: 'must-not-fail', api: 'may-fail' },
    ],
    [
      'slow disk under an etcd member',
      { impaired: [{ host: NODES[0], by: 'a slow disk' }] },
      { 'api-write': 'may-fail', vip: 'must-not-fail' },
    ],
    [
      'CPU hog on a standby',
      { impaired: [{ host: SUCCESSOR, by: 'a CPU hog' }] },
      { api: 'may-fail', [`apiserver ${SUCCESSOR}`]: 'may-fail' },
    ],
  ])('follow from the effect of %s', (_, effect, expected) => {
    const found = expectationsOf(TOPOLOGY, VRRP_INSTANCES, [effect]);
    const expectedOf = Object.fromEntries(found.map((one) => [one.capability, one.expected]));
    expect(expectedOf).toMatchObject(expected);
  });

  test('allow writes to fail only for a limited time if one of three etcd members fails', () => {
    const killed = { processesDown: [{ host: NODES[0], process: 'etcd' as const }] };
    expect(predict([killed], 'api-write', THREE_ETCD)).toMatchObject({ works: true, transitionMs: 4_000 });
    const silent = { processesDown: [{ host: NODES[0], process: 'etcd' as const, how: 'paused' as const }] };
    expect(predict([silent], 'api-write', THREE_ETCD)).toMatchObject({ works: true, transitionMs: 44_000 });
  });

  test('combine the effects of simultaneous faults', () => {
    const both = [{ hostsDown: [NODES[0]] }, { hostsDown: [NODES[1]] }];
    expect(predict(both, 'api-write', THREE_ETCD).expected).toBe('must-fail');
    expect(predict(both.slice(0, 1), 'api-write', THREE_ETCD).expected).toBe('may-fail');
  });
});

test('health requests may succeed until the apiserver detects the loss of quorum', () => {
  const effects = [{ hostsDown: NODES.slice(0, 1) }];
  for (const capability of ['api', `apiserver ${HOLDER}`]) {
    expect(predict(effects, capability)).toMatchObject({ expected: 'must-fail', transitionMs: 3_000 });
  }
});

function predict(
  effects: readonly FaultEffect[],
  capability: string,
  topology: DescribedTopology = TOPOLOGY,
): CapabilityPrediction {
  const found = expectationsOf(topology, VRRP_INSTANCES, effects).find(
    (one) => one.capability === capability,
  );
  if (!found) throw new Error(`no expectation for ${capability}`);
  return found;
}
