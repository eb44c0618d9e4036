// Renders a timeline, and the latency of one probe below it, as SVG text. Sizes are in CSS pixels.
import { type Chart, FAILED, type LatencySeries, type Row, type LaneSpan } from '../chart.ts';
import { describeRow } from './rows.ts';
import { moment, ticks, type View } from './view.ts';

const ROW = 18;
const BAR = 12;
/** Overview lanes, which have no group, are taller and have labels above their bars. */
const MAIN_ROW = 44;
const MAIN_BAR = 18;
const LABEL_CHARACTER = 7;
const GROUP = 24;
const AXIS = 22;
/** The width of the column of row names. On narrow pages, the names are above their rows instead. */
const NAMES = 210;
const MAIN_NAMES = 130;
const NARROW = 560;
/** Every span is drawn at least this wide, so that short spans stay visible. */
const LEAST_WIDTH = 1.5;
const TICK_WIDTH = 110;
/** The height of the latency plot, including the header that holds its title and the failure marks. */
const PLOT = 150;
const PLOT_HEAD = 40;

export interface Layout {
  /** The x coordinate at which the time axis starts. */
  readonly left: number;
  readonly width: number;
  /** The total height of the rows, without the latency plot below them. */
  readonly height: number;
  /** The y coordinate of the top of each row's bar. */
  readonly tops: readonly number[];
  readonly groups: readonly { readonly title: string; readonly top: number }[];
}

export function layoutOf(rows: readonly Row[], width: number): Layout {
  const isNarrow = width < NARROW;
  const tops: number[] = [];
  const groups: { title: string; top: number }[] = [];
  let top = AXIS;
  for (const [index, { group }] of rows.entries()) {
    if (group !== '' && group !== rows[index - 1]?.group) {
      groups.push({ title: group, top });
      top += GROUP;
    }
    top += (group === '' ? MAIN_ROW : ROW) + (isNarrow ? 14 : 0);
    tops.push(top - 6 - (group === '' ? MAIN_BAR : BAR));
  }
  const names = rows.every(({ group }) => group === '') ? MAIN_NAMES : NAMES;
  return { left: isNarrow ? 0 : names, width, height: top + 4, tops, groups };
}

/**
 * Renders the visible part of the timeline as SVG.
 * @param series the probe whose latency is plotted below the rows, if any
 */
export function timelineSvg(
  { rows, faults }: Pick<Chart, 'rows' | 'faults'>,
  view: View,
  layout: Layout,
  series?: LatencySeries,
): string {
  const { left: start, width } = layout;
  const height = layout.height + (series ? PLOT : 0);
  const x = (atMs: number): number => {
    const share = (atMs - view.fromMs) / (view.toMs - view.fromMs);
    return start + Math.min(1, Math.max(0, share)) * (width - start);
  };
  return [
    `<svg width="${width}" height="${height}" role="group" aria-label="timeline in seconds">`,
    HATCH,
    ...faults.filter(seenIn(view)).map(([from, to]) => {
      const [left, right] = [x(from), x(to)];
      return `<rect class="shade" x="${px(left)}" y="${AXIS}" width="${px(right - left)}" height="${height - AXIS}"/>`;
    }),
    ...axis(view, { ...layout, height }, x),
    ...layout.groups.map(({ title, top }) => heading(title, top)),
    ...rows.map((row, index) => rowSvg(row, layout, index, view, x)),
    series ? latencyPlot(series, view, layout, x) : '',
    '</svg>',
  ].join('');
}

function heading(title: string, top: number): string {
  return `<text class="group" x="0" y="${top + 17}">${escaped(title)}</text>`;
}

function latencyPlot(
  { name, fromMs, stepMs, latenciesMs }: LatencySeries,
  view: View,
  { height: top, width }: Layout,
  x: (atMs: number) => number,
): string {
  // The scale is logarithmic, so that a few milliseconds stay visible next to a second. It spans whole powers of ten.
  const powers = latenciesMs.flatMap((one) => (one === null || one === FAILED ? [] : [Math.log10(one)]));
  const lowest = Math.floor(powers.reduce((least, power) => Math.min(least, power), 0));
  const highest = Math.ceil(powers.reduce((most, power) => Math.max(most, power), 1));
  const y = (power: number): string =>
    px(top + PLOT_HEAD + ((highest - power) / (highest - lowest)) * (PLOT - PLOT_HEAD - 4));
  const scale = Array.from({ length: highest - lowest + 1 }, (_, index) => lowest + index);
  let line = '';
  let failures = '';
  for (const [index, latencyMs] of latenciesMs.entries()) {
    const atMs = fromMs + (index + 0.5) * stepMs;
    if (latencyMs === null || atMs < view.fromMs || atMs > view.toMs) continue;
    if (latencyMs === FAILED) failures += `M${px(x(atMs))} ${top + PLOT_HEAD - 12}v8`;
    else {
      // Continue the line across one empty step, which a slightly late sample leaves. The path command h0 draws a dot for an isolated
      // sample.
      const before = latenciesMs[index - 1] ?? latenciesMs[index - 2] ?? FAILED;
      const command = before === FAILED || line === '' ? 'M' : 'L';
      line += `${command}${px(x(atMs))} ${y(Math.log10(latencyMs))}h0`;
    }
  }
  return [
    heading(`Latency of ${name}`, top),
    ...scale.map(
      (power) =>
        `<path class="grid" d="M0 ${y(power)}H${width}"/>` +
        `<text x="0" y="${y(power)}" dy="-3">${10 ** power} ms</text>`,
    ),
    `<path class="latency" d="${line}"/><path class="failures" d="${failures}"/>`,
  ].join('');
}

