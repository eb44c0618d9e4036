// The steps that `run`, `watch` and `inject` share: record, act, heal and judge. The commands differ only in their action.
import type { Testbed } from '../hosts/provider.ts';
import type { RunResultFile } from '../judge/result/result.ts';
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
import { IncrementalReportWriter } from '../report/reports.ts';
import { type ClockOrigin, clockOriginNow, createRunClock, type RunClock } from '../util/clock.ts';
import { asError, explainError, withFullDiskFirst } from '../util/errors.ts';
import { type PhaseRunner, type ProgressListener, trackTask } from '../util/progress.ts';
import { PACKAGE_JSON } from '../util/version.ts';
import type { CallerHooks } from './caller.ts';
import { unregisterRunFromTestbed, registerRunOnTestbed } from './healing/registered-runs.ts';
import { healRecordedFaults, unhealedFaults } from './healing/recorded-faults.ts';

type RunStartDetails = Omit<
  RunStarted,
  'type' | 'atMs' | 'journalVersion' | 'id' | 'startedAt' | 'clock' | 'holdfast'
>;

export interface ExperimentPlan<Clock> {
  readonly folder: RunFolder;
  readonly details: RunStartDetails;
  readonly caller: Required<CallerHooks>;
  /** If set, only the journal is written and no reports, because the action measures nothing. */
  readonly isJournalOnly?: true;
  /** Builds the clock of the run. By default, the run uses the monotonic clock of this machine. */
  readonly clock?: (monotonic: RunClock) => Clock;
}

/** The journal, clock and callbacks that `runExperiment` gives to an action. */
export interface ExperimentFrame<Clock extends RunClock = RunClock> extends StartedRun {
  readonly clock: Clock;
  readonly folder: RunFolder;
  readonly reports: IncrementalReportWriter;
  /** Displays a phase of the work, and also records its tasks in the journal. */
  readonly phase: PhaseRunner;
  /** Shows a line of text to the user, and records it in the journal. */
  readonly note: (text: string) => void;
  /** Records in the journal that the action is ending early, and why. */
  readonly interrupt: (reason: string) => void;
  /**
   * Registers a cleanup. Cleanups run in reverse order, however the action ends, and even if other cleanups fail.
   * @returns a function that cancels the cleanup
   */
  readonly atEnd: (cleanup: ExperimentCleanup) => () => void;
}

interface ExperimentCleanup extends Pick<CleanupFailed, 'namespace'> {
  readonly name: string;
  /** What stays behind on the cluster if the cleanup fails. Undefined if a failure leaves nothing behind. */
  readonly what?: CleanupFailed['what'];
  readonly work: () => Promise<unknown>;
}

export interface ExperimentOutcome {
  /** The contents of result.json (docs/result.md). */
  readonly result: RunResultFile;
  /** The path of the folder that contains the reports and the journal. */
  readonly folder: string;
  /** The error that ended the run early, if there was one. */
  readonly failure: Error | undefined;
  /** The data from which the reporters write their files. */
  readonly report: RunReport;
}

