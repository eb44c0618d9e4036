// Zooms and pans the visible time range of a chart, without leaving the chart.

export interface VisibleTimeRange {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The shortest visible time range. Zooming in further would show no more detail. */
const MIN_VISIBLE_RANGE_MS = 200;

export function zoomRange(
  view: VisibleTimeRange,
  whole: VisibleTimeRange,
  factor: number,
  aroundMs = rangeCentreMs(view),
): VisibleTimeRange {
  const lengthMs = Math.min(
    rangeLengthMs(whole),
    Math.max(MIN_VISIBLE_RANGE_MS, rangeLengthMs(view) * factor),
  );
  const share = (aroundMs - view.fromMs) / rangeLengthMs(view);
  return clampRange({ fromMs: aroundMs - share * lengthMs, toMs: aroundMs + (1 - share) * lengthMs }, whole);
}

/**
 * Moves the visible range along the time axis.
 * @param share the distance, as a fraction of the visible range; a negative value moves left
 */
export function panRange(view: VisibleTimeRange, whole: VisibleTimeRange, share: number): VisibleTimeRange {
  const byMs = rangeLengthMs(view) * share;
  return clampRange({ fromMs: view.fromMs + byMs, toMs: view.toMs + byMs }, whole);
}

/** Returns the range between two times, given in either order, and widens it to the minimum length. */
export function rangeBetween(oneMs: number, otherMs: number, whole: VisibleTimeRange): VisibleTimeRange {
  const middleMs = (oneMs + otherMs) / 2;
  const halfMs = Math.max(MIN_VISIBLE_RANGE_MS, Math.abs(otherMs - oneMs)) / 2;
  return clampRange({ fromMs: middleMs - halfMs, toMs: middleMs + halfMs }, whole);
}

function clampRange(view: VisibleTimeRange, whole: VisibleTimeRange): VisibleTimeRange {
  const lengthMs = Math.min(rangeLengthMs(view), rangeLengthMs(whole));
  const fromMs = Math.min(Math.max(view.fromMs, whole.fromMs), whole.toMs - lengthMs);
  return { fromMs, toMs: fromMs + lengthMs };
}

function rangeLengthMs({ fromMs, toMs }: VisibleTimeRange): number {
  return toMs - fromMs;
}

function rangeCentreMs({ fromMs, toMs }: VisibleTimeRange): number {
  return (fromMs + toMs) / 2;
}

/** Returns round times for the ticks of the axis, which divide the visible range into at most `maxIntervals` parts. */
export function axisTickTimes(view: VisibleTimeRange, maxIntervals: number): number[] {
  const minStepMs = rangeLengthMs(view) / maxIntervals;
  const magnitude = 10 ** Math.floor(Math.log10(minStepMs));
  const step = [1, 2, 5, 10].map((digit) => digit * magnitude).find((one) => one >= minStepMs) ?? minStepMs;
  const first = Math.ceil(view.fromMs / step);
  const last = Math.floor(view.toMs / step);
  return Array.from({ length: last - first + 1 }, (_, index) => (first + index) * step);
}

/** Formats a time relative to the chart's origin, such as "+3.48 s" or "−12 s". */
export function formatSignedSeconds(atMs: number, digits = 2): string {
  const seconds = Math.abs(atMs / 1000).toFixed(digits);
  return `${atMs < 0 ? '−' : '+'}${seconds} s`;
}
