// Finishes one attempt of a scenario, and decides whether the run retries it, continues or stops.
import type { Testbed } from '../hosts/provider.ts';
import type { ScenarioResult } from '../judge/result/result.ts';
import { isUndecided, type Verdict } from '../judge/result/verdict.ts';
import type { JournalEvent } from '../record/events.ts';
import { readEvents } from '../record/journal.ts';
import { asError } from '../util/errors.ts';
import type { CallerHooks } from './caller.ts';
import type { ExperimentFrame } from './experiment.ts';
import { healRecordedFaults, unhealedFaults } from './healing/recorded-faults.ts';
import { collectScenarioLogs, hasLogsToCollect } from './scenario-logs.ts';

interface FinishScenarioContext extends ExperimentFrame {
  readonly caller: Required<CallerHooks>;
  readonly signal: AbortSignal;
}

/**
 * Heals the faults that the scenario left, collects logs if the scenario did not pass, and updates the reports.
 * @param fromByte the offset at which the scenario begins in the journal
 * @returns an `outcome` that is the verdict if a retry may change it, "stopped" if the run must not inject more faults, and otherwise
 * "done"
 */
export async function finishAndJudgeScenario(
  { caller, signal, folder, journal, clock, reports, interrupt }: FinishScenarioContext,
  testbed: Testbed,
  scenario: string,
  fromByte: number,
): Promise<{ readonly outcome: Verdict | 'done' | 'stopped'; readonly result?: ScenarioResult | undefined }> {
  const events = readEvents(folder.journal, fromByte);
  const unhealed = unhealedFaults(events);
  await healRecordedFaults(testbed, unhealed, journal, clock);
  const started = events.find((event) => event.type === 'scenario.started');
  const hasStarted = started !== undefined;
  // An interrupted scenario process is killed if its last measurements take too long, so the run records the end of the scenario instead.
  const lacksOnlyEnd = unhealed.length === 0 && !events.some(({ type }) => type === 'scenario.finished');
  if (started && signal.aborted && lacksOnlyEnd) {
    const { iteration } = started;
    const error = asError(signal.reason).message;
    journal.append({ type: 'scenario.finished', atMs: clock.now(), scenario, iteration, error });
  }
  const judged = reports.judge();
  const last = hasStarted ? judged.result.scenarios.at(-1) : undefined;
  const isFinal = last?.unavailable !== undefined || events.some(rulesOutRetry);
  const hasRun = !isFinal || last?.drill !== undefined;
  const needsLogs = last && hasLogsToCollect(last) && hasRun && !signal.aborted;
  if (needsLogs) journal.append(await collectScenarioLogs(testbed, last, clock));
  reports.update(needsLogs ? reports.judge() : judged);
  signal.throwIfAborted();
  const abort = events.find((event) => event.type === 'safety.abort');
  if (abort) {
    const reason = `stopped by --abort-when "${abort.condition}" in ${scenario}: ${abort.detail}`;
    interrupt(reason);
    caller.note(reason);
    return { outcome: 'stopped' };
  }
  const verdict = last?.verdict ?? 'invalid';
  return { outcome: isFinal || !isUndecided(verdict) ? 'done' : verdict, result: last };
}

/**
 * A retry is pointless after a refused fault, which would be refused again, after a maintenance step or a runbook, which cannot be repeated, and with an
 * application that has had its time to get ready.
 */
function rulesOutRetry(event: JournalEvent): boolean {
  if (event.type === 'drill.planned') return event.hasRunbook;
  if (event.type === 'steady') return event.when === 'before' && event.application !== undefined;
  return event.type === 'fault.refused' || (event.type === 'fault.prepared' && event.changes !== undefined);
}
