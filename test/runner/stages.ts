// Runs parts of the tests in stages, and ends with their table.
import { appendFileSync } from 'node:fs';
import { EXIT_CODES } from '../../harness/util/errors.ts';
import { unknownNameError } from '../../harness/util/suggest.ts';
import { formatDuration, markdownTable } from '../../harness/util/text.ts';
import { logOf, type Outcome, type Part, type PartOptions, runPart } from './part.ts';

export interface StageOptions extends PartOptions {
  /** Leaves out the stages after one that has failed. */
  readonly stopsAtFailure: boolean;
  /** Parts that may be unable to run. Any other that cannot run makes the exit code 4. */
  readonly maySkip?: readonly Part[];
  /** GitHub's summary of the job, which gets the table. Each skipped part then becomes a warning too. */
  readonly summaryFile?: string | undefined;
  /** Called before each stage, with the outcomes so far. What it creates does not count as left behind. */
  readonly prepare?: (outcomes: readonly Outcome[]) => Promise<void>;
  /** @returns what a stage that began then had left behind */
  readonly cleanUp: (start: Date) => Promise<readonly string[]>;
}

/** @param names of parts, or of the beginning up to a slash; none: all. @throws UsageError for an unknown one */
export function chosen<P extends Part>(parts: readonly P[], names: readonly string[]): readonly P[] {
  const namesOf = ({ name }: Part): readonly string[] => [name, name.replace(/\/.*/, '')];
  const known = [...new Set(parts.flatMap(namesOf))];
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw unknownNameError('part', unknown, known);
  return parts.filter((part) => names.length === 0 || namesOf(part).some((name) => names.includes(name)));
}

/** The parts of a stage run at the same time. @returns the exit code */
export async function runStages(
  stages: readonly (readonly Part[])[],
  options: StageOptions,
): Promise<number> {
  const { signal, stopsAtFailure, maySkip = [] } = options;
  const startedMs = performance.now();
  const outcomes: Outcome[] = [];
  const hasFailed = (): boolean => outcomes.some(({ state }) => state === 'failed');
  try {
    for (const stage of stages.filter((parts) => parts.length > 0)) {
      if (signal.aborted || (stopsAtFailure && hasFailed())) break;
      await options.prepare?.(outcomes);
      signal.throwIfAborted();
      outcomes.push(...(await runStage(stage, options)));
    }
  } finally {
    show(tableOf(stages.flat(), outcomes, options.folder, performance.now() - startedMs), outcomes, options);
  }
  signal.throwIfAborted();
  if (hasFailed()) return EXIT_CODES.fail;
  const skipped = outcomes.filter(({ state }) => state === 'cannot run');
  const isAllowed = skipped.every(({ name }) => maySkip.some((part) => part.name === name));
  return isAllowed && skipped.length < outcomes.length ? EXIT_CODES.pass : EXIT_CODES.environment;
}

function show(table: string, outcomes: readonly Outcome[], { print, summaryFile }: StageOptions): void {
  if (summaryFile !== undefined) {
    appendFileSync(summaryFile, `${table}\n`);
    for (const { name, detail } of outcomes.filter(({ state }) => state === 'cannot run'))
      print(`::warning::${name} was skipped: ${detail.replaceAll('\n', ' ')}`);
  }
  print(`\n${table}`);
}

async function runStage(parts: readonly Part[], options: StageOptions): Promise<readonly Outcome[]> {
  const start = new Date();
  const outcomes = await Promise.all(parts.map((part) => runPart(part, options)));
  const left = await options.cleanUp(start);
  if (left.length === 0) return outcomes;
  return outcomes.map((one) => ({ ...one, state: 'failed', detail: `left behind: ${left.join(', ')}` }));
}

function tableOf(
  parts: readonly Part[],
  outcomes: readonly Outcome[],
  folder: string | undefined,
  totalMs: number,
): string {
  const rows = parts.map(({ name }) => {
    const {
      state = 'not started',
      durationMs,
      detail = '',
    } = outcomes.find((one) => one.name === name) ?? {};
    return [
      name,
      state,
      durationMs === undefined ? '' : formatDuration(durationMs),
      detail.replaceAll('\n', ' '),
    ];
  });
  const namesThat = (state: Outcome['state']): readonly string[] =>
    outcomes.flatMap((one) => (one.state === state ? one.name : []));
  const [passed, failed] = [namesThat('passed'), namesThat('failed')];
  const ran = [...passed, ...failed];
  const skipped = parts.flatMap(({ name }) => (ran.includes(name) ? [] : name));
  const totals = [
    `${passed.length} passed`,
    `${failed.length} failed`,
    `${skipped.length} skipped${skipped.length > 0 ? ` (${skipped.join(', ')})` : ''}`,
  ];
  return [
    markdownTable(['part', 'result', 'time', 'details'], rows),
    '',
    ...failed.map((name) => `output of ${name}: ${logOf(name, folder)}`),
    `parts: ${totals.join(', ')}; ${formatDuration(totalMs)} in all`,
  ].join('\n');
}
