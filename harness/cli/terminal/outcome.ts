// Prints the report of a run that has just finished.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunReport } from '../../report/report.ts';
import { renderTerminal } from '../../report/reporters/terminal.ts';
import { print, type ProgressFlags } from './outputs.ts';

/**
 * Prints the report, and adds it to the job summary on GitHub Actions.
 * @param folder the run directory that contains the report files
 */
export function showOutcome(folder: string, report: RunReport, { output, verbose }: ProgressFlags): void {
  const page = join(folder, 'report.html');
  const text = renderTerminal(report, {
    colors: process.stdout.isTTY && process.stdout.hasColors(),
    isBrief: !verbose,
  });
  print(output, report.result, `${text}report: ${existsSync(page) ? page : folder}`);
  appendToSummary(join(folder, 'report.md'));
}

/** Appends the Markdown report to the file that GitHub Actions shows on the job's summary page. */
function appendToSummary(report: string): void {
  const summary = process.env['GITHUB_STEP_SUMMARY'];
  if (summary !== undefined && summary !== '' && existsSync(report))
    appendFileSync(summary, readFileSync(report));
}
