// Edits of real runs in which clients waited while the lab had no free core.
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { parseRun } from '../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent, Sample, ScenarioRecord } from '../../record/events.ts';
import { outcomeAsExpected } from '../verdict/checks/outcome-as-expected.ts';

type Edit = (event: JournalEvent, sinceFaultS: number) => JournalEvent | readonly JournalEvent[];

function verdictOf(name: string, edit: Edit): string {
  const journal = new URL(`../../../test/fixtures/runs/cases/${name}.jsonl.gz`, import.meta.url);
  const record = parseRun(gunzipSync(readFileSync(journal)).toString()).scenarios[0] as ScenarioRecord;
  const faultMs = record.events.find(({ type }) => type === 'fault.injected')?.atMs ?? NaN;
  const events = record.events.flatMap((event) => edit(event, (event.atMs - faultMs) / 1000));
  return outcomeAsExpected.judge({ ...record, events }).verdict;
}

const withFreeCore: Edit = (event) =>
  event.type === 'machine' ? { ...event, busyCores: 1, labCores: 1 } : event;

function samples(probe: string, [fromS, toS]: readonly [number, number], change: Partial<Sample>): Edit {
  return (event, sinceS) => {
    const isMeant = event.type === 'sample' && event.probe === probe && sinceS >= fromS && sinceS <= toS;
    return isMeant ? { ...event, ...change } : event;
  };
}

function besideStall(added: object): Edit {
  return (event) =>
    event.type === 'survivor.asked' ? [event, { ...added, atMs: event.atMs } as JournalEvent] : event;
}

// API clients waited twice, 28 s and 76 s after the fault.
test.each<[string, string, Edit]>([
  ['as it was', 'pass', (event) => event],
  ['with a free core', 'fail', withFreeCore],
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
  // A starved lab moves its VIP by itself (cases/starved-after-repair).
  [
    'with a move of the VIP',
    'inconclusive',
    besideStall({ type: 'vip.address', host: 'cp-3', present: false, source: 'event' }),
  ],
])('%s, the verdict is %s', (_, verdict, edit) => {
  expect(verdictOf('lab-without-free-cores', edit)).toBe(verdict);
});

// Four queries in a row timed out, 26 s after the fault.
test.each<[string, string, Edit]>([
  ['as it was', 'pass', (event) => event],
  ['with a free core', 'fail', withFreeCore],
  [
    'if no answer was late',
    'fail',
    (event) => (event.type === 'sample' && event.ok ? { ...event, durationMs: 5 } : event),
  ],
  ['if it lasted', 'fail', samples('dns-from-worker-1-reused', [19, 26], { ok: false, failure: 'timeout' })],
  [
    'if it lasted, although other answers were late',
    'fail',
    (event, sinceS) => {
      if (event.type === 'machine') return { ...event, busyCores: event.cores, labCores: event.cores };
      if (event.type !== 'sample' || !event.probe.startsWith('dns') || sinceS < 19 || sinceS > 26)
        return event;
      return event.probe === 'dns-from-worker-1-reused'
        ? { ...event, ok: false, failure: 'timeout' }
        : { ...event, durationMs: 900 };
    },
  ],
  ['with a refusal', 'fail', samples('dns-from-worker-1-reused', [25.5, 26.2], { failure: 'refused' })],
])('a stall of DNS: %s, the verdict is %s', (_, verdict, edit) => {
  expect(verdictOf('dns-without-free-cores', edit)).toBe(verdict);
});

// Reads timed out on host-1, 83 s after the fault. The patient client used host-3.
test.each<[string, string, Edit]>([
  ['as it was', 'pass', (event) => event],
  ['with a free core', 'fail', withFreeCore],
  ['if host-1 answered quickly', 'fail', samples('apiserver-host-1', [75, 95], { durationMs: 5 })],
  ['if host-1 failed', 'fail', samples('apiserver-host-1', [83.5, 84], { ok: false, failure: 'timeout' })],
  ['if the reads went to host-3', 'fail', samples('api-read-quorum', [82, 86], { answeredBy: 'host-3' })],
])('a stall behind a balancer: %s, the verdict is %s', (_, verdict, edit) => {
  expect(verdictOf('stall-behind-a-balancer', edit)).toBe(verdict);
});
