// A recorded failover from the first master to the second, with defects and answers added.
import { expect, test } from 'vitest';
import type { Description } from '../../../harness/domain/description.ts';
import type { Defect, DefectTrigger } from '../../../harness/domain/finding.ts';
import { faultByName } from '../../../harness/faults/index.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import { injectedFaults, controlPlaneNodesOf } from '../../../harness/judge/timeline/scenario-view.ts';
import { planFault, applySafetyRules } from '../../../harness/scenario/safety/refusals.ts';
import { storedRecord } from './stored.ts';

const record = storedRecord('kill-apiserver-on-vip-holder');
const [FIRST = '', SECOND = '', THIRD = ''] = controlPlaneNodesOf(record);

function topologyWith(shows: DefectTrigger): Description {
  const { topology } = record.run;
  const defect: Defect = {
    id: 'found',
    severity: 'weakness',
    where: 'there',
    what: 'it',
    consequence: 'harm',
    proof: 'proof',
    remedy: 'mend it',
    shows,
  };
  return { ...topology, cluster: { ...topology.cluster, defects: [defect] } };
}

test.each<[DefectTrigger, boolean]>([
  [{ when: 'takeover', hosts: [SECOND] }, true],
  [{ when: 'takeover', hosts: [THIRD] }, false],
  [{ when: 'takeover', hosts: [FIRST] }, false],
  [{ when: 'loss', hosts: [FIRST], program: 'kube-apiserver' }, true],
  [{ when: 'loss', hosts: [FIRST], program: 'etcd' }, false],
  [{ when: 'boot', hosts: [FIRST], program: 'kube-apiserver' }, true],
  [{ when: 'boot', hosts: [FIRST] }, false],
])('a defect that shows at %j fails the scenario as its cause: %s', (shows, comesTrue) => {
  const changed = { ...record, run: { ...record.run, topology: topologyWith(shows) } };
  const result = judgeScenario(changed);
  expect([result.verdict, result.causes?.map(({ name }) => name)]).toEqual(
    comesTrue ? ['fail', ['found']] : ['pass', undefined],
  );
  expect(result.impact?.map(({ outcome }) => outcome)).toEqual([comesTrue ? 'fails' : 'survives']);
});

test('a survivor that rejects tokens fails, also if nothing was found beforehand', () => {
  const atMs = injectedFaults(record)[0]?.healingMs ?? NaN;
  const answers = [{ kind: 'token', about: FIRST, outcome: 'failed' }] as const;
  const { checks } = judgeScenario({
    ...record,
    events: [
      ...record.events,
      { type: 'survivor.asked', fromMs: atMs - 100, atMs, hosts: [SECOND], answers },
    ],
  });
  expect(checks.filter(({ verdict }) => verdict === 'fail').map(({ explanation }) => explanation)).toEqual([
    expect.stringContaining(`${SECOND} took over, and rejects the tokens of pods`),
  ]);
});

test('only the reboot of the host that would not come back needs consent', () => {
  const topology = topologyWith({ when: 'boot', hosts: [THIRD] });
  const flagsFor = (host: string, allowLastingChanges: boolean): unknown[] =>
    applySafetyRules(planFault(faultByName('reboot'), { topology, targets: [host], params: {} }), {
      ...{ clusterRecord: { provider: 'inventory', topology }, policy: { allowLastingChanges } },
      ...{ standing: [], losesQuorum: false },
    }).map(({ flag }) => flag);
  expect([flagsFor(THIRD, false), flagsFor(THIRD, true), flagsFor(SECOND, false)]).toEqual([
    ['--allow-lasting-changes'],
    [],
    [],
  ]);
});
