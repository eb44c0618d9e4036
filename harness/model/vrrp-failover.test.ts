import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  HOLDER,
  SUCCESSOR,
  THIRD,
  TOPOLOGY,
  VRRP_INSTANCES,
} from '../../test/fixtures/runs/good-run-plan.ts';
import { expectationsOf } from '../../test/support/expectations.ts';
import {
  masterDownMs,
  skewMs,
  TAKEOVER_ALLOWANCE_MS,
  type TrackScript,
  type VrrpInstance,
} from '../domain/vrrp.ts';
import type { FaultEffect } from '../record/events.ts';
import { controlPlaneUnderEffects } from './impact.ts';
import {
  type VrrpFailover,
  vrrpFailoverLimit,
  predictVrrpFailover,
  earliestTakeoverMs,
  vipFailbackLimit,
  maxTakeoverTimerMs,
} from './vrrp-failover.ts';

const [, successor] = VRRP_INSTANCES as [VrrpInstance, VrrpInstance, VrrpInstance];

function departureBy(
  effect: FaultEffect,
  instances: readonly VrrpInstance[] = VRRP_INSTANCES,
): VrrpFailover | undefined {
  const plane = controlPlaneUnderEffects({ design: TOPOLOGY, vrrp: instances, holder: HOLDER }, [effect]);
  return predictVrrpFailover(plane);
}

const WITHOUT_WEIGHT = VRRP_INSTANCES.map((instance) => withScript(instance, { weight: 0 }));
const deadApiserver: FaultEffect = { processesDown: [{ host: HOLDER, process: 'kube-apiserver' }] };
const cutOff: FaultEffect = {
  cuts: [SUCCESSOR, THIRD].map((to) => ({ from: HOLDER, to, traffic: 'vrrp' as const })),
};

describe('the departure of the VIP holder', () => {
  test.each<[string, FaultEffect, Partial<VrrpFailover>]>([
    [
      'is a crash after a power failure',
      { hostsDown: [HOLDER] },
      { kind: 'crash', announced: false, noticeMs: 0 },
    ],
    [
      'is a crash if keepalived is killed',
      { processesDown: [{ host: HOLDER, process: 'keepalived' }] },
      { kind: 'crash', announced: false },
    ],
    [
      'is a clean stop if keepalived is stopped',
      { processesDown: [{ host: HOLDER, process: 'keepalived', how: 'stopped' }] },
      { kind: 'clean-stop', announced: true, timerMs: skewMs(successor) },
    ],
    [
      'is a clean stop if its host is shut down',
      {
        hostsDown: [HOLDER],
        processesDown: [{ host: HOLDER, process: 'keepalived', how: 'stopped' }],
      },
      { kind: 'clean-stop', announced: true, timerMs: skewMs(successor) },
    ],
    [
      'is an isolation if no other master receives its adverts',
      cutOff,
      { kind: 'isolated', announced: false, timerMs: masterDownMs(successor) },
    ],
    [
      'is a priority drop if its check fails',
      deadApiserver,
      { kind: 'priority-drop', announced: false, noticeMs: 4_000, timerMs: masterDownMs(successor) },
    ],
  ])('%s', (_, effect, expected) => {
    expect(departureBy(effect)).toMatchObject({ holder: HOLDER, taker: successor, ...expected });
  });

  test('is announced if a check without weight fails', () => {
    expect(departureBy(deadApiserver, WITHOUT_WEIGHT)).toMatchObject({
      kind: 'fault-state',
      announced: true,
      noticeMs: 4_000,
      timerMs: skewMs(successor),
    });
  });

  test('is announced if one of two failing checks has no weight', () => {
    const instances = WITHOUT_WEIGHT.map((instance) => ({
      ...instance,
      trackScripts: instance.trackScripts.flatMap((script) => [{ ...script, weight: -20 }, script]),
    }));
    expect(departureBy(deadApiserver, instances)?.kind).toBe('fault-state');
    const withWeight = instances.map((instance) => ({
      ...instance,
      trackScripts: instance.trackScripts.map((script) =>
        script.weight === 0 ? { ...script, command: 'killall -0 haproxy' } : script,
      ),
    }));
    expect(departureBy(deadApiserver, withWeight)?.kind).toBe('priority-drop');
  });

  test.each<[string, FaultEffect]>([
    ['without a fault', {}],
    ['if a standby fails', { hostsDown: [THIRD] }],
    ['if kubelet fails', { processesDown: [{ host: HOLDER, process: 'kubelet' }] }],
  ])('does not happen %s', (_, effect) => {
    expect(departureBy(effect)).toBeUndefined();
  });

  test('does not happen if its priority stays the highest or no master is left', () => {
    const lightWeight = VRRP_INSTANCES.map((instance) => withScript(instance, { weight: -2 }));
    expect(departureBy(deadApiserver, lightWeight)).toBeUndefined();
    expect(departureBy({ hostsDown: [HOLDER, SUCCESSOR, THIRD] })).toBeUndefined();
  });
});

