// Prints the report of a run that has just finished.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunReport } from '../../report/report.ts';
import { renderTerminal } from '../../report/reporters/terminal.ts';
import { printResult, type ProgressFlags } from './outputs.ts';

/**
 * Prints the report, and adds it to the job summary on GitHub Actions.
 * @param folder the run directory that contains the report files
 */
export function printRunOutcome(folder: string, report: RunReport, { output, verbose }: ProgressFlags): void {
  const page = join(folder, 'report.html');
  const text = renderTerminal(report, {
    colors: process.stdout.isTTY && process.stdout.hasColors(),
    isBrief: !verbose,
  });
  // The only control characters in the report are its own colours.
  if (!output) process.stdout.write(text);
  printResult(output, report.result, `report: ${existsSync(page) ? page : folder}`);
  appendToGithubSummary(join(folder, 'report.md'));
}

/** Appends the Markdown report to the file that GitHub Actions shows on the job's summary page. */
function appendToGithubSummary(report: string): void {
  const summary = process.env['GITHUB_STEP_SUMMARY'];
  if (summary !== undefined && summary !== '' && existsSync(report))
    appendFileSync(summary, readFileSync(report));
}
