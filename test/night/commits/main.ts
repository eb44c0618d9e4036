// The parts `commits/…` of the night; by itself: npx tsx test/night/commits/main.ts [unchanged | <commit>…].
// Applies each commit to a copy of examples/ansible, and runs the short job with the commit's scenario.
// `unchanged` runs the whole short job. Without names, all are tried.
// reports/tests/commits/<name> keeps the copy, its reports and screen.txt. Exit code 1 unless every result is as the catalogue says.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { stateDirectory } from '../../../harness/hosts/state-directory.ts';
import { runResultSchema } from '../../../harness/judge/result.ts';
import { requireKnownName } from '../../../harness/util/suggest.ts';
import { endOf, startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { type ProgramContext, runProgram } from '../../support/program.ts';
import { COMMITS, REMOVED_ROLES, UNCHANGED } from './catalogue.ts';
import { problemsOfJob } from './outcome.ts';
import { checkOut, removeRole, shortJob } from './repository.ts';

/** @returns what differs from the catalogue */
async function tryCommit(name: string, { note, signal }: ProgramContext): Promise<readonly string[]> {
  const commit = COMMITS.find((one) => one.name === name);
  const folder = keptFolder(`commits/${name}`);
  checkOut(folder, commit?.name);
  const removal = REMOVED_ROLES[name];
  if (removal) removeRole(folder, removal.role);
  const { scenarios, flags } = shortJob();
  const words = ['run', ...(commit ? [commit.scenario] : scenarios), ...flags];
  note(`${name}: holdfast ${words.join(' ')}`);
  process.chdir(folder);
  const started = startHoldfast(stateDirectory(), ...words, '--retries', '0', '--reports', 'reports');
  const { exitCode, stdout, stderr } = await endOf(started, signal);
  writeFileSync(join(folder, 'screen.txt'), stdout);
  writeFileSync(join(folder, 'progress.log'), stderr);
  signal.throwIfAborted();
  process.stdout.write(stdout);
  if (removal)
    return exitCode === 3 && removal.named.test(stdout)
      ? []
      : [`exit code ${exitCode}, expected 3 and ${String(removal.named)}`];
  const file = join(folder, 'reports/latest/result.json');
  if (!existsSync(file)) return [`exit code ${exitCode} without a result:\n${stderr}`];
  const result = runResultSchema.parse(JSON.parse(readFileSync(file, 'utf8')));
  return problemsOfJob({ exitCode, screen: stdout, result }, commit?.harm);
}

await runProgram(async (context) => {
  const { positionals } = parseArgs({ allowPositionals: true });
  const all = [UNCHANGED, ...COMMITS.map(({ name }) => name), ...Object.keys(REMOVED_ROLES)];
  const names = positionals.length > 0 ? positionals.map((one) => requireKnownName(all, 'commit', one)) : all;
  let right = 0;
  for (const name of names) {
    const startedMs = performance.now();
    const problems = await tryCommit(name, context);
    const seconds = Math.round((performance.now() - startedMs) / 1000);
    process.stdout.write(`${name} (${seconds} s): ${problems.join('; ') || 'as expected'}\n`);
    if (problems.length === 0) right += 1;
  }
  process.stdout.write(`${right} of ${names.length} as expected\n`);
  return right === names.length ? 0 : 1;
});
