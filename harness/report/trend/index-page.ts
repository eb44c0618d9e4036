// Renders index.html: the regressions, a grid of scenarios by runs, a chart of each outage, and a filterable list of all runs.
import { capitalize, formatIsoToMinute, pluralize } from '../../util/text.ts';
import { blocksHtml } from '../reporters/html/blocks.ts';
import { html, type Html, pageHtml } from '../reporters/html/markup.ts';
import { bannerHtml } from '../reporters/html/overview.ts';
import type { JobStatus } from '../reporters/overview/overview.ts';
import { factsBlock, foldedSection, type ReportBlock, tableBlock } from '../reporters/sections/blocks.ts';
import { summariseChangedFiles } from './file-changes.ts';
import { verdictGridHtml } from './grid.ts';
import { lineChartHtml } from './line-chart.ts';
import type { ListedRun, RunHistory } from './listed-run.ts';
import { comparableRunKey, TREND_MEASURE_DESCRIPTIONS, type TrendRun } from './measures.ts';
import { describeBeginning, describeRegression, measureWords } from './regression-words.ts';
import { compareRunHistory, type TimeSeriesComparison } from './regressions.ts';
import { MAIN_MEASURES, type Regression } from './summary.ts';
import { trendHeadline, trendTable } from './text.ts';
import { computeTrend, DEFAULT_EARLIER_RUNS, type Trend, type TrendOptions } from './trend.ts';

/** The chart of a regression begins this many runs before it, so that the step stays visible in a long history. */
const RUNS_BEFORE_REGRESSION = 30;
/** From worst to best. */
const STATUSES: readonly JobStatus[] = ['fail', 'worse', 'invalid', 'inconclusive', 'pass'];

export interface IndexPageOptions {
  /** The CSS of the page. */
  readonly style: string;
  /** How many runs before the newest the grid and the charts show. */
  readonly last?: number;
  readonly baselines?: TrendOptions['baselines'];
}

/** The runs of one topology, release and provider. */
interface History {
  readonly kind: string;
  /** Oldest first. */
  readonly runs: readonly TrendRun[];
  /** The newest of `runs`. */
  readonly shown: readonly TrendRun[];
  readonly trend: Trend;
  readonly times: readonly TimeSeriesComparison[];
  /** Returns the link to a run's report, or undefined if the run has been deleted. */
  readonly linkOf: (id: string) => string | undefined;
}

export function renderIndexPage(
  { listed, runs: nights, unreadable, isNewestDamaged }: RunHistory,
  { style, last = DEFAULT_EARLIER_RUNS, baselines }: IndexPageOptions,
): string {
  const newestFirst = listed.toReversed();
  const present = new Set(listed.map(({ id }) => id));
  const linkOf = (id: string): string | undefined => (present.has(id) ? `${id}/report.html` : undefined);
  const histories = [...new Set(newestFirst.map(({ kind }) => kind))].flatMap((kind) => {
    const runs = nights.filter((night) => comparableRunKey(night) === kind);
    const trend = computeTrend(runs, { last, newest: 1, baselines });
    return trend
      ? {
          kind,
          runs,
          shown: runs.slice(-last - 1),
          trend,
          times: compareRunHistory(runs, baselines?.[kind]).times,
          linkOf,
        }
      : [];
  });
  const isDamaged = (one: History): boolean => isNewestDamaged && one === histories[0];
  const rank = (one: History): number =>
    Math.min(
      STATUSES.indexOf(statusOf(one.trend)),
      isDamaged(one) ? STATUSES.indexOf('inconclusive') : Infinity,
    );
  const [worst, ...others] = histories.toSorted((one, other) => rank(one) - rank(other));
  const body = html`<main>
    ${worst ? historyHtml(worst, isDamaged(worst)) : bannerHtml('inconclusive', 'There is no run with a result yet.', '')}
    <section class="folds">
      ${others.map(
        (one) =>
          html`<details>
            <summary><h2>${one.kind}: ${statusOf(one.trend)}</h2></summary>
            ${historyHtml(one, isDamaged(one))}
          </details>`,
      )}
      ${runListHtml(newestFirst, histories)}
      ${blocksHtml([
        foldedSection('What the measures mean', factsBlock(...Object.entries(TREND_MEASURE_DESCRIPTIONS))),
        foldedSection(
          `Runs without a result (${unreadable.length})`,
          tableBlock(
            ['run and reason'],
            unreadable.map((line) => [line]),
          ),
        ),
      ])}
    </section>
  </main>`;
  return pageHtml('holdfast: trend', style, body, RUN_FILTER_SCRIPT);
}

