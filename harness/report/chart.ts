// The data of a timeline chart in report.html: rows of time spans, and the latency of each probe.

/**
 * Decides how a span is drawn. `info` is neutral, such as the current leader. `unsure` means that the state was not observed, or that only
 * some requests failed.
 */
export type SpanKind = 'good' | 'bad' | 'unsure' | 'fault' | 'info';

/** A time span in a lane, in whole milliseconds since the chart's origin. For a point in time, both ends are equal. */
export type LaneSpan = readonly [fromMs: number, toMs: number, kind: SpanKind, label: string];

export interface ChartLane {
  readonly name: string;
  /** The spans of the lane, oldest first. */
  readonly spans: readonly LaneSpan[];
}

export interface ChartRow extends ChartLane {
  /** The heading above the rows of this group. */
  readonly group: string;
}

export interface LatencySeries {
  readonly name: string;
  /** The start of the first step, in milliseconds since the chart's origin. */
  readonly fromMs: number;
  /** The length of one step. It is the sampling interval, or longer if a long series was downsampled. */
  readonly stepMs: number;
  /** One value for each step: the slowest response in ms, FAILED_LATENCY if a request failed, or null if there is no sample. */
  readonly latenciesMs: readonly (number | null)[];
}

export const FAILED_LATENCY = -1;

/** The timeline of one scenario. Times count from the first fault, or from the start of the scenario if it had no fault. */
export interface Chart {
  /** The name of the scenario, made unique within the run by its iteration and attempt. */
  readonly name: string;
  /** The time that the chart shows as 0, in milliseconds since the start of the run. */
  readonly originMs: number;
  readonly fromMs: number;
  readonly toMs: number;
  /** The periods in which faults were active. The chart shades them. */
  readonly faults: readonly LaneSpan[];
  /** The summary lanes that the timeline shows until the user expands it. */
  readonly overview?: readonly ChartLane[];
  readonly rows: readonly ChartRow[];
  readonly series: readonly LatencySeries[];
}
