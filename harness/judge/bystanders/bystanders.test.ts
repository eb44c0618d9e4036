// Pods and leases, added to the record of a power cut of the VIP's holder.
import { expect, test } from 'vitest';
import { goodRun, HOLDER } from '../../../fixtures/runs/good-run.ts';
import { recordOf } from '../../../fixtures/runs/record-of.ts';
import type { JournalEvent, PodState, ScenarioRecord } from '../../record/events.ts';
import { limitsKept } from '../checks/limits-kept.ts';
import { apiOutages } from './applications.ts';
import { bystandersOf, bystanderText } from './bystanders.ts';

const GOOD = recordOf(goodRun());
/** Seconds after the return of the API. */
const at = (seconds: number): number => (apiOutages(GOOD)[0]?.endMs ?? NaN) + 1000 * seconds;
const START = -60;

const pod = (seconds: number, more: Partial<PodState> = {}): JournalEvent => ({
  ...{
    type: 'pod',
    atMs: at(seconds),
    pod: 'ops/db-0',
    owner: 'StatefulSet/db',
    node: 'w',
    phase: 'Running',
    ready: true,
  },
  ...more,
});
const lease = (seconds: number, holder?: string): JournalEvent => ({
  type: 'lease.held',
  atMs: at(seconds),
  lease: 'ops/lock',
  holder,
  durationS: 15,
});
const crash = (more: Partial<PodState> = {}): JournalEvent[] => [
  pod(START, more),
  pod(1, { ready: false, ended: 'exit code 1', ...more }),
  pod(4, { restarts: 1, ended: 'exit code 1', ...more }),
];
const ROLLED = [pod(START), pod(1, { deleted: 'gone' }), pod(3, { revision: 'new' })];

function recordWith(events: readonly JournalEvent[], ...limits: readonly string[]): ScenarioRecord {
  return { ...GOOD, started: { ...GOOD.started, limits }, events: [...GOOD.events, ...events] };
}

test.each<[RegExp, JournalEvent[]]>([
  [/^StatefulSet ops.db restarted \(exit code 1\); back 4.0+ s after the API$/, crash()],
  [/db restarted; back 2.0+ s after/, [pod(START), pod(2, { restarts: 1 })]],
  [
    /db restarted and lost its lease .* back 9.0+ s after/,
    [...crash(), lease(START, 'db-0_a'), lease(9, 'db-0_b')],
  ],
  [/^Lease ops.lock lost its lease/, [lease(START, 'x_a'), lease(9, 'x_b')]],
  [/db left its Service .*; not back/, [pod(START), pod(1, { ready: false })]],
  [/db was replaced \(its controller rolled out a new revision\); back 2.0+ s later/, ROLLED],
  [
    /db was replaced \(evicted, because.*not back/,
    [pod(START), pod(1, { deleted: 'begun', disruption: 'DeletionByTaintManager' })],
  ],
])('names %s', (text, events) => {
  expect(bystandersOf(recordWith(events))?.map(bystanderText)).toEqual([expect.stringMatching(text)]);
});

test.each<[string, JournalEvent[]]>([
  ['was on the broken host', crash({ node: HOLDER })],
  ['was in a loop before the run', crash({ loopedAt: '2000-01-01T00:00:00Z' })],
  ['restarted in the baseline', [pod(START), pod(START + 1, { restarts: 1 }), pod(2, { restarts: 2 })]],
  ['was drained', [{ type: 'node', atMs: at(0), node: 'w', ready: 'True', cordoned: true }, ...ROLLED]],
  ['was scaled down', [pod(START), pod(START, { pod: 'ops/db-1' }), pod(1, { deleted: 'gone' })]],
  ['is starting', [pod(1, { ready: false }), pod(2)]],
  ['released its lease', [lease(START, 'a'), lease(1), lease(2, 'b')]],
])('leaves out what %s', (_, events) => {
  expect(bystandersOf(recordWith(events))).toEqual([]);
});

test('the worst comes first', () => {
  const lost = crash({ pod: 'ops/z-0', owner: 'DaemonSet/z' }).slice(0, 2);
  expect(bystandersOf(recordWith([...crash(), ...lost]))?.map(({ workload }) => workload)).toEqual([
    'DaemonSet ops/z',
    'StatefulSet ops/db',
  ]);
});

test.each<[string, string, JournalEvent[]]>([
  ['3s', 'fail', crash()],
  ['5s', 'pass', crash()],
  ['0s', 'pass', [pod(START)]],
  ['1h', 'inconclusive', crash().slice(0, 2)],
  ['0s', 'inconclusive', [{ type: 'cluster.watch', atMs: at(1), host: HOLDER, change: 'closed' }]],
])('a limit of %s: %s', (limit, verdict, events) => {
  expect(limitsKept.judge(recordWith(events, `bystanders outage ${limit}`)).verdict).toBe(verdict);
});
