import { expect, test } from 'vitest';
import { goodRun } from '../../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import { judgeScenario } from '../../../judge/assembly/judge.ts';
import { notJudgedSubjects } from './not-judged.ts';

const judged = judgeScenario(recordOf(goodRun()));
const open = {
  ...judged,
  notJudged: [
    { what: 'API', capability: 'api' as const },
    { what: 'other nodes', check: 'other-nodes-ready' },
  ].map((subject) => ({ ...subject, why: 'the fault was too short' })),
};
const long = {
  ...judged,
  notJudged: [],
  checks: [{ name: 'other-nodes-ready', verdict: 'pass' as const, limit: '', explanation: '' }],
};

test.each([
  ['no other scenario', [open], ['API', 'other nodes']],
  ['one that judged the API', [open, { ...judged, notJudged: [] }], ['other nodes']],
  ['one that judged both', [open, long], []],
])('a run with %s', (_, results, subjects) => {
  expect(notJudgedSubjects(results)).toEqual(subjects);
});
