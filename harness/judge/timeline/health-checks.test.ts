// What follows from keepalived's and HAProxy's own results. The tests replace these results in recorded runs.
import { expect, test } from 'vitest';
import { recorded } from '../../../test/fixtures/runs/recorded/read.ts';
import type { LintFinding } from '../../domain/finding.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import type { HealthCheckState } from '../../record/health-checks.ts';
import { judgeRun, judgeScenario } from '../assembly/judge.ts';
import { injectedFaults } from './scenario-view.ts';
import { judgeUserFiles } from '../verdict/user-files/user-files.ts';
import { healthCheckHistories } from './health-checks.ts';

type Change = readonly [secondsAfterFault: number, state: HealthCheckState];

function scenarioOf(journal: string): ScenarioRecord {
  const [record] = recorded(journal).scenarios;
  if (!record) throw new Error('no scenario');
  return { ...record, run: { ...record.run, lint: { accept: [] } } };
}

/** Gives the target of the fault one script with these results. */
function withCheck(journal: string, ...changes: readonly Change[]): ScenarioRecord {
  const record = scenarioOf(journal);
  const [fault] = injectedFaults(record);
  if (!fault) throw new Error('no fault');
  const host = fault.prepared.target;
  const script = record.events.findLast((one) => one.type === 'vrrp.configured')?.instances[0]
    ?.trackScripts[0];
  const history = {
    host,
    program: 'keepalived',
    name: script?.name ?? '',
    changes: changes.map(([seconds, state]) => ({
      atMs: fault.injected.toMs + 1000 * seconds,
      state,
      text: state,
    })),
  } as const;
  const read = { type: 'health-checks.read', atMs: fault.injected.toMs, histories: [history] } as const;
  return { ...record, events: [...record.events, read] };
}

const KILLED = '../cases/check-always-succeeds';
const STOPPED = '../cases/check-never-runs';

test.each<[string, Change[], string[]]>([
  [KILLED, [[-3, 'up']], ['check-kept-succeeding']],
  [KILLED, [[-3, 'cannot-start']], ['check-never-ran']],
  [KILLED, [[-3, 'disabled']], ['check-was-disabled']],
  [
    KILLED,
    [
      [-3, 'up'],
      [1, 'failing'],
    ],
    [],
  ],
  [
    KILLED,
    [
      [-3, 'up'],
      [5, 'down'],
    ],
    [],
  ],
  [STOPPED, [[-3, 'cannot-start']], ['check-never-ran']],
  [STOPPED, [[-3, 'up']], ['vip-stays-without-balancer']],
])('%s with %j has the causes %j', (journal, changes, expected) => {
  const { causes = [] } = judgeScenario(withCheck(journal, ...changes));
  expect(causes.map(({ name }) => name)).toEqual(expected);
});

test('the servers of a stopped HAProxy are unknown, and those of the others are not', () => {
  const states = healthCheckHistories(scenarioOf(STOPPED))
    .filter(({ server }) => server === 'ctl-3')
    .map(({ host, changes }) => `${host}: ${changes.map(({ state }) => state).join(' ')}`);
  expect(states).toEqual(['ctl-1: up unknown', 'ctl-2: up', 'ctl-3: up']);
});

function severityOf(record: ScenarioRecord, id: string, more: Partial<LintFinding> = {}): string | undefined {
  const where = `${injectedFaults(record)[0]?.prepared.target ?? ''}:/etc/keepalived/keepalived.conf`;
  const finding = {
    id,
    severity: 'weakness',
    where,
    what: '',
    consequence: '',
    remedy: '',
    ...more,
  } as const;
  const events = [
    { type: 'cluster.linted', atMs: 0, findings: [finding], notChecked: [], settings: {} },
  ] as const;
  const userFiles = { folder: '', hosts: {}, kubeadm: [] };
  const run = { ...record.run, topology: { ...record.run.topology, userFiles } };
  return judgeUserFiles({ run, events }, [judgeScenario(record)])?.findings[0]?.severity;
}

const NOTICES: Change[] = [
  [-3, 'up'],
  [3, 'down'],
];
const HUNG = 'v1.34.3-hang-apiserver';

test.each<[string, string, Change[], string]>([
  ['check-ignores-balancer', STOPPED, NOTICES, 'note'],
  ['check-ignores-balancer', STOPPED, [[-3, 'up']], 'weakness'],
  ['check-ignores-balancer', STOPPED, [[-3, 'down']], 'weakness'],
  ['check-ignores-balancer', KILLED, NOTICES, 'weakness'],
  ['check-proves-little', HUNG, NOTICES, 'note'],
  ['check-proves-little', KILLED, NOTICES, 'weakness'],
  ['check-ignores-errors', KILLED, NOTICES, 'weakness'],
  ['check-ignores-errors', STOPPED, NOTICES, 'weakness'],
  ['check-refused', KILLED, [[-3, 'up']], 'note'],
  ['check-refused', KILLED, [[-3, 'cannot-start']], 'weakness'],
  ['check-only-on-holder', KILLED, NOTICES, 'weakness'],
  ['check-only-on-holder', '../scenarios/power-off-vip-holder', NOTICES, 'weakness'],
  ['check-notices-late', STOPPED, NOTICES, 'weakness'],
])('%s after %s with %j is a %s', (id, journal, changes, expected) => {
  expect(severityOf(withCheck(journal, ...changes), id)).toBe(expected);
});

test('a check contradicts no finding about another script, even under the same name', () => {
  const record = withCheck(STOPPED, ...NOTICES);
  expect(severityOf(record, 'check-refused', { script: 'alive' })).toBe('note');
  expect(severityOf(record, 'check-refused', { script: 'second' })).toBe('weakness');
  expect(severityOf(record, 'check-refused', { where: 'ctl-2:/etc/keepalived/keepalived.conf' })).toBe(
    'weakness',
  );
});

/** Turns the failures of the target's apiserver into answers with an error. */
function withErrorAnswers(record: ScenarioRecord): ScenarioRecord {
  const events = record.events.map((one) =>
    one.type === 'sample' && !one.ok ? ({ ...one, failure: 'status', status: 500 } as const) : one,
  );
  return { ...record, events };
}

test('a check that fails while its apiserver answers with errors does not ignore them', () => {
  expect(severityOf(withErrorAnswers(withCheck(KILLED, ...NOTICES)), 'check-ignores-errors')).toBe('note');
});

test('a check that keeps failing after the VIP has left does not run only on the holder', () => {
  const record = withCheck(KILLED, ...NOTICES);
  const atMs = (injectedFaults(record)[0]?.injected.toMs ?? 0) + 4_000;
  const moved = { type: 'vip.address', atMs, host: 'm1', present: false, source: 'event' } as const;
  expect(severityOf({ ...record, events: [...record.events, moved] }, 'check-only-on-holder')).toBe('note');
});

test("the holder's check contradicts a finding on every host with that script", () => {
  // The script looks for HAProxy's port in /proc/net/tcp, which lint does not understand.
  const run = recorded('v1.34.3-check-notices-balancer');
  const findings = judgeRun(run).userFiles?.findings.filter(({ id }) => id === 'check-ignores-balancer');
  expect(findings).toMatchObject([
    {
      severity: 'note',
      where: expect.stringMatching(/ctl-1.*ctl-2.*ctl-3/) as unknown,
      refuted:
        'in stop-balancer-on-vip-holder, vrrp_script alive on ctl-1 failed while its load balancer was down',
    },
  ]);
});
