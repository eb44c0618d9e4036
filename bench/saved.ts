// npm run bench:saved [-- --topology path/lab.yaml]
// Measures the time from `holdfast run` to the first fault, on a new lab and on its saved disks. The default is examples/ansible.
import { randomUUID } from 'node:crypto';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { stateDirectory } from '../harness/hosts/state-directory.ts';
import { runResultSchema } from '../harness/judge/result/result.ts';
import { runInterruptibly } from '../harness/util/processes/interruptible.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { endOf, startHoldfast } from '../test/support/holdfast-command.ts';
import { ROOT } from './checkouts.ts';

const { values } = parseArgs({
  options: { topology: { type: 'string', default: join(ROOT, 'examples/ansible/lab.yaml') } },
});
const folder = await mkdtemp(join(tmpdir(), 'holdfast-saved-'));
const [copy, reports] = [join(folder, 'repository'), join(folder, 'reports')];

interface Timed {
  readonly seconds: number;
  readonly steps: readonly { readonly name: string; readonly ms: number }[];
}

async function timeUntil(words: string, signal: AbortSignal): Promise<Timed> {
  const startedMs = performance.now();
  const topology = join(copy, basename(values.topology));
  const run = startHoldfast(
    stateDirectory(),
    'run',
    'kill-apiserver',
    '--topology',
    topology,
    '--reports',
    reports,
  );
  run.child.stderr?.pipe(process.stderr);
  const ended = endOf(run, signal);
  await run.said(words);
  const seconds = (performance.now() - startedMs) / 1000;
  run.child.kill('SIGINT');
  await ended;
  const result = runResultSchema.parse(JSON.parse(readFileSync(join(reports, 'latest/result.json'), 'utf8')));
  return { seconds, steps: result.provision.steps };
}

const secondsOf = ({ steps }: Timed, pattern: RegExp): number =>
  steps.reduce((sum, { name, ms }) => sum + (pattern.test(name) ? ms / 1000 : 0), 0);

async function measure(signal: AbortSignal): Promise<void> {
  cpSync(dirname(values.topology), copy, { recursive: true, verbatimSymlinks: true });
  // No lab has been saved with this file.
  writeFileSync(join(copy, 'benchmark.txt'), randomUUID());
  // Neither run may include the build of the hosts' images.
  await timeUntil('cluster …', signal);
  const built = await timeUntil(' fault: ', signal);
  const booted = await timeUntil(' fault: ', signal);
  if (secondsOf(booted, /provision\[/) > 0) throw new Error('the second run has built the lab again');
  // A run that saves nothing checks the files too.
  const savingS = secondsOf(built, /disks saved/) - secondsOf(built, /files checked/);
  const builtS = built.seconds - savingS;
  console.log(
    `new lab: ${builtS.toFixed(0)} s; installer: ${secondsOf(built, /provision\[/).toFixed(0)} s; saving adds ${savingS.toFixed(0)} s`,
  );
  console.log(`saved lab: ${booted.seconds.toFixed(0)} s; ratio ${(booted.seconds / builtS).toFixed(2)}`);
  for (const { name, ms } of booted.steps)
    if (ms >= 500) console.log(`  ${name}: ${(ms / 1000).toFixed(1)} s`);
}

await runInterruptibly(new TerminalProgress({ plain: true }), (signal) =>
  measure(signal).finally(() => rm(folder, { recursive: true, force: true })),
);
process.exit();
