// Aborts work gracefully on Ctrl-C, on SIGTERM, and when the terminal is closed.
import { fstatSync, readFileSync, statSync } from 'node:fs';
import { InterruptedError } from '../errors.ts';

/**
 * Runs `work` with an abort signal that fires on SIGINT or SIGTERM, so that the work can heal and clean up. A second signal does not force
 * an exit.
 * @param ending a phrase that tells the user what the work does after the signal
 */
export async function runInterruptibly<T>(
  progress: { note(text: string): void },
  work: (signal: AbortSignal) => Promise<T>,
  ending = 'healing and cleaning up',
): Promise<T> {
  const controller = new AbortController();
  const onSignal = (signal: 'SIGINT' | 'SIGTERM'): void => {
    progress.note(controller.signal.aborted ? `still ${ending}` : `${signal}: ${ending}`);
    controller.abort(new InterruptedError(signal));
  };
  // Check for nohup now, because the parent process may be gone when SIGHUP arrives.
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

/**
 * Whether holdfast was started with nohup. Node.js resets ignored signals at startup, so the function looks for indirect signs: the shell's
 * variable `_`, output to nohup.out, or a parent that ignores SIGHUP.
 */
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
