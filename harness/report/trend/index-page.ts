// Renders index.html: a filterable list of all runs, the trend of each measure, and the flaky scenarios.
import { countsTowardsVerdict, type RunResultFile } from '../../judge/result.ts';
import { VERDICTS } from '../../judge/verdict.ts';
import { pluralize, formatIsoToMinute } from '../../util/text.ts';
import { blocksHtml } from '../reporters/html/blocks.ts';
import { html, pageHtml } from '../reporters/html/markup.ts';
import { type ReportBlock, factsBlock, sectionBlock, tableBlock } from '../reporters/sections/blocks.ts';
import { comparableRunKey, TREND_MEASURE_DESCRIPTIONS, type TrendRun, toTrendRun } from './measures.ts';
import { regressionSummaryBlocks, flakyScenarioTable, trendTable } from './text.ts';
import { computeTrend, type TrendOptions } from './trend.ts';

const MAX_EARLIER_RUNS_SHOWN = 30;

export interface IndexPageOptions {
  /** The CSS of the page. */
  readonly style: string;
  /** Runs without a readable result, each with the reason. */
  readonly unreadable: readonly string[];
  /** The runs to compare. Pass them if they include reference runs whose results have been deleted. */
  readonly nights?: readonly TrendRun[];
  readonly baselines?: TrendOptions['baselines'];
}

/** @param results the results of all runs, oldest first */
export function renderIndexPage(
  results: readonly RunResultFile[],
  { style, unreadable, nights = results.map(toTrendRun), baselines }: IndexPageOptions,
): string {
  const newestFirst = results.toReversed();
  const kinds = [...new Set(newestFirst.map(({ run }) => comparableRunKey(run)))];
  const body = html`<main>
    <header class="${newestFirst[0]?.verdict ?? 'inconclusive'}">
      <h1>holdfast: ${pluralize(results.length, 'run')}</h1>
    </header>
    <form>
      <p>
        <input type="search" name="words" aria-label="search" placeholder="search" />
        <select name="verdict" aria-label="verdict">
          <option value="">all verdicts</option>
          ${VERDICTS.map((verdict) => html`<option>${verdict}</option>`)}
        </select>
      </p>
    </form>
    <div id="runs">${blocksHtml([runListTable(newestFirst)])}</div>
    ${blocksHtml([
      ...kinds.map((kind) => trendSection(kind, nights, baselines)),
      sectionBlock('Measures', factsBlock(...Object.entries(TREND_MEASURE_DESCRIPTIONS))),
      sectionBlock(
        'Runs without a result',
        tableBlock(
          ['run and reason'],
          unreadable.map((line) => [line]),
        ),
      ),
    ])}
  </main>`;
  return pageHtml('holdfast: all runs', style, body, RUN_FILTER_SCRIPT);
}

/** The script that filters the list of runs by the selected verdict and the search words. */
const RUN_FILTER_SCRIPT = `
document.forms[0].addEventListener('input', ({ currentTarget: { elements } }) => {
  const words = elements.words.value.toLowerCase().split(' ');
  const verdict = elements.verdict.value;
  for (const row of document.querySelectorAll('#runs tbody tr'))
    row.hidden = !(verdict === '' || row.querySelector('.verdict').textContent === verdict) ||
      !words.every((word) => row.textContent.toLowerCase().includes(word));
});`;

function runListTable(results: readonly RunResultFile[]): ReportBlock {
  return tableBlock(
    ['run', 'started', 'verdict', 'cluster', 'scenarios', 'not passed', 'environment'],
    results.map((result) => {
      const { run, verdict, cleanliness } = result;
      const counting = result.scenarios.filter(countsTowardsVerdict);
      const others = counting.filter((scenario) => scenario.verdict !== 'pass');
      return [
        { text: run.id, href: `${run.id}/report.html` },
        formatIsoToMinute(run.startedAt),
        { text: verdict, badge: verdict },
        cleanliness,
        `${counting.length - others.length} of ${counting.length} passed`,
        others.map((scenario) => `${scenario.name}: ${scenario.verdict}`).join(', '),
        comparableRunKey(run),
      ];
    }),
  );
}

function trendSection(
  kind: string,
  nights: readonly TrendRun[],
  baselines: TrendOptions['baselines'],
): ReportBlock {
  const alike = nights.filter((night) => comparableRunKey(night) === kind);
  const trend = computeTrend(alike, { last: MAX_EARLIER_RUNS_SHOWN, newest: 1, baselines });
  if (!trend) return sectionBlock(kind);
  const { rows, flaky } = trend;
  return sectionBlock(
    kind,
    ...regressionSummaryBlocks(trend),
    trendTable(rows),
    sectionBlock('Flaky scenarios', flakyScenarioTable(flaky)),
  );
}
