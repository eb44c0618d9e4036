// Entry point of the holdfast command: runs one command line and turns errors into exit codes.
import { inspect } from 'node:util';
import { type Command, CommanderError } from 'commander';
import { stripControlCharacters } from '../util/escape.ts';
import {
  EXIT_CODES,
  type ExitCode,
  explainError,
  HoldfastError,
  UsageError,
  withFullDiskFirst,
} from '../util/errors.ts';
import { makeProgram } from './program.ts';
import { resolveDocPaths } from './terminal/manual.ts';
import { waitUntilFlushed, tolerateClosedPipe } from './terminal/streams.ts';

/** Prints the error and returns its exit code (docs/cli.md). */
function reportFatalError(given: unknown): ExitCode {
  const thrown = withFullDiskFirst(given);
  // commander has already printed the error message.
  if (thrown instanceof CommanderError) return thrown.exitCode === 0 ? EXIT_CODES.pass : EXIT_CODES.usage;
  const known = holdfastErrorsInChain(thrown);
  const hint = known.length > 0 ? '' : '\n→ unexpected error; set HOLDFAST_DEBUG=1 for a stack trace';
  const text =
    process.env.HOLDFAST_DEBUG === '1'
      ? inspect(thrown)
      : stripControlCharacters(resolveDocPaths(`${explainError(thrown)}${hint}`));
  process.stderr.write(`${text}\n`);
  // A general error such as "the cluster did not come up" takes the exit code of its specific cause.
  const exact = known.find(({ exitCode }) => exitCode !== EXIT_CODES.inconclusive);
  return exact?.exitCode ?? EXIT_CODES.inconclusive;
}

/** Adds the corrected command line to a usage error, if there is a likely one. */
async function withCorrection(thrown: unknown, program: Command): Promise<unknown> {
  const [, , name, ...words] = process.argv;
  const command = program.commands.find((one) => one.name() === name);
  const isUsage = thrown instanceof CommanderError ? thrown.exitCode !== 0 : thrown instanceof UsageError;
  if (!command || !isUsage) return thrown;
  const { correctCommandLine } = await import('./corrections/correct.ts');
  // A failed search for a hint must not hide the error itself.
  const hint = await correctCommandLine(command, words, thrown).catch(() => undefined);
  if (hint === undefined) return thrown;
  if (thrown instanceof UsageError) return new UsageError(thrown.shortMessage ?? thrown.message, { hint });
  process.stderr.write(`→ ${stripControlCharacters(hint)}\n`);
  return thrown;
}

/** Returns every HoldfastError in the error's chain of causes. */
function holdfastErrorsInChain(thrown: unknown): HoldfastError[] {
  if (!(thrown instanceof Error)) return [];
  return [...(thrown instanceof HoldfastError ? [thrown] : []), ...holdfastErrorsInChain(thrown.cause)];
}

/** Ends the process once all output has been read. */
async function flushAndExit(exitCode: number): Promise<void> {
  await Promise.all([waitUntilFlushed(process.stdout), waitUntilFlushed(process.stderr)]);
  process.exit(exitCode);
}

tolerateClosedPipe(process.stdout);
tolerateClosedPipe(process.stderr);
// Handle uncaught errors here, because Node.js would exit with code 1, which is reserved for a failed verdict.
process.on('uncaughtException', (error) => void flushAndExit(reportFatalError(error)));

try {
  const program = await makeProgram(process.argv);
  await program.parseAsync(process.argv).catch(async (thrown: unknown) => {
    throw await withCorrection(thrown, program);
  });
  // Commands set process.exitCode; process.exit(undefined) would reset it to 0.
  await flushAndExit(Number(process.exitCode ?? EXIT_CODES.pass));
} catch (thrown) {
  await flushAndExit(reportFatalError(thrown));
}
