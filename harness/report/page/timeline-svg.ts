// Renders a timeline, and the latency of one probe below it, as SVG text. Sizes are in CSS pixels.
import { type Chart, FAILED_LATENCY, type LatencySeries, type ChartRow, type LaneSpan } from '../chart.ts';
import { describeRowForScreenReader } from './rows.ts';
import { formatSignedSeconds, axisTickTimes, type VisibleTimeRange } from './view.ts';

const ROW_HEIGHT_PX = 18;
const BAR_HEIGHT_PX = 12;
/** Overview lanes, which have no group, are taller and have labels above their bars. */
const OVERVIEW_ROW_HEIGHT_PX = 44;
const OVERVIEW_BAR_HEIGHT_PX = 18;
const LABEL_CHAR_WIDTH_PX = 7;
const GROUP_HEADING_HEIGHT_PX = 24;
const AXIS_HEIGHT_PX = 22;
/** The width of the column of row names. On narrow pages, the names are above their rows instead. */
const NAME_COLUMN_WIDTH_PX = 210;
const OVERVIEW_NAME_WIDTH_PX = 130;
const NARROW_PAGE_WIDTH_PX = 560;
/** Every span is drawn at least this wide, so that short spans stay visible. */
const MIN_SPAN_WIDTH_PX = 1.5;
const TICK_SPACING_PX = 110;
/** The height of the latency plot, including the header that holds its title and the failure marks. */
const LATENCY_PLOT_HEIGHT_PX = 150;
const LATENCY_PLOT_HEADER_PX = 40;

export interface TimelineLayout {
  /** The x coordinate at which the time axis starts. */
  readonly left: number;
  readonly width: number;
  /** The total height of the rows, without the latency plot below them. */
  readonly height: number;
  /** The y coordinate of the top of each row's bar. */
  readonly tops: readonly number[];
  readonly groups: readonly { readonly title: string; readonly top: number }[];
}

export function layOutTimeline(rows: readonly ChartRow[], width: number): TimelineLayout {
  const isNarrow = width < NARROW_PAGE_WIDTH_PX;
  const tops: number[] = [];
  const groups: { title: string; top: number }[] = [];
  let top = AXIS_HEIGHT_PX;
  for (const [index, { group }] of rows.entries()) {
    if (group !== '' && group !== rows[index - 1]?.group) {
      groups.push({ title: group, top });
      top += GROUP_HEADING_HEIGHT_PX;
    }
    top += (group === '' ? OVERVIEW_ROW_HEIGHT_PX : ROW_HEIGHT_PX) + (isNarrow ? 14 : 0);
    tops.push(top - 6 - (group === '' ? OVERVIEW_BAR_HEIGHT_PX : BAR_HEIGHT_PX));
  }
  const names = rows.every(({ group }) => group === '') ? OVERVIEW_NAME_WIDTH_PX : NAME_COLUMN_WIDTH_PX;
  return { left: isNarrow ? 0 : names, width, height: top + 4, tops, groups };
}

/**
 * Renders the visible part of the timeline as SVG.
 * @param series the probe whose latency is plotted below the rows, if any
 */
export function timelineSvg(
  { rows, faults }: Pick<Chart, 'rows' | 'faults'>,
  view: VisibleTimeRange,
  layout: TimelineLayout,
  series?: LatencySeries,
): string {
  const { left: start, width } = layout;
  const height = layout.height + (series ? LATENCY_PLOT_HEIGHT_PX : 0);
  const x = (atMs: number): number => {
    const share = (atMs - view.fromMs) / (view.toMs - view.fromMs);
    return start + Math.min(1, Math.max(0, share)) * (width - start);
  };
  return [
    `<svg width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="group" aria-label="timeline in seconds">`,
    HATCH_PATTERN_SVG,
    ...faults.filter(isSpanVisibleIn(view)).map(([from, to]) => {
      const [left, right] = [x(from), x(to)];
      return `<rect class="shade" x="${formatPixels(left)}" y="${AXIS_HEIGHT_PX}" width="${formatPixels(right - left)}" height="${height - AXIS_HEIGHT_PX}"/>`;
    }),
    ...timeAxisSvg(view, { ...layout, height }, x),
    ...layout.groups.map(({ title, top }) => groupHeadingSvg(title, top)),
    ...rows.map((row, index) => rowSvg(row, layout, index, view, x)),
    series ? latencyPlotSvg(series, view, layout, x) : '',
    '</svg>',
  ].join('');
}

