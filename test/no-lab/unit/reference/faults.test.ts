// docs/fault-reference.md follows from the registries of faults and targets.
import { test } from 'vitest';
import type { Fault, FaultParameter } from '../../../../harness/faults/fault.ts';
import { FAULTS } from '../../../../harness/faults/index.ts';
import { TARGET_SUMMARIES } from '../../../../harness/scenario/targets.ts';
import { code, codeList, expectPage, prose, table } from '../../../support/generated-page.ts';

const INTRODUCTION = `# Fault reference

This page lists every fault with its parameters, and every target. \`holdfast list faults targets\` prints the same names. [Inject a fault](faults.md) explains how to use them, and what some faults require.

Set a parameter with \`--param name=value\` on the command line, or under \`params\` in [a scenario](scenarios.md#your-own-scenarios).`;

const TARGETS = `## Targets

A target selects the hosts that a fault hits. Besides the targets in this table, you can use the name or address of a host, its position in the topology (\`master2\` is the second control-plane node, \`node1\` the first worker), or the name of its etcd member (\`etcd01\`). Separate several targets with commas.`;

function rowOf([name, { summary, values, min, max, default: usual }]: [
  string,
  FaultParameter,
]): readonly string[] {
  const range = min === undefined || max === undefined ? 'text' : `${min} to ${max}`;
  const choices = typeof usual === 'boolean' ? [true, false] : values;
  const shownDefault = usual === undefined ? 'required' : usual === '' ? 'empty' : code(usual);
  return [code(name), prose(summary), choices ? codeList(choices) : range, shownDefault];
}

test('docs/fault-reference.md has every fault, parameter and target', async () => {
  const faults: readonly Fault[] = FAULTS;
  await expectPage('fault-reference.md', [
    INTRODUCTION,
    '## Faults',
    table(
      ['fault', 'effect'],
      faults.map(({ name, summary, parameters }) => [
        parameters ? `[${code(name)}](#${name})` : code(name),
        prose(summary),
      ]),
    ),
    TARGETS,
    table(
      ['target', 'hosts'],
      TARGET_SUMMARIES.map(({ name, summary }) => [code(name), prose(summary)]),
    ),
    '## Parameters',
    'Faults that are not listed here have no parameters.',
    ...faults.flatMap(({ name, parameters }) =>
      parameters
        ? [
            `### ${name}`,
            table(['parameter', 'meaning', 'values', 'default'], Object.entries(parameters).map(rowOf)),
          ]
        : [],
    ),
  ]);
});
