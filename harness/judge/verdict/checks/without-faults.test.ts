// Scenarios without a fault: checks that need a fault accept this, and nothing may fail.
import { describe, expect, test } from 'vitest';
import { failed, isBetween, succeeded } from '../../../../test/fixtures/runs/altered.ts';
import { goodRun, MOMENTS, NODES } from '../../../../test/fixtures/runs/good-run.ts';
import { parseRun } from '../../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent, Sample, HostVitalsEvent } from '../../../record/events.ts';
import type { ScenarioResult } from '../../result/result.ts';
import { judgeScenario } from '../../assembly/judge.ts';

const CHECKS = ['one-holder-afterwards', 'nodes-ready-afterwards', 'demands-kept', 'service-uninterrupted'];

/** The good run without its fault and the consequences. */
function quietRun(change: (sample: Sample) => Sample = withoutFailure): JournalEvent[] {
  const events = goodRun();
  const before = events.find(
    (event): event is HostVitalsEvent => event.type === 'vitals' && event.when === 'before',
  );
  return events
    .filter(
      (event) =>
        !event.type.startsWith('fault.') && event.type !== 'arp.entry' && event.type !== 'vrrp.advert',
    )
    .filter((event) => event.type !== 'vip.address' || event.source === 'snapshot')
    .filter((event) => event.type !== 'vip.address' || event.atMs < MOMENTS.faultFromMs)
    .map((event) => {
      switch (event.type) {
        case 'scenario.started':
          return { ...event, checks: CHECKS, faultless: true };
        case 'vitals':
          return { ...event, lives: before?.lives ?? {} };
        case 'sample':
          return change(event);
        case 'lease':
          return event;
        default:
          return event;
      }
    });
}

function withoutFailure(sample: Sample): Sample {
  return sample.ok ? sample : succeeded(sample);
}

function judged(events: readonly JournalEvent[]): ScenarioResult {
  const text = events.map((event) => JSON.stringify(event)).join('\n');
  const [scenario] = parseRun(text).scenarios;
  if (!scenario) throw new Error('no scenario');
  return judgeScenario(scenario);
}

function verdictOf(result: ScenarioResult, check: string): string | undefined {
  return result.checks.find(({ name }) => name === check)?.verdict;
}

describe('a scenario', () => {
  test('without a fault has no failed check if it is declared faultless', () => {
    const result = judged(quietRun());
    expect(result.checks.filter(({ verdict }) => verdict !== 'pass' && verdict !== 'inconclusive')).toEqual(
      [],
    );
    for (const check of ['fault-took-effect', 'steady-before', 'baseline-load', 'outcome-as-expected']) {
      expect([check, verdictOf(result, check)]).toEqual([check, 'pass']);
    }
    expect(result.expectations?.every(({ expected }) => expected === 'must-not-fail')).toBe(true);
  });

  test('without a fault is invalid if it is not declared faultless', () => {
    const undeclared = quietRun().map((event): JournalEvent => {
      if (event.type !== 'scenario.started') return event;
      const { faultless, ...started } = event;
      return faultless ? started : event;
    });
    expect(verdictOf(judged(undeclared), 'fault-took-effect')).toBe('invalid');
    expect(verdictOf(judged(undeclared), 'outcome-as-expected')).toBe('inconclusive');
  });

  test('declared faultless fails if a service is down for longer than clients tolerate', () => {
    const result = judged(
      quietRun((sample) =>
        sample.probe === `logapi-${NODES[0]}` && isBetween(sample, 80_000, 85_000)
          ? failed(sample)
          : withoutFailure(sample),
      ),
    );
    expect(verdictOf(result, 'outcome-as-expected')).toBe('fail');
  });

  test('declared faultless is judged by its fault if it injects one', () => {
    const events = goodRun().map((event): JournalEvent => {
      return event.type === 'scenario.started' ? { ...event, faultless: true } : event;
    });
    const result = judged(events);
    expect(verdictOf(result, 'fault-took-effect')).toBe('pass');
    expect(result.expectations?.some(({ expected }) => expected === 'must-fail')).toBe(true);
  });
});
