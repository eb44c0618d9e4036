// How the guard changes the expectations: which hosts release the VIP, and how soon.
import { describe, expect, test } from 'vitest';
import {
  HOLDER,
  MASTERS,
  NODES,
  SUCCESSOR,
  THIRD,
  TOPOLOGY,
  VRRP_INSTANCES,
} from '../../test/fixtures/runs/good-run-plan.ts';
import { expectationsOf } from '../../test/support/expectations.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import { masterDownMs, skewMs, TAKEOVER_ALLOWANCE_MS } from '../domain/vrrp.ts';
import type { FaultEffect } from '../record/events.ts';
import { controlPlaneUnderEffects } from './impact.ts';
import { damageFromEffects } from './damage.ts';
import {
  type VrrpFailover,
  vrrpFailoverLimit,
  predictVrrpFailover,
  vipFailbackLimit,
} from './vrrp-failover.ts';
import { GUARD_STOP_DELAY_MS, GUARD_RESTART_DELAY_MS, whyGuardStopsKeepalived } from './guard.ts';
import type { CapabilityPrediction } from './prediction.ts';

const GUARDED: DescribedTopology = { ...TOPOLOGY, guard: 'on' };
const [, successor] = VRRP_INSTANCES;

function kubeletDown(host: string, more: object = {}): FaultEffect {
  return { processesDown: [{ host, process: 'kubelet', how: 'stopped', ...more }] };
}

/** Cuts the traffic between two groups of hosts, in both directions. */
function cut(
  hosts: readonly string[],
  others: readonly string[],
  traffic: 'all' | 'vrrp' = 'all',
): FaultEffect {
  return {
    cuts: hosts.flatMap((one) =>
      others.flatMap((other) => [
        { from: one, to: other, traffic },
        { from: other, to: one, traffic },
      ]),
    ),
  };
}

function isolated(host: string): FaultEffect {
  return cut(
    [host],
    [...MASTERS, ...NODES, TOPOLOGY.observer.name].filter((other) => other !== host),
  );
}

describe('the guard of the holder', () => {
  test.each<[string, FaultEffect, boolean]>([
    ['stops keepalived if kubelet is dead', kubeletDown(HOLDER), true],
    ['stops keepalived if the host is isolated', isolated(HOLDER), true],
    [
      'ignores a paused kubelet, which systemd reports as active',
      kubeletDown(HOLDER, { how: 'paused' }),
      false,
    ],
    ['ignores a dead kubelet on another host', kubeletDown(SUCCESSOR), false],
    ['ignores that the other masters have no power', { hostsDown: [SUCCESSOR, THIRD] }, false],
    ['ignores that adverts are lost', cut([HOLDER], [SUCCESSOR, THIRD], 'vrrp'), false],
    [
      'ignores a partition between the masters if it still reaches the nodes',
      cut([HOLDER], [SUCCESSOR, THIRD]),
      false,
    ],
    ['treats a frozen host as reachable', { hostsFrozen: [SUCCESSOR], hostsDown: [THIRD, ...NODES] }, false],
    ['does nothing on a host without power', { hostsDown: [HOLDER] }, false],
  ])('%s', (_, effect, stops) => {
    expect(whyGuardStopsKeepalived(GUARDED, damageFromEffects([effect]), HOLDER) !== undefined).toBe(stops);
    expect(whyGuardStopsKeepalived(TOPOLOGY, damageFromEffects([effect]), HOLDER)).toBeUndefined();
  });
});

