import { expect, test } from 'vitest';
import { goodRun, HOLDER } from '../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../test/fixtures/runs/record-of.ts';

test('the report of a scenario still has its trials and its row of the matrix', () => {
  const [scenario] = reportOf(goodRun()).scenarios;
  const wait = {
    outcome: 'survived',
    lowerMs: expect.closeTo(3_500, -3) as number,
    allowed: { by: 'design' },
  };
  expect(scenario).toMatchObject({
    trials: [
      {
        outcome: 'survived',
        losses: [{ event: 'power off', kind: 'VIP holder', hosts: [HOLDER] }],
        api: wait,
      },
    ],
    tolerance: { VIP: { text: 'no holder 3.5 s' }, service: { text: 'none' } },
  });
});
