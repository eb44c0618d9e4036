// Each excuse of the judge has a journal that needs it, and an edit just beyond its bound that fails. All times are in seconds since the
// first fault.
import { expect, test } from 'vitest';
import { type JudgedPromise, judgedPromises } from '../../../harness/judge/promise/judged.ts';
import { judgePromise } from '../../../harness/judge/promise/promise-verdict.ts';
import type { DesignPromise, PromiseContext } from '../../../harness/judge/promise/promise.ts';
import { excuseUnreadyButServing } from '../../../harness/judge/promise/served-unready.ts';
import { judgeUnderLoad } from '../../../harness/judge/promise/under-load.ts';
import { staleConntrackAllowances } from '../../../harness/judge/promise/stale-connections.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import { probeSeriesOf, recordEndMs } from '../../../harness/judge/timeline/scenario-view.ts';
import { findOfflinePeriods, wasTakenWhileOffline } from '../../../harness/judge/timeline/unmeasured.ts';
import type { JournalEvent, Sample, ScenarioRecord } from '../../../harness/record/events.ts';
import { measuredLonger, onIdleMachine, RESET, secondsSinceFault, withSamples } from './lengthen.ts';
import { caseRecord, journalRecord } from './stored.ts';

type Time = readonly [fromS: number, toS: number];

const verdictOf = (record: ScenarioRecord): string => judgeScenario(record).verdict;

function failing(record: ScenarioRecord, probe: string, ...times: readonly Time[]): ScenarioRecord {
  return times.reduce((edited, time) => withSamples(edited, probe, time, ({ ok }) => ok && RESET), record);
}

function changed(
  record: ScenarioRecord,
  change: (event: JournalEvent, atS: number) => JournalEvent | JournalEvent[],
): ScenarioRecord {
  const zeroS = secondsSinceFault(record, 0);
  return { ...record, events: record.events.flatMap((event) => change(event, zeroS + event.atMs / 1000)) };
}

function promiseAt(record: ScenarioRecord, probe: string, atS: number): JudgedPromise {
  const found = judgedPromises(record).findLast(
    ({ part }) => part.definition.name === probe && secondsSinceFault(record, part.phase.fromMs) <= atS,
  );
  if (!found) throw new Error(`no promise for ${probe}`);
  return found;
}

// prettier-ignore
test.each([
  ['a slow health check', 'scenarios/hang-apiserver-on-vip-holder', 'api-vip-new', 0.1, 7.5, 8.5],
  ["the apiserver's last check of etcd", 'cases/deaf-holder', 'api-vip-new', 0.1, 9, 9.5],
  ['the return of the VIP', 'cases/serves-before-it-is-ready', 'api-vip-new', 45.3, 47.5, 49.5],
  ['the healing of a split', 'cases/clients-after-a-split', 'api-vip-new', 12.3, 13.5, 17],
  ['a watch after a split', 'cases/clients-after-a-split', 'api-watch', 12.2, 15.5, 19],
  ['two holders and the next gratuitous ARP', 'cases/announces-and-gives-way', 'api-vip-new', 25.3, 31, 32],
  ['the next gratuitous ARP during a fault', 'cases/split-ends-during-the-fault', 'api-vip-new', 24.5, 34, 34.5],
  ['a failover and the next gratuitous ARP', 'cases/split-ends-during-the-failover', 'api-vip-reused-h2', 0.2, 16, 18],
  ['an election of etcd', 'cases/slow-reboot-command', 'api-write', 122.2, 133, 134.5],
  ['a silent member of etcd', 'cases/apiserver-keeps-silent-member', 'api-read-quorum', 0, 44.5, 45.5],
  ['the health checks of the balancer', 'cases/check-reaches-lost-apiserver', 'api-vip-reused', 8.1, 13, 14.5],
  ['the pods of a lost node', 'cases/slow-master-behind-nginx', 'dns-from-wrk-a-reused', 16.6, 95.5, 96],
  ["the start of the holder's apiserver", 'cases/worker-without-pods-off', 'api-vip-new', 16.3, 27, 27.5],
  ['the start of any apiserver', 'cases/soak-with-lost-quorum', 'api-vip-new', 51.2, 64, 64.5],
  ['the wait for the steady state', 'scenarios/etcd-member-replaced', 'api-read-quorum', 8.4, 27.5, 28],
  ['an unready apiserver behind a balancer', 'cases/slow-reboot-command', 'api-read-quorum', 29.3, 40, 41],
  ['a new scheduler and a silent connection', 'scenarios/upgrade-control-plane', 'new-pod', 4.6, 84.5, 90],
])('%s excuses an outage up to its bound', (_, journal, probe, fromS, passesS, failsS) => {
  const record = onIdleMachine(journalRecord(journal));
  expect([passesS, failsS].map((toS) => verdictOf(failing(record, probe, [fromS, toS])))).toEqual(['pass', 'fail']);
});

