// Builds the lines that follow the verdict in a chat notification. They report only problems.
import type { RunReport } from '../report.ts';
import { checkRunForRegressions } from '../trend/last-time.ts';
import { toTrendRun } from '../trend/measures.ts';
import { buildFailureRows } from './failure-rows.ts';
import { toPlainText } from './sections/blocks.ts';
import { failureRowLines } from './sections/failure-table.ts';
import { changedFilesLines, remedyWithUserFiles, userFilesProblemLines } from './sections/user-files.ts';

export function notificationProblemLines(report: RunReport): string[] {
  const { result, earlier, baseline } = report;
  const harmful = buildFailureRows(result.scenarios).filter(
    ({ outcome, others = [] }) => outcome !== 'expected' && (outcome !== 'survives' || others.length > 0),
  );
  const { isWorse, texts } = checkRunForRegressions(toTrendRun(result), earlier, baseline);
  return [
    ...failureRowLines(harmful),
    ...(result.causes ?? []).map(
      (cause) => `${cause.title} (${cause.scenarios.join(', ')}). ${remedyWithUserFiles(cause, result)}`,
    ),
    ...userFilesProblemLines(result),
    ...changedFilesLines(report),
    ...(isWorse ? [texts.map(toPlainText).join(': ')] : []),
  ];
}
