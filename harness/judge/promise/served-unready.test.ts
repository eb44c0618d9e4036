// Edits of a real run in which the VIP returned to an apiserver that failed only its check etcd-readiness, for 2 s.
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { parseRun } from '../../../test/fixtures/runs/record-of.ts';
import type { Sample, ScenarioRecord } from '../../record/events.ts';
import { outcomeAsExpected } from '../verdict/checks/outcome-as-expected.ts';

const JOURNAL = new URL(
  '../../../test/fixtures/runs/cases/serves-before-it-is-ready.jsonl.gz',
  import.meta.url,
);
const RECORD = parseRun(gunzipSync(readFileSync(JOURNAL)).toString()).scenarios[0] as ScenarioRecord;

test.each<[string, string, (sample: Sample) => Partial<Sample> | false]>([
  ['as it was', 'pass', () => false],
  [
    'if another apiserver took the writes',
    'fail',
    ({ probe }) => probe === 'api-write' && { answeredBy: 'cp-3' },
  ],
  [
    'if another check failed too',
    'fail',
    ({ status, detail = '' }) => status === 500 && { detail: `${detail}, [-]informer-sync failed` },
  ],
])('%s, the verdict is %s', (_, verdict, change) => {
  const events = RECORD.events.map((event) =>
    event.type === 'sample' ? { ...event, ...change(event) } : event,
  );
  expect(outcomeAsExpected.judge({ ...RECORD, events }).verdict).toBe(verdict);
});