function groupHeadingSvg(title: string, top: number): string {
  return `<text class="group" x="0" y="${top + 17}">${escapeSvgText(title)}</text>`;
}

function latencyPlotSvg(
  { name, fromMs, stepMs, latenciesMs }: LatencySeries,
  view: VisibleTimeRange,
  { height: top, width }: TimelineLayout,
  x: (atMs: number) => number,
): string {
  // The scale is logarithmic, so that a few milliseconds stay visible next to a second. It spans whole powers of ten.
  const powers = latenciesMs.flatMap((one) =>
    one === null || one === FAILED_LATENCY ? [] : [Math.log10(one)],
  );
  const lowest = Math.floor(powers.reduce((least, power) => Math.min(least, power), 0));
  const highest = Math.ceil(powers.reduce((most, power) => Math.max(most, power), 1));
  const y = (power: number): string =>
    formatPixels(
      top +
        LATENCY_PLOT_HEADER_PX +
        ((highest - power) / (highest - lowest)) * (LATENCY_PLOT_HEIGHT_PX - LATENCY_PLOT_HEADER_PX - 4),
    );
  const scale = Array.from({ length: highest - lowest + 1 }, (_, index) => lowest + index);
  let line = '';
  let failures = '';
  for (const [index, latencyMs] of latenciesMs.entries()) {
    const atMs = fromMs + (index + 0.5) * stepMs;
    if (latencyMs === null || atMs < view.fromMs || atMs > view.toMs) continue;
    if (latencyMs === FAILED_LATENCY)
      failures += `M${formatPixels(x(atMs))} ${top + LATENCY_PLOT_HEADER_PX - 12}v8`;
    else {
      // Continue the line across one empty step, which a slightly late sample leaves. The path command h0 draws a dot for an isolated
      // sample.
      const before = latenciesMs[index - 1] ?? latenciesMs[index - 2] ?? FAILED_LATENCY;
      const command = before === FAILED_LATENCY || line === '' ? 'M' : 'L';
      line += `${command}${formatPixels(x(atMs))} ${y(Math.log10(latencyMs))}h0`;
    }
  }
  return [
    groupHeadingSvg(`Latency of ${name}`, top),
    ...scale.map(
      (power) =>
        `<path class="grid" d="M0 ${y(power)}H${width}"/>` +
        `<text x="0" y="${y(power)}" dy="-3">${10 ** power} ms</text>`,
    ),
    `<path class="latency" d="${line}"/><path class="failures" d="${failures}"/>`,
  ].join('');
}

/** Unobserved time is hatched, because colour alone is not accessible. */
const HATCH_PATTERN_SVG =
  '<defs><pattern id="unsure" width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">' +
  '<rect class="unsure-ground" width="5" height="5"/><rect class="unsure-line" width="2" height="5"/></pattern></defs>';

function timeAxisSvg(view: VisibleTimeRange, layout: TimelineLayout, x: (atMs: number) => number): string[] {
  const moments = axisTickTimes(view, Math.max(2, (layout.width - layout.left) / TICK_SPACING_PX));
  const step = (moments[1] ?? 0) - (moments[0] ?? 0);
  const digits = step >= 1000 ? 0 : step >= 100 ? 1 : 2;
  return moments.map((atMs) => {
    const left = formatPixels(x(atMs));
    return (
      `<line class="${atMs === 0 ? 'origin' : 'grid'}" x1="${left}" x2="${left}" y1="${AXIS_HEIGHT_PX - 4}" y2="${layout.height}"/>` +
      `<text class="tick" x="${left}" y="12">${atMs === 0 ? '0' : formatSignedSeconds(atMs, digits)}</text>`
    );
  });
}

