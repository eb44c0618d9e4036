// The parts undo/… of the night; by itself:
// npx tsx test/night/undo/main.ts [--only fault[,fault]] [--column name[,name] | --once] [--run id | --labs n] [--over docker|ssh|pods] [--json]
// Tests that every fault is undone however the harness ends: faults × {normal, exception in the body, SIGINT, SIGTERM, SIGKILL,
// SIGKILL + reboot of the host}, on a real lab. With --over ssh and --over pods it uses a cluster that holdfast did not build, and also
// tests a lost network; --way management reaches the hosts over a separate network instead of the cluster's own. With --once, each fault
// gets only the ending that endings.ts gives it. Prints a Markdown table;
// with --json the result, and the table on stderr. Exit code 1 when a cell is not clean or a fault has no row.
import { parseArgs } from 'node:util';
import { healLeftovers } from '../../../harness/run/healing/leftovers.ts';
import {
  asError,
  EXIT_CODES,
  explainError,
  HoldfastError,
  UsageError,
} from '../../../harness/util/errors.ts';
import { runInterruptibly } from '../../../harness/util/processes/interruptible.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { requireKnownName, unknownNameError } from '../../../harness/util/suggest.ts';
import { TerminalProgress } from '../../../harness/util/terminal-progress.ts';
import { formatDuration } from '../../../harness/util/text.ts';
import { SSH_WAYS, type SshWay } from '../../lab/hosts/ssh-lab.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { useOwnLabGroup } from '../../support/own-labs.ts';
import { UNDOABLE_FAULTS } from '../../support/undoable-faults.ts';
import { wholeNumber } from '../../support/whole-number.ts';
import { type Cell, tryCell } from './cell.ts';
import { type Column, columnNamed, columnsOver, TRANSPORTS, type Transport } from './columns.ts';
import { endingOf } from './endings.ts';
import { atPlaces, type Place } from './place.ts';
import { type LabState, steadyState } from './state.ts';
import { type Subject, SUBJECTS } from './subjects.ts';
import { nameOf, renderTable, type Row } from './table.ts';

const STEADY_TIMEOUT_MS = 150_000;

interface Request {
  /** Names of faults. */
  readonly faults: readonly string[];
  readonly rows: readonly Omit<Row, 'cells'>[];
  readonly columns: readonly Column[];
  /** Run id of the lab. */
  readonly run: string | undefined;
  readonly over: Transport;
  /** Only for SSH, and pods. */
  readonly way: SshWay;
  /** Number of labs that work on the rows in parallel. They mostly wait, so several fit on one machine. */
  readonly labs: number;
  readonly json: boolean;
}

interface Result {
  readonly startedAt: string;
  readonly columns: readonly Column[];
  readonly rows: readonly Row[];
  /** Faults without an entry in subjects.ts. */
  readonly withoutRow: readonly string[];
}

function requestFrom(argv: readonly string[]): Request {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      only: { type: 'string' },
      column: { type: 'string' },
      once: { type: 'boolean', default: false },
      run: { type: 'string' },
      labs: { type: 'string', default: '1' },
      over: { type: 'string', default: TRANSPORTS[0] },
      way: { type: 'string', default: SSH_WAYS[0] },
      json: { type: 'boolean', default: false },
    },
  });
  const known = UNDOABLE_FAULTS.map(({ name }) => name);
  const faults = values.only?.split(',').map((name) => name.trim()) ?? known;
  for (const name of faults) {
    if (!known.includes(name)) throw unknownNameError('fault', name, known);
  }
  const labs = wholeNumber('--labs', values.labs, 1);
  if (labs > 1 && values.run !== undefined)
    throw new UsageError('--run selects one lab and cannot be combined with --labs');
  const over = requireKnownName(TRANSPORTS, 'transport', values.over);
  if (over !== 'docker' && values.run !== undefined) {
    throw new UsageError(`--over ${over} creates its own cluster and cannot be combined with --run`);
  }
  // In the order of --only, so that the most important ones come first when time is short.
  const subjects = faults.flatMap((name) => SUBJECTS.filter(({ fault }) => fault === name));
  const rows = rowsOf(subjects, over, values);
  return {
    faults,
    labs,
    over,
    way: requireKnownName(SSH_WAYS, 'way of SSH', values.way),
    rows,
    columns: columnsOver(over).filter((column) => rows.some(({ columns }) => columns.includes(column))),
    run: values.run,
    json: values.json,
  };
}

function rowsOf(
  subjects: readonly Subject[],
  over: Transport,
  { column, once }: { readonly column?: string; readonly once: boolean },
): Request['rows'] {
  if (!once) {
    const all = columnsOver(over);
    const columns = column?.split(',').map((typed) => requireColumn(typed, all)) ?? all;
    return subjects.map((subject) => ({ subject, columns }));
  }
  if (column !== undefined)
    throw new UsageError('--once chooses the endings and cannot be combined with --column');
  return subjects.map((subject) => ({ subject, columns: [endingOf(subject)] }));
}

function requireColumn(typed: string, columns: readonly Column[]): Column {
  const column = columnNamed(typed, columns);
  if (column) return column;
  throw new UsageError(`unknown column "${typed}"; expected one of ${columns.join(', ')}`);
}