test.each([
  ['keepalived', 'cases/clients-after-a-split', 13, 12.3, 21, 25],
  ['kube-vip', 'scenarios/hang-kube-vip-on-vip-holder', 31.8, 32.7, 35, 39],
])(
  'clients of %s wait for one gratuitous ARP, also if none arrives',
  (_, journal, lastEntryS, fromS, passesS, failsS) => {
    const record = changed(measuredLonger(onIdleMachine(journalRecord(journal)), 30), (event, atS) =>
      event.type === 'arp.entry' && atS > lastEntryS ? [] : event,
    );
    const verdicts = [passesS, failsS].map(
      (toS) => promiseAt(failing(record, 'api-vip-new', [fromS, toS]), 'api-vip-new', toS).verdict,
    );
    expect(verdicts).toEqual(['pass', 'fail']);
  },
);

test.each(['cases/failover-behind-haproxy', 'scenarios/power-off-vip-holder'])(
  'in %s, no allowance covers an outage half a minute after the steady state',
  (journal) => {
    const record = onIdleMachine(journalRecord(journal));
    const lateS = secondsSinceFault(record, recordEndMs(record)) + 30;
    expect(verdictOf(failing(measuredLonger(record, 60), 'api-vip-new', [lateS, lateS + 3]))).toBe('fail');
  },
);

test('a pod may be unreachable only until the pod network on its node is ready', () => {
  const record = onIdleMachine(caseRecord('pod-ready-before-its-network'));
  const readyEarlier = changed(record, (event, atS) =>
    event.type === 'pod' && event.owner === 'DaemonSet/calico-node' && atS > 160
      ? { ...event, ready: true }
      : event,
  );
  const later = failing(record, 'dns-from-worker-1', [190, 195]);
  expect(
    [record, readyEarlier, later].map((one) => promiseAt(one, 'dns-from-worker-1', 170).verdict),
  ).toEqual(['pass', 'fail', 'fail']);
});

test.each([
  'cases/holder-with-expired-certificate',
  'cases/endpoint-host-off',
  'rollouts/apiservers-together',
])('other work on the machine explains nothing in %s', (journal) => {
  const busy = changed(journalRecord(journal), (event) =>
    event.type === 'machine' ? { ...event, busyCores: event.cores, labCores: event.cores / 2 } : event,
  );
  expect(verdictOf(busy)).toBe('fail');
});

test('the return of the VIP lets new pods wait for a silent connection', () => {
  const record = measuredLonger(onIdleMachine(caseRecord('pods-pending-after-a-late-failback')), 60);
  expect([125, 145].map((toS) => verdictOf(failing(record, 'new-pod', [79, toS])))).toEqual(['pass', 'fail']);
});

test('clients do not wait for a gratuitous ARP that the remaining holder has sent', () => {
  const record = changed(caseRecord('split-ends-during-the-failover'), (event, atS) =>
    event.type === 'vip.address' && atS > 5 && atS < 6
      ? [event, { type: 'arp.gratuitous', atMs: event.atMs, host: 'cp-1' } as JournalEvent]
      : event,
  );
  expect(verdictOf(record)).toBe('fail');
});

