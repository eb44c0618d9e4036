// The frame of `run`, `watch` and `inject`: record, act, heal, judge. They differ in their action.
import type { Testbed } from '../hosts/provider.ts';
import type { RunResultFile } from '../judge/result.ts';
import {
  type CleanupFailed,
  JOURNAL_VERSION,
  type JournalEvent,
  type JournalWriter,
  type RunStarted,
  type StepEvent,
} from '../record/events.ts';
import { type Journal, openJournal, readEvents } from '../record/journal.ts';
import type { RunFolder } from '../record/run-folder.ts';
import type { RunReport } from '../report/report.ts';
import { LiveReports } from '../report/reports.ts';
import { type ClockOrigin, clockOriginNow, runClock, type RunClock } from '../util/clock.ts';
import { asError, explainError } from '../util/errors.ts';
import { type Phase, type ProgressListener, trackTask } from '../util/progress.ts';
import { ABOUT } from '../util/version.ts';
import type { Caller } from './caller.ts';
import { forgetRun, noteRun } from './healing/noted-runs.ts';
import { healEach, unhealedFaults } from './healing/recorded-faults.ts';

type Details = Omit<
  RunStarted,
  'type' | 'atMs' | 'journalVersion' | 'id' | 'startedAt' | 'clock' | 'holdfast'
>;

export interface ExperimentPlan<Clock> {
  readonly folder: RunFolder;
  readonly details: Details;
  readonly caller: Required<Caller>;
  /** Write no reports, because nothing is measured. */
  readonly isJournalOnly?: true;
  /** Default: the monotonic clock of this machine. */
  readonly clock?: (monotonic: RunClock) => Clock;
}

/** What an action works with. */
export interface Frame<Clock extends RunClock = RunClock> extends StartedRun {
  readonly clock: Clock;
  readonly folder: RunFolder;
  readonly reports: LiveReports;
  /** Its tasks are recorded. */
  readonly phase: Phase;
  /** Tells the user and the journal. */
  readonly note: (text: string) => void;
  /** Records that the action ends early, although nothing failed in holdfast. */
  readonly interrupt: (reason: string) => void;
  /** Cleanups run in reverse order, however the action ends, and whether or not the others succeed. */
  readonly atEnd: (cleanup: Cleanup) => void;
}

interface Cleanup extends Pick<CleanupFailed, 'namespace'> {
  readonly name: string;
  /** What is left if it fails. Absent: nothing. */
  readonly what?: CleanupFailed['what'];
  readonly work: () => Promise<unknown>;
}

export interface RunOutcome {
  /** The contents of result.json (docs/reports.md). */
  readonly result: RunResultFile;
  /** With the reports and the journal. */
  readonly folder: string;
  /** Why the run ended early, if it did. */
  readonly failure: Error | undefined;
  /** The input of the reporters. */
  readonly report: RunReport;
}

/** An action that fails or is interrupted is healed and judged like any other. */
export async function experiment<Clock extends RunClock = RunClock>(
  plan: ExperimentPlan<Clock>,
  action: (frame: Frame<Clock>) => Promise<void>,
): Promise<RunOutcome> {
  const { folder, caller } = plan;
  const { journal, origin, clock: monotonic } = startRun(folder, plan.details);
  const clock = plan.clock?.(monotonic) ?? (monotonic as Clock);
  const reports = new LiveReports(folder, (error) => caller.note(explainError(error)));
  const cleanups: Cleanup[] = [];
  const frame: Frame<Clock> = {
    ...{ folder, journal, origin, clock, reports },
    phase: (title, work) =>
      caller.phase(title, (listener) => work(recordingProgress(listener, title, frame))),
    note: (text) => {
      journal.append({ type: 'note', atMs: clock.now(), text });
      caller.note(text);
    },
    interrupt: (reason) => journal.append({ type: 'run.interrupted', atMs: clock.now(), reason }),
    atEnd: (cleanup) => void cleanups.unshift(cleanup),
  };
  let failure: Error | undefined;
  try {
    await action(frame);
  } catch (thrown) {
    // After a signal, whatever was under way fails too.
    failure = asError(caller.signal.aborted ? caller.signal.reason : thrown);
    frame.interrupt(explainError(failure));
  } finally {
    if (cleanups.length > 0) await cleanUp(frame, cleanups);
  }
  finishRun(frame);
  const report = plan.isJournalOnly ? reports.judge() : await reports.write();
  return { result: report.result, folder: folder.path, failure, report };
}

/** Call it before the first fault. If this process dies, the note on the hosts leads `holdfast heal` to the journal. */
export async function healAtEnd(
  { folder, journal, clock, atEnd }: Frame,
  testbed: Testbed,
  recorded = (): readonly JournalEvent[] => readEvents(folder.journal),
): Promise<void> {
  const work = async (): Promise<void> => {
    await healEach(testbed, unhealedFaults(recorded()), journal, clock);
    await forgetRun(testbed, folder);
  };
  atEnd({ name: 'healing', what: 'faults', work });
  await noteRun(testbed, folder);
}

function cleanUp({ phase, journal, clock }: Frame, cleanups: readonly Cleanup[]): Promise<void> {
  return phase('cleaning up', async (progress) => {
    for (const { name, what, namespace, work } of cleanups) {
      await trackTask(progress, name, work).catch((thrown: unknown) => {
        if (what)
          ifPossible(journal).append({
            type: 'cleanup.failed',
            atMs: clock.now(),
            what,
            namespace,
            reason: explainError(thrown),
          });
      });
    }
  });
}

/** Writes progress to the journal too, so that the report shows where the time went. */
function recordingProgress(
  next: ProgressListener,
  phase: string,
  { journal, clock }: Frame,
): ProgressListener {
  const record = (event: Omit<StepEvent, 'atMs' | 'phase'>): void =>
    ifPossible(journal).append({ ...event, atMs: clock.now(), phase });
  return {
    started: (step) => {
      record({ type: 'step.started', step });
      next.started(step);
    },
    output: (step, line) => next.output(step, line),
    finished: (step, durationMs, detail) => {
      record({ type: 'step.finished', step, durationMs });
      next.finished(step, durationMs, detail);
    },
    failed: (step, durationMs, error) => {
      record({ type: 'step.failed', step, durationMs, error: explainError(error) });
      next.failed(step, durationMs, error);
    },
  };
}

/** A full disk must not stop the cleanup. */
function ifPossible(journal: JournalWriter): JournalWriter {
  return {
    append: (event) => {
      try {
        journal.append(event);
      } catch {
        // The last event of the journal fails too, and reports it.
      }
    },
  };
}

export interface StartedRun {
  readonly journal: Journal;
  readonly origin: ClockOrigin;
  readonly clock: RunClock;
}

export function startRun(
  { id, journal: path }: Pick<RunFolder, 'id' | 'journal'>,
  details: Details,
): StartedRun {
  const journal = openJournal(path);
  const origin = clockOriginNow();
  const clock = runClock(origin);
  journal.append({
    type: 'run.started',
    atMs: clock.now(),
    journalVersion: JOURNAL_VERSION,
    id,
    startedAt: new Date(origin.epochMs).toISOString(),
    clock: origin,
    holdfast: ABOUT.version,
    ...details,
  });
  return { journal, origin, clock };
}

export function finishRun({ journal, clock }: Pick<StartedRun, 'journal' | 'clock'>): void {
  journal.append({ type: 'run.finished', atMs: clock.now(), finishedAt: new Date().toISOString() });
  journal.close();
}
