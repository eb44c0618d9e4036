// The journal file of a run: writing events, reading them back, and following the file while it grows. One event per line.
import { closeSync, existsSync, fstatSync, openSync, readSync, statSync, writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Description } from '../domain/description.ts';
import { asError, FullDiskError, HoldfastError, UsageError, withFullDiskFirst } from '../util/errors.ts';
import {
  JOURNAL_VERSION,
  type JournalEvent,
  type JournalWriter,
  type RunRecord,
  type RunStarted,
} from './events.ts';
import { secretMaskingReplacer } from './journal-mask.ts';
import { ScenarioSplitter } from './scenario-splitter.ts';
import { upgradeStoredEvent } from './upgrade.ts';

const NEWLINE = 0x0a;
const READ_CHUNK_BYTES = 4 * 1024 * 1024;

export interface Journal extends JournalWriter {
  /** Closes the file. The call is idempotent, and any later `append` throws. */
  close(): void;
}

/**
 * Opens a journal for appending, and creates it if it does not exist. Several processes may append to one journal, because each event is a
 * single write with O_APPEND, which the kernel does not interleave with other writes.
 * @param cluster the cluster whose secrets are masked in addition to the secrets of `createSecretMasker`; by default, it is taken from the events
 * written so far
 * @throws HoldfastError if the file cannot be opened, or (from `append`) written
 */
export function openJournal(path: string, cluster?: Description): Journal {
  const file = withErrorContext(`cannot open the journal ${path}`, () => openSync(path, 'a+'));
  let open = true;
  let mask = secretMaskingReplacer(cluster);
  terminateIncompleteLine(file);
  return {
    append(event) {
      if (!open) throw new HoldfastError(`the journal ${path} is closed: ${event.type} cannot be written`);
      if (event.type === 'run.started') mask = secretMaskingReplacer(event.topology);
      if (event.type === 'lab.ready') mask = secretMaskingReplacer(event.descriptor.topology);
      const line = Buffer.from(`${JSON.stringify(event, mask)}\n`);
      const written = withErrorContext(`cannot write to the journal ${path}`, () => writeOrZero(file, line));
      // The rest cannot be written separately, because another process may write its own event in between.
      if (written < line.length) throw new FullDiskError(path);
    },
    close() {
      if (open) closeSync(file);
      open = false;
    },
  };
}

/** Returns how many bytes the disk had room for. */
function writeOrZero(file: number, line: Buffer): number {
  try {
    return writeSync(file, line);
  } catch (thrown) {
    if (withFullDiskFirst(thrown) instanceof FullDiskError) return 0;
    throw thrown;
  }
}

/** Ends a line that a killed writer left incomplete, so that the next event starts on its own line. */
function terminateIncompleteLine(file: number): void {
  const { size } = fstatSync(file);
  const last = Buffer.alloc(1);
  if (size > 0 && readSync(file, last, 0, 1, size - 1) === 1 && last[0] !== NEWLINE) writeSync(file, '\n');
}

/** Reads a journal in steps: each call of `read` returns the events written since the previous call. */
export class JournalReader {
  /** The number of lines that were not an event, such as the last line of a killed writer. */
  unreadableLines = 0;
  readonly #path: string;
  #position: number;
  #rest: Buffer = Buffer.alloc(0);

  /** @param fromByte where to start, for example the size of the file at an earlier time */
  constructor(path: string, fromByte = 0) {
    this.#path = path;
    this.#position = fromByte;
  }

