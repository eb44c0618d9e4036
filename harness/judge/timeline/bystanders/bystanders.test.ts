// Pods and leases, added to the record of a power cut of the VIP's holder.
import { expect, test } from 'vitest';
import { goodRun, HOLDER } from '../../../../test/fixtures/runs/good-run.ts';
import { recordOf } from '../../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent, PodStateEvent, ScenarioRecord } from '../../../record/events.ts';
import { limitsKept } from '../../verdict/checks/limits-kept.ts';
import { injectedFaults } from '../scenario-view.ts';
import { apiOutages } from './applications.ts';
import { bystandersOf, bystanderText, workloadLossesOf } from './bystanders.ts';
import { workloadLossText } from './losses.ts';

const GOOD = recordOf(goodRun());
/** Seconds after the return of the API. */
const at = (seconds: number): number => (apiOutages(GOOD)[0]?.endMs ?? NaN) + 1000 * seconds;
const START = -60;

const pod = (seconds: number, more: Partial<PodStateEvent> = {}): JournalEvent => ({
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
const crash = (more: Partial<PodStateEvent> = {}): JournalEvent[] => [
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

const replicas = (seconds: number, wanted: number, generation = 1): JournalEvent => ({
  type: 'replicas',
  atMs: at(seconds),
  workload: 'StatefulSet ops/db',
  wanted,
  generation,
});
const second = (seconds: number, more: Partial<PodStateEvent> = {}): JournalEvent =>
  pod(seconds, { pod: 'ops/db-1', ...more });
const TWO = [replicas(START, 2), pod(START), second(START)];
const ONE_ROLLED = [second(1, { deleted: 'gone' }), second(3, { revision: 'new' })];
const DRAINED = [
  replicas(START, 1),
  pod(START),
  { type: 'node', atMs: at(0), node: 'w', ready: 'True', cordoned: true } as const,
  pod(1, { deleted: 'gone', disruption: 'EvictionByEvictionAPI' }),
];

test.each<[string, JournalEvent[]]>([
  [
    'scaling down and up',
    [...TWO, second(1, { deleted: 'gone' }), replicas(1.1, 1, 2), replicas(3, 2, 3), second(4)],
  ],
  ['a clean rollout', [...TWO, replicas(0.5, 2, 2), ...ONE_ROLLED]],
  [
    'a deleted workload',
    [...TWO, replicas(1, 0), pod(1, { deleted: 'gone' }), second(1, { deleted: 'gone' })],
  ],
])('%s is no outage', (_, events) => {
  expect([bystandersOf(recordWith(events)), workloadLossesOf(recordWith(events))]).toEqual([[], []]);
});

test.each<[RegExp, JournalEvent[]]>([
  [/db had 1 of 2 pods for 2.0 s$/, [...TWO, ...ONE_ROLLED]],
  [/db had 1 of 2 pods for .*, until the end$/, [...TWO, second(1, { deleted: 'gone' })]],
  [
    /db had no ready pod for 1.0 s and fewer than 2 pods for 4.0 s$/,
    [...TWO, pod(1, { ready: false }), second(2, { ready: false }), pod(3), second(5)],
  ],
  [/db had no ready pod for .*, until the end$/, DRAINED],
])('reports that %s', (text, events) => {
  expect(workloadLossesOf(recordWith(events)).map(workloadLossText)).toEqual([expect.stringMatching(text)]);
});

test('a rollout that no change of the workload explains is a harm', () => {
  expect(bystandersOf(recordWith([...TWO, ...ONE_ROLLED]))).toMatchObject([{ harms: ['replaced'] }]);
});

test('a pod on a host without power is lost from the fault until it has restarted', () => {
  const [loss] = workloadLossesOf(
    recordWith([pod(START, { node: HOLDER }), pod(9, { node: HOLDER, restarts: 1 })]),
  );
  expect(loss?.downMs).toBeCloseTo(at(9) - (injectedFaults(GOOD)[0]?.beganMs ?? NaN));
});

test('in a watch, a drain that stops a workload breaks the limit', () => {
  const record = recordWith(DRAINED, 'bystanders outage 0s');
  const watched = { ...record, started: { ...record.started, changedByOthers: true as const } };
  expect([record, watched].map((one) => limitsKept.judge(one).verdict)).toEqual(['pass', 'fail']);
});
