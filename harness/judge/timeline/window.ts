// A window is the time in which failures have an explanation. A recorded event opens it, and a timer of the cluster ends it, so the
// failures themselves never make it longer. Allowances and causes both apply only within their windows.
import type { Span } from './span.ts';

/**
 * @param event when it happened, or how long it lasted
 * @param leadMs how long before the event a request may have begun that the event makes fail
 */
export function windowAfter(event: number | Span, timerMs: number, leadMs = 0): Span {
  const { fromMs, toMs } = typeof event === 'number' ? { fromMs: event, toMs: event } : event;
  return { fromMs: fromMs - leadMs, toMs: toMs + timerMs };
}

export function isInWindow(atMs: number, { fromMs, toMs }: Span): boolean {
  return atMs >= fromMs && atMs <= toMs;
}

/** Joins the windows that overlap, and returns them in order of time. */
export function joinWindows(windows: readonly Span[]): Span[] {
  const joined: Span[] = [];
  for (const { fromMs, toMs } of windows.toSorted((one, other) => one.fromMs - other.fromMs)) {
    const last = joined.at(-1);
    if (last && fromMs <= last.toMs) joined[joined.length - 1] = { ...last, toMs: Math.max(last.toMs, toMs) };
    else joined.push({ fromMs, toMs });
  }
  return joined;
}

/** Whether every moment of the time lies in one of the windows. */
export function areWindowsOpenThroughout(windows: readonly Span[], { fromMs, toMs }: Span): boolean {
  return joinWindows(windows).some((one) => isInWindow(fromMs, one) && isInWindow(toMs, one));
}
