// Defines how tasks report their progress. terminal-progress.ts displays that progress.
import { asError } from './errors.ts';
import { formatDuration, formatNameList, truncateMiddle } from './text.ts';

/** Each task prints at most one line of its output in this interval, so that builds do not flood the log. */
const TASK_OUTPUT_INTERVAL_MS = 10_000;

const MAX_HEARTBEAT_LINE_LENGTH = 160;
const SLOW_PHASE_THRESHOLD_MS = 1_000;

/** A log gets a line after this much silence, so that slow work does not look stuck. */
export const HEARTBEAT_INTERVAL_MS = 25_000;

export interface ProgressListener {
  started(task: string): void;
  /** Reports the latest line of output of a running task. */
  output(task: string, line: string): void;
  finished(task: string, durationMs: number, detail?: string): void;
  failed(task: string, durationMs: number, error: Error): void;
}

/** A function that runs `work`, shows its progress under a title, and returns its result. */
export type PhaseRunner = <T>(title: string, work: (listener: ProgressListener) => Promise<T>) => Promise<T>;

export const silentProgress: ProgressListener = {
  started: () => undefined,
  output: () => undefined,
  finished: () => undefined,
  failed: () => undefined,
};

/** Runs `work` as a task, reports its start and its end, and returns its result. */
export async function trackTask<T>(
  progress: ProgressListener,
  task: string,
  work: () => Promise<T>,
): Promise<T> {
  const startedAt = performance.now();
  progress.started(task);
  try {
    const result = await work();
    progress.finished(task, performance.now() - startedAt);
    return result;
  } catch (thrown) {
    progress.failed(task, performance.now() - startedAt, asError(thrown));
    throw thrown;
  }
}

/**
 * Returns a phase runner that reports each task as plain lines of text.
 * @param isBrief whether to report only failed tasks and slow phases, with their running tasks at each heartbeat
 */
export function plainTextPhaseRunner(print: (text: string) => void, isBrief = false): PhaseRunner {
  return async (title, work) => {
    const startedAtMs = performance.now();
    /** The latest line of each running task. */
    const running = new Map<string, string>();
    const heartbeat = setInterval(() => {
      const tasks = running.size > 0 ? ` (${formatNameList([...running.keys()])})` : '';
      const [line = ''] = running.size === 1 ? running.values() : [];
      print(`${title}: still running after ${formatElapsedSince(startedAtMs)}${tasks}${line && `: ${line}`}`);
    }, HEARTBEAT_INTERVAL_MS).unref();
    const note = (text: string): void => {
      heartbeat.refresh();
      print(text);
    };
    const shownAtMs = new Map<string, number>();
    const show = (name: string, text: string): void => {
      shownAtMs.set(name, performance.now());
      if (!isBrief) note(`${name}: ${text}`);
    };
    const announce = (): void => note(`${title} …`);
    const timer = isBrief ? setTimeout(announce, SLOW_PHASE_THRESHOLD_MS) : undefined;
    if (!isBrief) announce();
    try {
      const value = await work({
        started: (name) => {
          running.set(name, '');
          show(name, 'started');
        },
        output: (name, line) => {
          if (running.has(name))
            running.set(name, truncateMiddle(line.replace(/ \*+$/, '').trim(), MAX_HEARTBEAT_LINE_LENGTH));
          if (performance.now() - (shownAtMs.get(name) ?? 0) >= TASK_OUTPUT_INTERVAL_MS)
            show(name, line.trimEnd());
        },
        finished: (name, durationMs, detail) => {
          running.delete(name);
          show(name, `done in ${formatDuration(durationMs)}${detail ? ` (${detail})` : ''}`);
        },
        failed: (name, durationMs, error) => {
          running.delete(name);
          note(`${name}: ${describeTaskFailure(durationMs, error)}`);
        },
      });
      if (!isBrief) note(`${title}: done in ${formatElapsedSince(startedAtMs)}`);
      return value;
    } catch (thrown) {
      note(`${title}: failed after ${formatElapsedSince(startedAtMs)}`);
      throw thrown;
    } finally {
      clearTimeout(timer);
      clearInterval(heartbeat);
    }
  };
}

/** Describes a failed task with only the first line of its error. The full error is printed when the command ends. */
export function describeTaskFailure(durationMs: number, error: Error): string {
  return `failed after ${formatDuration(durationMs)}: ${error.message.split('\n', 1)[0] ?? ''}`;
}

export function formatElapsedSince(sinceMs: number): string {
  return formatDuration(performance.now() - sinceMs);
}
