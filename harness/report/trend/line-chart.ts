// Draws one measure over the runs, with the longest time that the gate tolerates. The labels are HTML, so the chart fits any width.
import { html, type Html } from '../reporters/html/markup.ts';
import { percentOf } from '../reporters/html/picture.ts';
import { plainTime } from '../reporters/overview/words.ts';
import type { TrendRun } from './measures.ts';
import type { TimeSeriesComparison } from './regressions.ts';

/** With more runs than this, dots would hide the line. */
const MAX_RUNS_WITH_DOTS = 45;
/** The room above the highest value, for its label. */
const HEADROOM = 1.3;

/**
 * @param runs the runs on the horizontal axis, oldest first
 * @param beganRun the ID of the run to mark as the beginning of a regression
 */
export function lineChartHtml(
  { points: all, limitMs, last, state }: TimeSeriesComparison,
  runs: readonly TrendRun[],
  linkOf: (id: string) => string | undefined,
  beganRun?: string,
): Html {
  const places = new Map(runs.map(({ id }, index) => [id, index + 0.5]));
  const points = all.flatMap(({ night, ms }) =>
    places.has(night.id) ? { x: places.get(night.id) ?? 0, ms, night } : [],
  );
  const topMs = HEADROOM * Math.max(1, ...[limitMs, ...points.map(({ ms }) => ms)].filter(Number.isFinite));
  const path = (some: typeof points): string[] =>
    some.map(({ x, ms }) => `${x} ${(100 - (100 * Math.min(ms, topMs)) / topMs).toFixed(1)}`);
  const dots = (some: typeof points): string =>
    path(some)
      .map((point) => `M${point}h0`)
      .join('');
  const time = (ms: number): string => (Number.isFinite(ms) ? plainTime(ms) : 'until the repair');
  const beganX = beganRun === undefined ? undefined : places.get(beganRun);
  // Each of the newest runs has a column, which is easier to point at than its dot. The list of all runs has the same links.
  const columns = points.slice(-MAX_RUNS_WITH_DOTS).map(({ x, ms, night }) => {
    const column = html`<rect x="${x - 0.5}" width="1" height="100" fill="transparent"
      ><title>${night.startedAt.slice(0, 10)}: ${time(ms)}</title></rect
    >`;
    const href = linkOf(night.id);
    return href === undefined ? column : html`<a href="${href}" tabindex="-1">${column}</a>`;
  });
  const summary = `${time(points[0]?.ms ?? 0)} at first, ${time(last.ms)} now; the gate allows ${time(limitMs)}`;
  return html`<figure class="line">
    <div role="img" aria-label="${summary}">
      <svg viewBox="0 0 ${runs.length} 100" preserveAspectRatio="none" aria-hidden="true">
        <path class="values" d="M${path(points).join('L')}" />
        <path class="dots" d="${dots(runs.length > MAX_RUNS_WITH_DOTS ? points.slice(-1) : points)}" />
        <path class="over" d="${dots(points.filter(({ ms }) => ms > limitMs))}" />
        ${columns}
      </svg>
      ${Number.isFinite(limitMs) ? html`<span class="tolerance" style="bottom:${percentOf(limitMs, topMs)}"><b>the gate allows ${time(limitMs)}</b></span>` : undefined}
      ${beganX === undefined ? undefined : html`<span class="began" style="right:${percentOf(runs.length - beganX, runs.length)}"><b>began</b></span>`}
      <b class="latest ${state === 'worse' ? 'fail' : ''}" style="bottom:${percentOf(last.ms, topMs)}"
        >${Number.isFinite(last.ms) ? time(last.ms) : 'no end'}</b
      >
    </div>
    ${dateAxisHtml(runs)}
  </figure>`;
}

export function dateAxisHtml(runs: readonly TrendRun[], labels = 2): Html {
  const count = Math.min(labels, runs.length);
  const shown = Array.from(
    { length: count },
    (_, index) => runs[Math.round((index * (runs.length - 1)) / Math.max(1, count - 1))],
  );
  return html`<p class="dates">${shown.map((run) => html`<span>${run?.startedAt.slice(0, 10)}</span>`)}</p>`;
}
