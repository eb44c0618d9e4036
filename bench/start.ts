// npm run bench:start -- --against bbba80b7
// Measures `npm start` on a machine without any image or download, for an earlier commit and then for this checkout. Each gets a Docker Engine
// with an empty disk, so this needs root, and no other engine may be running.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { startDockerd, stopDockerd } from '../harness/lab/providers/engine/engine-daemon.ts';
import { findEngine } from '../harness/lab/providers/engine/engine.ts';
import { EnvironmentError } from '../harness/util/errors.ts';
import { runInterruptibly } from '../harness/util/processes/interruptible.ts';
import { TerminalProgress } from '../harness/util/terminal-progress.ts';
import { checkOut, holdfast, RELEASE_FLAGS, ROOT } from './checkouts.ts';

const { values } = parseArgs({ options: { against: { type: 'string', default: 'bbba80b7' } } });
const folder = await mkdtemp(join(tmpdir(), 'holdfast-start-'));

async function secondsOfStart(checkout: string, signal: AbortSignal): Promise<number> {
  // Installs the npm packages and compiles the sources, which does not count.
  await holdfast(checkout, ['--version'], { signal });
  const own = await mkdtemp(join(folder, 'machine-'));
  const daemonArguments = ['--data-root', join(own, 'docker')];
  const engine = { stateDirectory: own, find: findEngine, commandPrefix: [], daemonArguments };
  const env = { HOLDFAST_STATE_DIR: join(own, 'state') };
  await startDockerd(engine, signal);
  try {
    const startedMs = performance.now();
    const words = ['run', ...RELEASE_FLAGS, '--retries', '0', '--reports', join(own, 'reports')];
    await holdfast(checkout, words, { signal, env, onLine: console.error, acceptExitCodes: [0, 2] });
    return (performance.now() - startedMs) / 1000;
  } finally {
    await holdfast(checkout, ['down', '--all', '--force'], { env }).finally(() => stopDockerd(engine));
  }
}

async function measure(signal: AbortSignal): Promise<void> {
  if (await findEngine()) throw new EnvironmentError('a Docker Engine is running', { hint: 'stop it first' });
  await checkOut(values.against, join(folder, 'earlier'));
  const then = await secondsOfStart(join(folder, 'earlier'), signal);
  const now = await secondsOfStart(ROOT, signal);
  console.log(
    `${now.toFixed(0)} s, at ${values.against} ${then.toFixed(0)} s; ratio ${(now / then).toFixed(2)}`,
  );
}

await runInterruptibly(new TerminalProgress({ plain: true }), (signal) =>
  measure(signal).finally(() => rm(folder, { recursive: true, force: true })),
);
process.exit();