/** Records, runs and judges an action. If the action fails or is interrupted, its faults are still healed and the run is still judged. */
export async function runExperiment<Clock extends RunClock = RunClock>(
  plan: ExperimentPlan<Clock>,
  action: (frame: ExperimentFrame<Clock>) => Promise<void>,
): Promise<ExperimentOutcome> {
  const { folder, caller } = plan;
  const { journal, origin, clock: monotonic } = startRun(folder, plan.details);
  const clock = plan.clock?.(monotonic) ?? (monotonic as Clock);
  const reports = new IncrementalReportWriter(folder, (error) => caller.note(explainError(error)));
  const cleanups = new Set<ExperimentCleanup>();
  const frame: ExperimentFrame<Clock> = {
    ...{ folder, journal, origin, clock, reports },
    phase: (title, work) =>
      caller.phase(title, (listener) => work(journalingProgressListener(listener, title, frame))),
    note: (text) => {
      journal.append({ type: 'note', atMs: clock.now(), text });
      caller.note(text);
    },
    interrupt: (reason) => journal.append({ type: 'run.interrupted', atMs: clock.now(), reason }),
    atEnd: (cleanup) => {
      cleanups.add(cleanup);
      return () => void cleanups.delete(cleanup);
    },
  };
  let failure: Error | undefined;
  try {
    await action(frame);
  } catch (thrown) {
    // After an abort, the operation in progress fails too, so the reason for the abort is the real cause.
    failure = asError(caller.signal.aborted ? caller.signal.reason : withFullDiskFirst(thrown));
    frame.interrupt(explainError(failure));
  } finally {
    if (cleanups.size > 0) await runCleanups(frame, [...cleanups].reverse());
  }
  finishRun(frame);
  const report = plan.isJournalOnly ? reports.judge() : await reports.write();
  return { result: report.result, folder: folder.path, failure, report };
}

/**
 * Registers the cleanup that heals the run's faults; call it before the first fault. It also registers the run on the testbed, so that
 * `holdfast heal` finds the journal if this process dies.
 */
export async function registerHealingCleanup(
  { folder, journal, clock, atEnd }: ExperimentFrame,
  testbed: Testbed,
  recorded = (): readonly JournalEvent[] => readEvents(folder.journal),
): Promise<void> {
  const work = async (): Promise<void> => {
    await healRecordedFaults(testbed, unhealedFaults(recorded()), journal, clock);
    await unregisterRunFromTestbed(testbed, folder);
  };
  atEnd({ name: 'healing', what: 'faults', work });
  await registerRunOnTestbed(testbed, folder);
}

function runCleanups(
  { phase, journal, clock }: ExperimentFrame,
  cleanups: readonly ExperimentCleanup[],
): Promise<void> {
  return phase('cleaning up', async (progress) => {
    for (const { name, what, namespace, work } of cleanups) {
      await trackTask(progress, name, work).catch((thrown: unknown) => {
        if (what)
          bestEffortJournal(journal).append({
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
function journalingProgressListener(
  next: ProgressListener,
  phase: string,
  { journal, clock }: ExperimentFrame,
): ProgressListener {
  const record = (event: Omit<StepEvent, 'atMs' | 'phase'>): void =>
    bestEffortJournal(journal).append({ ...event, atMs: clock.now(), phase });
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

/** Returns a journal writer that ignores write errors, because a full disk must not stop the cleanup. */
function bestEffortJournal(journal: JournalWriter): JournalWriter {
  return {
    append: (event) => {
      try {
        journal.append(event);
      } catch {
        // The error is reported later, when writing the journal's final event fails too.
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
  details: RunStartDetails,
): StartedRun {
  const journal = openJournal(path);
  const origin = clockOriginNow();
  const clock = createRunClock(origin);
  journal.append({
    type: 'run.started',
    atMs: clock.now(),
    journalVersion: JOURNAL_VERSION,
    id,
    startedAt: new Date(origin.epochMs).toISOString(),
    clock: origin,
    holdfast: PACKAGE_JSON.version,
    commit: commitOfJob(),
    ...details,
  });
  return { journal, origin, clock };
}

/** GitHub, GitLab and Jenkins set these variables. Outside CI, the files that a run reads need not be those of any commit. */
function commitOfJob(): string | undefined {
  const { GITHUB_SHA, CI_COMMIT_SHA, GIT_COMMIT } = process.env;
  return [GITHUB_SHA, CI_COMMIT_SHA, GIT_COMMIT].find((value = '') => /^[0-9a-f]{7,64}$/.test(value));
}

export function finishRun({ journal, clock }: Pick<StartedRun, 'journal' | 'clock'>): void {
  journal.append({ type: 'run.finished', atMs: clock.now(), finishedAt: new Date().toISOString() });
  journal.close();
}
