// Renders the trend as report blocks and as terminal output.
import { count, readableTime } from '../../util/text.ts';
import { type Block, facts, paragraph, section, table } from '../reporters/sections/blocks.ts';
import { blocksText } from '../reporters/terminal.ts';
import { kindOf } from './measures.ts';
import { type Flake, type Trend, type TrendRow } from './trend.ts';

/**
 * Renders the output of `holdfast trend`.
 * @param all whether to include the history of each measure
 * @param notes additional paragraphs
 */
export function trendText(trend: Trend, all: boolean, notes: readonly string[]): string {
  return blocksText([
    paragraph(...trend.fresh.slice(-1).map((newest) => `${newest.id} (${kindOf(newest)})`)),
    ...comparisonBlocks(trend),
    trendTable(all ? trend.rows : []),
    ...notes.map((note) => paragraph(note)),
    section('Flaky scenarios', flakyTable(trend.flaky)),
  ]);
}

export function comparisonBlocks(trend: Trend): Block[] {
  const { regressions, compared, notCompared } = trend;
  const references = [
    ...new Set(
      regressions.flatMap(({ kind, referenceRun }) =>
        kind === 'data' ? [] : (referenceRun ?? 'the baseline file'),
      ),
    ),
  ];
  return [
    paragraph(headline(trend)),
    facts(
      ['Worse', ...regressions.map(({ text }) => text)],
      ['Reference', ...references],
      ['Not fully compared', ...(compared === 0 ? [] : notCompared)],
    ),
  ];
}

function headline({ regressions, compared, past, fresh }: Trend): string {
  if (regressions.length > 0) return `Found ${count(regressions.length, 'regression')}.`;
  if (compared > 0) return `No regression in ${count(compared, 'compared value')}.`;
  return past.length + fresh.length > 1
    ? 'Nothing was compared: this run has no value that an earlier run has too.'
    : 'Nothing was compared: there are no earlier runs to compare with.';
}

export function trendTable(rows: readonly TrendRow[]): Block {
  return table(
    ['scenario', 'measure', 'history', 'before', 'latest', 'result'],
    rows.map((row) => [
      row.scenario,
      row.measure,
      {
        text: sparkline([...row.past, ...row.fresh]),
        tooltip: [...row.past, ...row.fresh].map(readableTime).join(', '),
      },
      pastText(row),
      readableTime(row.freshMedian),
      row.state === 'worse' ? { text: 'worse', badge: 'fail' } : row.state,
    ]),
  );
}

export function flakyTable(flaky: readonly Flake[]): Block {
  return table(
    ['scenario', 'verdicts, oldest first', 'retries'],
    flaky.map(({ scenario, verdicts, retries }) => [scenario, verdicts.join(', '), String(retries)]),
  );
}

/** Returns the median of the earlier runs with its 95 % confidence interval, such as "3.1 s (2.9 s – 3.4 s)". */
function pastText({ past, pastMedian, pastInterval }: TrendRow): string {
  if (past.length === 0) return '–';
  if (!pastInterval) return readableTime(pastMedian);
  return `${readableTime(pastMedian)} (${readableTime(pastInterval.lower)} – ${readableTime(pastInterval.upper)})`;
}

const BARS = '▁▂▃▄▅▆▇█';

/** Draws one bar for each value. The scale starts at 0, so that small differences do not look large. */
function sparkline(values: readonly number[]): string {
  const most = Math.max(1, ...values);
  return values.map((value) => BARS[Math.round((value / most) * (BARS.length - 1))]).join('');
}
