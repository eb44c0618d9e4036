// holdfast trend: compares the newest runs with earlier ones, and updates the index page.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { type History, readHistory } from '../../report/history.ts';
import { pageAssets } from '../../report/page-assets.ts';
import { indexPage } from '../../report/trend/index-page.ts';
import { nightOf } from '../../report/trend/measures.ts';
import { trendText } from '../../report/trend/text.ts';
import { type Trend, trendOf } from '../../report/trend/trend.ts';
import { integerFrom } from '../../run/options/values.ts';
import { EXIT_CODES, UsageError } from '../../util/errors.ts';
import { jsonFlag, parserOf } from '../flags/options.ts';
import { type OutputFormat, print } from '../terminal/outputs.ts';

const HELP = `
A value counts as worse if an exact rank test finds the difference significant (95 % confidence) and it exceeds both 200 ms and
20 %. Comparing one run takes at least 19 earlier runs; comparing three (--newest 3) takes 3. With fewer runs, values are not compared.
A design that promises less than in the run before is worse immediately, for example after a timer of keepalived was raised.

Only runs with the same topology, Kubernetes version and provider are compared. The command also updates index.html in the
reports directory.

Exit code: 0, or 1 with --gate if a value or the design is worse.

Examples:
  holdfast trend
  holdfast trend --newest 3 --gate
  holdfast trend --against 20261101-020000-9f3a --all`;

interface TrendFlags {
  readonly reports: string;
  readonly last: number;
  readonly newest: number;
  readonly against?: string;
  readonly gate?: true;
  readonly all?: true;
  readonly output?: OutputFormat;
}

export function defineCommand(command: Command): void {
  command
    .option('--reports <dir>', 'directory with the recorded runs', 'reports')
    .option('--last <n>', 'maximum number of earlier runs to compare with', parserOf(integerFrom(1)), 30)
    .option('--newest <n>', 'number of newest runs to check together', parserOf(integerFrom(1)), 1)
    .option('--against <run>', 'compare with this run ID instead of the earlier runs')
    .option('--gate', 'exit with code 1 if a value or the design is worse')
    .option('--all', 'also list values that are not worse')
    .addOption(jsonFlag('print all values as JSON'))
    .addHelpText('after', HELP)
    .action(async (flags: TrendFlags) => {
      const history = readHistory(flags.reports);
      const trend = trendIn(history, flags);
      await writeIndex(flags.reports, history);
      print(flags.output, trend, trendText(trend, flags.all === true));
      const isWorse = trend.worseDesign !== undefined || trend.rows.some(({ state }) => state === 'worse');
      if (flags.gate && isWorse) process.exitCode = EXIT_CODES.fail;
    });
}

function trendIn({ results, unreadable }: History, { reports, last, newest, against }: TrendFlags): Trend {
  const known = results.map(({ run }) => run.id);
  if (against !== undefined && !known.includes(against)) {
    throw new UsageError(`run ${against} not found in ${reports}`, {
      hint: `newest runs: ${known.slice(-5).join(', ') || 'none'}`,
    });
  }
  const trend = trendOf(results.map(nightOf), { last, newest, against });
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

async function writeIndex(reports: string, { results, unreadable }: History): Promise<void> {
  const { style } = await pageAssets();
  writeFileSync(join(reports, 'index.html'), indexPage(results, { style, unreadable }));
}
