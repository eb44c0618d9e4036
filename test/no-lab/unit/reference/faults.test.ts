// docs/fault-reference.md follows from the registries of faults and targets.
import { test } from 'vitest';
import type { Fault, FaultParameter } from '../../../../harness/faults/fault.ts';
import { FAULTS } from '../../../../harness/faults/index.ts';
import { TARGET_SUMMARIES } from '../../../../harness/scenario/targets.ts';
import { code, codeList, expectPage, prose, table } from '../../../support/generated-page.ts';

const INTRODUCTION = `# Faults and targets

Use these names in [a scenario](scenarios.md#write-a-scenario), or with [\`holdfast inject\`](faults.md). Set a parameter under \`params\`, or with \`--param name=value\`.`;

const TARGETS = `## Targets

A target selects the hosts that a fault hits. Besides the targets in this table, you can use the name or address of a host, its position in the topology (\`master2\` is the second control-plane node, \`node1\` the first worker), or the name of its etcd member (\`etcd01\`). Separate several targets with commas.`;

const PROCESS = (FAULTS as readonly Fault[]).find(({ parameters }) => parameters?.process)?.parameters
  ?.process;

function itemOf([name, { summary, values, min, max, default: usual }]: [string, FaultParameter]): string {
  // Several faults have this parameter, so the page explains it once.
  if (name === 'process' && values?.join() === PROCESS?.values?.join()) return `  - ${code(name)}: required`;
  const range = min === undefined || max === undefined ? [] : [`${min} to ${max}`];
  const shownDefault = usual === undefined ? ['required'] : usual === '' ? [] : [`default ${code(usual)}`];
  const notes = [...(values ? [codeList(values)] : range), ...shownDefault].join('; ');
  return `  - ${code(name)}: ${prose(summary)}${notes === '' ? '' : ` (${notes})`}`;
}

test('docs/fault-reference.md has every fault, parameter and target', async () => {
  const faults: readonly Fault[] = FAULTS;
  await expectPage('fault-reference.md', [
    INTRODUCTION,
    '## Faults',
    `Several faults have the parameter \`process\`, the ${PROCESS?.summary ?? ''}. Its values are ${codeList(PROCESS?.values ?? [])}.`,
    faults
      .flatMap(({ name, summary, parameters = {} }) => [
        `- **${code(name)}** ${prose(summary)}`,
        ...Object.entries(parameters).map(itemOf),
      ])
      .join('\n'),
    TARGETS,
    table(
      ['target', 'hosts'],
      TARGET_SUMMARIES.map(({ name, summary }) => [code(name), prose(summary)]),
    ),
  ]);
});
