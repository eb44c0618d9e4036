// npm test [-- part…]: what every change must pass. test/night has the rest.
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { ensureChromium } from './no-lab/browser/chromium.ts';
import { removeLabsSince } from './runner/leftovers.ts';
import { type Part, program, vitest } from './runner/part.ts';
import { chosen, runStages } from './runner/stages.ts';
import { ensurePackages, ensureProgram } from './support/debian-packages.ts';
import { runProgram } from './support/program.ts';

const project = (name: string, ...flags: readonly string[]): Part => ({
  name,
  argv: vitest(name, '--tags-filter', '!night', ...flags),
});
const script = (name: string, npmScript: string): Part => ({
  name,
  argv: ['npm', 'run', '--silent', npmScript],
});
/** The part gets only the CPU time that the others leave, because their tests have timeouts. */
const inBackground = (part: Part): Part => ({ ...part, argv: ['nice', '-n', '19', ...part.argv] });

/**
 * What finds most defects soonest comes first. The third and the fourth row pair parts that compute with one that mostly waits. `day`
 * measures a cluster, so it runs alone.
 */
const STAGES: readonly (readonly Part[])[] = [
  [script('types', 'check:types'), script('check/lint', 'check:lint')],
  [
    project('unit'),
    // Each further worker would load all modules again.
    project('journals', '--maxWorkers=50%'),
    { name: 'images', argv: program('test/lab/hosts/build-images.ts') },
  ],
  [
    project('hosts', `--maxWorkers=${availableParallelism() + 2}`),
    project('browser'),
    inBackground(project('programs')),
  ],
  [project('timed'), inBackground(script('check/tree', 'check:tree'))],
  [project('day')],
];
const WITH_ENGINE = ['images', 'hosts', 'day'];

await runProgram(async ({ signal }) => {
  const parts = chosen(STAGES.flat(), parseArgs({ allowPositionals: true }).positionals);
  const stages = STAGES.map((stage) => stage.filter((part) => parts.includes(part)));
  const isChosen = (wanted: string): boolean => parts.some(({ name }) => name === wanted);
  // Programs are installed now, because apt-get cannot install for two parts at once.
  if (isChosen('browser')) await ensureChromium();
  if (isChosen('programs')) {
    await ensureProgram('shellcheck');
    await ensurePackages(['tinyproxy-bin']);
  }
  if (isChosen('hosts')) for (const name of ['docker-registry', 'curl']) await ensureProgram(name);
  // The other parts also run on a machine without Docker.
  const cleanUp = WITH_ENGINE.some(isChosen) ? removeLabsSince : () => Promise.resolve([]);
  return runStages(stages, { signal, print: console.log, stopsAtFailure: true, cleanUp });
});
