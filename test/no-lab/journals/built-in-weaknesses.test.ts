// A lab of holdfast's own design accepts the weaknesses of that design, and nothing else does.
import { expect, test } from 'vitest';
import { loadTopology } from '../../../harness/config/read-topology.ts';
import { replaceUserWeaknesses } from '../../../harness/domain/weakness.ts';
import { CAUSE_NAMES } from '../../../harness/judge/verdict/causes/index.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import type { ScenarioRecord } from '../../../harness/record/events.ts';
import { renderTerminal } from '../../../harness/report/reporters/terminal.ts';
import { builtInWeaknessesOf } from '../../../harness/run/labs/built-in-weaknesses.ts';
import { builtInScenarioNames } from '../../../harness/scenario/files.ts';
import { GROUPS } from '../../night/scenarios/groups.ts';
import { examine, weakness } from '../../support/verdicts.ts';
import { failed } from './edits.ts';
import { caseRecord, reportOfRecord } from './stored.ts';
import { withLimit } from './worsen.ts';

const { topology } = loadTopology();
const BUILT_IN = builtInWeaknessesOf(topology);

function accepting(record: ScenarioRecord, accept = BUILT_IN, scenario = 'soak'): ScenarioRecord {
  return { ...record, started: { ...record.started, scenario }, run: { ...record.run, accept } };
}

test('they name causes and scenarios that exist', () => {
  expect(CAUSE_NAMES).toEqual(expect.arrayContaining(BUILT_IN.map(({ cause }) => cause)));
  expect(['*', ...builtInScenarioNames()]).toEqual(
    expect.arrayContaining(BUILT_IN.map(({ scenario }) => scenario)),
  );
});

test('two standbys that take the VIP at once do not fail the reference design', () => {
  expect(judgeScenario(accepting(caseRecord('standbys-take-over-together'))).verdict).toBe('pass');
});

test('a soak that meets one passes, and the first screen names it', () => {
  const record = caseRecord('two-holders-and-a-mask');
  expect([[], BUILT_IN].map((accept) => judgeScenario(accepting(record, accept)).verdict)).toEqual([
    'fail',
    'pass',
  ]);
  const screen = renderTerminal(reportOfRecord(accepting(record)), { isBrief: true });
  expect(screen.replaceAll(/\s+/g, ' ')).toContain('Known weak spot of the built-in design');
});

test('so does a flapping link on stacked', () => {
  const accept = builtInWeaknessesOf(loadTopology('stacked').topology);
  const record = accepting(caseRecord('vip-returns-too-early'), accept, 'flap-vip-holder-link');
  expect(judgeScenario(record).verdict).toBe('pass');
});

test('but not if an outage lasts longer than the two holders and the wait for the next gratuitous ARP explain', () => {
  const record = caseRecord('vip-returns-too-early');
  // The recorded outage lasts from 207.5 s to 215.5 s.
  const events = record.events.map((event) =>
    event.type === 'sample' && event.probe === 'api-vip-new' && event.atMs > 206_000 && event.atMs < 216_000
      ? failed(event, 'timeout')
      : event,
  );
  expect(judgeScenario(accepting({ ...record, events }, BUILT_IN, 'flap-vip-holder-link')).verdict).toBe(
    'fail',
  );
});

test("the user's files, an attached cluster and a design without the cause have none", () => {
  expect(builtInWeaknessesOf({ ...topology, userFiles: { folder: '/', hosts: {}, kubeadm: [] } })).toEqual(
    [],
  );
  expect(builtInWeaknessesOf({ ...topology, cluster: { ...topology.cluster, isLab: false } })).toEqual([]);
  const causes = builtInWeaknessesOf(loadTopology('stacked').topology).map(({ cause }) => cause);
  expect(causes).not.toContain('holders-lose-each-other');
});

test("no weakness excuses the user's limit, unless it says so", () => {
  const record = withLimit(caseRecord('vip-released-at-the-last-moment'), 'api outage 1s');
  const entries = weakness('kube-vip-misses-renewal', ['soak'], 60, 'known');
  const overLimits = entries.map((entry) => ({ ...entry, overLimits: true }));
  expect([entries, overLimits].map((accept) => judgeScenario(accepting(record, accept)).verdict)).toEqual([
    'fail',
    'pass',
  ]);
  expect(BUILT_IN.filter((entry) => entry.overLimits)).toEqual([]);
});

test("they stay when a run is judged again with the user's new entries", () => {
  const [before = [], now = []] = ['before', 'now'].map((reason) =>
    weakness('brief-takeover', ['*'], 5, reason),
  );
  expect(replaceUserWeaknesses([...before, ...BUILT_IN], now)).toEqual([...now, ...BUILT_IN]);
});

test('without a VIP, the loss of the host with the address of the API fails, with its cause', () => {
  const record = caseRecord('endpoint-host-off');
  expect(judgeScenario(record).verdict).toBe('fail');
  expect(
    examine(
      record,
      GROUPS.find(({ name }) => name === 'no-vip'),
    ).problems,
  ).toEqual([]);
});
