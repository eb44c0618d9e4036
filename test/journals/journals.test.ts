// Judges the recorded journal of every scenario: as it is, and with edits that take the API from its clients.
import { describe, expect, test } from 'vitest';
import { scenarioResult } from '../../harness/judge/results/judge.ts';
import { checkNames } from '../../harness/judge/checks/index.ts';
import type { Verdict } from '../../harness/judge/verdict.ts';
import { loadScenario, scenarioNames } from '../../harness/scenario/files.ts';
import { isKnownFailure } from '../night/groups.ts';
import { examine } from '../support/verdicts.ts';
import { edited, type EditName, EDITS } from './edits.ts';
import { NOT_RECORDED } from './not-recorded.ts';
import { STILL_INCONCLUSIVE, STILL_PASSING } from './still-passing.ts';
import { storedRecord, storedScenarios, storedText } from './stored.ts';
import { WRONGLY_JUDGED } from './wrongly-judged.ts';

test('every scenario has a journal, or a reason why it has none', () => {
  const known = [...storedScenarios(), ...Object.keys(NOT_RECORDED)];
  expect(known.toSorted(), 'record one with npm run journals -- <scenario>').toEqual(
    scenarioNames().toSorted(),
  );
});

function listedVerdict(scenario: string, edit: EditName): Verdict {
  if (STILL_PASSING[edit].includes(scenario)) return 'pass';
  return STILL_INCONCLUSIVE[edit].includes(scenario) ? 'inconclusive' : 'fail';
}

test('the lists of edits that do not fail name only recorded scenarios', () => {
  const listed = [STILL_PASSING, STILL_INCONCLUSIVE].flatMap((list) => Object.values(list).flat());
  expect(listed.filter((name) => !storedScenarios().includes(name))).toEqual([]);
});

describe.each(storedScenarios())('the journal of %s', (scenario) => {
  test('has its verdict, with evidence and a clean cluster, and no secrets', async () => {
    const record = storedRecord(scenario);
    const { result, problems } = examine(record, isKnownFailure);
    const wrong = WRONGLY_JUDGED[scenario];
    expect(problems).toEqual(
      (wrong?.checks ?? []).map((check) => expect.stringContaining(`: ${check} is `) as string),
    );
    const isKnown = result.causes?.some(({ name }) => isKnownFailure(scenario, name)) === true;
    expect(result.verdict).toBe(wrong?.verdict ?? (isKnown ? 'fail' : 'pass'));
    const { checks = [] } = await loadScenario(scenario);
    expect(record.started.checks, 'the scenario has new checks: record it again').toEqual(
      expect.arrayContaining([...checkNames(checks)]),
    );
    expect(storedText(scenario)).not.toMatch(
      /BEGIN [A-Z ]*(KEY|CERTIFICATE)|bearer|"token"|client-key-data/i,
    );
  });

  test('fails after each edit, unless that is listed', () => {
    const record = storedRecord(scenario);
    const names = Object.keys(EDITS) as EditName[];
    const verdicts = names.map((name) => [name, scenarioResult(edited(record, name)).verdict]);
    expect(
      Object.fromEntries(verdicts),
      'an edit that fails now leaves still-passing.ts; one that passes now is a defect of the judge',
    ).toEqual(Object.fromEntries(names.map((name) => [name, listedVerdict(scenario, name)])));
  });
});
