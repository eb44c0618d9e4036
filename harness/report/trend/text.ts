// The trend as tables, and as terminal output.
import { count, readableTime } from '../../util/text.ts';
import { type Block, paragraph, section, table } from '../reporters/sections/blocks.ts';
import { blocksText } from '../reporters/terminal.ts';
import { type Flake, nightsNeeded, type Trend, type TrendRow } from './trend.ts';

/** @param all include rows that are not worse */
export function trendText({ fresh, past, rows, flaky, worseDesign }: Trend, all: boolean): string {
  const worse = rows.filter(({ state }) => state === 'worse');
  const unknown = rows.filter(({ state }) => state === 'not enough data');
  const newest = fresh.at(-1);
  const total = count(rows.length, 'measure');
  const others =
    past.length === 0
      ? 'no earlier runs to compare with'
      : `compared with ${count(past.length, 'earlier run')}`;
  return blocksText([
    paragraph(
      `${fresh.map(({ id }) => id).join(', ')}: ${others} (topology ${newest?.topology ?? ''}, Kubernetes ${newest?.profile ?? ''})`,
    ),
    paragraph(...(worseDesign === undefined ? [] : [worseDesign])),
    trendTable(all ? rows : worse),
    paragraph(`${worse.length === 0 ? 'None' : worse.length} of ${total} got significantly worse.`),
    paragraph(
      ...(unknown.length === 0
        ? []
        : [
            `Not enough data for ${unknown.length} of ${total}: judging one run needs ${nightsNeeded(1)} earlier runs, judging three together (--newest 3) needs ${nightsNeeded(3)}.`,
          ]),
    ),
    section('Flaky scenarios', flakyTable(flaky)),
  ]);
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

/** "3.1 s (2.9 s – 3.4 s)": the median and its 95 % confidence interval. */
function pastText({ past, pastMedian, pastInterval }: TrendRow): string {
  if (past.length === 0) return '–';
  if (!pastInterval) return readableTime(pastMedian);
  return `${readableTime(pastMedian)} (${readableTime(pastInterval.lower)} – ${readableTime(pastInterval.upper)})`;
}

const BARS = '▁▂▃▄▅▆▇█';

/** One bar per value. The scale starts at 0, so that small differences do not look large. */
function sparkline(values: readonly number[]): string {
  const most = Math.max(1, ...values);
  return values.map((value) => BARS[Math.round((value / most) * (BARS.length - 1))]).join('');
}
