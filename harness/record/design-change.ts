// A change of the design that a run tries, with what was measured without it.

/** The longest outage in each repetition of a scenario: the shortest and the longest of these. */
export interface OutageRange {
  readonly scenario: string;
  /** api, api-read, api-write or vip. */
  readonly capability: string;
  readonly lowerMs: number;
  /** Absent if one of them did not end. */
  readonly upperMs?: number | undefined;
}

export interface DesignChange {
  /** "keepalived.advertInterval=500ms" */
  readonly settings: readonly string[];
  /** ID of the run without the change. */
  readonly before: string;
  /** Of that run. */
  readonly outages: readonly OutageRange[];
  /** The longest outages that the design allows, in the words of `holdfast predict`. */
  readonly predicted: readonly {
    readonly scenario: string;
    readonly capability: string;
    readonly before: string;
    readonly after: string;
  }[];
}
