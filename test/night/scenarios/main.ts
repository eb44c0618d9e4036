// A part of the night: `main.ts <group> [seed]` runs a group on a real cluster and counts the verdicts. Exit code 1 if one is wrong.
import { join } from 'node:path';
import { readRun } from '../../../harness/record/journal.ts';
import { EXIT_CODES, explainError } from '../../../harness/util/errors.ts';
import { unknownNameError } from '../../../harness/util/suggest.ts';
import { pluralize } from '../../../harness/util/text.ts';
import { runProgram } from '../../support/program.ts';
import { examine, type Examined } from '../../support/verdicts.ts';
import { GROUPS } from './groups.ts';
import { runGroup } from './run-group.ts';

function summaryOf(examined: readonly Examined[]): string {
  const judged = examined.filter(({ result }) => result.unavailable === undefined);
  const inconclusive = judged.filter(({ result }) => result.verdict === 'inconclusive');
  const wrong = judged.filter((one) => one.problems.length > 0 && !inconclusive.includes(one));
  const busy = inconclusive.filter(({ problems }) => problems.length === 0);
  const unavailable = examined.length - judged.length;
  return (
    `${pluralize(judged.length, 'verdict')}: ${wrong.length} wrong, ${inconclusive.length} inconclusive` +
    (busy.length > 0 ? ` (${busy.length} on a busy machine)` : '') +
    (unavailable > 0 ? `; ${unavailable} unavailable here` : '')
  );
}

await runProgram(async (watching) => {
  const [name = '', seed] = process.argv.slice(2);
  const group = GROUPS.find((one) => one.name === name);
  if (!group)
    throw unknownNameError(
      'group',
      name,
      GROUPS.map((one) => one.name),
    );
  const { folder, failure, result } = await runGroup(
    group,
    watching,
    seed === undefined ? undefined : Number(seed),
  );
  const journal = join(folder, 'journal.jsonl');
  const { run, scenarios } = readRun(journal);
  const examined = scenarios.map((record) => examine(record, group));
  const planned = run.plan.length;
  const problems = [
    ...examined.flatMap((one) => one.problems),
    ...(failure ? [explainError(failure)] : []),
    ...(examined.length === planned ? [] : [`${examined.length} of ${planned} scenarios ran`]),
    ...(examined.some((one) => one.result.unavailable === undefined) ? [] : ['no scenario could run']),
    ...(result.cleanupFailures ?? []).map(({ reason }) => reason),
  ];
  for (const { name: scenario, unavailable } of result.scenarios) {
    if (unavailable !== undefined) console.log(`${scenario} is unavailable: ${unavailable}`);
  }
  console.log([...problems, `journal: ${journal}`, summaryOf(examined)].join('\n'));
  return problems.length === 0 ? EXIT_CODES.pass : EXIT_CODES.fail;
});
