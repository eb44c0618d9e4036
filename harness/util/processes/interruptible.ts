// Ends work on Ctrl-C and SIGTERM.
import { InterruptedError } from '../errors.ts';

/**
 * Turns SIGINT and SIGTERM into an abort, after which the work heals and cleans up. A second signal has no effect.
 * @param ending what the work does then
 */
export async function interruptible<T>(
  progress: { note(text: string): void },
  work: (signal: AbortSignal) => Promise<T>,
  ending = 'healing and cleaning up',
): Promise<T> {
  const controller = new AbortController();
  const onSignal = (signal: 'SIGINT' | 'SIGTERM'): void => {
    progress.note(controller.signal.aborted ? `still ${ending}` : `${signal}: ${ending}`);
    controller.abort(new InterruptedError(signal));
  };
  process.on('SIGINT', onSignal);
  process.on('SIGTERM', onSignal);
  try {
    return await work(controller.signal);
  } finally {
    process.off('SIGINT', onSignal);
    process.off('SIGTERM', onSignal);
  }
}