/** Unobserved time is hatched, because colour alone is not accessible. */
const HATCH =
  '<defs><pattern id="unsure" width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">' +
  '<rect class="unsure-ground" width="5" height="5"/><rect class="unsure-line" width="2" height="5"/></pattern></defs>';

function axis(view: View, layout: Layout, x: (atMs: number) => number): string[] {
  const moments = ticks(view, Math.max(2, (layout.width - layout.left) / TICK_WIDTH));
  const step = (moments[1] ?? 0) - (moments[0] ?? 0);
  const digits = step >= 1000 ? 0 : step >= 100 ? 1 : 2;
  return moments.map((atMs) => {
    const left = px(x(atMs));
    return (
      `<line class="${atMs === 0 ? 'origin' : 'grid'}" x1="${left}" x2="${left}" y1="${AXIS - 4}" y2="${layout.height}"/>` +
      `<text class="tick" x="${left}" y="12">${atMs === 0 ? '0' : moment(atMs, digits)}</text>`
    );
  });
}

function rowSvg(row: Row, layout: Layout, index: number, view: View, x: (atMs: number) => number): string {
  const top = layout.tops[index] ?? 0;
  const isMain = row.group === '';
  const full = isMain ? MAIN_BAR : BAR;
  const nameY = layout.left === 0 ? top - (isMain ? 18 : 2) : top + (full + BAR) / 2 - 1;
  const seen = row.spans.filter(seenIn(view));
  const bars = seen.map(([from, to, kind, label]) => {
    const left = x(from);
    const width = Math.max(LEAST_WIDTH, x(to) - left);
    const height = kind === 'good' ? BAR - 6 : full;
    const lowered = top + (full - height) / 2;
    const when = from === to ? moment(from) : `${moment(from)} to ${moment(to)}`;
    return `<rect class="${kind}" x="${px(left)}" y="${lowered}" width="${px(width)}" height="${height}"><title>${escaped(`${label}, ${when}`)}</title></rect>`;
  });
  return (
    `<g role="img" class="${isMain ? 'main' : 'other'}" aria-label="${escaped(describeRow(row))}">` +
    `<text class="name" x="0" y="${nameY}">${escaped(shortened(row.name, layout))}</text>` +
    `${bars.join('')}${isMain ? labelsSvg(seen, top, layout, x) : ''}</g>`
  );
}

/** Renders as many labels above the bars as fit without overlapping. The longest spans are labelled first. */
function labelsSvg(
  spans: readonly LaneSpan[],
  top: number,
  layout: Layout,
  x: (atMs: number) => number,
): string {
  const taken: { left: number; right: number; text: string }[] = [];
  const most = Math.floor((layout.width - layout.left) / LABEL_CHARACTER);
  const lengthOf = ([from, to]: LaneSpan): number => x(to) - x(from);
  for (const [from, , kind, label] of spans.toSorted((one, other) => lengthOf(other) - lengthOf(one))) {
    const text = label.length > most ? `${label.slice(0, most - 1)}…` : label;
    const width = text.length * LABEL_CHARACTER;
    const left = Math.min(x(from), layout.width - width);
    const right = left + width;
    if (kind !== 'good' && taken.every((one) => one.right <= left || right <= one.left))
      taken.push({ left, right, text });
  }
  return taken
    .map(({ left, text }) => `<text class="label" x="${px(left)}" y="${top - 4}">${escaped(text)}</text>`)
    .join('');
}

/** Shortens a name by cutting out its middle, because names often start alike and end with a host name. */
function shortened(name: string, { left }: Layout): string {
  const most = left === 0 ? 60 : left === NAMES ? 31 : 16;
  if (name.length <= most) return name;
  const head = Math.floor(most / 2) - 1;
  return `${name.slice(0, head)}…${name.slice(head + 1 - most)}`;
}

function seenIn({ fromMs, toMs }: View): (span: LaneSpan) => boolean {
  return ([from, to]) => to >= fromMs && from <= toMs;
}

function px(value: number): string {
  return value.toFixed(1);
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;');
}
