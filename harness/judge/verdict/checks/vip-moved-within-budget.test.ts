// A scenario with several failovers, as worst-phase has.
import { expect, test } from 'vitest';
import { inserted } from '../../../../test/fixtures/runs/altered.ts';
import { HOLDER, SUCCESSOR, THIRD, vipAddress } from '../../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent, ScenarioRecord } from '../../../record/events.ts';
import type { CheckJudgement } from '../check.ts';
import { CHECKS_BY_NAME } from './index.ts';

const SECOND_MS = 92_100;

/** After the good run's failover, the VIP is back on its first holder, and another fault follows. */
function withSecondFault(target: string, ...more: readonly JournalEvent[]): ScenarioRecord {
  const id = 'fault-2';
  const [fromMs, toMs] = [SECOND_MS, SECOND_MS + 40];
  return recordOf(
    inserted(
      {
        type: 'fault.prepared',
        atMs: SECOND_MS - 10,
        id,
        kind: 'power-off',
        target,
        params: {},
        effect: { hostsDown: [target] },
      },
      { type: 'fault.injected', atMs: toMs, id, fromMs, toMs },
      ...more,
    ),
  );
}

/** By its former name, as in the journals of worst-phase. */
function judged(record: ScenarioRecord): CheckJudgement | undefined {
  return CHECKS_BY_NAME.get('every-failover-within-budget')?.judge(record);
}

function takenOverAfter(delayMs: number, host: string = SUCCESSOR): JournalEvent {
  return vipAddress(SECOND_MS + delayMs, host, true, 'event');
}

test('every failover is judged, and the worst explained', () => {
  expect(judged(withSecondFault(HOLDER, takenOverAfter(3_600)))).toMatchObject({
    verdict: 'pass',
    measured: { lowerMs: 3_560, upperMs: 3_600 },
    explanation: expect.stringMatching(
      /This was the worst of 2 failovers, with the fault injected 52–92 ms after the last advert; the best took 3\.4–3\.5 s, with the fault injected 149–191 ms after the last advert\.$/,
    ) as string,
  });
  expect(judged(withSecondFault(HOLDER, takenOverAfter(4_600)))?.verdict).toBe('fail');
  expect(judged(withSecondFault(HOLDER, takenOverAfter(3_600, THIRD)))?.verdict).toBe('fail');
  expect(judged(withSecondFault(HOLDER))?.verdict).toBe('fail');
});

test('a fault that does not move the VIP is not a failover', () => {
  expect(judged(withSecondFault(THIRD))).toEqual(judged(recordOf(inserted())));
});

test('a failover is invalid if its holder is unknown', () => {
  const lost = vipAddress(SECOND_MS - 500, HOLDER, false, 'lost');
  expect(judged(withSecondFault(HOLDER, lost, takenOverAfter(3_600)))?.verdict).toBe('invalid');
});
