// Zooms and pans the visible time range of a chart, without leaving the chart.

export interface View {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The shortest visible time range. Zooming in further would show no more detail. */
const LEAST_MS = 200;

export function zoomed(view: View, whole: View, factor: number, aroundMs = middleOf(view)): View {
  const lengthMs = Math.min(lengthOf(whole), Math.max(LEAST_MS, lengthOf(view) * factor));
  const share = (aroundMs - view.fromMs) / lengthOf(view);
  return within({ fromMs: aroundMs - share * lengthMs, toMs: aroundMs + (1 - share) * lengthMs }, whole);
}

/**
 * Moves the visible range along the time axis.
 * @param share the distance, as a fraction of the visible range; a negative value moves left
 */
export function moved(view: View, whole: View, share: number): View {
  const byMs = lengthOf(view) * share;
  return within({ fromMs: view.fromMs + byMs, toMs: view.toMs + byMs }, whole);
}

/** Returns the range between two times, given in either order, and widens it to the minimum length. */
export function between(oneMs: number, otherMs: number, whole: View): View {
  const middleMs = (oneMs + otherMs) / 2;
  const halfMs = Math.max(LEAST_MS, Math.abs(otherMs - oneMs)) / 2;
  return within({ fromMs: middleMs - halfMs, toMs: middleMs + halfMs }, whole);
}

function within(view: View, whole: View): View {
  const lengthMs = Math.min(lengthOf(view), lengthOf(whole));
  const fromMs = Math.min(Math.max(view.fromMs, whole.fromMs), whole.toMs - lengthMs);
  return { fromMs, toMs: fromMs + lengthMs };
}

function lengthOf({ fromMs, toMs }: View): number {
  return toMs - fromMs;
}

function middleOf({ fromMs, toMs }: View): number {
  return (fromMs + toMs) / 2;
}

/** Returns round times for the ticks of the axis, which divide the visible range into at most `maxIntervals` parts. */
export function ticks(view: View, most: number): number[] {
  const least = lengthOf(view) / most;
  const magnitude = 10 ** Math.floor(Math.log10(least));
  const step = [1, 2, 5, 10].map((digit) => digit * magnitude).find((one) => one >= least) ?? least;
  const first = Math.ceil(view.fromMs / step);
  const last = Math.floor(view.toMs / step);
  return Array.from({ length: last - first + 1 }, (_, index) => (first + index) * step);
}

/** Formats a time relative to the chart's origin, such as "+3.48 s" or "−12 s". */
export function moment(atMs: number, digits = 2): string {
  const seconds = Math.abs(atMs / 1000).toFixed(digits);
  return `${atMs < 0 ? '−' : '+'}${seconds} s`;
}
