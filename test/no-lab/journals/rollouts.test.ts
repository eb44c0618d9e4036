// Judges recorded rollouts of the kinds in test/night/rollouts: as they are, and with edits that must change the answer.
import { expect, test } from 'vitest';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import type { HostsChanged, ScenarioRecord } from '../../../harness/record/events.ts';
import { runOverview } from '../../../harness/report/reporters/overview/run-overview.ts';
import { ROLLOUTS } from '../../night/rollouts/catalogue.ts';
import { journalRecord, reportOfRecord } from './stored.ts';

const recordOf = (name: string): ScenarioRecord => journalRecord(`rollouts/${name}`);

function answerOf(record: ScenarioRecord) {
  const { verdict, causes } = judgeScenario(record);
  return [verdict, causes?.[0]?.name];
}

function changedAs(record: ScenarioRecord, fields: Partial<HostsChanged>): ScenarioRecord {
  const events = record.events.map((event) =>
    event.type === 'drill.changed' ? { ...event, ...fields } : event,
  );
  return { ...record, events };
}

function withShiftedRestarts(record: ScenarioRecord, host: string, shiftMs: number): ScenarioRecord {
  const restarts = record.events
    .flatMap((event) => (event.type === 'drill.changed' ? event.restarts : []))
    .map((one) => (one.host === host ? { ...one, atMs: one.atMs + shiftMs } : one));
  return changedAs(record, { restarts });
}

test.each(ROLLOUTS)('$name has the cause $cause', ({ name, cause }) => {
  expect(answerOf(recordOf(name))).toEqual([cause === undefined ? 'pass' : 'fail', cause]);
});

test('the report has the cost, the step and the restarts, also as lanes', () => {
  const report = reportOfRecord(recordOf('apiservers-together'));
  const { headline, groups } = runOverview(report);
  expect(headline).toBe('Applying this commit takes the API down for 47 s; your limit is 15 s.');
  expect(groups[0]?.rows[0]?.notes.join('\n')).toMatch(
    /Set the flags of the apiserver.*\n.*kube-apiserver on cp-1, cp-2 and cp-3/,
  );
  expect(JSON.stringify(report.scenarios[0]?.chart)).toMatch(/"Step".*"Restart on cp-1"/);
});

test('an outage without restarts has no known cause', () => {
  expect(answerOf(changedAs(recordOf('apiservers-together'), { restarts: [] }))).toEqual(['fail', undefined]);
});

test('an apiserver that starts after the outage counts only if it was down until then', () => {
  const record = recordOf('apiservers-together-one-late');
  expect(answerOf(record)).toEqual(['fail', 'apiservers-restart-together']);
  expect(answerOf(withShiftedRestarts(record, 'cp-1', 10_000))).toEqual(['fail', undefined]);
});

function withBusyShare(record: ScenarioRecord, share: number): ScenarioRecord {
  const events = record.events.map((event) => {
    if (event.type !== 'machine') return event;
    const busyCores = share * event.cores;
    return { ...event, busyCores, labCores: busyCores, harnessCores: 0 };
  });
  return { ...record, events };
}

test('errors while the commands take every core are failures, and the cause names the cores', () => {
  const record = recordOf('new-node-without-free-cores');
  expect(answerOf(record)).toEqual(['fail', 'commands-take-all-cores']);
  expect(judgeScenario(withBusyShare(record, 0.7)).causes).toBeUndefined();
});

test.each(ROLLOUTS.filter(({ cause }) => cause))(
  '$name also fails without a free core',
  ({ name, cause }) => {
    const record = recordOf(name);
    expect(record.events.some(({ type }) => type === 'machine')).toBe(true);
    expect(answerOf(withBusyShare(record, 1))).toEqual(['fail', cause]);
  },
);

// Control-plane nodes are unheard for over 50 s, while their own apiserver or etcd member restarts.
test.each(['apiservers-in-turn', 'etcd-in-turn'])(
  '%s fails if only kubelet restarts on the silent nodes',
  (name) => {
    const restarts = ['cp-1', 'cp-2', 'cp-3'].map((host) => ({ host, name: 'kubelet', atMs: 0 }));
    const { violations = [] } = judgeScenario(changedAs(recordOf(name), { restarts }));
    expect(new Set(violations.map(({ check }) => check))).toEqual(new Set(['other-nodes-ready']));
  },
);

test.each([
  ['long before its silence', -100_000],
  ['long after its silence', 100_000],
  ['more than a grace period before it is heard', -45_500],
])('a node is not excused by an apiserver that starts %s', (_, shiftMs) => {
  const record = recordOf('apiservers-in-turn');
  const { violations = [] } = judgeScenario(withShiftedRestarts(record, 'cp-3', shiftMs));
  expect(violations.map(({ explanation }) => explanation)).toEqual([
    expect.stringMatching(/^cp-3 sent no heartbeat/),
  ]);
});

test('nothing is said to be unchanged unless every host was read', () => {
  const isUnchanged = (record: ScenarioRecord) => judgeScenario(record).drill?.applied?.isUnchanged;
  const records = [
    recordOf('empty'),
    changedAs(recordOf('empty'), { unread: ['cp-2'] }),
    recordOf('both-ports'),
  ];
  expect(records.map(isUnchanged)).toEqual([true, undefined, false]);
});
