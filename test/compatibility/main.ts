// The part releases of the night; by itself: npx tsx test/compatibility/main.ts [--write]. Runs two scenarios on every minor release that
// can be had without the download site. --write makes the table of docs/compatibility.md. Exit code 1 if one fails without a cause.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { format, resolveConfig } from 'prettier';
import { PACKAGED_VERSIONS } from '../../harness/lab/images/profiles/packaged.ts';
import { run } from '../../harness/run/run.ts';
import { EXIT_CODES } from '../../harness/util/errors.ts';
import { keptFolder } from '../support/kept-folder.ts';
import { runProgram } from '../support/program.ts';
import { problemsIn, WITH_ANY_CAUSE } from '../support/verdicts.ts';
import { newestOfEachMinor, type Tried, withTable } from './table.ts';

const PAGE = fileURLToPath(new URL('../../docs/compatibility.md', import.meta.url));
/** The loss of a program and of a host. */
const SCENARIOS = ['kill-apiserver-on-vip-holder', 'power-off-vip-holder'];

await runProgram(async ({ note, signal }) => {
  const { values } = parseArgs({ options: { write: { type: 'boolean' } } });
  const reports = keptFolder('releases');
  const tried: Tried[] = [];
  const problems: string[] = [];
  for (const version of newestOfEachMinor(PACKAGED_VERSIONS)) {
    const request = { scenarios: SCENARIOS, kubernetes: version, retries: 0, reports };
    const { result, folder } = await run(request, { note, signal });
    signal.throwIfAborted();
    tried.push({ version, result });
    problems.push(...problemsIn(join(folder, 'journal.jsonl'), SCENARIOS, WITH_ANY_CAUSE));
  }
  if (values.write) {
    const page = withTable(readFileSync(PAGE, 'utf8'), SCENARIOS, tried);
    writeFileSync(PAGE, await format(page, { ...(await resolveConfig(PAGE)), filepath: PAGE }));
  }
  const verdicts = tried.map(({ version, result }) => `${version} ${result.verdict}`);
  console.log([...problems, verdicts.join(', ')].join('\n'));
  return problems.length === 0 ? EXIT_CODES.pass : EXIT_CODES.fail;
});