test('only a check through the balancer excuses moves of the VIP', () => {
  const record = caseRecord('check-reaches-lost-apiserver');
  const blind = changed(
    record,
    (event) =>
      JSON.parse(
        JSON.stringify(event).replaceAll(/\/usr\/bin\/curl [^"]*/g, 'killall -0 haproxy'),
      ) as JournalEvent,
  );
  expect([record, blind].map((one) => promiseAt(one, 'api-vip-new', 1).promised)).toMatchObject([
    { longestMs: 2250 },
    { longestMs: 1000 },
  ]);
});

test('reused source ports excuse three short outages, in the phases within two minutes of a lost worker', () => {
  const record = measuredLonger(onIdleMachine(caseRecord('source-port-used-again')), 30);
  const bursts = (count: number): Time[] =>
    Array.from({ length: count }, (_, index) => [82 + 4 * index, 83.2 + 4 * index]);
  expect([3, 7].map((count) => verdictOf(failing(record, 'logapi-worker-2', ...bursts(count))))).toEqual([
    'pass',
    'fail',
  ]);
  const { phase, definition } = promiseAt(record, 'logapi-worker-2', 70).part;
  const series = probeSeriesOf(record).find((one) => one.definition === definition);
  const isExcused = (laterMs: number): boolean =>
    staleConntrackAllowances({
      record,
      series,
      phase: { ...phase, fromMs: phase.fromMs + laterMs },
    } as PromiseContext).length > 0;
  expect([119_000, 121_000].map(isExcused)).toEqual([true, false]);
});

test.each<[string, string, Time[]]>([
  ['late in a reboot, after a recovery', 'pass', [[68.5, 73]]],
  ['early in a reboot', 'inconclusive', [[66, 73]]],
  [
    'soon after the last one',
    'inconclusive',
    [
      [66.5, 67],
      [68.5, 73],
    ],
  ],
])('an outage that begins %s is judged %s', (_, verdict, times) => {
  const record = failing(onIdleMachine(caseRecord('fails-again-at-boot')), 'api-vip-new', ...times);
  expect(promiseAt(record, 'api-vip-new', 65).verdict).toBe(verdict);
});

test('a fault that the design may not survive excuses an outage only up to its limit', () => {
  // The API was down for the last 11.9 s of this fault.
  const { part, promised } = promiseAt(journalRecord('scenarios/expired-certificates'), 'api-vip-new', 20);
  const verdicts = [12_500, 11_500].map(
    (longestMs) => judgePromise(part, { ...promised, longestMs } as DesignPromise).verdict,
  );
  expect(verdicts).toEqual([undefined, 'fail']);
});

test('a paused apiserver may answer within the grace period before its replacement is reported', () => {
  const answering = (atS: number): ScenarioRecord =>
    withSamples(caseRecord('hanging-apiserver-restarted'), 'apiserver-cp-b', [atS, atS + 1], () => ({
      ok: true,
      durationMs: 5,
    }));
  expect([35, 15].map((atS) => promiseAt(answering(atS), 'apiserver-cp-b', 1).verdict)).toEqual([
    'pass',
    'fail',
  ]);
});

test('a new pod that was stuck for seconds before the repair has not ended by itself', () => {
  const record = onIdleMachine(journalRecord('scenarios/isolate-standby'));
  const repairS = secondsSinceFault(record, judgeScenario(record).impact?.[0]?.repairMs ?? NaN);
  const { impact } = judgeScenario(failing(record, 'new-pod', [repairS - 8.5, repairS + 1]));
  expect(impact?.[0]?.clients.find(({ probe }) => probe === 'new-pod')?.outage?.end).toBe('with the repair');
});

test('a change of network excuses failures from 30 s before it, and for 5 s after the next answer', () => {
  const sample = (atMs: number, ok: boolean): Sample => ({
    type: 'sample',
    probe: 'api',
    atMs,
    ok,
    lateMs: 0,
    durationMs: 5,
  });
  const away = { type: 'away', fromMs: 60_000, atMs: 61_000, why: 'network' } as const;
  const periods = findOfflinePeriods([away], [sample(0, true), sample(70_000, true)], 100_000);
  const excused = [29_000, 31_000, 74_000, 76_000].map((atMs) =>
    wasTakenWhileOffline(sample(atMs, false), periods),
  );
  expect(excused).toEqual([false, true, true, false]);
});

test('slow answers never pass while a fault slows down a host that the clients need', () => {
  const record = caseRecord('lab-without-free-cores');
  const { part, promised } = promiseAt(record, 'api-vip-reused', 77);
  const slowed = part.phase.predictions.map((one) => ({ ...one, works: undefined }));
  const verdicts = [part.phase.predictions, slowed].map(
    (predictions) =>
      judgeUnderLoad(record, { ...part, phase: { ...part.phase, predictions } }, promised).verdict,
  );
  expect(verdicts).toEqual(['pass', 'inconclusive']);
});

// Pods that began at 81 to 96 s and at 106 s timed out. Those around them needed 9 to 12 s.
const PENDING = { ok: false, failure: 'timeout', durationMs: 15_100 } as const;
// prettier-ignore
test.each<readonly [string, string, (record: ScenarioRecord) => ScenarioRecord]>([
  ['inconclusive', 'all are slow', (record) => record],
  ['fail', 'a core is free', onIdleMachine],
  ['fail', 'the others are quick', (record) => withSamples(record, 'new-pod', [0, 200], ({ ok }) => ok && { durationMs: 7_000 })],
  ['fail', 'none starts for a minute', (record) => withSamples(record, 'new-pod', [80, 140], () => PENDING)],
  ['fail', 'none starts any more', (record) => withSamples(record, 'new-pod', [80, 200], () => PENDING)],
])('pods that time out are judged %s if %s', (verdict, _, edit) => {
  expect(verdictOf(edit(caseRecord('pods-without-free-cores')))).toBe(verdict);
});

// Requests timed out from 21 to 38 s. Meanwhile, a read was answered or reset at least every 5.2 s.
const PATIENT = 'api-read-patient';
// prettier-ignore
test.each<readonly [string, string, (record: ScenarioRecord) => ScenarioRecord]>([
  ['inconclusive', 'all reads are slow', (record) => record],
  ['fail', 'a core is free', onIdleMachine],
  ['fail', 'reads are quick', (record) => withSamples(record, PATIENT, [20, 40], () => ({ durationMs: 250 }))],
  ['fail', 'no read is answered for 10 s', (record) => withSamples(record, PATIENT, [25, 34], () => PENDING)],
  ['fail', 'all reads are answered at once', (record) => withSamples(record, PATIENT, [20, 38], (_, sinceS) => ({ ok: true, failure: undefined, durationMs: 1000 * (18 - sinceS) }))],
  ['fail', 'they are refused', (record) => withSamples(record, 'api-vip-reused', [20, 40], ({ ok }) => !ok && { failure: 'refused', durationMs: 1 })],
])('requests that time out are judged %s if %s', (verdict, _, edit) => {
  expect(verdictOf(edit(caseRecord('starved-after-repair')))).toBe(verdict);
});

test('beside a starved time, the outage that fails is the one that it does not explain', () => {
  const record = failing(caseRecord('starved-after-repair'), 'api-vip-reused', [46, 53]);
  const { verdict, moment } = promiseAt(record, 'api-vip-reused', 46);
  expect(verdict).toBe('fail');
  expect(secondsSinceFault(record, moment?.fromMs ?? NaN)).toBeGreaterThan(40);
});

test('a kubelet may be silent only if a fault stopped it while it was asked', () => {
  const record = caseRecord('fault-during-the-questions');
  const askedLater = (shiftMs: number): ScenarioRecord =>
    changed(record, (event) =>
      event.type === 'survivor.asked' ? { ...event, fromMs: event.fromMs + shiftMs } : event,
    );
  // The fault was complete 110 ms after the round began.
  expect([100, 120].map(askedLater).map(verdictOf)).toEqual(['pass', 'fail']);
});

test('an unready apiserver is excused only if it accepted the next write', () => {
  const record = caseRecord('serves-before-it-is-ready');
  const isExcused = (one: ScenarioRecord): boolean =>
    probeSeriesOf(one).some((series) => excuseUnreadyButServing(one, series));
  expect([record, failing(record, 'api-write', [0, Infinity])].map(isExcused)).toEqual([true, false]);
});

test('a kubelet may refuse requests only from the end of its own fault until its first heartbeat', () => {
  const record = caseRecord('kubelet-of-an-earlier-fault');
  const asked = (node: string, shiftMs: number): ScenarioRecord =>
    changed(record, (event) =>
      event.type === 'survivor.asked' && event.answers.some(({ outcome }) => outcome !== 'ok')
        ? {
            ...event,
            fromMs: event.fromMs + shiftMs,
            atMs: event.atMs + shiftMs,
            answers: event.answers.map((one) => (one.outcome === 'ok' ? one : { ...one, about: node })),
          }
        : event,
    );
  // cp-1 is heard 6.2 s after the request.
  const edits = [asked('cp-1', 6_000), asked('cp-1', 6_500), asked('worker-2', 0)];
  expect(edits.map(verdictOf)).toEqual(['pass', 'fail', 'fail']);
});
