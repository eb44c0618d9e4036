// Provides the Docker Engine and a bundle for the tests of profile v1.4.5: the one in HOLDFAST_BUNDLE, or the stand-in.
import { ensureEngine, releaseEngine } from '../../../harness/lab/providers/engine/engine.ts';
import { TerminalProgress } from '../../../harness/util/terminal-progress.ts';
import { standInBundle } from './stand-in-bundle.ts';

/** @returns the teardown */
export default async function setup(): Promise<() => Promise<unknown>> {
  const progress = new TerminalProgress({ plain: true });
  await progress.phase('engine', (listener) =>
    ensureEngine({ progress: listener, signal: new AbortController().signal }),
  );
  process.env.HOLDFAST_BUNDLE ||= await standInBundle((title, work) => progress.phase(title, work));
  return releaseEngine;
}
