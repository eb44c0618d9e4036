// docs/result.md follows from the schema of result.json.
import { expect, test } from 'vitest';
import { z } from 'zod';
import { runResultSchema } from '../../../../harness/judge/result.ts';
import { groupBy } from '../../../../harness/util/grouped.ts';
import { code, expectPage, prose, table } from '../../../support/generated-page.ts';
import { keysOf, type SchemaKey } from '../../../support/schema-keys.ts';

const INTRODUCTION = `# result.json reference

Each run writes \`result.json\` into its folder, for scripts. This page lists every key, and [the JSON Schema](result.schema.json) has the same for programs. This command prints the scenarios that failed:

\`\`\`sh
jq -r '.scenarios[] | select(.verdict == "fail") | .name' reports/latest/result.json
\`\`\`

- Later versions of holdfast add keys, but do not change or remove any.
- A value that is unknown is absent. A key marked "optional" can be absent.
- Keys that end in \`Ms\` are milliseconds. Keys that end in \`AtMs\` count from the start of the run.
- A retried scenario appears once for each attempt. Earlier attempts have \`superseded: true\`, and do not count for the verdict of the run.
- An outage is [a range](measuring.md#how-long-was-the-outage) from \`lowerMs\` to \`upperMs\`. Without \`upperMs\`, holdfast did not see its end.
- Select probes by \`capability\`, \`host\`, \`from\` and \`connection\`, not by name. The [names of checks and causes](report-ids.md) are stable.`;

/** For the main keys whose schema has no description. */
const MEANINGS: Readonly<Record<string, string>> = {
  schemaVersion: 'version of this format',
  run: 'what was run, when, and on which kind of cluster',
  verdict: '[verdict](measuring.md#verdicts) of the run',
  cleanliness: 'whether the cluster was [as before](measuring.md#clean-and-dirty) at the end',
  provision: 'how long it took to create the lab',
  pace: 'interval and timeout of the probes',
  scenarios: 'one entry for each attempt of each scenario',
  noise: "holdfast's own delays, and other work on the machine",
  'scenarios[].iteration': 'number of the repetition, with `--repeat`',
  'scenarios[].hypothesis': 'what the scenario expects',
  'scenarios[].verdict': '[verdict](measuring.md#verdicts) of the scenario',
  'scenarios[].cleanliness': 'whether the cluster was [as before](measuring.md#clean-and-dirty) afterwards',
  'scenarios[].faults': 'the injected faults and steps of maintenance',
  'scenarios[].faults[].kind': 'name of the [fault](fault-reference.md) or of the step',
  'scenarios[].faults[].target': 'names of the hosts, separated by commas',
  'scenarios[].faults[].evidence': '[evidence](faults.md#evidence) that the fault took effect',
  'scenarios[].checks': 'the result of each [check](report-ids.md#checks)',
  'scenarios[].probes': 'statistics of each [probe](report-ids.md#probes)',
  'scenarios[].outages': 'every outage of every probe',
  'scenarios[].vip': 'moves of the VIP, and the times with no holder or with two holders',
};

/** scenarios[].checks for scenarios[].checks[].name, and run for run.shard.total; empty at the top level. */
function sectionOf({ path }: SchemaKey): string {
  const parents = path.split('.').slice(0, -1);
  return parents.slice(0, parents[0] === 'scenarios[]' ? 2 : 1).join('.');
}

test('docs/result.md has every key of result.json', async () => {
  // The three windows of a probe have the same keys.
  const keys = keysOf(z.toJSONSchema(runResultSchema), (path) => /\.windows\.(during|after)$/.test(path));
  expect(keys.map(({ path }) => path)).toEqual(expect.arrayContaining(Object.keys(MEANINGS)));
  const sections = [...groupBy(keys, sectionOf)].flatMap(([section, own]) => [
    `## ${section === '' ? 'Top level' : code(section)}`,
    table(
      ['key', 'type', 'meaning'],
      own.map(({ path, type, isRequired, description = '' }) => [
        code(section === '' ? path : path.slice(section.length + 1)),
        isRequired ? type : `${type} (optional)`,
        MEANINGS[path] ??
          (/windows\.(during|after)$/.test(path) ? 'the same keys as `before`' : prose(description)),
      ]),
    ),
  ]);
  await expectPage('result.md', [INTRODUCTION, ...sections]);
});
