// Selects the log lines of the user's pods that are closest to an outage. No pattern can tell which lines of an unknown program matter.
import type { ApplicationLogLine } from '../../record/application.ts';
import { linesClosestToKeyEvents } from './log-lines.ts';
import type { ScenarioResult } from './result.ts';

/** Returns an excerpt in order of time, in which the containers take turns. */
export function closestApplicationLogs(result: ScenarioResult, lines: number): readonly ApplicationLogLine[] {
  return linesClosestToKeyEvents(result.applicationLogs ?? [], result, { lines, bytes: Infinity });
}