describe('the time limit for a takeover', () => {
  test.each<[string, FaultEffect, readonly VrrpInstance[]]>([
    ['a crash', { hostsDown: [HOLDER] }, VRRP_INSTANCES],
    ['a failing check', deadApiserver, VRRP_INSTANCES],
    ['a failing check without weight', deadApiserver, WITHOUT_WEIGHT],
  ])('after %s is also the limit for the API outage', (_, effect, instances) => {
    const { totalMs } = vrrpFailoverLimit(required(departureBy(effect, instances)));
    const api = expectationsOf(TOPOLOGY, instances, [effect]).find(({ capability }) => capability === 'api');
    expect(api).toMatchObject({ works: true, transitionMs: totalMs });
  });

  test('after a failing check without weight is also the limit for the time without a holder', () => {
    const vipBy = (instances: readonly VrrpInstance[]): number | undefined =>
      expectationsOf(TOPOLOGY, instances, [deadApiserver]).find(({ capability }) => capability === 'vip')
        ?.transitionMs;
    expect(vipBy(WITHOUT_WEIGHT)).toBeCloseTo(4_000 + skewMs(successor) + TAKEOVER_ALLOWANCE_MS, 6);
    expect(vipBy(VRRP_INSTANCES)).toBe(0);
  });

  test('is the sum of its named terms', () => {
    const budget = vrrpFailoverLimit(required(departureBy(deadApiserver)));
    expect(budget.terms.map(({ name }) => name)).toEqual([
      'check script (interval × fall + timeout)',
      'missed adverts (3 × advert_int)',
      'skew time ((256 − 95)/256 × 1 s)',
      'takeover allowance',
    ]);
    expect(budget.totalMs).toBeCloseTo(4_000 + masterDownMs(successor) + TAKEOVER_ALLOWANCE_MS, 6);
  });

  test('allows for runs of a hung check that keepalived skips', () => {
    const hung: FaultEffect = {
      processesDown: [{ host: HOLDER, process: 'kube-apiserver', how: 'paused' }],
    };
    const noticeMs = (effect: FaultEffect, timing: Partial<TrackScript>): number | undefined =>
      departureBy(
        effect,
        VRRP_INSTANCES.map((instance) => withScript(instance, timing)),
      )?.noticeMs;
    expect(noticeMs(hung, { intervalS: 3, timeoutS: 2, fall: 3 })).toBe(11_000);
    expect(noticeMs(hung, { intervalS: 3, timeoutS: 3, fall: 3 })).toBe(3_000 + 2 * 6_000 + 3_000);
    expect(noticeMs(hung, { intervalS: 2, timeoutS: 5, fall: 2 })).toBe(2_000 + 6_000 + 5_000);
    expect(noticeMs(deadApiserver, { intervalS: 3, timeoutS: 3, fall: 3 })).toBe(12_000);
  });

  test('includes the preempt_delay of the taker if the holder only lowers its priority', () => {
    const delayed = VRRP_INSTANCES.map((instance) => ({ ...instance, preemptDelayS: 4 }));
    const totalMs = (effect: FaultEffect, instances?: readonly VrrpInstance[]): number =>
      vrrpFailoverLimit(required(departureBy(effect, instances))).totalMs;
    expect(totalMs(deadApiserver, delayed)).toBeCloseTo(totalMs(deadApiserver) + 5_000, 6);
    expect(totalMs({ hostsDown: [HOLDER] }, delayed)).toBe(totalMs({ hostsDown: [HOLDER] }));
    const withoutWeight = delayed.map((instance) => withScript(instance, { weight: 0 }));
    expect(totalMs(deadApiserver, withoutWeight)).toBe(totalMs(deadApiserver, WITHOUT_WEIGHT));
    const departure = required(departureBy(deadApiserver, delayed));
    expect([departure.timerMs, maxTakeoverTimerMs(departure)]).toEqual([
      4_000 + masterDownMs(successor),
      5_000 + masterDownMs(successor),
    ]);
  });

  // keepalived 2.2.7: a master with advert_int 2 is killed, and a backup with priority 90 and advert_int 1 takes over 6.7 s later.
  test('uses the advert interval of the holder in version 3', () => {
    const version3 = VRRP_INSTANCES.map((instance) => ({
      ...instance,
      version: 3 as const,
      advertIntervalS: instance.host === HOLDER ? 2 : 1,
    }));
    const departure = required(departureBy({ hostsDown: [HOLDER] }, version3));
    expect(departure.timerMs).toBeCloseTo(6_000 + (2_000 * (256 - 95)) / 256, 6);
  });

  test('after a clean stop is the skew time and the allowance', () => {
    const stopped: FaultEffect = { processesDown: [{ host: HOLDER, process: 'keepalived', how: 'stopped' }] };
    const budget = vrrpFailoverLimit(required(departureBy(stopped)));
    expect(budget.totalMs).toBeCloseTo(skewMs(successor) + TAKEOVER_ALLOWANCE_MS, 6);
    expect(earliestTakeoverMs(required(departureBy(stopped)))).toBe(0);
  });

  test('and the earliest takeover time hold for a crash at any phase of the advert cycle', async () => {
    await fc.assert(
      fc.property(
        fc.double({ min: 0, max: 0.999, noNaN: true }),
        fc.constantFrom(0.1, 0.5, 1, 2, 10),
        fc.integer({ min: 1, max: 254 }),
        fc.integer({ min: 1, max: 254 }),
        (phase, advertIntervalS, one, other) => {
          const instances = VRRP_INSTANCES.map((instance, index) => ({
            ...instance,
            advertIntervalS,
            priority: [255, one, other][index] ?? 1,
          }));
          const departure = required(departureBy({ hostsDown: [HOLDER] }, instances));
          // Each backup's timer runs from the last advert; the first to fire takes over.
          const timers = instances.slice(1).map(masterDownMs);
          const takeoverMs = Math.min(...timers) - phase * advertIntervalS * 1000;
          expect(takeoverMs).toBeLessThanOrEqual(vrrpFailoverLimit(departure).totalMs);
          expect(takeoverMs).toBeGreaterThanOrEqual(earliestTakeoverMs(departure) - 1e-6);
          expect(masterDownMs(departure.taker)).toBe(Math.min(...timers));
        },
      ),
    );
  });

  test('holds for a failing check at any phase of the check and the adverts', async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(0.5, 1, 2),
        fc.integer({ min: 1, max: 4 }),
        fc.integer({ min: 1, max: 5 }),
        fc.double({ min: 0, max: 0.999, noNaN: true }),
        fc.double({ min: 0, max: 0.999, noNaN: true }),
        fc.double({ min: 0, max: 1, noNaN: true }),
        (advertIntervalS, fall, intervalS, checkPhase, advertPhase, slowness) => {
          const instances = VRRP_INSTANCES.map((instance) =>
            withScript({ ...instance, advertIntervalS }, { fall, intervalS, timeoutS: intervalS }),
          );
          const departure = required(departureBy(deadApiserver, instances));
          const takeoverMs = simulatedTakeoverMs(departure, instances, { checkPhase, advertPhase, slowness });
          expect(takeoverMs).toBeLessThanOrEqual(vrrpFailoverLimit(departure).totalMs);
        },
      ),
    );
  });
});

