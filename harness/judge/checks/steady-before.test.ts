import { expect, test } from 'vitest';
import { changed, failed } from '../../../fixtures/runs/altered.ts';
import { recordOf } from '../../../fixtures/runs/record-of.ts';
import { beginningMs } from '../scenario-view.ts';
import { steadyBefore } from './steady-before.ts';

test.each([
  ['timeout', false, 'invalid'],
  ['timeout', true, 'inconclusive'],
  ['refused', true, 'invalid'],
] as const)(
  'one sample with %s before the fault, on a machine that is busy (%s), is %s',
  (failure, isBusy, verdict) => {
    const events = changed('machine', (event) =>
      isBusy ? { ...event, busyCores: 1.98, labCores: 0.9 } : event,
    );
    const faultMs = beginningMs(recordOf(events)) ?? 0;
    const last = events.findLast(
      (one) => one.type === 'sample' && one.probe === 'api-vip-new' && one.atMs < faultMs - 1_500,
    );
    const edited = events.map((one) =>
      one === last && one.type === 'sample' ? { ...failed(one), failure } : one,
    );
    expect(steadyBefore.judge(recordOf(edited))).toMatchObject({
      verdict,
      explanation: expect.stringMatching(
        `failed in 1 of \\d+ samples before the fault \\(${failure}\\)`,
      ) as string,
    });
  },
);
