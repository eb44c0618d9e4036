// npm run bench:short-job [-- --commit check-skips-haproxy] [-- --against 71652317]
// Measures the short job of examples/ansible: unchanged, with a bad commit, and as it was when the example rendered its files, which needs
// Ansible on this machine. Images are built beforehand, and each job builds its lab.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { runLocal } from '../harness/hosts/local.ts';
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
  readonly before?: readonly string[];
}

const { values } = parseArgs({
  options: {
    against: { type: 'string', default: '71652317' },
    commit: { type: 'string', default: 'check-skips-haproxy' },
  },
});
const progress = new TerminalProgress({ plain: true });
const folder = await mkdtemp(join(tmpdir(), 'holdfast-short-job-'));

async function secondsOf({ checkout, example, exitCode, before }: Job, signal: AbortSignal): Promise<number> {
  process.chdir(example);
  const options = { signal, onLine: console.error };
  const startedMs = performance.now();
  if (before) await runLocal(before, options);
  const words = ['run', ...SHORT_JOB_OF_EXAMPLE, '--topology', 'lab.yaml', ...RELEASE_FLAGS];
  await holdfast(checkout, words, { ...options, acceptExitCodes: [exitCode] });
  return (performance.now() - startedMs) / 1000;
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
  checkOutExample(bad, values.commit);
  const example = join(earlier, 'examples/ansible');
  const before = ['ansible-playbook', 'render.yml'];
  const rendered = await secondsOf({ checkout: earlier, example, exitCode: 0, before }, signal);
  const green = await secondsOf({ checkout: ROOT, example: good, exitCode: 0 }, signal);
  const red = await secondsOf({ checkout: ROOT, example: bad, exitCode: 1 }, signal);
  const compare = (one: number, other: number): string =>
    `${one.toFixed(0)} s and ${other.toFixed(0)} s; ratio ${(one / other).toFixed(2)}`;
  console.log(`with the playbook, and with rendering at ${values.against}: ${compare(green, rendered)}`);
  console.log(`red with ${values.commit}, and green: ${compare(red, green)}`);
}

await runInterruptibly(progress, (signal) =>
  withDockerEngine(() => measure(signal)).finally(() => rm(folder, { recursive: true, force: true })),
);
process.exit();
