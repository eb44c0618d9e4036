// holdfast compare: shows recorded runs side by side.
import { join } from 'node:path';
import type { Command } from 'commander';
import { pasteableCommand } from '../../hosts/host.ts';
import type { RunResultFile } from '../../judge/result/result.ts';
import { readResult } from '../../report/stored-result.ts';
import { type TrendMeasure, TREND_MEASURES, type TrendRun, toTrendRun } from '../../report/trend/measures.ts';
import { median } from '../../report/trend/statistics.ts';
import { UsageError } from '../../util/errors.ts';
import { formatDuration, markdownTable } from '../../util/text.ts';
import { jsonFlag, RUN_ARGUMENT_HELP } from '../flags/options.ts';
import { type OutputFormat, alignColumns, printResult } from '../terminal/outputs.ts';
import { findRunFolder } from './report.ts';

const COMPARE_HELP = `
This command only lists the values. To find significant differences, use \`holdfast trend\`.

Examples:
  holdfast compare 20261122-020000-1c2d latest
  holdfast compare reports/two-etcd-night reports/three-etcd-night --json
  holdfast compare reports/v1.20.2 reports/v1.36.2 --markdown > compatibility.md`;

/** The results of one scenario in the compared runs. `verdicts` and `values` have one element for each run. */
export interface ScenarioComparisonRow {
  readonly scenario: string;
  /** An element is undefined if that run does not include the scenario. */
  readonly verdicts: readonly (string | undefined)[];
  readonly measures: readonly {
    readonly measure: TrendMeasure;
    readonly values: readonly (number | undefined)[];
  }[];
}

export interface RunComparison {
  readonly runs: readonly TrendRun[];
  readonly rows: readonly ScenarioComparisonRow[];
}

interface CompareFlags {
  readonly reports: string;
  readonly markdown?: true;
  readonly output?: OutputFormat;
}

export function defineCommand(command: Command): void {
  command
    .argument('<run>', RUN_ARGUMENT_HELP)
    .argument('<others...>', 'runs to compare with')
    .option('--reports <dir>', 'directory with the recorded runs', 'reports')
    .option('--markdown', 'print a Markdown table with one row per scenario')
    .addOption(jsonFlag('print the comparison as JSON'))
    .addHelpText('after', COMPARE_HELP)
    .action((run: string, others: readonly string[], { reports, markdown, output }: CompareFlags) => {
      const comparison = compareRuns([run, ...others].map((one) => readRunResult(one, reports)));
      printResult(
        output,
        comparison,
        markdown ? renderComparisonMarkdown(comparison) : renderComparisonText(comparison),
      );
    });
}

function readRunResult(run: string, reports: string): RunResultFile {
  const read = readResult(join(findRunFolder(run, reports), 'result.json'));
  if ('missing' in read)
    throw new UsageError(read.missing, {
      hint: `to create it, run: ${pasteableCommand(['holdfast', 'report', run])}`,
    });
  return read;
}

export function compareRuns(results: readonly RunResultFile[]): RunComparison {
  const runs = results.map(toTrendRun);
  const scenarios = [...new Set(runs.flatMap((run) => run.scenarios.map(({ name }) => name)))];
  return { runs, rows: scenarios.map((scenario) => compareScenario(scenario, runs)) };
}

function compareScenario(scenario: string, comparedRuns: readonly TrendRun[]): ScenarioComparisonRow {
  const runs = comparedRuns.map((comparedRun) =>
    comparedRun.scenarios.filter(({ name }) => name === scenario),
  );
  const measures = TREND_MEASURES.map((measure) => ({
    measure,
    values: runs.map((own) => {
      const values = own.flatMap((one) => one.measures[measure] ?? []);
      return values.length === 0 ? undefined : median(values);
    }),
  }));
  return {
    scenario,
    verdicts: runs.map((own) => [...new Set(own.map(({ verdict }) => verdict))].join(', ') || undefined),
    measures: measures.filter(({ values }) => values.some((value) => value !== undefined)),
  };
}

export function renderComparisonText({ runs, rows }: RunComparison): string {
  return alignColumns([
    ['', ...runs.map(({ id, topology, profile }) => `${id} (${topology}, ${profile})`)],
    ['verdict', ...runs.map(({ verdict, cleanliness }) => `${verdict}, ${cleanliness}`)],
    ...rows.flatMap(({ scenario, verdicts, measures }) => [
      [scenario, ...verdicts.map((verdict) => verdict ?? 'not run')],
      ...measures.map(({ measure, values }) => [`  ${measure}`, ...values.map(formatOptionalDuration)]),
    ]),
  ]).join('\n');
}

/** Renders a Markdown table with only the verdicts and the longest API outages, which is enough to compare releases or topologies. */
export function renderComparisonMarkdown({ runs, rows }: RunComparison): string {
  const shown: readonly TrendMeasure[] = ['API outage', 'API write outage'];
  const cells = ({ scenario, verdicts, measures }: ScenarioComparisonRow): string[] => [
    scenario,
    ...verdicts.flatMap((verdict, index) => [
      verdict ?? 'not run',
      ...shown.map((measure) =>
        formatOptionalDuration(measures.find((one) => one.measure === measure)?.values[index]),
      ),
    ]),
  ];
  const head = [
    'scenario',
    ...runs.flatMap(({ profile, startedAt }) => [`${profile}, ${startedAt.slice(0, 10)}`, ...shown]),
  ];
  return markdownTable(head, rows.map(cells));
}

function formatOptionalDuration(value: number | undefined): string {
  return value === undefined ? '–' : formatDuration(value);
}
