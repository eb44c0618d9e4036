// npm run journals [-- scenario… --from <folder of a run>]: runs scenarios on real clusters, and stores the journal of each. With --from,
// it takes them from a run that is over, such as one of the night. Exit code 1 if a scenario has a wrong verdict, or none.
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { readRun } from '../../../harness/record/journal.ts';
import { builtInScenarioNames } from '../../../harness/scenario/files.ts';
import { EXIT_CODES } from '../../../harness/util/errors.ts';
import { requireKnownName } from '../../../harness/util/suggest.ts';
import { GROUPS } from '../../night/scenarios/groups.ts';
import { whyNotWith } from '../../night/programs.ts';
import { runGroup } from '../../night/scenarios/run-group.ts';
import { runProgram } from '../../support/program.ts';
import { examine } from '../../support/verdicts.ts';
import { journalOf } from './shrink.ts';
import { store, storedScenarios } from './stored.ts';

/** @returns whether all that could run have the right verdict */
function storeFrom(folder: string, wanted: readonly string[]): boolean {
  const journal = join(folder, 'journal.jsonl');
  const run = readRun(journal);
  const records = run.scenarios.filter(({ started }) => wanted.includes(started.scenario));
  const outcomes = records.map((record) => {
    const { result, problems } = examine(record, { unavailable: wanted });
    const { name, verdict, unavailable } = result;
    const isWrong = problems.length > 0 || verdict === 'inconclusive';
    // A wrong verdict replaces no journal, but is better than none: the judge has to learn from it.
    const isStored = unavailable === undefined && !(isWrong && storedScenarios().includes(name));
    const stored = isStored ? `${Math.round(store(name, journalOf(run, record)) / 1024)} KiB` : 'not stored';
    console.log([`${name}: ${unavailable ?? verdict}; ${stored}`, ...problems].join('\n  '));
    return !isWrong;
  });
  return (
    outcomes.length > 0 &&
    outcomes.every(Boolean) &&
    !run.events.some(({ type }) => type === 'run.interrupted')
  );
}

await runProgram(async (watching) => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { from: { type: 'string' } },
  });
  const named = positionals.map((name) => requireKnownName(builtInScenarioNames(), 'scenario', name));
  const wanted = named.length > 0 ? named : builtInScenarioNames();
  if (values.from !== undefined) return storeFrom(values.from, wanted) ? EXIT_CODES.pass : EXIT_CODES.fail;
  let isComplete = true;
  for (const group of GROUPS) {
    const scenarios = group.scenarios.filter((name) => wanted.includes(name));
    if (scenarios.length === 0) continue;
    const reason = group.hasKubeVip && whyNotWith('kube-vip');
    if (reason) console.log(`${scenarios.join(', ')} ${reason}`);
    else if (!storeFrom((await runGroup({ ...group, scenarios }, watching)).folder, scenarios))
      isComplete = false;
  }
  return isComplete ? EXIT_CODES.pass : EXIT_CODES.fail;
});