interface OpenRow extends Row {
  readonly cells: Partial<Record<Column, Cell>>;
}

/** Each lab takes the next open row. An interruption keeps the finished cells. */
async function fill(
  { rows: wanted }: Request,
  rows: Row[],
  places: readonly Place[],
  progress: TerminalProgress,
  signal: AbortSignal,
): Promise<void> {
  const left = wanted.map((row): OpenRow => ({ ...row, cells: {} }));
  rows.push(...left);
  await Promise.all(
    places.map(async (place) => {
      for (let row = left.shift(); row; row = left.shift()) {
        for (const column of row.columns) await fillCell(row, column, place, progress, signal);
      }
    }),
  );
}

async function fillCell(
  { subject, cells }: OpenRow,
  column: Column,
  place: Place,
  progress: TerminalProgress,
  signal: AbortSignal,
): Promise<void> {
  signal.throwIfAborted();
  const startedAt = performance.now();
  const cell = await tryOn(place, subject, column, signal);
  cells[column] = cell;
  const took = formatDuration(performance.now() - startedAt);
  const why = cell.problems.length === 0 ? '' : `: ${cell.problems.join('; ')}`;
  progress.note(`${nameOf(subject)} on ${subject.target}, ${column}: ${cell.state} (${took})${why}`);
  if (cell.state === 'dirty') await restoreLab(place, progress, signal);
}

/** If the cluster does not become steady before a fault, only this cell is skipped. */
async function tryOn(place: Place, subject: Subject, column: Column, signal: AbortSignal): Promise<Cell> {
  let before: LabState;
  try {
    before = await steadyState(place.lab, STEADY_TIMEOUT_MS, signal);
  } catch (thrown) {
    signal.throwIfAborted();
    await place.renew();
    return {
      state: 'not tried',
      problems: [`the lab was not steady before the fault: ${asError(thrown).message}`],
    };
  }
  const name = `${nameOf(subject)} ${subject.target} ${column}`.replaceAll(/\W+/g, '-');
  const folder = keptFolder(`undo/${place.lab.descriptor.runId}/${name}`);
  const cell = await tryCell({ subject, column, place, before, folder, signal });
  return cell.state === 'dirty' ? { ...cell, problems: [...cell.problems, `see ${folder}`] } : cell;
}

/** Restores the lab, so that a failure does not affect the next cell. */
async function restoreLab(place: Place, progress: TerminalProgress, signal: AbortSignal): Promise<void> {
  const { problems } = await healLeftovers({ testbed: place.reached.lab, progress: silentProgress });
  for (const problem of problems) progress.note(`not healed: ${problem}`);
  try {
    await steadyState(place.lab, STEADY_TIMEOUT_MS, signal);
  } catch (thrown) {
    signal.throwIfAborted();
    progress.note(`a new cluster is needed: ${explainError(thrown)}`);
    await place.renew();
  }
}

function print({ columns, rows, withoutRow, ...rest }: Result, json: boolean): void {
  const missing = withoutRow.map(
    (fault) => `- ${fault} has no row: test/night/undo/subjects.ts names no target for it\n`,
  );
  const text = `${renderTable(columns, rows)}\n${missing.length === 0 ? '' : `\n${missing.join('')}`}`;
  (json ? process.stderr : process.stdout).write(text);
  if (json) process.stdout.write(`${JSON.stringify({ ...rest, columns, rows, withoutRow }, null, 2)}\n`);
}

function isClean({ rows, withoutRow }: Result): boolean {
  const states = rows.flatMap(({ columns, cells }) =>
    columns.map((column) => cells[column]?.state ?? 'not tried'),
  );
  return withoutRow.length === 0 && states.every((state) => state === 'clean' || state === 'unavailable');
}

async function main(): Promise<number> {
  const progress = new TerminalProgress({ plain: true });
  try {
    const request = requestFrom(process.argv.slice(2));
    const rows: Row[] = [];
    const withoutRow = request.faults.filter((name) => !SUBJECTS.some(({ fault }) => fault === name));
    const result = { startedAt: new Date().toISOString(), columns: request.columns, rows, withoutRow };
    const { over, run } = request;
    if (run === undefined) useOwnLabGroup();
    const where = { run, way: over === 'docker' ? undefined : request.way, usesPods: over === 'pods' };
    try {
      await runInterruptibly(progress, (signal) =>
        atPlaces(request.labs, { ...where, progress, signal }, (places) =>
          fill(request, rows, places, progress, signal),
        ),
      );
    } finally {
      print(result, request.json);
    }
    const states = rows.flatMap(({ cells }) => Object.values(cells).map(({ state }) => state));
    const totals = [...Map.groupBy(states, (state) => state)].map(([state, all]) => `${all.length} ${state}`);
    if (!request.json) console.log(totals.join(', '));
    return isClean(result) ? EXIT_CODES.pass : EXIT_CODES.fail;
  } catch (thrown) {
    progress.note(explainError(thrown));
    return thrown instanceof HoldfastError ? thrown.exitCode : EXIT_CODES.inconclusive;
  }
}

process.exitCode = await main();
// Open handles must not keep the process running.
await new Promise<void>((resolve) => process.stdout.write('', () => resolve()));
process.exit();
