import { expect, test } from 'vitest';
import type { ScenarioResult } from '../../result/result.ts';
import { applyAcceptedWeaknesses, type Doubt } from './acceptance.ts';
import type { Violation } from '../../result/violations.ts';

const OUTAGE: Violation = {
  check: 'outcome-as-expected',
  harm: 'outage',
  subject: 'api',
  explanation: 'down',
  moment: { fromMs: 0, toMs: 9_000 },
  measured: { of: 'length', lowerMs: 8_800, upperMs: 9_000, limitMs: 4_000 },
  causes: ['known'],
};

function verdictOf(violation: Partial<Violation>, doubt?: Partial<Violation>): string {
  const result = {
    name: 'soak',
    checks: [
      { name: OUTAGE.check, verdict: 'fail' },
      { name: 'other', verdict: 'pass' },
    ],
    violations: [{ ...OUTAGE, ...violation }],
  } as unknown as ScenarioResult;
  const doubts: Doubt[] = doubt ? [{ ...OUTAGE, ...doubt, verdict: 'inconclusive' }] : [];
  return applyAcceptedWeaknesses(
    result,
    [{ scenario: '*', cause: 'known', upToMs: 10_000, reason: 'why' }],
    doubts,
  ).verdict;
}

test.each<[string, string, Partial<Violation>]>([
  ['its own cause', 'pass', {}],
  ['a further cause', 'fail', { causes: ['known', 'other'] }],
  ['a cluster that did not recover', 'fail', { subject: 'steady state' }],
  ['lost data', 'fail', { harm: 'data' }],
])('an accepted weakness with %s gives %s', (_, verdict, violation) => {
  expect(verdictOf(violation)).toBe(verdict);
});

test.each<[string, string, Partial<Violation>]>([
  ['the same outage', 'pass', {}],
  ['a limit of the user', 'inconclusive', { check: 'limits-kept' }],
  [
    'a longer outage',
    'inconclusive',
    { measured: { of: 'length', lowerMs: 9_900, upperMs: 10_100, limitMs: 10_000 } },
  ],
  ['a later outage', 'inconclusive', { moment: { fromMs: 9_500, toMs: 10_000 } }],
  ['another subject', 'inconclusive', { subject: 'dns' }],
])('beside an accepted outage, a doubt about %s gives %s', (_, verdict, doubt) => {
  expect(verdictOf({}, doubt)).toBe(verdict);
});
