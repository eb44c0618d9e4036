// Renders the trend as report blocks and as terminal output.
import { capitalize, pluralize, formatRoundedTime } from '../../util/text.ts';
import {
  type ReportBlock,
  factsBlock,
  paragraphBlock,
  sectionBlock,
  tableBlock,
} from '../reporters/sections/blocks.ts';
import { renderBlocksAsText } from '../reporters/terminal.ts';
import { describeChangedFiles } from './file-changes.ts';
import { comparableRunKey } from './measures.ts';
import { describeBeginning, describeRegression } from './regression-words.ts';
import type { FlakyScenario, Trend, TrendRow } from './trend.ts';

/**
 * Renders the output of `holdfast trend`.
 * @param all whether to include the history of each measure
 * @param notes additional paragraphs
 */
export function renderTrendText(trend: Trend, all: boolean, notes: readonly string[]): string {
  return renderBlocksAsText([
    paragraphBlock(...trend.fresh.slice(-1).map((newest) => `${newest.id} (${comparableRunKey(newest)})`)),
    ...regressionSummaryBlocks(trend),
    trendTable(all ? trend.rows : [], true),
    ...notes.map((note) => paragraphBlock(note)),
    sectionBlock('Flaky scenarios', flakyScenarioTable(trend.flaky)),
  ]);
}

function regressionSummaryBlocks(trend: Trend): ReportBlock[] {
  const { regressions, compared, notCompared, changedFiles } = trend;
  const references = [
    ...new Set(
      regressions.flatMap(({ kind, referenceRun }) =>
        kind === 'data' || kind === 'finding' ? [] : (referenceRun ?? 'the baseline'),
      ),
    ),
  ];
  return [
    paragraphBlock(trendHeadline(trend), ...(trend.startsAgain ? [trend.startsAgain] : [])),
    factsBlock(
      ['Worse', ...regressions.flatMap(({ text, began }) => [text, `  ${describeBeginning(began)}`])],
      ['Reference', ...references],
      ['Your files', changedFiles && describeChangedFiles(changedFiles)],
      ['Not fully compared', ...(compared === 0 ? [] : notCompared)],
    ),
  ];
}

/** Returns the sentence with which the page and the terminal begin. */
export function trendHeadline({ regressions, compared, past, fresh, startsAgain }: Trend): string {
  const [first, ...others] = regressions;
  const failing = fresh.at(-1)?.scenarios.filter(({ verdict }) => verdict === 'fail').length ?? 0;
  if (first) {
    const gravest = describeRegression(first);
    const clause = gravest.startsWith(first.scenario ?? '\n') ? gravest : capitalize(gravest);
    return `${clause}${others.length === 0 ? '' : `; there ${others.length === 1 ? 'is' : 'are'} ${pluralize(others.length, 'more regression')}`}.`;
  }
  if (compared > 0)
    return failing === 0
      ? 'No regression: the newest run is no worse than before.'
      : `No regression, but ${pluralize(failing, 'scenario')} of the newest run failed.`;
  if (startsAgain) return 'Nothing was compared.';
  return past.length + fresh.length > 1
    ? 'Nothing was compared: this run has no value that an earlier run has too.'
    : 'Nothing was compared: there are no earlier runs to compare with.';
}

/** @param hasHistory whether to draw each history with characters, as the terminal must */
export function trendTable(rows: readonly TrendRow[], hasHistory: boolean): ReportBlock {
  return tableBlock(
    ['scenario', 'measure', 'history', 'before', 'latest', 'result'],
    rows.map((row) => [
      row.scenario,
      row.measure,
      hasHistory ? sparkline([...row.past, ...row.fresh]) : '',
      describePastMedian(row),
      formatRoundedTime(row.freshMedian),
      row.state === 'worse'
        ? { text: 'worse', badge: 'fail' }
        : row.state === 'steady'
          ? 'tolerated'
          : row.state,
    ]),
  );
}

function flakyScenarioTable(flaky: readonly FlakyScenario[]): ReportBlock {
  return tableBlock(
    ['scenario', 'verdicts', 'retries'],
    flaky.map(({ scenario, verdicts, retries }) => [
      scenario,
      [...Map.groupBy(verdicts, (verdict) => verdict)]
        .map(([verdict, { length }]) => `${length} ${verdict}`)
        .join(', '),
      String(retries),
    ]),
  );
}

/** Returns the median of the earlier runs with its 95 % confidence interval, such as "3.1 s (2.9 s – 3.4 s)". */
function describePastMedian({ past, pastMedian, pastInterval }: TrendRow): string {
  if (past.length === 0) return '–';
  if (!pastInterval) return formatRoundedTime(pastMedian);
  return `${formatRoundedTime(pastMedian)} (${formatRoundedTime(pastInterval.lower)} – ${formatRoundedTime(pastInterval.upper)})`;
}

const SPARKLINE_CHARACTERS = '▁▂▃▄▅▆▇█';

/** Draws one bar for each value. The scale starts at 0, so that small differences do not look large. */
function sparkline(values: readonly number[]): string {
  const most = Math.max(1, ...values);
  return values
    .map((value) => SPARKLINE_CHARACTERS[Math.round((value / most) * (SPARKLINE_CHARACTERS.length - 1))])
    .join('');
}