function statusOf({ regressions, fresh }: Trend): JobStatus {
  const verdict = fresh.at(-1)?.verdict ?? 'inconclusive';
  return regressions.length > 0 && verdict !== 'fail' ? 'worse' : verdict;
}

/** Whether the run has a regression that still stands. */
function isWorse({ id, kind }: ListedRun, histories: readonly History[]): boolean {
  const { trend } = histories.find((one) => one.kind === kind) ?? {};
  return trend?.regressions.some(({ began, run }) => began.run <= id && id <= run) === true;
}

function historyHtml(history: History, isNewestDamaged: boolean): Html {
  const { kind, shown: runs, trend, linkOf } = history;
  const [first, last] = [runs[0], runs.at(-1)].map((run) => run?.startedAt.slice(0, 10) ?? '');
  const about = `${kind}: ${pluralize(runs.length, 'run')}, ${first === last ? 'on' : `from ${first ?? ''} to`} ${last ?? ''}. ${trend.startsAgain ?? ''}`;
  const latest = linkOf(runs.at(-1)?.id ?? '');
  const charts = outageCharts(history);
  return html`${
      isNewestDamaged && trend.regressions.length === 0
        ? bannerHtml('inconclusive', 'The newest run was not compared, because its result is damaged.', about)
        : bannerHtml(statusOf(trend), trendHeadline(trend), about)
    }
    <div class="regressions">${trend.regressions.map((one) => regressionHtml(one, history))}</div>
    <h2 class="eyebrow part">
      Each scenario in each run ${latest && html`<a href="${latest}">Open the newest report</a>`}
    </h2>
    ${verdictGridHtml(runs, history)}
    ${
      charts.length === 0
        ? undefined
        : html`<h2 class="eyebrow part">Outages over time</h2>
            <div class="multiples">${charts}</div>`
    }
    <section class="folds">
      ${blocksHtml([foldedSection('Every measure of the newest run', trendTable(trend.rows, false))])}
    </section>`;
}

function seriesOfRegression(
  { scenario, measure, latestMs }: Regression,
  { times }: History,
): TimeSeriesComparison | undefined {
  return times.find(
    (one) =>
      one.state === 'worse' &&
      one.scenario === scenario &&
      one.measure === measure &&
      one.last.ms === latestMs,
  );
}

function regressionHtml(regression: Regression, history: History): Html {
  const { runs, linkOf } = history;
  const { began, scenario, kind } = regression;
  const series = seriesOfRegression(regression, history);
  const shown = runs.slice(
    Math.max(0, runs.findIndex(({ id }) => id === began.run) - RUNS_BEFORE_REGRESSION),
  );
  const files = began.changedFiles && summariseChangedFiles(began.changedFiles);
  const link = linkOf(began.run);
  const clause = describeRegression(regression, '', 'This scenario');
  return html`<section class="card regression">
    <div>
      <h2 class="eyebrow">Regression${scenario && html` in <span>${scenario}</span>`}</h2>
      <p class="why">${capitalize(clause)}.</p>
      <p>${describeBeginning(began)} ${link && html`<a href="${link}">Open that report</a>`}</p>
      ${files === undefined ? undefined : html`<p>${files === '' ? 'None of your files changed in that run.' : `Files that changed in that run: ${files}.`}</p>`}
      ${regression.run === runs.at(-1)?.id ? undefined : html`<p>It was last measured in run ${regression.run}.</p>`}
      <p class="soft">${NEXT_STEP_BY_KIND[kind]}</p>
    </div>
    ${series ? lineChartHtml(series, shown, linkOf, began.run) : scenario && verdictGridHtml(shown, history, scenario)}
  </section>`;
}

