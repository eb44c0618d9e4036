import { expect, test } from 'vitest';
import { goodRun } from '../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../test/fixtures/runs/record-of.ts';
import type { FaultEvidenceBeforeHealing } from '../../record/events.ts';
import { judgeScenario } from '../assembly/judge.ts';

const witness = (holds: boolean): Partial<FaultEvidenceBeforeHealing> => ({
  evidence: [{ witness: 'power state', holds, detail: '' }],
});

test.each([
  ['pass', witness(true)],
  ['invalid', witness(false)],
  ['inconclusive', { unread: 'the host does not answer' }],
])('the second check of a fault decides: %s', (verdict, found) => {
  const events = goodRun().flatMap((event) =>
    event.type === 'fault.healed'
      ? [{ type: 'fault.remained' as const, atMs: event.atMs, id: event.id, evidence: [], ...found }, event]
      : event,
  );
  expect(judgeScenario(recordOf(events)).verdict).toBe(verdict);
});