describe('with a guard', () => {
  test('a dead kubelet on the holder moves the VIP by a clean stop', () => {
    const departure = departureBy(kubeletDown(HOLDER));
    expect(departure).toMatchObject({ kind: 'clean-stop', announced: true, noticeMs: GUARD_STOP_DELAY_MS });
    const budget = vrrpFailoverLimit(departure as VrrpFailover);
    expect(budget.terms[0]?.name).toBe('guard (3 rounds)');
    const skew = successor ? skewMs(successor) : Number.NaN;
    expect(budget.totalMs).toBeCloseTo(GUARD_STOP_DELAY_MS + skew + TAKEOVER_ALLOWANCE_MS, 6);
    expect(predict(kubeletDown(HOLDER), 'api')).toMatchObject({ works: true, expected: 'may-fail' });
    expect(predict(kubeletDown(HOLDER), 'vip-unique').expected).toBe('must-not-fail');
    expect(predict(kubeletDown(HOLDER), 'api', TOPOLOGY).expected).toBe('must-not-fail');
  });

  test('a dead kubelet on a standby does not affect clients', () => {
    for (const capability of ['api', 'vip', 'vip-unique']) {
      expect(predict(kubeletDown(THIRD), capability).expected).toBe('must-not-fail');
    }
    // The standby no longer takes part in the election.
    const both = [kubeletDown(SUCCESSOR), { hostsDown: [HOLDER] }];
    const plane = controlPlaneUnderEffects({ design: GUARDED, vrrp: VRRP_INSTANCES, holder: HOLDER }, both);
    expect(plane.vip.map(({ holders }) => holders)).toEqual([[THIRD]]);
  });

  test('an isolated holder releases the VIP, which would otherwise have two holders', () => {
    expect(predict(isolated(HOLDER), 'vip-unique', TOPOLOGY).expected).toBe('must-fail');
    expect(predict(isolated(HOLDER), 'vip-unique')).toMatchObject({
      works: true,
      expected: 'may-fail',
      transitionMs: GUARD_STOP_DELAY_MS,
    });
    expect(predict(isolated(HOLDER), 'vip-unique').because).toContain(`${HOLDER} reaches no other host`);
    // No other master receives the announcement.
    const departure = departureBy(isolated(HOLDER));
    expect(departure).toMatchObject({ kind: 'isolated', announced: false, noticeMs: 0 });
    expect(departure?.timerMs).toBe(successor && masterDownMs(successor));
  });

  test('an isolated standby that took the VIP releases it', () => {
    expect(predict(isolated(THIRD), 'vip-unique', TOPOLOGY).expected).toBe('must-fail');
    expect(predict(isolated(THIRD), 'vip-unique')).toMatchObject({ works: true });
    expect(predict(isolated(THIRD), 'api').expected).toBe('must-not-fail');
  });

  test('no host holds the VIP if every master is isolated', () => {
    const effects = MASTERS.map(isolated);
    const vip = expectationsOf(GUARDED, VRRP_INSTANCES, effects).find(
      ({ capability }) => capability === 'vip',
    );
    expect(vip).toMatchObject({ expected: 'must-fail', transitionMs: GUARD_STOP_DELAY_MS });
  });

  test('the last master with power keeps the VIP', () => {
    const effect = { hostsDown: [HOLDER, SUCCESSOR] };
    expect(predict(effect, 'vip')).toEqual(predict(effect, 'vip', TOPOLOGY));
    expect(predict(effect, 'api').works).toBe(true);
  });

  test('a keepalived stopped by the fault is not attributed to the guard', () => {
    const stopped: FaultEffect = { processesDown: [{ host: HOLDER, process: 'keepalived', how: 'stopped' }] };
    expect(departureBy(stopped)).toEqual(departureBy(stopped, TOPOLOGY));
  });

  test('a kubelet that restarts may cause a failover', () => {
    expect(predict(kubeletDown(HOLDER, { comesBack: true }), 'api')).toMatchObject({
      works: true,
      expected: 'may-fail',
    });
  });

  test('the time limit for taking the VIP back includes the guard', () => {
    const without = vipFailbackLimit(VRRP_INSTANCES, HOLDER);
    const budget = vipFailbackLimit(VRRP_INSTANCES, HOLDER, true);
    expect(budget?.terms[0]?.name).toBe('guard (2 rounds)');
    expect(budget?.totalMs).toBe(GUARD_RESTART_DELAY_MS + (without?.totalMs ?? 0));
  });
});

function departureBy(effect: FaultEffect, topology: DescribedTopology = GUARDED): VrrpFailover | undefined {
  const plane = controlPlaneUnderEffects({ design: topology, vrrp: VRRP_INSTANCES, holder: HOLDER }, [
    effect,
  ]);
  return predictVrrpFailover(plane);
}

function predict(
  effect: FaultEffect,
  capability: string,
  topology: DescribedTopology = GUARDED,
): CapabilityPrediction {
  const found = expectationsOf(topology, VRRP_INSTANCES, [effect]).find(
    (one) => one.capability === capability,
  );
  if (!found) throw new Error(`no expectation for ${capability}`);
  return found;
}
