export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

export function spanLengthMs({ fromMs, toMs }: Span): number {
  return toMs - fromMs;
}

export function spansOverlap(one: Span, other: Span): boolean {
  return one.fromMs <= other.toMs && one.toMs >= other.fromMs;
}

export function totalSpanMs(spans: readonly Span[]): number {
  return spans.reduce((sum, span) => sum + spanLengthMs(span), 0);
}

/** Returns the spans between consecutive times, in order. */
export function spansBetween(timesMs: readonly number[]): Span[] {
  const edges = [...new Set(timesMs)].toSorted((one, other) => one - other);
  return edges.slice(1).map((toMs, index) => ({ fromMs: edges[index] ?? toMs, toMs }));
}

/** Returns the parts of the spans that lie within the given time. */
export function clipSpans<One extends Span>(spans: readonly One[], { fromMs, toMs }: Span): One[] {
  return spans
    .map((span) => ({ ...span, fromMs: Math.max(span.fromMs, fromMs), toMs: Math.min(span.toMs, toMs) }))
    .filter((span) => span.toMs > span.fromMs);
}

/** Returns the time in which a request waited for its result. */
export function waitOf({ atMs, durationMs }: { readonly atMs: number; readonly durationMs: number }): Span {
  return { fromMs: atMs, toMs: atMs + durationMs };
}
