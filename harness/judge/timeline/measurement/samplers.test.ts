// Edits of a real soak, in which a node with a sampler booted while an apiserver hung.
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { parseRun } from '../../../../test/fixtures/runs/record-of.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { enoughSamples } from '../../verdict/checks/enough-samples.ts';

const JOURNAL = new URL(
  '../../../../test/fixtures/runs/cases/node-boots-during-other-faults.jsonl.gz',
  import.meta.url,
);

test('a sampler may return late only if another fault was in force when its host booted', () => {
  const record = parseRun(gunzipSync(readFileSync(JOURNAL)).toString()).scenarios[0] as ScenarioRecord;
  expect(enoughSamples.judge(record).verdict).toBe('pass');
  const events = record.events.filter((event) => !('id' in event && event.id.startsWith('pause-process')));
  expect(enoughSamples.judge({ ...record, events }).explanation).toContain(
    'service-from-host-1 has a gap of 1 min 19 s',
  );
});
