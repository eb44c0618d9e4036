// docs/report-ids.md follows from the registries of checks, probes and causes.
import { test } from 'vitest';
import { busyMachine } from '../../../../harness/judge/causes/busy-machine.ts';
import { CAUSES } from '../../../../harness/judge/causes/index.ts';
import { resolveCheckNames, CHECKS_BY_NAME } from '../../../../harness/judge/checks/index.ts';
import { MISTAKES } from '../../../../harness/judge/drill/mistakes.ts';
import { probes } from '../../../../harness/measure/probes/index.ts';
import { scenario } from '../../../../harness/scenario/definition.ts';
import { code, expectPage, prose, table } from '../../../support/generated-page.ts';

const INTRODUCTION = `# Ids in reports

This page explains the ids that a report or \`result.json\` shows. Search this page for the id, or find its kind in this table:

| an id such as | is | explained in |
| - | - | - |
| \`outcome-as-expected\` | a check: one question that contributes to the verdict | [Checks](#checks) |
| \`api-vip-new\` | a probe: one kind of request that holdfast repeats | [Probes](#probes) |
| \`slow-health-check\` | a cause: a known mechanism that explains a failure | [Causes](#causes) |
| \`backup-too-old\` | the cause of a failed drill | [Mistakes of a runbook](#mistakes-of-a-runbook) |
| \`isolate-host\`, \`vip-holder\` | a fault or its target | [Fault reference](fault-reference.md) |
| \`kubeadm-upgrade\`, \`replace-node\` | a step of maintenance, which reports show like a fault | [Maintenance](maintenance.md) |
| \`power-off-vip-holder\` | a scenario | [Scenario reference](scenario-reference.md) |
| \`node-api\`, \`scheduling\` | a capability: what a group of probes measures | [Subjects of limits](settings.md#subjects) |
| \`etcd-tolerates-nothing\` | a rule of \`lint\` | [Rules](rules.md) |
| \`inconclusive\`, \`dirty\` | a verdict, or the state of the cluster afterwards | [Verdicts](measuring.md#verdicts) |`;

const OF_CHECKS = `## Checks

A check passes if the answer to its question is yes. A scenario has the [verdict](measuring.md#verdicts) of its worst check. A scenario adds a check that runs "on request" with its key \`checks\`, and any limit adds \`limits-kept\`. A check is left out if it does not apply to the cluster.`;

const OF_PROBES = `## Probes

A probe with \`<host>\` or \`<node>\` in its name runs once for each such host: \`etcd-cp-1\` probes the etcd member on cp-1. "The workload" is logapi, the small web service of a lab. [Your own probes](settings.md#probes) have the names that you gave them.`;

const OF_CAUSES = `## Causes

holdfast names a cause only if the journal of the run proves it. The report adds the proof and a remedy for your cluster. A hidden defect that a scenario has triggered is a cause too, and has the id of its [rule](rules.md).`;

const OF_MISTAKES = `## Mistakes of a runbook

A failed [drill](drills.md) has the first of these causes that its journal proves.`;

function checkRows(): readonly (readonly string[])[] {
  const { checks = [] } = scenario({ hypothesis: '', faults: {}, body: () => Promise.resolve() });
  const always = resolveCheckNames(checks);
  const inDrills = resolveCheckNames([], true);
  const whenOf = (name: string): string => {
    if (inDrills.includes(name)) return always.includes(name) ? 'always' : 'in drills';
    return always.includes(name) ? 'except in drills' : 'on request';
  };
  return [...CHECKS_BY_NAME].map(([name, check]) => [
    code(name),
    name === check.name ? prose(check.question) : `The former name of ${code(check.name)}.`,
    whenOf(check.name),
  ]);
}

test('docs/report-ids.md has every check, probe and cause', async () => {
  await expectPage('report-ids.md', [
    INTRODUCTION,
    OF_CHECKS,
    table(['check', 'question', 'runs'], checkRows()),
    OF_PROBES,
    table(
      ['probe', 'request'],
      probes.map(({ name, summary }) => [code(name), prose(summary)]),
    ),
    OF_CAUSES,
    table(
      ['cause', 'what happened', 'why'],
      [...CAUSES, busyMachine].map(({ name, title, explanation }) => [
        code(name),
        prose(title),
        prose(explanation),
      ]),
    ),
    OF_MISTAKES,
    table(
      ['cause', 'what happened', 'what to do'],
      MISTAKES.map(({ name, title, remedy }) => [code(name), prose(title), prose(remedy ?? '')]),
    ),
  ]);
});
