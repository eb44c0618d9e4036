// holdfast judge: judges a recorded run again with the current checks, and lists the differences.
import { join } from 'node:path';
import type { Command } from 'commander';
import { exitCodeOf, type RunResultFile } from '../../judge/result/result.ts';
import { findSettingsFile } from '../../config/project.ts';
import type { LaterSettings } from '../../judge/verdict/later-settings.ts';
import { readRunStartedEvent } from '../../report/earlier-runs.ts';
import { backUpResultIfVerdictChanged, numberedScenarioName } from '../../report/former-result.ts';
import { readResult } from '../../report/stored-result.ts';
import { buildPageAssets } from '../../report/page-assets.ts';
import type { RunReport } from '../../report/report.ts';
import { cleanupFailureLines, verdictText } from '../../report/reporters/digest.ts';
import { userFilesProblemLines } from '../../report/reporters/sections/user-files.ts';
import { buildReportFromJournal, writeReports } from '../../report/reports.ts';
import { createAcceptor } from '../../run/options/acceptor.ts';
import { loadAcceptedFindingsIfSet, loadAcceptedWeaknesses } from '../../run/options/accepted-findings.ts';
import { loadLimits } from '../../run/options/settings-file.ts';
import { pluralize } from '../../util/text.ts';
import { acceptFlag, jsonFlag, RUN_ARGUMENT_HELP, settingsFlag } from '../flags/options.ts';
import { announceSettingsFile } from '../settings.ts';
import { createNotePrinter, type OutputFormat, printResult } from '../terminal/outputs.ts';
import { type JudgementDifference, differencesBetween } from '../views/judge-differences.ts';
import { findRunFolder, requireOwnReports } from './report.ts';

export interface RejudgedRun {
  readonly report: RunReport;
  /** The previous result.json, or the reason why it is missing. */
  readonly before: RunResultFile | { readonly missing: string };
  /** The differences from the previous result. The list is empty if there is no previous result. */
  readonly changes: readonly JudgementDifference[];
}

interface JudgeFlags {
  readonly reports: string;
  readonly output?: OutputFormat;
  readonly settings?: string;
  readonly write?: true;
  readonly accept?: true;
}

export function defineCommand(command: Command): void {
  command
    .argument('[run]', RUN_ARGUMENT_HELP, 'latest')
    .option('--reports <dir>', 'directory with the recorded runs', 'reports')
    .addOption(settingsFlag('limits and what you accept, which replace those of the run'))
    .addOption(acceptFlag('findings and violations'))
    .option('--write', 'replace the existing reports')
    .addOption(jsonFlag('print the new verdict and the differences as JSON'))
    .addHelpText(
      'after',
      `
Applies the limits and the key accept of holdfast.yaml. The limits from flags and scenarios stay.

Shows how the new verdicts differ from the existing result.json. Without --write, no report is changed. With it, a result whose verdict
changes is kept as result.former-1.json.

Exit code: that of the new verdict (0 pass, 1 fail, 2 inconclusive or invalid, or cleanup failed).

Examples:
  holdfast judge
  holdfast judge --accept
  holdfast judge 20261123-064501-9f3a --write`,
    )
    .action(async (run: string, flags: JudgeFlags) => {
      const { reports, output, write } = flags;
      const folder = findRunFolder(run, reports);
      const file = announceSettingsFile(
        flags,
        readRunStartedEvent(join(folder, 'journal.jsonl'))?.topologyFile,
      );
      if (write) requireOwnReports(folder);
      const path = flags.accept ? acceptRun(folder, file) : file;
      const rejudged = judgeAgain(folder, loadLaterSettings(path));
      if (write)
        backUpResultIfVerdictChanged(folder, rejudged.report.result).forEach(createNotePrinter(false));
      const { paths, errors } = write
        ? writeReports(folder, rejudged.report, await buildPageAssets())
        : { paths: [], errors: [] };
      printResult(output, rejudgedRunJson(rejudged, paths), renderRejudgedRun(rejudged, paths));
      if (errors.length > 0) throw new AggregateError(errors, 'some reports could not be written');
      process.exitCode = exitCodeOf(rejudged.report.result);
    });
}

