// npm run bench:short-job [-- --against f8a40530] [-- --commit check-skips-haproxy]
// Measures the short job of examples/ansible beside that of an earlier commit, by default the last that waited for no heartbeats. With
// --commit, it also measures that bad commit. Images are built beforehand, and each job builds its lab.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { RunResultFile } from '../harness/judge/result/result.ts';
import { profileFromFlags } from '../harness/run/labs/choose-profile.ts';
import { chooseHostPrograms } from '../harness/run/labs/choose-programs.ts';
import { prepareImages, withDockerEngine } from '../harness/run/labs/prepare-images.ts';
import { runInterruptibly } from '../harness/util/processes/interruptible.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { checkOut as checkOutExample, SHORT_JOB_OF_EXAMPLE } from '../test/night/commits/repository.ts';
import { checkOut, holdfast, KUBERNETES, RELEASE_FLAGS, ROOT } from './checkouts.ts';

interface Job {
  readonly checkout: string;
  readonly example: string;
  readonly exitCode: number;
}

interface Seconds {
  readonly job: number;
  readonly scenarios: number;
}

const { values } = parseArgs({
  options: {
    against: { type: 'string', default: 'f8a40530' },
    commit: { type: 'string' },
  },
});
const progress = new TerminalProgress({ plain: true });
const folder = await mkdtemp(join(tmpdir(), 'holdfast-short-job-'));

async function secondsOf({ checkout, example, exitCode }: Job, signal: AbortSignal): Promise<Seconds> {
  process.chdir(example);
  const startedMs = performance.now();
  const words = [
    'run',
    ...SHORT_JOB_OF_EXAMPLE,
    '--topology',
    'lab.yaml',
    '--fresh',
    '--json',
    ...RELEASE_FLAGS,
  ];
  const output = await holdfast(checkout, words, {
    signal,
    onLine: console.error,
    acceptExitCodes: [exitCode],
  });
  const { scenarios } = JSON.parse(output) as RunResultFile;
  return {
    job: (performance.now() - startedMs) / 1000,
    scenarios: scenarios.reduce((sum, one) => sum + (one.finishedAtMs ?? NaN) - one.startedAtMs, 0) / 1000,
  };
}

async function buildImages(earlier: string, signal: AbortSignal): Promise<void> {
  const { profile } = await chooseHostPrograms(await profileFromFlags({ kubernetes: KUBERNETES }), {});
  await prepareImages(profile, (title, work) => progress.phase(title, work), signal, {
    host: 'machine-image',
  });
  await holdfast(earlier, ['images', 'build', ...RELEASE_FLAGS], { signal });
}

async function measure(signal: AbortSignal): Promise<void> {
  const [earlier, good, bad] = [join(folder, 'earlier'), join(folder, 'good'), join(folder, 'bad')];
  await checkOut(values.against, earlier);
  await buildImages(earlier, signal);
  checkOutExample(good);
  const before = await secondsOf(
    { checkout: earlier, example: join(earlier, 'examples/ansible'), exitCode: 0 },
    signal,
  );
  const green = await secondsOf({ checkout: ROOT, example: good, exitCode: 0 }, signal);
  const compare = (one: number, other: number): string =>
    `${one.toFixed(0)} s and ${other.toFixed(0)} s; ratio ${(one / other).toFixed(2)}`;
  console.log(`the scenarios, now and at ${values.against}: ${compare(green.scenarios, before.scenarios)}`);
  console.log(`the whole job: ${compare(green.job, before.job)}`);
  if (values.commit === undefined) return;
  checkOutExample(bad, values.commit);
  const red = await secondsOf({ checkout: ROOT, example: bad, exitCode: 1 }, signal);
  console.log(`red with ${values.commit}, and green: ${compare(red.job, green.job)}`);
}

await runInterruptibly(progress, (signal) =>
  withDockerEngine(() => measure(signal)).finally(() => rm(folder, { recursive: true, force: true })),
);
process.exit();
