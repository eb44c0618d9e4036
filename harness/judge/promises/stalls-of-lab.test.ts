// Edits of a real run in which API clients waited twice, 28 s and 76 s after the fault, while the lab had no free core.
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { parseRun } from '../../../fixtures/runs/record-of.ts';
import type { JournalEvent, Sample, ScenarioRecord } from '../../record/events.ts';
import { outcomeAsExpected } from '../checks/outcome-as-expected.ts';

const JOURNAL = new URL('../../../fixtures/runs/cases/lab-without-free-cores.jsonl.gz', import.meta.url);
const RECORD = parseRun(gunzipSync(readFileSync(JOURNAL)).toString()).scenarios[0] as ScenarioRecord;
const FAULT_MS = RECORD.events.find(({ type }) => type === 'fault.injected')?.atMs ?? NaN;

type Edit = (event: JournalEvent) => JournalEvent | readonly JournalEvent[];

function samples(probe: string, [fromS, toS]: readonly [number, number], change: Partial<Sample>): Edit {
  return (event) => {
    const sinceS = (event.atMs - FAULT_MS) / 1000;
    const isMeant = event.type === 'sample' && event.probe === probe && sinceS >= fromS && sinceS <= toS;
    return isMeant ? { ...event, ...change } : event;
  };
}

function besideStall(added: object): Edit {
  return (event) =>
    event.type === 'survivor.asked' ? [event, { ...added, atMs: event.atMs } as JournalEvent] : event;
}

test.each<[string, string, Edit]>([
  ['as it was', 'pass', (event) => event],
  [
    'with a free core',
    'fail',
    (event) => (event.type === 'machine' ? { ...event, busyCores: 1, labCores: 1 } : event),
  ],
  ['on another machine', 'fail', (event) => (event.type === 'machine' ? [] : event)],
  [
    'if the patient client failed too',
    'fail',
    samples('api-read-patient', [77, 78], { ok: false, failure: 'timeout' }),
  ],
  ['if it waited for long', 'fail', samples('api-read-patient', [77, 78], { durationMs: 7_000 })],
  ['if it did not wait', 'fail', samples('api-read-patient', [70, 82], { durationMs: 5 })],
  ['with a refusal', 'fail', samples('api-vip-reused', [77, 77.5], { ok: false, failure: 'refused' })],
  ['with an election', 'fail', besideStall({ type: 'etcd.member', host: 'cp-2', memberId: '1', term: 9 })],
])('%s, the verdict is %s', (_, verdict, edit) => {
  expect(outcomeAsExpected.judge({ ...RECORD, events: RECORD.events.flatMap(edit) }).verdict).toBe(verdict);
});
