// Two VIP holders are a failure unless the fault keeps them from hearing each other.
import { describe, expect, test } from 'vitest';
import { inserted } from '../../../../test/fixtures/runs/altered.ts';
import {
  goodRun,
  HOLDER,
  MASTERS,
  MOMENTS,
  NODES,
  vipAddress,
} from '../../../../test/fixtures/runs/good-run.ts';
import { parseRun } from '../../../../test/fixtures/runs/record-of.ts';
import type { FaultEffect, JournalEvent } from '../../../record/events.ts';
import type { CheckJudgement } from '../check.ts';
import { vipHeldOnce } from './vip-held-once.ts';

/** The holder keeps the address during the fault and for the given time after healing. */
function heldTwice(effect: FaultEffect, afterHealingMs: number): CheckJudgement {
  return heldTwiceUntil(effect, MOMENTS.healedMs + afterHealingMs);
}

function heldTwiceUntil(
  effect: FaultEffect,
  untilMs: number,
  guard: 'on' | 'off' = 'off',
  more: readonly JournalEvent[] = [],
): CheckJudgement {
  const events = inserted(vipAddress(untilMs, HOLDER, false, 'event'), ...more).flatMap(
    (event): JournalEvent[] => {
      if (event.type === 'run.started') return [{ ...event, topology: { ...event.topology, guard } }];
      if (event.type === 'fault.prepared' && event.id !== OTHER)
        return [{ ...event, kind: 'some-fault', effect }];
      const isOfHolder = event.type === 'vip.address' && event.host === HOLDER;
      const isLost = isOfHolder && event.source !== 'event' && event.atMs > MOMENTS.probesStartedMs;
      const isBack = isOfHolder && event.atMs === MOMENTS.takenBackMs;
      return isLost || isBack ? [] : [event];
    },
  );
  const text = events.map((event) => JSON.stringify(event)).join('\n');
  const [scenario] = parseRun(text).scenarios;
  if (!scenario) throw new Error('no scenario');
  return vipHeldOnce.judge(scenario);
}

const isolated: FaultEffect = {
  cuts: [...MASTERS, ...NODES]
    .filter((other) => other !== HOLDER)
    .flatMap((other) => [
      { from: HOLDER, to: other, traffic: 'all' as const },
      { from: other, to: HOLDER, traffic: 'all' as const },
    ]),
};
const paused: FaultEffect = { processesDown: [{ host: HOLDER, process: 'keepalived', how: 'paused' }] };
const withoutKubelet: FaultEffect = { processesDown: [{ host: HOLDER, process: 'kubelet', how: 'killed' }] };

const OTHER = 'another-fault';

/** A second fault, injected during the first. By default it lasts two seconds and does not separate the masters. */
function anotherFault(effect = withoutKubelet, healedMs = MOMENTS.faultToMs + 6_000): JournalEvent[] {
  const fromMs = MOMENTS.faultToMs + 4_000;
  const prepared = goodRun().find((event) => event.type === 'fault.prepared');
  if (!prepared) throw new Error('no fault');
  return [
    { ...prepared, atMs: fromMs - 10, id: OTHER, effect },
    { type: 'fault.injected', atMs: fromMs + 10, id: OTHER, fromMs, toMs: fromMs },
    { type: 'fault.evidence', atMs: fromMs + 20, id: OTHER, evidence: [] },
    { type: 'fault.healed', fromMs: healedMs, atMs: healedMs + 100, id: OTHER, by: 'scenario' },
  ];
}

describe('two VIP holders', () => {
  test('are allowed until the fault that separates them is healed, even if another is healed before', () => {
    const judgedAfter = (afterHealingMs: number): CheckJudgement =>
      heldTwiceUntil(isolated, MOMENTS.healedMs + afterHealingMs, 'off', anotherFault());
    expect(judgedAfter(900).verdict).toBe('pass');
    expect(judgedAfter(9_000).verdict).toBe('fail');
  });

  test('are allowed if a second fault still separates them after the first is healed', () => {
    const judgedAfter = (afterHealingMs: number): CheckJudgement => {
      const second = anotherFault(isolated, MOMENTS.healedMs + 6_000);
      return heldTwiceUntil(isolated, MOMENTS.healedMs + afterHealingMs, 'off', second);
    };
    expect(judgedAfter(6_900).verdict).toBe('pass');
    expect(judgedAfter(15_000).verdict).toBe('fail');
  });

  test.each([
    { what: 'an isolated holder', effect: isolated },
    { what: 'a paused keepalived', effect: paused },
  ])('are allowed with $what, until shortly after healing', ({ effect }) => {
    expect(heldTwice(effect, 900).verdict).toBe('pass');
    expect(heldTwice(effect, 9_000)).toMatchObject({ verdict: 'fail' });
  });

  test('are allowed only until the guard stops keepalived on one of them', () => {
    const { faultToMs } = MOMENTS;
    expect(heldTwiceUntil(isolated, faultToMs + 5_500, 'on').verdict).toBe('pass');
    expect(heldTwiceUntil(isolated, faultToMs + 9_000, 'on').verdict).toBe('fail');
    expect(heldTwiceUntil(isolated, faultToMs + 9_000, 'off').verdict).toBe('pass');
  });

  test('are a failure if the fault does not separate them', () => {
    expect(heldTwice(withoutKubelet, 900).verdict).toBe('fail');
  });
});