function rowSvg(
  row: ChartRow,
  layout: TimelineLayout,
  index: number,
  view: VisibleTimeRange,
  x: (atMs: number) => number,
): string {
  const top = layout.tops[index] ?? 0;
  const isOverview = row.group === '';
  const full = isOverview ? OVERVIEW_BAR_HEIGHT_PX : BAR_HEIGHT_PX;
  const nameY = layout.left === 0 ? top - (isOverview ? 18 : 2) : top + (full + BAR_HEIGHT_PX) / 2 - 1;
  const seen = row.spans.filter(isSpanVisibleIn(view));
  const bars = seen.map(([from, to, kind, label]) => {
    const left = x(from);
    const width = Math.max(MIN_SPAN_WIDTH_PX, x(to) - left);
    const height = kind === 'good' ? BAR_HEIGHT_PX - 6 : full;
    const lowered = top + (full - height) / 2;
    const when =
      from === to ? formatSignedSeconds(from) : `${formatSignedSeconds(from)} to ${formatSignedSeconds(to)}`;
    return `<rect class="${kind}" x="${formatPixels(left)}" y="${lowered}" width="${formatPixels(width)}" height="${height}"><title>${escapeSvgText(`${label}, ${when}`)}</title></rect>`;
  });
  return (
    `<g role="img" class="${isOverview ? 'main' : 'other'}" aria-label="${escapeSvgText(describeRowForScreenReader(row))}">` +
    `<text class="name" x="0" y="${nameY}">${escapeSvgText(shortenRowName(row.name, layout))}</text>` +
    `${bars.join('')}${isOverview ? spanLabelsSvg(seen, top, layout, x) : ''}</g>`
  );
}

/** Renders as many labels above the bars as fit without overlapping. The longest spans are labelled first. */
function spanLabelsSvg(
  spans: readonly LaneSpan[],
  top: number,
  layout: TimelineLayout,
  x: (atMs: number) => number,
): string {
  const taken: { left: number; right: number; text: string }[] = [];
  const most = Math.floor((layout.width - layout.left) / LABEL_CHAR_WIDTH_PX);
  const lengthOf = ([from, to]: LaneSpan): number => x(to) - x(from);
  for (const [from, , kind, label] of spans.toSorted((one, other) => lengthOf(other) - lengthOf(one))) {
    const text = label.length > most ? `${label.slice(0, most - 1)}…` : label;
    const width = text.length * LABEL_CHAR_WIDTH_PX;
    const left = Math.min(x(from), layout.width - width);
    const right = left + width;
    if (kind !== 'good' && taken.every((one) => one.right <= left || right <= one.left))
      taken.push({ left, right, text });
  }
  return taken
    .map(
      ({ left, text }) =>
        `<text class="label" x="${formatPixels(left)}" y="${top - 4}">${escapeSvgText(text)}</text>`,
    )
    .join('');
}

/** Shortens a name by cutting out its middle, because names often start alike and end with a host name. */
function shortenRowName(name: string, { left }: TimelineLayout): string {
  const most = left === 0 ? 60 : left === NAME_COLUMN_WIDTH_PX ? 31 : 16;
  if (name.length <= most) return name;
  const head = Math.floor(most / 2) - 1;
  return `${name.slice(0, head)}…${name.slice(head + 1 - most)}`;
}

function isSpanVisibleIn({ fromMs, toMs }: VisibleTimeRange): (span: LaneSpan) => boolean {
  return ([from, to]) => to >= fromMs && from <= toMs;
}

function formatPixels(value: number): string {
  return value.toFixed(1);
}

function escapeSvgText(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;');
}
