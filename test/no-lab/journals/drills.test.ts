// Judges the recorded journals of the runbooks in test/night/drills: as they are, and with edits that must change the answer.
import { expect, test } from 'vitest';
import type { ScenarioResult } from '../../../harness/judge/result/result.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import type { ClusterExamined, ScenarioRecord } from '../../../harness/record/events.ts';
import { drillLines } from '../../../harness/report/reporters/drill-lines.ts';
import { renderDrillRecord } from '../../../harness/report/reporters/drill-record.ts';
import { describeRun } from '../../../harness/report/reporters/overview/run-overview.ts';
import { DRILLS } from '../../night/drills/catalogue.ts';
import { interrupted } from './edits.ts';
import { journalRecord, reportOfRecord, storedText } from './stored.ts';

const recordOf = (name: string): ScenarioRecord => journalRecord(`drills/${name}`);
const answerOf = ({ verdict, causes }: ScenarioResult) => [verdict, causes?.[0]?.name];

function withLimits(record: ScenarioRecord, ...limits: readonly string[]): ScenarioRecord {
  return { ...record, started: { ...record.started, limits } };
}

function examinedAs(record: ScenarioRecord, fields: Partial<ClusterExamined>): ScenarioRecord {
  const events = record.events.map((event) =>
    event.type === 'drill.examined' && event.when === 'after' ? { ...event, ...fields } : event,
  );
  return { ...record, events };
}

test.each(DRILLS)('$name has the mistake $mistake', ({ name, mistake }) => {
  expect(answerOf(judgeScenario(recordOf(name)))).toEqual([mistake === undefined ? 'pass' : 'fail', mistake]);
});

test('the lost writes are those that a watch on etcd has counted', () => {
  const { drill } = judgeScenario(recordOf('restore-all'));
  expect(drill?.loss?.writes).toBeGreaterThan(0);
  expect(drill?.commands.at(-1)?.output).toContain(`lost by an independent count: ${drill?.loss?.writes}`);
});

test.each([
  [['api-access outage 2m', 'data loss 10s'], 'pass', undefined],
  [['api-access outage 2m', 'data loss 4s'], 'fail', 'backup-too-old'],
  [['api-access outage 2m'], 'fail', 'backup-too-old'],
  [['api-access outage 10s', 'data loss 10s'], 'fail', undefined],
  [['recovery 5m', 'data loss 10s'], 'pass', undefined],
  [['recovery 10s', 'data loss 10s'], 'fail', undefined],
])('with the limits %j, a restore that loses 5 s gives %s', (limits, ...answer) => {
  expect(answerOf(judgeScenario(withLimits(recordOf('restore-all'), ...limits)))).toEqual(answer);
});

test('writes count as lost although the caches of the apiservers still list them', () => {
  expect(judgeScenario(recordOf('running-apiservers')).drill?.loss?.writes).toBeGreaterThan(0);
});

test('members that were restored alone with the same default IDs are three clusters', () => {
  const peers = [{ id: '1', host: 'localhost', isVoter: true }];
  const etcd = ['cp-1', 'cp-2', 'cp-3'].map((host) => ({ host, clusterId: '2', peers }));
  const { drill } = judgeScenario(examinedAs(recordOf('apart'), { etcd }));
  expect(drill?.whole[0]?.text).toBe('there are 3 clusters with different data: cp-1; cp-2; cp-3');
});

test('outside a drill, "data loss" allows no lost write', () => {
  const record = recordOf('restore-all');
  const events = record.events.filter(({ type }) => !type.startsWith('drill.'));
  const { checks } = judgeScenario({ ...record, events });
  expect(checks.find(({ name }) => name === 'acknowledged-writes-kept')?.verdict).toBe('fail');
});

test.each<[Partial<ClusterExamined>, string]>([
  [{ secret: [{ host: 'cp-2', status: 200, problem: 'it has another content' }] }, 'fail'],
  [{ watch: { seesChanges: false, staleObjects: 0 } }, 'fail'],
  [{ watch: { seesChanges: true, staleObjects: 1 } }, 'fail'],
  [{ nodesWithoutPod: ['worker-1'] }, 'fail'],
  [{ unmet: ['keepalived does not run on cp-2'] }, 'fail'],
  [{ defects: [{ id: 'pinned-to-one-node', what: 'kube-dns may run on cp-1 alone' }] }, 'fail'],
  [{ etcd: [] }, 'fail'],
  [{ secret: undefined }, 'inconclusive'],
  [{ watch: undefined }, 'inconclusive'],
  [{ nodesWithoutPod: undefined }, 'inconclusive'],
  [{ unmet: undefined }, 'inconclusive'],
  [{ defects: undefined }, 'inconclusive'],
])('a cluster with %o is not whole: %s', (fields, verdict) => {
  expect(judgeScenario(examinedAs(recordOf('restore-all'), fields)).verdict).toBe(verdict);
});

test.each<[Partial<ClusterExamined>, string]>([
  [{ cordoned: ['worker-1'] }, 'nodes'],
  [{ workloads: { 'Deployment kube-system/coredns': 0 } }, 'workloads'],
])('a runbook that leaves %o has not brought back the %s', (fields, part) => {
  const { verdict, drill } = judgeScenario(examinedAs(recordOf('replace-one'), fields));
  expect([verdict, drill?.whole.filter(({ holds }) => holds === false).map((one) => one.part)]).toEqual([
    'fail',
    [part],
  ]);
});

test('a drill whose writes were not read back does not pass', () => {
  const record = recordOf('restore-all');
  const events = record.events.filter(({ type }) => type !== 'ledger.read');
  const { verdict, drill } = judgeScenario({ ...record, events });
  expect([verdict, drill && drillLines(drill)[1]?.text]).toEqual([
    'inconclusive',
    expect.stringMatching(/^not checked/),
  ]);
});

test('an interrupted drill neither passes nor fails', () => {
  for (const record of interrupted(recordOf('lose-two')))
    expect(judgeScenario(record).verdict).toMatch(/inconclusive|invalid/);
});

test('a command that hangs is named, and its password is masked', () => {
  const { checks } = judgeScenario(recordOf('hangs'));
  const { explanation, output } = checks.find(({ name }) => name === 'runbook-completed') ?? {};
  expect(explanation).toMatch(/^repair\[0\] \(echo\) on cp-1 was ended by its timeout/);
  expect(output?.[0]?.text).toContain('<b>waiting</b> with password=');
  expect(storedText('../drills/hangs')).not.toContain('hunter2');
});

test('the page for an auditor has the date, what was destroyed, and the three lines', () => {
  const page = renderDrillRecord(reportOfRecord(recordOf('lose-two')))['drill.md'];
  for (const row of [
    /^\| Date \| 2027-01-05 \d\d:\d\d UTC \|$/m,
    /^\| Destroyed \| power-off on cp-2, cp-3 \|$/m,
    /^\| Time to recover \| clients were served again after [\d.]+ s \|$/m,
    /^\| Data lost \| \d+ acknowledged writes lost, [\d.]+ s back; your limit is 1 min \|$/m,
    /^\| Cluster \| whole \|$/m,
    /\| repair\\\[0\\\] \(ansible-playbook\) succeeded after/,
  ])
    expect(page).toMatch(row);
});

test('the first screen of a lab with an installer says whose configuration each program uses', () => {
  expect(describeRun(reportOfRecord(recordOf('lose-two')))).toMatch(
    /keepalived: cp-1\/etc\/keepalived\/keepalived.conf;.*pod network: holdfast's/,
  );
});