describe('the time limit for taking the VIP back', () => {
  test('is the time of one check, the master-down time and the allowance', () => {
    const budget = required(vipFailbackLimit(VRRP_INSTANCES, HOLDER));
    const [holder] = VRRP_INSTANCES as [VrrpInstance];
    expect(budget.totalMs).toBeCloseTo(4_000 + masterDownMs(holder) + TAKEOVER_ALLOWANCE_MS, 6);
  });

  test('includes its preempt_delay', () => {
    const delayed = VRRP_INSTANCES.map((instance) => ({ ...instance, preemptDelayS: 4 }));
    const [before, after] = [VRRP_INSTANCES, delayed].map((instances) =>
      required(vipFailbackLimit(instances, HOLDER)),
    );
    expect(after?.totalMs).toBeCloseTo((before?.totalMs ?? 0) + 5_000, 6);
  });

  test('is undefined if the host does not preempt or another has at least its priority', () => {
    const nonPreempting = VRRP_INSTANCES.map((instance) => ({ ...instance, preempt: false }));
    const equal = VRRP_INSTANCES.map((instance) => ({ ...instance, priority: 95 }));
    expect(vipFailbackLimit(nonPreempting, HOLDER)).toBeUndefined();
    expect(vipFailbackLimit(VRRP_INSTANCES, SUCCESSOR)).toBeUndefined();
    expect(vipFailbackLimit(equal, THIRD)).toBeUndefined();
    expect(vipFailbackLimit(VRRP_INSTANCES, 'unknown-host')).toBeUndefined();
  });
});

interface Phases {
  /** Share of the check interval that had passed since the last check when the fault was injected. */
  readonly checkPhase: number;
  readonly advertPhase: number;
  /** Share of its timeout that a failing check takes. */
  readonly slowness: number;
}

/** Simulates keepalived: until the check has failed `fall` times, each advert with full priority restarts the taker's timer. */
function simulatedTakeoverMs(
  { taker, timerMs }: VrrpFailover,
  instances: readonly VrrpInstance[],
  { checkPhase, advertPhase, slowness }: Phases,
): number {
  const script = instances[0]?.trackScripts[0];
  if (!script) throw new Error('no script');
  const intervalMs = 1000 * script.intervalS;
  const nextCheckMs = (1 - checkPhase) * intervalMs;
  const droppedMs = nextCheckMs + (script.fall - 1) * intervalMs + slowness * 1000 * script.timeoutS;
  const advertMs = 1000 * taker.advertIntervalS;
  let lastFullMs = -advertPhase * advertMs;
  while (lastFullMs + advertMs < droppedMs) lastFullMs += advertMs;
  return lastFullMs + timerMs;
}

function withScript(instance: VrrpInstance, change: Partial<TrackScript>): VrrpInstance {
  return { ...instance, trackScripts: instance.trackScripts.map((script) => ({ ...script, ...change })) };
}

function required<T>(value: T | undefined): T {
  if (value === undefined) throw new Error('missing value');
  return value;
}
