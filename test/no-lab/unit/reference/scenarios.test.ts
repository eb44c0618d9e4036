// docs/scenario-reference.md follows from the files in scenarios/.
import { expect, test } from 'vitest';
import { describeFault } from '../../../../harness/scenario/declared-faults.ts';
import { loadScenario, builtInScenarioNames } from '../../../../harness/scenario/files.ts';
import { SUITES } from '../../../../scenarios/suites.ts';
import { code, codeList, expectPage, prose, table } from '../../../support/generated-page.ts';

const INTRODUCTION = `# Scenario reference

This page lists the built-in suites and scenarios. Run either by its name: \`holdfast run etcd-leader-down\`. [Run and write scenarios](scenarios.md) is the guide, and the [glossary](tutorial.md#glossary) explains words such as _standby_ and _logapi_.`;

const PURPOSES: Readonly<Record<string, string>> = {
  quick:
    'The default suite. It has one scenario each for a rolling update, the network, a process and the power. One host stays off until Kubernetes has noticed the loss.',
  reference: 'The failures that the default topology is designed for.',
  nightly: 'The suite `reference` and some longer scenarios, for a nightly job in CI.',
  'any-endpoint':
    'One control-plane node or etcd member fails. This suite fits every cluster, also behind HAProxy or a load balancer.',
  busy: 'A control plane under stress: floods of requests, full or slow disks, a lack of CPU time or memory, and a bad network.',
  maintenance: 'The [maintenance](maintenance.md) that administrators do, except upgrades.',
  all: 'The scenarios of all other suites, and those for kube-vip. On an attached cluster, holdfast runs the scenarios that are possible there.',
};

async function rowOf(name: string): Promise<readonly string[]> {
  const { hypothesis, faults } = await loadScenario(name);
  return [code(name), prose(hypothesis), Object.values(faults).map(describeFault).join('; ') || 'none'];
}

test('docs/scenario-reference.md has every suite and scenario', async () => {
  expect(Object.keys(PURPOSES)).toEqual(Object.keys(SUITES));
  const inSuites = new Set(Object.values(SUITES).flat());
  await expectPage('scenario-reference.md', [
    INTRODUCTION,
    '## Suites',
    ...Object.entries(SUITES).flatMap(([name, scenarios]) => [
      `### ${name}`,
      PURPOSES[name] ?? '',
      name === 'all'
        ? `It has ${scenarios.length} scenarios. These run only by name: ${codeList(builtInScenarioNames().filter((one) => !inSuites.has(one)))}.`
        : `Its ${scenarios.length} scenarios, in order: ${codeList(scenarios)}.`,
    ]),
    '## Scenarios',
    'The hypothesis is what the scenario expects. The [fault reference](fault-reference.md) explains the faults and their targets.',
    table(['scenario', 'hypothesis', 'faults'], await Promise.all(builtInScenarioNames().map(rowOf))),
  ]);
});
