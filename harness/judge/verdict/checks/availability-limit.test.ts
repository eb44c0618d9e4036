import { expect, test } from 'vitest';
import { goodRun } from '../../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import { limitsKept } from './limits-kept.ts';

test('a limit between the bounds of the measured availability is inconclusive', () => {
  const record = recordOf(goodRun());
  const verdictAt = (hundredths: number): string => {
    const started = { ...record.started, limits: [`api availability ${hundredths / 100}%`] };
    return limitsKept.judge({ ...record, started }).verdict;
  };
  let [kept, notKept] = [100, 10_000];
  while (notKept - kept > 1) {
    const middle = Math.round((kept + notKept) / 2);
    if (verdictAt(middle) === 'pass') kept = middle;
    else notKept = middle;
  }
  // The outage began and ended between two samples, so the strictest limit that passes is not next to one that fails.
  expect([verdictAt(kept), verdictAt(notKept)]).toEqual(['pass', 'inconclusive']);
});
