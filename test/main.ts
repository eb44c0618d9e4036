// npm test [-- part…]: what every change must pass. test/night has the rest.
import { parseArgs } from 'node:util';
import { removeLabsSince } from './runner/leftovers.ts';
import { type Part, vitest } from './runner/part.ts';
import { chosen, runStages } from './runner/stages.ts';
import { runProgram } from './support/program.ts';

const project = (name: string): Part => ({ name, argv: vitest(name) });

/** What finds most defects soonest comes first. The last two depend on real time, and run alone. */
const STAGES: readonly (readonly Part[])[] = [
  [project('unit'), project('browser')],
  // Tests on hosts mostly wait, and the checks use the CPU time that is left.
  [project('hosts'), { name: 'check', argv: ['nice', '-n', '19', 'npm', 'run', '--silent', 'check'] }],
  [project('timed')],
  [project('day')],
];

await runProgram(({ signal }) => {
  const parts = chosen(STAGES.flat(), parseArgs({ allowPositionals: true }).positionals);
  const stages = STAGES.map((stage) => stage.filter((part) => parts.includes(part)));
  return runStages(stages, { signal, print: console.log, stopsAtFailure: true, cleanUp: removeLabsSince });
});