const UNDO_OR_ACCEPT = 'Undo the change, or accept the new state with holdfast trend --accept.';
const NEXT_STEP_BY_KIND: Readonly<Record<Regression['kind'], string>> = {
  data: 'Repair the cluster. Lost or wrong data cannot be accepted.',
  finding: 'Repair the file, or accept the finding with holdfast judge --accept.',
  failure: UNDO_OR_ACCEPT,
  design: UNDO_OR_ACCEPT,
  time: UNDO_OR_ACCEPT,
};

/** Draws the main measures of each scenario that ever had an outage, the longest that ended by itself first. A regression has its chart already. */
function outageCharts(history: History): Html[] {
  const { times, shown: runs, trend } = history;
  const drawn = trend.regressions.map((one) => seriesOfRegression(one, history));
  const measured = times.filter(
    ({ measure, points }) =>
      MAIN_MEASURES.includes(measure) && points.length > 1 && points.some(({ ms }) => ms > 0),
  );
  return [...Map.groupBy(measured, ({ scenario, measure }) => [scenario, measure].join()).values()]
    .flatMap((same) =>
      same.some((one) => drawn.includes(one))
        ? []
        : same.toSorted((one, other) => other.points.length - one.points.length).slice(0, 1),
    )
    .toSorted(
      (one, other) =>
        Number(one.last.includesRepair) - Number(other.last.includesRepair) || other.last.ms - one.last.ms,
    )
    .map(
      (series) =>
        html`<section class="card">
          <p>
            <b>${series.scenario}</b><br /><span class="soft"
              >${series.measure && measureWords(series.measure)}${series.last.includesRepair ? ', until the repair' : ''}</span
            >
          </p>
          ${lineChartHtml(series, runs, history.linkOf)}
        </section>`,
    );
}

/** Filters the list of runs by the selected verdict and the search words. After Back, the browser has restored both without an event. */
const RUN_FILTER_SCRIPT = `
const [form] = document.forms;
function filter() {
  const words = form.elements.words.value.toLowerCase().split(' ');
  const verdict = form.elements.verdict.value;
  for (const row of document.querySelectorAll('#runs tbody tr'))
    row.hidden = !(verdict === '' || row.querySelector('.verdict').textContent === verdict) ||
      !words.every((word) => row.textContent.toLowerCase().includes(word));
  if (verdict || words.join('')) form.closest('details').open = true;
}
form.addEventListener('input', filter);
form.addEventListener('submit', (event) => event.preventDefault());
addEventListener('pageshow', () => setTimeout(filter));`;

function runListHtml(runs: readonly ListedRun[], histories: readonly History[]): Html {
  return html`<details id="runs">
    <summary><h2>All runs (${runs.length})</h2></summary>
    <form>
      <p>
        <input type="search" name="words" aria-label="search" placeholder="search" />
        <select name="verdict" aria-label="verdict">
          <option value="">all verdicts</option>
          ${STATUSES.map((status) => html`<option>${status}</option>`)}
        </select>
      </p>
    </form>
    ${blocksHtml([runListTable(runs, histories)])}
  </details>`;
}

function runListTable(runs: readonly ListedRun[], histories: readonly History[]): ReportBlock {
  return tableBlock(
    ['run', 'started', 'verdict', 'restored', 'scenarios', 'not passed', 'environment'],
    runs.map((run) => {
      const { id, startedAt, verdict, cleanliness, scenarios, notPassed, kind } = run;
      return [
        { text: id, href: `${id}/report.html` },
        formatIsoToMinute(startedAt),
        verdict !== 'fail' && isWorse(run, histories)
          ? { text: 'worse', badge: 'fail' }
          : { text: verdict, badge: verdict },
        { clean: 'yes', dirty: 'no', unknown: 'unknown' }[cleanliness],
        `${scenarios - notPassed.length} of ${scenarios} passed`,
        notPassed.join(', '),
        kind,
      ];
    }),
  );
}