  /**
   * Returns complete lines only. A line that is still being written follows with a later call.
   * @throws UsageError when the file cannot be read
   */
  *read(): Generator<JournalEvent, void> {
    const failure = `cannot read the journal ${this.#path}`;
    const file = withErrorContext(failure, () => openSync(this.#path, 'r'), UsageError);
    const next = (): Buffer => withErrorContext(failure, () => readChunk(file, this.#position), UsageError);
    try {
      for (let chunk = next(); chunk.length > 0; chunk = next()) {
        this.#position += chunk.length;
        // Lines are split before decoding, because a chunk may end inside a UTF-8 character.
        const text = Buffer.concat([this.#rest, chunk]);
        const end = text.lastIndexOf(NEWLINE) + 1;
        this.#rest = text.subarray(end);
        yield* this.#eventsOf(text.toString('utf8', 0, end));
      }
    } finally {
      closeSync(file);
    }
  }

  /** Like `read`, but includes a last line without a line break. */
  *readToEnd(): Generator<JournalEvent, void> {
    yield* this.read();
    const text = this.#rest.toString('utf8');
    this.#rest = Buffer.alloc(0);
    yield* this.#eventsOf(text);
  }

  *#eventsOf(text: string): Generator<JournalEvent, void> {
    for (const line of text.split('\n')) {
      if (line.trim() === '') continue;
      const event = parseEvent(line);
      if (event) yield event;
      else this.unreadableLines += 1;
    }
  }
}

/** Allocates only as much as there is to read, because journals are read many times a second and little is new each time. */
function readChunk(file: number, position: number): Buffer {
  const chunk = Buffer.alloc(Math.min(READ_CHUNK_BYTES, Math.max(0, fstatSync(file).size - position)));
  return chunk.subarray(0, readSync(file, chunk, 0, chunk.length, position));
}

/** @param fromByte the size of the file at an earlier time, to read only newer events */
export function readEvents(path: string, fromByte?: number): readonly JournalEvent[] {
  return [...new JournalReader(path, fromByte).readToEnd()];
}

export function fileSizeBytes(path: string): number {
  return statSync(path).size;
}

/** @throws UsageError when the file cannot be read, is not a journal, or was written by a newer holdfast */
export function readRun(path: string): RunRecord {
  const reader = new JournalReader(path);
  const events = [...reader.readToEnd()];
  return buildRunRecord(events, reader.unreadableLines, path);
}

/**
 * Groups the events of a journal into the record of a run.
 * @param name the name of the journal, for error messages
 */
export function buildRunRecord(
  events: readonly JournalEvent[],
  unreadableLines: number,
  name: string,
): RunRecord {
  const run = requireRunStarted(events[0], name);
  const splitter = new ScenarioSplitter(run);
  const records = [...events.flatMap((event) => splitter.add(event)), ...splitter.end()];
  // The splitter returns a scenario a second time when its logs arrive. The later record is the complete one.
  const scenarios = [...new Map(records.map((record) => [record.started, record])).values()];
  return { run, events, scenarios, unreadableLines };
}

/** @throws UsageError when the first event is not the start of a run, or the journal was written by a newer holdfast */
export function requireRunStarted(first: JournalEvent | undefined, name: string): RunStarted {
  if (first?.type !== 'run.started') {
    const found = first === undefined ? 'nothing that can be read' : `a ${first.type} event`;
    throw new UsageError(`${name}:1: not a holdfast journal: expected a run.started event, found ${found}`, {
      hint: 'give the journal.jsonl of a run folder',
    });
  }
  if (!(first.journalVersion <= JOURNAL_VERSION)) {
    throw new UsageError(
      `${name}:1: expected journal version ${JOURNAL_VERSION} or older, found ${first.journalVersion}`,
      { hint: `read it with the holdfast that wrote it (${first.holdfast}) or a newer one` },
    );
  }
  return first;
}

/** Parses one line of a journal. Returns undefined if the line is not an event. */
export function parseEvent(line: string): JournalEvent | undefined {
  try {
    const value: unknown = JSON.parse(line);
    return isEvent(value) ? upgradeStoredEvent(value) : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Validates only the fields that every reader relies on. If a check of the judge meets a malformed event, it throws, and its verdict is
 * "invalid".
 */
function isEvent(value: unknown): value is JournalEvent {
  if (typeof value !== 'object' || value === null) return false;
  const { type, atMs } = value as Partial<Record<string, unknown>>;
  return typeof type === 'string' && typeof atMs === 'number' && Number.isFinite(atMs);
}

export interface FollowJournalOptions {
  /** When this signal is aborted, the iteration ends after the events that are in the journal by then. */
  readonly signal: AbortSignal;
  /** How often the file is polled. The default is 200 ms. */
  readonly intervalMs?: number;
  readonly fromByte?: number;
}

/** Yields the events of a journal while it grows. The file does not have to exist yet. */
export async function* followJournal(
  path: string,
  { signal, intervalMs = 200, fromByte }: FollowJournalOptions,
): AsyncGenerator<JournalEvent, void> {
  const reader = new JournalReader(path, fromByte);
  for (let isLast = false; !isLast;) {
    isLast = signal.aborted;
    if (existsSync(path)) yield* reader.read();
    if (!isLast) await sleep(intervalMs, undefined, { signal }).catch(() => undefined);
  }
}

/** Runs `work`, and prefixes any error with a description of what failed. */
function withErrorContext<T>(
  what: string,
  work: () => T,
  ErrorClass: typeof HoldfastError = HoldfastError,
): T {
  try {
    return work();
  } catch (thrown) {
    throw new ErrorClass(`${what}: ${asError(thrown).message}`, { cause: thrown });
  }
}
