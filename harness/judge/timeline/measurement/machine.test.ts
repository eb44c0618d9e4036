import { describe, expect, test } from 'vitest';
import { changed, failed, isBetween } from '../../../../test/fixtures/runs/altered.ts';
import { DEMAND_RUNS } from '../../../../test/fixtures/runs/demand-runs.ts';
import { goodRun } from '../../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent, MachineLoad } from '../../../record/events.ts';
import type { CheckResult } from '../../result/result.ts';
import { judgeScenario } from '../../assembly/judge.ts';
import { overloadPeriods } from './machine.ts';

/** Changes the machine's load in all windows that end within the given time. */
function withLoad(
  events: readonly JournalEvent[],
  load: Partial<MachineLoad>,
  time: [number, number],
): JournalEvent[] {
  return events.map((event) =>
    event.type === 'machine' && event.atMs >= time[0] && event.atMs <= time[1]
      ? { ...event, ...load }
      : event,
  );
}

const BUSY = { busyCores: 1.98, labCores: 0.9 };

function judged(events: readonly JournalEvent[], check: string): CheckResult | undefined {
  return judgeScenario(recordOf(events)).checks.find(({ name }) => name === check);
}

describe('a machine is starved', () => {
  const starved = (load: Partial<MachineLoad>): number =>
    overloadPeriods(recordOf(withLoad(goodRun(), load, [0, Infinity]))).length;

  test('when all cores are busy and other work uses a fifth of them', () => {
    expect(starved(BUSY)).toBeGreaterThan(5);
    expect(starved({})).toBe(0);
  });

  test('neither by the lab alone nor by other work while cores are idle', () => {
    expect(starved({ busyCores: 2, labCores: 1.8 })).toBe(0);
    expect(starved({ busyCores: 1.6, labCores: 0.4 })).toBe(0);
  });
});

describe('an exceeded time limit', () => {
  const tooLong = changed('sample', (sample) =>
    sample.probe === 'api-vip-new' && isBetween(sample, 79_600, 86_000) ? failed(sample) : sample,
  );

  test('is a failure if the machine was not starved at that time', () => {
    expect(judged(tooLong, 'outcome-as-expected')?.verdict).toBe('fail');
    expect(judged(withLoad(tooLong, BUSY, [64_000, 71_000]), 'outcome-as-expected')?.verdict).toBe('fail');
  });

  test('is a failure beside other work too, if no answer was slow', () => {
    expect(judged(withLoad(tooLong, BUSY, [0, Infinity]), 'outcome-as-expected')?.verdict).toBe('fail');
  });

  test.each([
    ['demands-kept', 'a demand was not kept'],
    ['service-uninterrupted', 'one request to the workload failed'],
    ['dns-answered', 'the DNS gave no answer for seven seconds'],
  ])('is a failure beside other work for %s, too', (check, wrong) => {
    const events = DEMAND_RUNS.find((run) => run.wrong === wrong)?.events() ?? [];
    expect(judged(events, check)?.verdict).toBe('fail');
    expect(judged(withLoad(events, BUSY, [0, Infinity]), check)?.verdict).toBe('fail');
  });

  test('is a failure beside other work for a VIP takeover, too', () => {
    const late = changed('vip.address', (event) =>
      event.host.includes('102-92') && event.present && event.source === 'event' && event.atMs < 70_000
        ? { ...event, atMs: event.atMs + 1_500 }
        : event,
    );
    expect(judged(late, 'vip-moved-within-budget')?.verdict).toBe('fail');
    expect(judged(withLoad(late, BUSY, [66_000, 71_000]), 'vip-moved-within-budget')?.verdict).toBe('fail');
  });
});

test('a starved machine does not change a pass', () => {
  const result = judgeScenario(recordOf(withLoad(goodRun(), BUSY, [0, Infinity])));
  expect(result.verdict).toBe('pass');
});
