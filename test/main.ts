// npm test [-- part…]: what every change must pass. test/night has the rest.
import { parseArgs } from 'node:util';
import { ensureChromium } from './browser/chromium.ts';
import { removeLabsSince } from './runner/leftovers.ts';
import { type Part, program, vitest } from './runner/part.ts';
import { chosen, runStages } from './runner/stages.ts';
import { ensurePackages, ensureProgram } from './support/debian-packages.ts';
import { runProgram } from './support/program.ts';

const project = (name: string): Part => ({ name, argv: vitest(name) });

/**
 * What finds most defects soonest comes first. Each of the first two rows pairs a part that computes with one that mostly waits. The last
 * two depend on real time, and run alone.
 */
const STAGES: readonly (readonly Part[])[] = [
  [project('unit'), { name: 'images', argv: program('test/hosts/build-images.ts') }],
  [
    project('hosts'),
    project('browser'),
    // Takes only the CPU time that the others leave, because commands on hosts have timeouts.
    { name: 'check', argv: ['nice', '-n', '19', 'npm', 'run', '--silent', 'check'] },
  ],
  [project('timed')],
  [project('day')],
];

await runProgram(async ({ signal }) => {
  const parts = chosen(STAGES.flat(), parseArgs({ allowPositionals: true }).positionals);
  const stages = STAGES.map((stage) => stage.filter((part) => parts.includes(part)));
  // Now, because apt-get cannot install for two parts at once.
  await ensureProgram('shellcheck');
  await ensureChromium();
  if (parts.some(({ name }) => name === 'unit')) await ensurePackages(['tinyproxy-bin']);
  return runStages(stages, { signal, print: console.log, stopsAtFailure: true, cleanUp: removeLabsSince });
});
