// A part of the tests is a command. Its output is shown with its name, and kept in reports/tests/<name>.log.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { stripVTControlCharacters } from 'node:util';
import { EnvironmentError, explainError } from '../../harness/util/errors.ts';
import { ensurePackages } from '../support/debian-packages.ts';
import { TEST_REPORTS } from '../support/kept-folder.ts';
import { ROOT } from '../support/manual.ts';

export interface Part {
  /** Parts named `undo/lab` and `undo/ssh` can be chosen together as `undo`. */
  readonly name: string;
  readonly argv: readonly string[];
  /** Packages of Debian to install first. Where that is impossible, the part cannot run. */
  readonly packages?: readonly string[];
  /** Why the part cannot run on this machine, if it cannot. */
  readonly whyNot?: () => string | undefined;
}

export interface Outcome {
  readonly name: string;
  readonly state: 'passed' | 'failed' | 'cannot run';
  readonly durationMs: number;
  /** The totals of a part, or the reason why it cannot run. */
  readonly detail: string;
}

/** @param words names of files, and further flags of vitest */
export function vitest(projects: string | readonly string[], ...words: readonly string[]): readonly string[] {
  const flags = [projects].flat().flatMap((project) => ['--project', project]);
  return [process.execPath, 'node_modules/vitest/vitest.mjs', 'run', ...flags, ...words];
}

export function program(file: string, ...words: readonly string[]): readonly string[] {
  return [process.execPath, '--import', 'tsx', file, ...words];
}

export function logOf(name: string, folder = TEST_REPORTS): string {
  return join(folder, `${name.replaceAll('/', '-')}.log`);
}

export interface PartOptions {
  readonly signal: AbortSignal;
  readonly print: (line: string) => void;
  /** For the logs. */
  readonly folder?: string;
}

export async function runPart(part: Part, options: PartOptions): Promise<Outcome> {
  const startedMs = performance.now();
  const reason = part.whyNot?.() ?? (await missingPackages(part));
  const ended = reason === undefined ? await runCommand(part, options) : undefined;
  const { state = 'cannot run', detail = reason ?? '' } = ended ?? {};
  return { name: part.name, state, detail, durationMs: performance.now() - startedMs };
}

async function missingPackages({ packages = [] }: Part): Promise<string | undefined> {
  try {
    await ensurePackages(packages);
    return undefined;
  } catch (thrown) {
    // An installation that was tried and failed must not let the night pass without the part.
    if (thrown instanceof EnvironmentError && thrown.cause === undefined) return explainError(thrown);
    throw thrown;
  }
}

async function runCommand(
  { name, argv: [command = '', ...words] }: Part,
  { signal, print, folder }: PartOptions,
): Promise<Pick<Outcome, 'state' | 'detail'>> {
  const log = logOf(name, folder);
  mkdirSync(dirname(log), { recursive: true });
  writeFileSync(log, '');
  const child = spawn(command, words, { cwd: ROOT, stdio: ['ignore', 'pipe', 'pipe'] });
  const stop = (): void => void child.kill('SIGTERM');
  signal.addEventListener('abort', stop);
  const said = { last: '', totals: '' };
  for (const input of [child.stdout, child.stderr]) {
    createInterface({ input }).on('line', (line) => {
      const text = stripVTControlCharacters(line);
      appendFileSync(log, `${text}\n`);
      print(`[${name}] ${line}`);
      if (input === child.stdout && text.trim() !== '') said.last = text.trim();
      said.totals = /^ +Tests +(\d.*)$/.exec(text)?.[1] ?? said.totals;
    });
  }
  const [exitCode] = (await once(child, 'close')) as [number | null];
  signal.removeEventListener('abort', stop);
  // vitest succeeds if a filter matches no test, as after a test was renamed.
  const ranNothing = /^\d+ skipped/.test(said.totals);
  return { state: exitCode === 0 && !ranNothing ? 'passed' : 'failed', detail: said.totals || said.last };
}
