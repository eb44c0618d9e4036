// holdfast trend: compares the newest run with earlier runs, or accepts it as the baseline, and updates the index page.
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import {
  FORMER_BASELINE_FILE,
  type Baselines,
  renderBaselinesYaml,
  readBaselines,
} from '../../report/baseline-file.ts';
import { readRunHistory, recentRuns } from '../../report/history.ts';
import { buildPageAssets } from '../../report/page-assets.ts';
import { saveReferenceRuns } from '../../report/reference-runs.ts';
import { decisiveRuns } from '../../report/trend/decisive-runs.ts';
import { renderIndexPage } from '../../report/trend/index-page.ts';
import { comparableRunKey, type TrendRun } from '../../report/trend/measures.ts';
import { baselineFromComparison, compareRunHistory } from '../../report/trend/regressions.ts';
import { renderTrendText } from '../../report/trend/text.ts';
import { type Trend, computeTrend, DEFAULT_EARLIER_RUNS } from '../../report/trend/trend.ts';
import { editableSettingsPath, replaceSettingsKey } from '../../run/options/settings-edit.ts';
import { integerValueInRange } from '../../run/options/values.ts';
import { EXIT_CODES, UsageError } from '../../util/errors.ts';
import { isForeignFile, replaceFile } from '../../util/files.ts';
import { pluralize } from '../../util/text.ts';
import { acceptFlag, jsonFlag, flagParser, settingsFlag } from '../flags/options.ts';
import { announceSettingsFile } from '../settings.ts';
import { type OutputFormat, printResult } from '../terminal/outputs.ts';

/** This file holds the baseline that --accept would write. A CI job cannot commit, so it can publish this file as an artifact instead. */
const PROPOSED_BASELINE_FILE = 'proposed-baseline.yaml';

const FINDINGS_ADVICE =
  'Repair each finding, or accept it with holdfast judge --accept. The baseline does not accept findings.';

const TREND_HELP = `
A run is worse if a scenario newly fails or has a new kind of violation, data is lost, the design promises less, or an outage is
clearly longer than in the reference run. One earlier run is enough. A worse run never becomes the reference: a regression is
reported until a run shows that it is gone, or until --accept records it as the baseline in holdfast.yaml. Lost
data cannot be accepted. On a lab with your files, each finding of the newest run counts too, until holdfast.yaml accepts it.

Only runs with the same topology, Kubernetes version and provider are compared. After an upgrade of holdfast that judges by
other rules, the comparison starts again. The command also updates index.html and reference-runs.json in the reports directory.

Exit code: 0. With --gate: 1 if there is a regression, or else 2 if the result of the newest run is damaged.

Examples:
  holdfast trend
  holdfast trend --gate
  holdfast trend --accept
  holdfast trend --all`;

interface TrendFlags {
  readonly reports: string;
  readonly last: number;
  readonly newest: number;
  readonly against?: string;
  readonly settings?: string;
  readonly gate?: true;
  readonly accept?: true;
  readonly all?: true;
  readonly output?: OutputFormat;
}

export function defineCommand(command: Command): void {
  command
    .option('--reports <dir>', 'directory with the recorded runs', 'reports')
    .option(
      '--last <n>',
      'maximum number of earlier runs in the tables and charts',
      flagParser(integerValueInRange(1)),
      DEFAULT_EARLIER_RUNS,
    )
    .option(
      '--newest <n>',
      'number of newest runs whose median the table of --all shows',
      flagParser(integerValueInRange(1)),
      1,
    )
    .option('--against <run>', 'compare with this run ID instead of the earlier runs and the baseline')
    .addOption(settingsFlag('the baseline'))
    .option('--gate', 'exit with code 1 if there is a regression')
    .addOption(acceptFlag('regressions').conflicts(['gate', 'against']))
    .option('--all', 'also list the history of every measure')
    .addOption(jsonFlag('print all values as JSON'))
    .addHelpText('after', TREND_HELP)
    .action(showTrend);
}

