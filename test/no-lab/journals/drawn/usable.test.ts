import { expect, test } from 'vitest';
import type { ScenarioResult } from '../../../../harness/judge/result/result.ts';
import { judgeScenario } from '../../../../harness/judge/assembly/judge.ts';
import { parseSettings } from '../../../../harness/run/options/settings-file.ts';
import { caseRecord, storedRecord } from '../stored.ts';
import { worsened } from '../worsen.ts';
import { acceptedFor, type Design, DESIGNS, overlong } from '../../../night/drawn/designs.ts';
import type { Drawn } from '../../../night/drawn/draw.ts';
import {
  isGoodEnough,
  isHeldUp,
  outcomeOf,
  predictionOf,
  resultsIn,
  whyUnusable,
  wrongCauses,
} from '../../../night/drawn/usable.ts';

const PASSED = judgeScenario(storedRecord('power-off-vip-holder'));

test('a clean pass that judged the API is usable', () => {
  expect(whyUnusable(PASSED)).toEqual([]);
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
  [{ verdict: 'fail' }, 'fail'],
  [{ unavailable: 'no netem' }, 'unavailable, although the preview allowed it'],
])('a verdict with %o is not usable', (change, reason) => {
  expect(whyUnusable({ ...PASSED, ...change })).toEqual([reason]);
});

test('a failure is usable only if the design has that weakness under that fault, and no data was lost', () => {
  const record = caseRecord('holder-without-bandwidth');
  const resultUnder = (fault: string, from = record): ScenarioResult => {
    const entries = acceptedFor(DESIGNS[0] as Design, record.started.scenario, {
      first: { fault },
      forS: 20,
    } as Drawn);
    const { accept = [] } = parseSettings(JSON.stringify({ accept: entries }), 'holdfast.yaml');
    return judgeScenario({ ...from, run: { ...from.run, accept } });
  };
  expect(whyUnusable(resultUnder('bandwidth'))).toEqual([]);
  expect(wrongCauses(resultUnder('bandwidth'))).toEqual([]);
  expect(whyUnusable(resultUnder('power-off'))[0]).toContain('impaired-holder-keeps-vip not accepted');
  expect(wrongCauses(resultUnder('power-off'))).toContain('impaired-holder-keeps-vip');
  const lossy = worsened(record, { kind: 'lost writes' }).record;
  expect(whyUnusable(resultUnder('bandwidth', lossy))).toEqual([
    expect.stringContaining('acknowledged but missing'),
  ]);
});

test('a weakness may last until the repair, but not long after it', () => {
  const record = caseRecord('holder-with-expired-certificate');
  const [design, drawn] = [DESIGNS[0] as Design, { first: { fault: 'expired-certs' }, forS: 90 } as Drawn];
  const entries = acceptedFor(design, record.started.scenario, drawn);
  const { accept = [] } = parseSettings(JSON.stringify({ accept: entries }), 'holdfast.yaml');
  const result = judgeScenario({ ...record, run: { ...record.run, accept } });
  expect([...whyUnusable(result), ...overlong(design, drawn, result)]).toEqual([]);
  expect(overlong(design, { ...drawn, forS: 4 }, result)).toEqual(['rejected-certificate lasted over 64 s']);
});

test('a run without a valid result has no usable verdict', () => {
  expect(resultsIn('')).toBe('the run did not start');
  expect(resultsIn('{ "schemaVersion": 2 }')).toMatch(/^result.json does not match its schema at run: /);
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
