// Chart data for the page: rows of spans, and the latency of each probe.

/** info: neutral, such as the current leader. unsure: not observed, or only some of the requests failed. */
export type SpanKind = 'good' | 'bad' | 'unsure' | 'fault' | 'info';

/** Whole milliseconds since the chart's origin. A point in time has equal ends. */
export type LaneSpan = readonly [fromMs: number, toMs: number, kind: SpanKind, label: string];

export interface Lane {
  readonly name: string;
  /** In order of time. */
  readonly spans: readonly LaneSpan[];
}

export interface Row extends Lane {
  /** The heading above the rows of this group. */
  readonly group: string;
}

export interface LatencySeries {
  readonly name: string;
  /** Start of the first step, since the chart's origin. */
  readonly fromMs: number;
  /** The sampling interval, or more for long series. */
  readonly stepMs: number;
  /** Per step: the slowest response in ms, FAILED if a request failed, or null without a sample. */
  readonly latenciesMs: readonly (number | null)[];
}

export const FAILED = -1;

/** The origin is the first fault, or the start of the scenario if there was none. */
export interface Chart {
  /** Of the scenario; unique within a run. */
  readonly name: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** When faults were active; shaded in the chart. */
  readonly faults: readonly LaneSpan[];
  /** The few lanes that the timeline opens with. */
  readonly overview?: readonly Lane[];
  readonly rows: readonly Row[];
  readonly series: readonly LatencySeries[];
}
