// Renders index.html: a filterable list of all runs, the trend of each measure, and the flaky scenarios.
import { counts, type RunResultFile } from '../../judge/result.ts';
import { VERDICTS } from '../../judge/verdict.ts';
import { count, minute } from '../../util/text.ts';
import { blocksHtml } from '../reporters/html/blocks.ts';
import { html, pageHtml } from '../reporters/html/markup.ts';
import { type Block, facts, section, table } from '../reporters/sections/blocks.ts';
import { kindOf, MEASURE_HELP, type Night, nightOf } from './measures.ts';
import { comparisonBlocks, flakyTable, trendTable } from './text.ts';
import { trendOf, type TrendOptions } from './trend.ts';

const NIGHTS = 30;

export interface IndexOptions {
  /** The CSS of the page. */
  readonly style: string;
  /** Runs without a readable result, each with the reason. */
  readonly unreadable: readonly string[];
  /** The runs to compare. Pass them if they include reference runs whose results have been deleted. */
  readonly nights?: readonly Night[];
  readonly baselines?: TrendOptions['baselines'];
}

/** @param results the results of all runs, oldest first */
export function indexPage(
  results: readonly RunResultFile[],
  { style, unreadable, nights = results.map(nightOf), baselines }: IndexOptions,
): string {
  const newestFirst = results.toReversed();
  const kinds = [...new Set(newestFirst.map(({ run }) => kindOf(run)))];
  const body = html`<main>
    <header class="${newestFirst[0]?.verdict ?? 'inconclusive'}">
      <h1>holdfast: ${count(results.length, 'run')}</h1>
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
    <div id="runs">${blocksHtml([runTable(newestFirst)])}</div>
    ${blocksHtml([
      ...kinds.map((kind) => trendSection(kind, nights, baselines)),
      section('Measures', facts(...Object.entries(MEASURE_HELP))),
      section(
        'Runs without a result',
        table(
          ['run and reason'],
          unreadable.map((line) => [line]),
        ),
      ),
    ])}
  </main>`;
  return pageHtml('holdfast: all runs', style, body, FILTER);
}

/** The script that filters the list of runs by the selected verdict and the search words. */
const FILTER = `
document.forms[0].addEventListener('input', ({ currentTarget: { elements } }) => {
  const words = elements.words.value.toLowerCase().split(' ');
  const verdict = elements.verdict.value;
  for (const row of document.querySelectorAll('#runs tbody tr'))
    row.hidden = !(verdict === '' || row.querySelector('.verdict').textContent === verdict) ||
      !words.every((word) => row.textContent.toLowerCase().includes(word));
});`;

function runTable(results: readonly RunResultFile[]): Block {
  return table(
    ['run', 'started', 'verdict', 'cluster', 'scenarios', 'not passed', 'environment'],
    results.map((result) => {
      const { run, verdict, cleanliness } = result;
      const counting = result.scenarios.filter(counts);
      const others = counting.filter((scenario) => scenario.verdict !== 'pass');
      return [
        { text: run.id, href: `${run.id}/report.html` },
        minute(run.startedAt),
        { text: verdict, badge: verdict },
        cleanliness,
        `${counting.length - others.length} of ${counting.length} passed`,
        others.map((scenario) => `${scenario.name}: ${scenario.verdict}`).join(', '),
        kindOf(run),
      ];
    }),
  );
}

function trendSection(kind: string, nights: readonly Night[], baselines: TrendOptions['baselines']): Block {
  const alike = nights.filter((night) => kindOf(night) === kind);
  const trend = trendOf(alike, { last: NIGHTS, newest: 1, baselines });
  if (!trend) return section(kind);
  const { rows, flaky } = trend;
  return section(
    kind,
    ...comparisonBlocks(trend),
    trendTable(rows),
    section('Flaky scenarios', flakyTable(flaky)),
  );
}
