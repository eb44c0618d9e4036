// Ends work on Ctrl-C, SIGTERM, and when the terminal is closed.
import { fstatSync, readFileSync, statSync } from 'node:fs';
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
  // Asked now, because the parent may be gone by then.
  const onHangUp = isUnderNohup() ? () => undefined : () => onSignal('SIGTERM');
  process.on('SIGHUP', onHangUp);
  process.on('SIGINT', onSignal);
  process.on('SIGTERM', onSignal);
  try {
    return await work(controller.signal);
  } finally {
    process.off('SIGHUP', onHangUp);
    process.off('SIGINT', onSignal);
    process.off('SIGTERM', onSignal);
  }
}

/** Node.js resets ignored signals at its start, so only traces show it: the shell's variable, the output file, or a script as the parent. */
export function isUnderNohup(): boolean {
  if (/(^|\/)nohup$/.test(process.env['_'] ?? '')) return true;
  try {
    if (statSync('nohup.out', { throwIfNoEntry: false })?.ino === fstatSync(1).ino) return true;
    return (
      process.platform === 'linux' &&
      /^SigIgn:.*[13579bdf]$/m.test(readFileSync(`/proc/${process.ppid}/status`, 'utf8'))
    );
  } catch {
    return false;
  }
}
