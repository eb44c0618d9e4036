export interface CatalogueEntry {
  readonly what: string;
  /** Host → script with the functions of helpers.sh, which also take it out. In this order. */
  readonly put: Readonly<Record<string, string>>;
  /** The id of the finding, and a pattern for its text. */
  readonly finding: readonly [id: string, text: RegExp];
  /** The id of another finding that is as right. */
  readonly orAs?: string;
  /** One that brings it out. */
  readonly scenario?: string;
  /** That scenario would cost a host or the quorum, so holdfast has to refuse it. */
  readonly isRefused?: true;
  /** A public report of its kind. */
  readonly seenIn?: string;
}

export const FAILOVER = { scenario: 'kill-apiserver-on-vip-holder' };