function loadLaterSettings(file: string | undefined): LaterSettings {
  if (file === undefined) return {};
  const [accept, acceptFindings] = [loadAcceptedWeaknesses(file), loadAcceptedFindingsIfSet(file)];
  return { accept, acceptFindings, settings: { file, limits: loadLimits(file) } };
}

/** Returns the path of the settings file, which may be new. */
function acceptRun(folder: string, file: string | undefined): string | undefined {
  const acceptor = createAcceptor(file);
  const later = loadLaterSettings(file);
  // The entries of the run itself do not count, because those of the file will replace them.
  const { result } = judgeAgain(folder, {
    ...later,
    accept: later.accept ?? [],
    acceptFindings: acceptor.entries,
  }).report;
  const { notes } = acceptor.write(result.userFiles?.findings ?? [], result.scenarios);
  notes.forEach(createNotePrinter(false));
  return file ?? findSettingsFile();
}

/**
 * Judges a recorded run again, and compares the new result with the stored result.json.
 * @param folder a run directory with a journal
 * @throws UsageError if the journal cannot be read
 */
export function judgeAgain(folder: string, settings?: LaterSettings): RejudgedRun {
  const report = buildReportFromJournal(join(folder, 'journal.jsonl'), settings);
  const before = readResult(join(folder, 'result.json'));
  const changes = 'missing' in before ? [] : differencesBetween(before, report.result);
  return { report, before, changes };
}

/** Builds the output of --json. If there is no previous result, the output has `uncompared`, with the reason, instead of `before`. */
export function rejudgedRunJson(
  { report: { result, unreadableLines }, before, changes }: RejudgedRun,
  written: readonly string[],
): object {
  return {
    run: result.run.id,
    settings: result.run.settings,
    verdict: result.verdict,
    cleanliness: result.cleanliness,
    cleanupFailures: result.cleanupFailures,
    ...('missing' in before
      ? { uncompared: before.missing }
      : {
          before: { verdict: before.verdict, cleanliness: before.cleanliness, holdfast: before.run.holdfast },
        }),
    changes,
    scenarios: result.scenarios.map(({ name, iteration, attempt, verdict, cleanliness, checks }) => ({
      name,
      iteration,
      attempt,
      verdict,
      cleanliness,
      checks: checks.map((check) => ({ name: check.name, verdict: check.verdict })),
    })),
    unreadableLines,
    written,
  };
}

export function renderRejudgedRun(
  { report, before, changes }: RejudgedRun,
  written: readonly string[],
): string {
  const { result, unreadableLines: cut } = report;
  return [
    `verdict: ${result.verdict}`,
    ...userFilesProblemLines(result),
    ...cleanupFailureLines(result),
    ...(cut > 0 ? [`${pluralize(cut, 'line')} of the journal could not be read`] : []),
    ...('missing' in before
      ? [`no previous result to compare with: ${before.missing}`, ...scenarioVerdictLines(result)]
      : differenceLines(changes)),
    ...written,
  ].join('\n');
}

function scenarioVerdictLines({ scenarios }: RunResultFile): string[] {
  return scenarios.flatMap((scenario) => [
    `${numberedScenarioName(scenario)}: ${verdictText(scenario)}`,
    ...scenario.checks.map((check) => `  ${check.name}: ${check.verdict}`),
  ]);
}

function differenceLines(changes: readonly JudgementDifference[]): string[] {
  if (changes.length === 0) return ['no changes'];
  const scenarios = [...new Set(changes.map(({ scenario }) => scenario))];
  return [
    `${pluralize(changes.length, 'change')}:`,
    ...scenarios.flatMap((name) => [
      name ?? 'run',
      ...changes
        .filter(({ scenario }) => scenario === name)
        .map((change) => `  ${describeDifference(change)}`),
    ]),
  ];
}

function describeDifference({ what, before, after }: JudgementDifference): string {
  if (before === undefined) return `new: ${what}: ${after ?? ''}`;
  if (after === undefined) return `removed: ${what} (was ${before})`;
  return `${what}: ${before} → ${after}`;
}
