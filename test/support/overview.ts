// The first screen of a report, as data and as the text of a notification.
import type { RunReport } from '../../harness/report/report.ts';
import type { Overview, OverviewRow } from '../../harness/report/reporters/overview/overview.ts';
import { overviewLines } from '../../harness/report/reporters/overview/text.ts';
import { getReportSections } from '../../harness/report/reporters/sections/run.ts';

export function overviewOf(report: RunReport): Overview {
  return getReportSections(report).overview;
}

/** Includes the rows that are folded. */
export function rowsOf(report: RunReport): OverviewRow[] {
  const { groups, folded } = overviewOf(report);
  return [...groups.flatMap(({ rows }) => rows), ...folded.rows];
}

export function chatOf(report: RunReport): string {
  const overview = overviewOf(report);
  return [overview.headline, ...overviewLines(overview)].join('\n');
}
