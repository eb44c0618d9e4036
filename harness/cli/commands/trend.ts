// holdfast trend: compares the newest run with earlier runs, or accepts it as the baseline, and updates the index page.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Command, Option } from 'commander';
import { BASELINE_FILE, type Baselines, baselinesYaml, readBaselines } from '../../report/baseline-file.ts';
import { readHistory } from '../../report/history.ts';
import { pageAssets } from '../../report/page-assets.ts';
import { saveReferenceRuns, withReferenceRuns } from '../../report/reference-runs.ts';
import { indexPage } from '../../report/trend/index-page.ts';
import { kindOf, type Night, nightOf } from '../../report/trend/measures.ts';
import { baselineOf, compareNights } from '../../report/trend/regressions.ts';
import { trendText } from '../../report/trend/text.ts';
import { type Trend, trendOf } from '../../report/trend/trend.ts';
import { integerFrom } from '../../run/options/values.ts';
import { EXIT_CODES, UsageError } from '../../util/errors.ts';
import { count } from '../../util/text.ts';
import { jsonFlag, parserOf } from '../flags/options.ts';
import { type OutputFormat, print } from '../terminal/outputs.ts';

/** This file holds the baseline that --accept would write. A CI job cannot commit, so it can publish this file as an artifact instead. */
const PROPOSAL_FILE = 'proposed-baseline.yaml';

const HELP = `
A run is worse if a scenario newly fails, data is lost, the design promises less, or an outage is clearly longer than in the
reference run. One earlier run is enough. A worse run never becomes the reference: a regression is reported until a run shows
that it is gone, or until --accept records it in ${BASELINE_FILE}. Commit that file. Lost data cannot be accepted.

Only runs with the same topology, Kubernetes version and provider are compared. The command also updates index.html and
reference-runs.json in the reports directory.

Exit code: 0. With --gate: 1 if there is a regression, or else 2 if the result of the newest run is damaged.

Examples:
  holdfast trend
  holdfast trend --gate
  holdfast trend --accept
  holdfast trend --against 20261101-020000-9f3a --all`;

interface TrendFlags {
  readonly reports: string;
  readonly last: number;
  readonly newest: number;
  readonly against?: string;
  readonly gate?: true;
  readonly accept?: true;
  readonly all?: true;
  readonly output?: OutputFormat;
}

export function defineCommand(command: Command): void {
  command
    .option('--reports <dir>', 'directory with the recorded runs', 'reports')
    .option('--last <n>', 'maximum number of earlier runs in the tables', parserOf(integerFrom(1)), 30)
    .option(
      '--newest <n>',
      'number of newest runs whose median the table of --all shows',
      parserOf(integerFrom(1)),
      1,
    )
    .option('--against <run>', 'compare with this run ID instead of the earlier runs and the baseline')
    .option('--gate', 'exit with code 1 if there is a regression')
    .addOption(
      new Option('--accept', `record the present state in ${BASELINE_FILE}`).conflicts(['gate', 'against']),
    )
    .option('--all', 'also list the history of every measure')
    .addOption(jsonFlag('print all values as JSON'))
    .addHelpText('after', HELP)
    .action(showTrend);
}

async function showTrend(flags: TrendFlags): Promise<void> {
  const { reports } = flags;
  let baselines = readBaselines();
  const { results, unreadable, isNewestDamaged } = readHistory(reports);
  const nights = withReferenceRuns(reports, results.map(nightOf));
  const trend = trendIn(nights, baselines, unreadable, flags);
  const [kind = ''] = trend.fresh.map(kindOf);
  const alike = nights.filter((night) => kindOf(night) === kind);
  const proposed = {
    ...baselines,
    [kind]: baselineOf(compareNights(alike, baselines[kind]), baselines[kind]),
  };
  const otherKinds = [...new Set([...nights.map(kindOf), ...Object.keys(baselines)])].filter(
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
        (last) => `Skipped ${count(unreadable.length, 'run')} without a readable result. The last is ${last}`,
      ),
    ...(flags.against === undefined ? acceptOrPropose(trend, proposed, flags) : []),
  ];
  if (flags.accept) baselines = proposed;
  saveReferenceRuns(reports, nights);
  const { style } = await pageAssets();
  writeFileSync(join(reports, 'index.html'), indexPage(results, { style, unreadable, nights, baselines }));
  print(flags.output, { ...trend, unreadable }, trendText(trend, flags.all === true, notes));
  if (!flags.gate) return;
  if (trend.regressions.length > 0) process.exitCode = EXIT_CODES.fail;
  else if (isNewestDamaged) process.exitCode = EXIT_CODES.inconclusive;
}

/**
 * Writes the baseline file with --accept, and otherwise a proposal for that file.
 * @returns messages that tell the user what to do next
 */
function acceptOrPropose(trend: Trend, proposed: Baselines, { accept, reports }: TrendFlags): string[] {
  const lost = trend.regressions.find(({ kind }) => kind === 'data');
  if (lost && accept) {
    throw new UsageError(`cannot accept run ${lost.run}: ${lost.text}`, {
      hint: 'repair the cluster, and run that scenario again',
    });
  }
  const proposal = join(reports, PROPOSAL_FILE);
  rmSync(proposal, { force: true });
  if (lost) return ['Lost or wrong data cannot be accepted. Repair the cluster, and run the scenario again.'];
  if (accept) {
    writeFileSync(BASELINE_FILE, baselinesYaml(proposed));
    return [`Accepted this state in ${BASELINE_FILE}. Review the file and commit it.`];
  }
  writeFileSync(proposal, baselinesYaml(proposed));
  const command = `holdfast trend --accept${reports === 'reports' ? '' : ` --reports ${reports}`}`;
  const how = `run "${command}", or copy ${proposal} to ${BASELINE_FILE}. Then commit ${BASELINE_FILE}.`;
  if (trend.regressions.length > 0) return [`Repair the cluster, or accept this state: ${how}`];
  return trend.betterThanAccepted > 0
    ? [`This run is better than the baseline. To require that from now on, ${how}`]
    : [];
}

function trendIn(
  nights: readonly Night[],
  baselines: Baselines,
  unreadable: readonly string[],
  { reports, last, newest, against }: TrendFlags,
): Trend {
  const known = nights.map(({ id }) => id);
  if (against !== undefined && !known.includes(against)) {
    throw new UsageError(`run ${against} not found in ${reports}`, {
      hint: `newest runs: ${known.slice(-5).join(', ') || 'none'}`,
    });
  }
  const trend = trendOf(nights, { last, newest, against, baselines });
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
