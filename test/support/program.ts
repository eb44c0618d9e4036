// The frame of the programs that test holdfast: their own labs, progress, signals, one error, and the exit code.
import { EXIT_CODES, explainError, HoldfastError } from '../../harness/util/errors.ts';
import { runInterruptibly } from '../../harness/util/processes/interruptible.ts';
import { TerminalProgress } from '../../harness/util/terminal-progress.ts';
import { useOwnLabGroup } from './own-labs.ts';

export interface ProgramContext {
  readonly note: (text: string) => void;
  readonly signal: AbortSignal;
}

/** Ends the process. @param work returns the exit code */
export async function runProgram(work: (context: ProgramContext) => Promise<number>): Promise<never> {
  useOwnLabGroup();
  const progress = new TerminalProgress({ plain: true });
  const note = (text: string): void => progress.note(text);
  const exitCode = await runInterruptibly(progress, (signal) => work({ note, signal })).catch(
    (thrown: unknown) => {
      note(explainError(thrown));
      if (thrown instanceof HoldfastError) return thrown.exitCode;
      const isUsage = (thrown as NodeJS.ErrnoException).code?.startsWith('ERR_PARSE_ARGS') === true;
      return isUsage ? EXIT_CODES.usage : EXIT_CODES.inconclusive;
    },
  );
  // Open handles must not keep the process running.
  await new Promise((resolve) => process.stdout.write('', resolve));
  process.exit(exitCode);
}