async function showTrend(flags: TrendFlags): Promise<void> {
  const { reports, last, newest, against } = flags;
  const history = readRunHistory(reports, (all) => [
    ...recentRuns(all, last + newest - 1),
    ...all.filter(({ id }) => id === against),
  ]);
  const { listed, runs: trendRuns, unreadable, isNewestDamaged } = history;
  const settings = announceSettingsFile(flags, listed.at(-1)?.topologyFile);
  let baselines = readBaselines(settings);
  const index = join(reports, 'index.html');
  const isIndexForeign = isForeignFile(index, /<title>holdfast: /);
  const trend = requireTrend(trendRuns, baselines, unreadable, flags);
  const [kind = ''] = trend.fresh.map(comparableRunKey);
  const alike = trendRuns.filter((trendRun) => comparableRunKey(trendRun) === kind);
  const proposed = {
    ...baselines,
    [kind]: baselineFromComparison(compareRunHistory(alike, baselines[kind]), baselines[kind]),
  };
  const otherKinds = [...new Set([...trendRuns.map(comparableRunKey), ...Object.keys(baselines)])].filter(
    (one) => one !== kind,
  );
  const notes = [
    ...(trend.compared === 0 ? otherKinds : []).map(
      (one) => `Not compared with another topology, release or provider: ${one}.`,
    ),
    ...(isNewestDamaged ? ['The newest run was not compared, because its result is damaged.'] : []),
    ...unreadable
      .slice(-1)
      .map(
        (one) =>
          `Skipped ${pluralize(unreadable.length, 'run')} without a readable result. The last is ${one}`,
      ),
    ...(against === undefined ? writeBaselineOrProposal(trend, proposed, settings, flags) : []),
    ...(isIndexForeign
      ? [`${index} is kept, because holdfast did not write it. holdfast serve shows the trend.`]
      : []),
  ];
  if (flags.accept) baselines = proposed;
  saveReferenceRuns(reports, decisiveRuns(trendRuns, baselines));
  const { style } = await buildPageAssets();
  if (!isIndexForeign) replaceFile(index, renderIndexPage(history, { style, last, baselines }));
  printResult(flags.output, { ...trend, unreadable }, renderTrendText(trend, flags.all === true, notes));
  if (!flags.gate) return;
  if (trend.regressions.length > 0) process.exitCode = EXIT_CODES.fail;
  else if (isNewestDamaged) process.exitCode = EXIT_CODES.inconclusive;
}

/**
 * Writes the baseline with --accept, and otherwise a proposal for it.
 * @returns messages that tell the user what to do next
 */
function writeBaselineOrProposal(
  trend: Trend,
  proposed: Baselines,
  settings: string | undefined,
  { accept, reports }: TrendFlags,
): string[] {
  const lost = trend.regressions.find(({ kind }) => kind === 'data');
  if (lost && accept) {
    throw new UsageError(`cannot accept run ${lost.run}: ${lost.text}`, {
      hint: 'repair the cluster, and run that scenario again',
    });
  }
  const proposal = join(reports, PROPOSED_BASELINE_FILE);
  const isForeign = isForeignFile(proposal, /^(baseline:|\S.*, Kubernetes )/);
  if (!isForeign) rmSync(proposal, { force: true });
  if (lost) return ['Lost or wrong data cannot be accepted. Repair the cluster, and run the scenario again.'];
  const ofFindings = trend.regressions.some(({ kind }) => kind === 'finding') ? [FINDINGS_ADVICE] : [];
  if (accept) {
    const path = editableSettingsPath(settings);
    replaceSettingsKey(path, 'baseline', renderBaselinesYaml(proposed));
    const former = existsSync(FORMER_BASELINE_FILE)
      ? ` It replaces ${FORMER_BASELINE_FILE}, which you can delete.`
      : '';
    return [`Accepted this state in ${path}. Review the file and commit it.${former}`, ...ofFindings];
  }
  if (isForeign) return [`${proposal} is kept, because holdfast did not write it.`, ...ofFindings];
  replaceFile(proposal, renderBaselinesYaml(proposed));
  const command = `holdfast trend --accept${reports === 'reports' ? '' : ` --reports ${reports}`}`;
  const how = `run "${command}", which puts ${proposal} into holdfast.yaml. Then commit that file.`;
  if (trend.regressions.some(({ kind }) => kind !== 'finding'))
    return [`Repair the cluster, or accept this state: ${how}`, ...ofFindings];
  if (ofFindings.length > 0) return ofFindings;
  return trend.betterThanAccepted > 0
    ? [`This run is better than the baseline. To require that from now on, ${how}`]
    : [];
}

function requireTrend(
  trendRuns: readonly TrendRun[],
  baselines: Baselines,
  unreadable: readonly string[],
  { reports, last, newest, against }: TrendFlags,
): Trend {
  const known = trendRuns.map(({ id }) => id);
  if (against !== undefined && !known.includes(against)) {
    throw new UsageError(`run ${against} not found in ${reports}`, {
      hint: `newest runs: ${known.slice(-5).join(', ') || 'none'}`,
    });
  }
  const trend = computeTrend(trendRuns, { last, newest, against, baselines });
  if (trend && against !== undefined && trend.past.length === 0) {
    throw new UsageError(
      `run ${against} has another topology, Kubernetes version or provider than the latest run`,
      {
        hint: `to see both runs side by side: holdfast compare ${against} latest`,
      },
    );
  }
  if (trend) return trend;
  throw new UsageError(`no runs with results in ${reports}`, {
    hint: unreadable[0] ?? 'create one with holdfast run',
  });
}
