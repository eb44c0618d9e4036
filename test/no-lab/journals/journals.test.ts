// Judges the recorded journal of every scenario: as it is, and with edits that take the API from its clients.
import { beforeAll, describe, expect, test } from 'vitest';
import { resolveCheckNames } from '../../../harness/judge/verdict/checks/index.ts';
import type { ScenarioResult } from '../../../harness/judge/result/result.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import type { ScenarioRecord } from '../../../harness/record/events.ts';
import { loadScenario, builtInScenarioNames } from '../../../harness/scenario/files.ts';
import { SECRET } from '../../fixtures/runs/recorded/read.ts';
import { examine } from '../../support/verdicts.ts';
import { edited, type EditName, EDITS, interrupted } from './edits.ts';
import { expectCovered, expectTrueFigures } from './invariants.ts';
import { NOT_RECORDED } from './not-recorded.ts';
import { storedRecord, storedScenarios, storedText } from './stored.ts';

test('every scenario has a journal, or a reason why it has none', () => {
  const known = [...storedScenarios(), ...Object.keys(NOT_RECORDED)];
  expect(known.toSorted(), 'record one with npm run journals -- <scenario>').toEqual(
    builtInScenarioNames().toSorted(),
  );
});

/** Whether the design has no API under each fault, or promises none and the result says so. */
function expectsLoss({ promises = [], notJudged = [] }: ScenarioResult): boolean {
  const during = promises.filter(({ probe, phase }) => probe === 'api-vip-new' && phase === 'fault');
  const isNamed = notJudged.some(({ what }) => what === 'API');
  return during.every(
    ({ kind, mayBeLost }) => kind === 'loss' || ((mayBeLost ?? kind === 'not judged') && isNamed),
  );
}

/** New pods still wait for a kubelet when these journals end. A run now waits for them. */
const ENDS_DURING_AN_OUTAGE = ['cut-vip-holder-from-etcd', 'etcd-snapshot-restore', 'partition-masters'];

/** This journal ends while a balancer may still use an apiserver that is not ready. */
const ENDS_IN_A_WINDOW = 'stop-balancer-on-each-holder';

describe.each(storedScenarios())('the journal of %s', (scenario) => {
  let record: ScenarioRecord;
  beforeAll(() => {
    record = storedRecord(scenario);
  });

  test('passes, with evidence, a clean cluster, true figures and no secrets', async () => {
    const { result, problems } = examine(record);
    const isCutShort = ENDS_DURING_AN_OUTAGE.includes(scenario);
    expect([result.verdict, ...problems]).toEqual(
      isCutShort ? ['inconclusive', expect.stringContaining('when the record ended')] : ['pass'],
    );
    expectCovered(record);
    expectTrueFigures(record, result);
    const { checks = [] } = await loadScenario(scenario);
    expect(resolveCheckNames(record.started.checks), 'the scenario has new checks: record it again').toEqual(
      expect.arrayContaining([...resolveCheckNames(checks)]),
    );
    expect(storedText(scenario)).not.toMatch(SECRET);
  });

  test('does not fail if it is interrupted', { tags: ['night'] }, () => {
    const checks = interrupted(record).flatMap((record) => judgeScenario(record).checks);
    expect(checks.filter(({ verdict }) => verdict === 'fail').map((one) => one.explanation)).toEqual([]);
  });

  test('does not pass after any edit', () => {
    for (const name of Object.keys(EDITS) as EditName[]) {
      const changed = edited(record, name);
      const result = judgeScenario(changed);
      expectTrueFigures(changed, result);
      if (name === 'the API is down during the fault' && expectsLoss(result)) continue;
      // A recorded fault does not last longer because of an edit, as it would in a run.
      const isCutShort = result.checks.some(({ explanation }) => explanation.includes('when it was healed'));
      const isInWindow = scenario === ENDS_IN_A_WINDOW && name === 'the API is down after the healing';
      expect(isCutShort || isInWindow ? ['fail', 'inconclusive'] : ['fail'], name).toContain(result.verdict);
    }
  });
});
