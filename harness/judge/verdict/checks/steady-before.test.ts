import { expect, test } from 'vitest';
import { changed, failed } from '../../../../test/fixtures/runs/altered.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import type { FailureKind } from '../../../record/events.ts';
import { baselineEndMs } from '../../timeline/scenario-view.ts';
import { steadyBefore } from './steady-before.ts';

/** The good run with failures that end shortly before the fault. */
function judgedWith(
  failures: number,
  failure: FailureKind,
  isBusy: boolean,
): ReturnType<typeof steadyBefore.judge> {
  const events = changed('machine', (event) =>
    isBusy ? { ...event, busyCores: 1.98, labCores: 0.9 } : event,
  );
  const faultMs = baselineEndMs(recordOf(events)) ?? 0;
  const last = events
    .filter((one) => one.type === 'sample' && one.probe === 'api-vip-new' && one.atMs < faultMs - 1_500)
    .slice(-failures);
  const edited = events.map((one) =>
    last.includes(one) && one.type === 'sample' ? { ...failed(one), failure } : one,
  );
  return steadyBefore.judge(recordOf(edited));
}

test.each([
  [12, 'timeout', false, 'invalid'],
  // No answer was late, so the busy machine explains nothing.
  [12, 'timeout', true, 'invalid'],
  [1, 'refused', true, 'invalid'],
] as const)(
  '%d samples with %s before the fault, on a machine that is busy (%s), are %s',
  (failures, failure, isBusy, verdict) => {
    expect(judgedWith(failures, failure, isBusy)).toMatchObject({
      verdict,
      explanation: expect.stringMatching(
        `failed in ${failures} of \\d+ samples before the fault \\(${failure}\\)`,
      ) as string,
    });
  },
);

test('a single timeout before the fault is tolerated', () => {
  expect(judgedWith(1, 'timeout', false).verdict).toBe('pass');
});
