// A design change that a run tries with --change, and the results of the run without that change.

/** The range of a scenario's longest outage over all its repetitions. */
export interface OutageRange {
  readonly scenario: string;
  /** The capability that had the outage: api, api-read, api-write or vip. */
  readonly capability: string;
  readonly lowerMs: number;
  /** The upper end of the range. It is absent if an outage never ended. */
  readonly upperMs?: number | undefined;
}

export interface DesignChange {
  /** The changed settings, such as "keepalived.advertInterval=500ms". */
  readonly settings: readonly string[];
  /** ID of the run without the change. */
  readonly before: string;
  /** The outages that the run without the change measured. */
  readonly outages: readonly OutageRange[];
  /** The longest outages that the design allows before and after the change, as `holdfast predict` prints them. */
  readonly predicted: readonly {
    readonly scenario: string;
    readonly capability: string;
    readonly before: string;
    readonly after: string;
  }[];
}
