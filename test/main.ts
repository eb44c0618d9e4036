// npm test [-- part…]: what every change must pass. test/night has the rest.
import { parseArgs } from 'node:util';
import { ensureChromium } from './browser/chromium.ts';
import { removeLabsSince } from './runner/leftovers.ts';
import { type Part, vitest } from './runner/part.ts';
import { chosen, runStages } from './runner/stages.ts';
import { ensureProgram } from './support/debian-packages.ts';
import { runProgram } from './support/program.ts';

const project = (name: string): Part => ({ name, argv: vitest(name) });

/** What finds most defects soonest comes first. The last two depend on real time, and run alone. */
const STAGES: readonly (readonly Part[])[] = [
  [project('unit'), { name: 'check', argv: ['npm', 'run', '--silent', 'check'] }],
  [project('hosts'), project('browser')],
  [project('timed')],
  [project('day')],
];

await runProgram(async ({ signal }) => {
  const parts = chosen(STAGES.flat(), parseArgs({ allowPositionals: true }).positionals);
  const stages = STAGES.map((stage) => stage.filter((part) => parts.includes(part)));
  // Now, because apt-get cannot install for two parts at once.
  await ensureProgram('shellcheck');
  await ensureChromium();
  return runStages(stages, { signal, print: console.log, stopsAtFailure: true, cleanUp: removeLabsSince });
});
