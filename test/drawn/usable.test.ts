import { expect, test } from 'vitest';
import { recorded } from '../../fixtures/runs/recorded/read.ts';
import type { ScenarioResult } from '../../harness/judge/result.ts';
import { scenarioResult } from '../../harness/judge/results/judge.ts';
import { storedRecord } from '../journals/stored.ts';
import { isGoodEnough, isHeldUp, outcomeOf, predictionOf, resultsIn, whyUnusable } from './usable.ts';

const PASSED = scenarioResult(storedRecord('power-off-vip-holder'));

test('a clean pass that judged the API is usable', () => {
  expect(whyUnusable(PASSED, [])).toEqual([]);
  expect(predictionOf(PASSED)).toMatch(/^API (may|must) fail for \d\.\d s, writes /);
  expect(outcomeOf(PASSED)).toEqual([
    expect.stringMatching(/^API down for \d\.\d–\d\.\d s, /),
    'pass, clean',
  ]);
});

test.each<[Partial<ScenarioResult>, string]>([
  [{ cleanliness: 'dirty' }, 'the cluster is dirty'],
  [{ cleanliness: 'unknown' }, 'the cluster is unknown'],
  [{ notJudged: [{ what: 'API writes', why: 'the design promises nothing' }] }, 'not judged: API writes'],
  [{ promises: [] }, 'no promise about the API was judged during the fault'],
  [{ verdict: 'invalid' }, 'invalid'],
  [{ verdict: 'inconclusive' }, 'inconclusive'],
  [{ verdict: 'fail' }, 'a failure without a cause'],
  [{ unavailable: 'no netem' }, 'unavailable, although the preview allowed it'],
])('a verdict with %o is not usable', (change, reason) => {
  expect(whyUnusable({ ...PASSED, ...change }, [])).toEqual([reason]);
});

test('a failure is usable only if all its causes are true of the design', () => {
  const causes = ['lost-own-etcd-member', 'own-apiserver-without-etcd', 'connections-from-the-vip'];
  const results = recorded('v1.34.3-stacked-etcd').scenarios.map((record) => scenarioResult(record));
  expect(results.map((result) => whyUnusable(result, causes))).toEqual([[]]);
  expect(results.map((result) => whyUnusable(result, causes.slice(1)))).toEqual([
    ['the cause lost-own-etcd-member is not listed for this design'],
  ]);
});

test('a run without a valid result has no usable verdict', () => {
  expect(resultsIn('')).toBe('the run did not start');
  expect(resultsIn('{ "schemaVersion": 1 }')).toMatch(/^result.json does not match its schema at run: /);
});

test('only a scenario that an earlier one has held up is run again', () => {
  const checks = PASSED.checks.map((one) =>
    one.name === 'steady-before' ? { ...one, verdict: 'invalid' as const } : one,
  );
  const [unsteady, dirty] = [
    { ...PASSED, name: 'next', checks },
    { ...PASSED, cleanliness: 'dirty' as const },
  ];
  expect(isHeldUp([PASSED], 'next')).toBe(true);
  expect(isHeldUp([dirty, unsteady], 'next')).toBe(true);
  expect(isHeldUp([dirty, { ...PASSED, name: 'next' }], 'next')).toBe(false);
  expect(isHeldUp([PASSED, unsteady], 'next')).toBe(false);
});

test.each([
  [57, 60, false, true],
  [56, 60, false, false],
  [59, 60, true, false],
  [18, 19, false, false],
])(
  '%i usable verdicts of %i, with a wrong cause: %s, are enough: %s',
  (usable, wanted, hasWrongCause, expected) => {
    const good = Array.from({ length: usable }, () => ({ isUsable: true, hasWrongCause: false }));
    expect(isGoodEnough([...good, { isUsable: false, hasWrongCause }], wanted)).toBe(expected);
  },
);
