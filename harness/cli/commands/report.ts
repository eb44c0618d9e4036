// holdfast report: regenerates the reports of a recorded run from its journal.
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type Command, Option } from 'commander';
import { backUpResultIfVerdictChanged } from '../../report/former-result.ts';
import { RUN_ID_PATTERN } from '../../report/history.ts';
import { buildPageAssets } from '../../report/page-assets.ts';
import { cleanupFailureLines } from '../../report/reporters/digest.ts';
import { REPORTERS } from '../../report/reporters/index.ts';
import { buildReportFromJournal, writeReports } from '../../report/reports.ts';
import { drawDiagrams } from '../../run/diagrams.ts';
import { UsageError } from '../../util/errors.ts';
import { isForeignFile } from '../../util/files.ts';
import { jsonFlag, RUN_ARGUMENT_HELP } from '../flags/options.ts';
import { createNotePrinter, type OutputFormat, printResult } from '../terminal/outputs.ts';

interface ReportFlags {
  readonly reports: string;
  readonly draw?: 'svg' | 'png';
  readonly output?: OutputFormat;
}

export function defineCommand(command: Command): void {
  command
    .argument('[run]', RUN_ARGUMENT_HELP, 'latest')
    .option('--reports <dir>', 'directory with the recorded runs', 'reports')
    .addOption(
      new Option('--draw <format>', 'also render the diagrams (requires mermaid-cli and Chromium)').choices([
        'svg',
        'png',
      ]),
    )
    .addOption(jsonFlag('print result.json to stdout'))
    .addHelpText(
      'after',
      "\nThe run is judged with today's checks. If a verdict changes, holdfast says so and keeps the former result as result.former-1.json.\n" +
        '\nExamples:\n  holdfast report\n  holdfast report --draw svg\n  holdfast report 20261123-064501-9f3a --reports /var/lib/holdfast',
    )
    .action(async (run: string, { reports, draw, output }: ReportFlags) => {
      const folder = findRunFolder(run, reports);
      requireOwnReports(folder);
      const report = buildReportFromJournal(join(folder, 'journal.jsonl'));
      backUpResultIfVerdictChanged(folder, report.result).forEach(createNotePrinter(false));
      const { paths, errors } = writeReports(folder, report, await buildPageAssets());
      const pictures = draw ? await drawDiagrams(folder, draw) : [];
      const { result } = report;
      const lines = [`verdict: ${result.verdict}`, ...cleanupFailureLines(result), ...paths, ...pictures];
      printResult(output, result, lines.join('\n'));
      if (errors.length > 0) throw new AggregateError(errors, 'some reports could not be written');
    });
}

/** @throws UsageError if the user has put a journal beside a file that has the name of a report */
export function requireOwnReports(folder: string): void {
  if (RUN_ID_PATTERN.test(basename(folder)) || existsSync(join(folder, 'result.json'))) return;
  const foreign = REPORTERS.filter(({ file }) => !file.endsWith('/'))
    .map(({ file }) => join(folder, file))
    .find((path) => isForeignFile(path, /holdfast/));
  if (foreign !== undefined)
    throw new UsageError(`${foreign} exists, and is no report of holdfast`, {
      hint: 'move the journal to a folder of its own',
    });
}

/** @throws UsageError if no journal is found */
export function findRunFolder(run: string, reports: string): string {
  const found = [join(reports, run), run].find((folder) => existsSync(join(folder, 'journal.jsonl')));
  if (found !== undefined) return realpathSync(found);
  const known = existsSync(reports) ? readdirSync(reports).filter((name) => /^\d{8}-/.test(name)) : [];
  const newest = known.sort().slice(-5).join(', ');
  throw new UsageError(`no recorded run found at ${join(reports, run)} or ${run}`, {
    hint:
      newest === ''
        ? `there are no runs in ${reports}; record one with holdfast run`
        : `newest runs in ${reports}: ${newest}`,
  });
}
