// Draws the verdict of each scenario in each run. A pass is a low bar, an unclear result a middle one and a failure a tall one.
import { byWorstVerdict } from '../../judge/result/verdict.ts';
import { pluralize } from '../../util/text.ts';
import { html, type Html } from '../reporters/html/markup.ts';
import { dateAxisHtml } from './line-chart.ts';
import type { TrendRun } from './measures.ts';
import type { TimeSeriesComparison } from './regressions.ts';
import type { Trend } from './trend.ts';

/** With more runs than this, neighbouring cells of one kind are drawn as one, which keeps the page small. */
const MAX_RUNS_WITH_GAPS = 60;
/** In a longer grid, the scenarios that always passed fold away. */
const MAX_UNFOLDED_SCENARIOS = 12;

type CellKind = 'passed' | 'unclear' | 'retried' | 'slower' | 'failed';
type LinkOf = (id: string) => string | undefined;

const CELL_HEIGHTS: Readonly<Record<CellKind, number>> = {
  passed: 4,
  retried: 7,
  unclear: 7,
  slower: 8,
  failed: 10,
};

interface GridRow {
  readonly name: string;
  /** One cell for each run; undefined if the run did not have the scenario. */
  readonly cells: readonly (CellKind | undefined)[];
  readonly mark: 'worse' | 'flaky' | undefined;
}

/**
 * @param runs oldest first
 * @param only the one scenario to draw, without its name
 */
export function verdictGridHtml(
  runs: readonly TrendRun[],
  {
    trend,
    times,
    linkOf,
  }: { readonly trend: Trend; readonly times: readonly TimeSeriesComparison[]; readonly linkOf: LinkOf },
  only?: string,
): Html {
  const all = gridRows(runs, trend, times).filter(({ name }) => name === (only ?? name));
  const tableOf = (rows: readonly GridRow[]): Html =>
    html`<div class="grid-of-runs ${only && 'single'}">
      ${rows.map((row) => html`<span>${row.name}</span>${cellsHtml(row, runs, linkOf)}<span>${row.mark && html`<b class="${row.mark}">${row.mark}:</b> `}${describeCells(row)}</span>`)}
      ${dateAxisHtml(runs, runs.length > MAX_RUNS_WITH_GAPS ? 3 : 2)}
    </div>`;
  const steady = all.filter(
    ({ mark, cells }) => !mark && cells.every((cell = 'passed') => cell === 'passed'),
  );
  if (all.length <= MAX_UNFOLDED_SCENARIOS || steady.length < 2) return tableOf(all);
  return html`${steady.length < all.length ? tableOf(all.filter((row) => !steady.includes(row))) : undefined}
    <details class="passes">
      <summary>${pluralize(steady.length, 'scenario')} always passed</summary>
      ${tableOf(steady)}
    </details>`;
}

function gridRows(
  runs: readonly TrendRun[],
  { regressions, flaky }: Trend,
  times: readonly TimeSeriesComparison[],
): GridRow[] {
  const byRun = runs.map(({ scenarios }) => Map.groupBy(scenarios, ({ name }) => name));
  const names = new Set(byRun.toReversed().flatMap((scenarios) => [...scenarios.keys()]));
  const rows = [...names].map((name): GridRow => {
    const regression = regressions.find(({ scenario }) => scenario === name);
    const slower = new Set(
      times.flatMap(({ scenario, measure, points, limitMs }) =>
        scenario === name && measure
          ? points.flatMap(({ night, ms, byChanceMs = 0 }) =>
              ms > Math.max(limitMs, byChanceMs) ? night.id : [],
            )
          : [],
      ),
    );
    const cells = byRun
      .map((scenarios) => cellKindOf(scenarios.get(name)))
      .map((kind, index) => (kind === 'passed' && slower.has(runs[index]?.id ?? '') ? 'slower' : kind));
    const mark = regression ? 'worse' : flaky.some(({ scenario }) => scenario === name) ? 'flaky' : undefined;
    return { name, mark, cells };
  });
  const rank = ({ mark }: GridRow): number => ['flaky', 'worse'].indexOf(mark ?? '');
  const troubles = ({ cells }: GridRow): number =>
    cells.filter((cell = 'passed') => cell !== 'passed').length;
  return rows.toSorted((one, other) => rank(other) - rank(one) || troubles(other) - troubles(one));
}

function cellKindOf(repeats: TrendRun['scenarios'] = []): CellKind | undefined {
  const [worst] = repeats.toSorted(byWorstVerdict);
  if (worst?.verdict === 'pass') return repeats.some(({ retried }) => retried) ? 'retried' : 'passed';
  return worst && (worst.verdict === 'fail' ? 'failed' : 'unclear');
}

function describeCells({ cells }: GridRow): string {
  const counts = (['failed', 'slower', 'unclear', 'retried'] as const).flatMap((kind) => {
    const { length } = cells.filter((cell) => cell === kind);
    return length === 0 ? [] : `${kind} in ${length}`;
  });
  const { length } = cells.filter(Boolean);
  return counts.length === 0
    ? `passed in all ${length}`
    : `${counts.join(', ')} of ${pluralize(length, 'run')}`;
}

/** The links are out of the keyboard's order, because a year has thousands. The list of all runs has the same links. */
function cellsHtml(row: GridRow, runs: readonly TrendRun[], linkOf: LinkOf): Html {
  const isDense = runs.length > MAX_RUNS_WITH_GAPS;
  const stretches: { kind: CellKind; from: number; length: number }[] = [];
  for (const [from, kind] of row.cells.entries()) {
    const last = stretches.at(-1);
    if (isDense && last && kind === last.kind && last.from + last.length === from) last.length += 1;
    else if (kind) stretches.push({ kind, from, length: 1 });
  }
  const cells = stretches.map(({ kind, from, length }) => {
    const { id = '', startedAt = '' } = runs[from] ?? {};
    const height = CELL_HEIGHTS[kind];
    const title = `${length > 1 ? `${length} runs from ` : ''}${startedAt.slice(0, 10)}: ${kind}`;
    const bar = html`<rect
      class="${kind}"
      x="${from}"
      y="${10 - height}"
      width="${isDense ? length : 0.86}"
      height="${height}"
      ><title>${title}</title></rect
    >`;
    const href = linkOf(id);
    return href === undefined ? bar : html`<a href="${href}" tabindex="-1">${bar}</a>`;
  });
  return html`<svg viewBox="0 0 ${runs.length} 10" preserveAspectRatio="none" aria-hidden="true">
    ${cells}
  </svg>`;
}
