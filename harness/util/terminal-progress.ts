// Shows progress on stderr, as a live task list on a terminal and as plain lines elsewhere. Display errors never interrupt the work.
import { createLogUpdate } from 'log-update';
import { stripControlCharacters } from './escape.ts';
import {
  formatElapsedSince,
  describeTaskFailure,
  HEARTBEAT_INTERVAL_MS,
  plainTextPhaseRunner,
  type ProgressListener,
} from './progress.ts';
import { formatDuration } from './text.ts';

interface TerminalProgressOptions {
  /** The machine-readable output format, such as "json", if the user chose one. */
  readonly output?: string;
  /** Whether to suppress all progress output. */
  readonly quiet?: boolean;
  /** Whether to print plain lines even on a terminal. The default is true if `output` is set. */
  readonly plain?: boolean;
  /** Whether to omit the tasks of each phase and most events of a scenario. */
  readonly isBrief?: boolean;
  /** The stream to write to. The default is process.stderr. */
  readonly stream?: NodeJS.WriteStream;
}

/** Returns the current lines of a live display, cut to the given terminal width. */
type LiveLinesRenderer = (columns: number) => readonly string[];

/** A narrower terminal gets plain lines, because the live list would be unreadable. A terminal of unknown width reports 0 columns. */
const MIN_LIVE_DISPLAY_COLUMNS = 40;
const REDRAW_INTERVAL_MS = 250;

export class TerminalProgress {
  readonly isBrief: boolean;
  readonly #stream: NodeJS.WriteStream;
  readonly #isQuiet: boolean;
  readonly #startedAtMs = performance.now();
  /** Redraws the live lines. It is undefined if only plain lines are printed. */
  readonly #redraw: ReturnType<typeof createLogUpdate> | undefined;
  readonly #live = new Set<LiveLinesRenderer>();
  #heartbeat: NodeJS.Timeout | undefined;

  constructor({
    output,
    quiet = false,
    plain = output !== undefined,
    isBrief = false,
    stream,
  }: TerminalProgressOptions = {}) {
    this.isBrief = isBrief;
    this.#stream = stream ?? process.stderr;
    this.#isQuiet = quiet;
    const isWide = this.#stream.isTTY && this.#stream.columns >= MIN_LIVE_DISPLAY_COLUMNS;
    if (isWide && !quiet && !plain && process.env.CI === undefined)
      this.#redraw = createLogUpdate(this.#stream);
  }

  /** Prints a line, such as a warning. */
  note(text: string): void {
    if (this.#isQuiet) return;
    this.#heartbeat?.refresh();
    const elapsedS = ((performance.now() - this.#startedAtMs) / 1000).toFixed(1).padStart(6);
    ignoreDisplayErrors(() => {
      this.#redraw?.clear();
      this.#stream.write(`${this.#redraw ? '' : `[${elapsedS}s] `}${stripControlCharacters(text)}\n`);
    });
    this.#draw();
  }

  /** Shows live lines below the log while the work runs. Without a terminal, prints a line whenever the log has been silent for long. */
  async withLiveLines<T>(render: LiveLinesRenderer, work: () => Promise<T>): Promise<T> {
    if (!this.#redraw) return this.#withHeartbeat(work);
    const timer = setInterval(() => this.#draw(), REDRAW_INTERVAL_MS);
    this.#live.add(render);
    this.#draw();
    try {
      return await work();
    } finally {
      clearInterval(timer);
      this.#live.delete(render);
      ignoreDisplayErrors(() => {
        this.#redraw?.clear();
        this.#redraw?.done();
      });
      this.#draw();
    }
  }

  async #withHeartbeat<T>(work: () => Promise<T>): Promise<T> {
    const startedAtMs = performance.now();
    const beat = (): void => this.note(`still running after ${formatElapsedSince(startedAtMs)}`);
    const heartbeat = setInterval(beat, HEARTBEAT_INTERVAL_MS).unref();
    this.#heartbeat = heartbeat;
    try {
      return await work();
    } finally {
      clearInterval(heartbeat);
      this.#heartbeat = undefined;
    }
  }

  #draw(): void {
    ignoreDisplayErrors(() => {
      const lines = [...this.#live].flatMap((render) => render(this.#stream.columns - 1));
      if (lines.length > 0) this.#redraw?.(stripControlCharacters(lines.join('\n')));
    });
  }

  /** Runs `work`, displays the tasks that it reports, and returns its result. */
  phase<T>(title: string, work: (listener: ProgressListener) => Promise<T>): Promise<T> {
    return this.#redraw
      ? this.#livePhase(title, work)
      : plainTextPhaseRunner((text) => this.note(text), this.isBrief)(title, work);
  }

  /** Runs a phase with a live task list. A successful phase leaves one line in the log, and a failed phase leaves all its tasks. */
  async #livePhase<T>(title: string, work: (listener: ProgressListener) => Promise<T>): Promise<T> {
    const startedAtMs = performance.now();
    const tasks = new Map<string, { readonly sinceMs: number; text: string; isRunning: boolean }>();
    const end = (name: string, text: string): void => {
      const task = tasks.get(name);
      if (task) Object.assign(task, { text, isRunning: false });
    };
    const listener: ProgressListener = {
      started: (name) => tasks.set(name, { sinceMs: performance.now(), text: '', isRunning: true }),
      output: (name, line) => {
        const task = tasks.get(name);
        if (task) task.text = stripControlCharacters(line).trim();
      },
      finished: (name, durationMs, detail) =>
        end(name, `(${[formatDuration(durationMs), detail].filter(Boolean).join(', ')})`),
      failed: (name, durationMs, error) => end(name, describeTaskFailure(durationMs, error)),
    };
    const render: LiveLinesRenderer = (columns) => [
      `${title} (${formatElapsedSince(startedAtMs)})`,
      ...[...tasks].map(([name, { sinceMs, text, isRunning }]) =>
        `  ${name} ${isRunning ? `(${formatElapsedSince(sinceMs)}) ` : ''}${text}`.slice(0, columns),
      ),
    ];
    try {
      const value = await this.withLiveLines(render, () => work(listener));
      this.note(`✔ ${title} (${formatElapsedSince(startedAtMs)})`);
      return value;
    } catch (thrown) {
      this.note(`✖ ${title} (${formatElapsedSince(startedAtMs)})`);
      for (const [name, { text, isRunning }] of tasks) this.note(`  ${name} ${isRunning ? 'stopped' : text}`);
      throw thrown;
    }
  }
}

function ignoreDisplayErrors(show: () => void): void {
  try {
    show();
  } catch {
    // A broken display must not interrupt the work.
  }
}
