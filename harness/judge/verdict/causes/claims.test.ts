import { expect, test } from 'vitest';
import { goodRun } from '../../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import type { ScenarioResult } from '../../result/result.ts';
import type { Violation } from '../../result/violations.ts';
import { AVAILABILITY_SUBJECTS, type Cause } from './cause.ts';
import { matchCausesToViolations } from './claims.ts';

const FROM_MS = 65_000;
const UNTIL_MS = 66_000;
const CAUSE: Cause = {
  name: 'brief',
  title: '',
  explanation: '',
  setting: undefined,
  explains: AVAILABILITY_SUBJECTS,
  prove: () => ({ steps: [{ atMs: FROM_MS, text: '' }], remedy: '', effectMs: 0, untilMs: UNTIL_MS }),
};

test.each([
  ['api', 8],
  ['service', 8],
  ['dns', 8],
  ['scheduling', 77],
] as const)('a cause explains an outage of %s for %i s after its end', (subject, seconds) => {
  const record = recordOf(goodRun());
  const isExplained = (afterS: number): boolean => {
    const moment = { fromMs: FROM_MS, toMs: UNTIL_MS + 1000 * afterS };
    const violation = {
      check: 'outcome-as-expected',
      harm: 'outage',
      subject,
      moment,
      disruption: {},
    } as Violation;
    return (
      matchCausesToViolations([CAUSE], record, { violations: [violation] } as unknown as ScenarioResult)
        .length > 0
    );
  };
  expect([seconds, seconds + 1].map(isExplained)).toEqual([true, false]);
});
