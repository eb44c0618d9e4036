// A failure that the user knows and accepts (holdfast.yaml, key accept).

export interface AcceptedWeakness {
  /** The name of a scenario; * stands for any text. */
  readonly scenario: string;
  /** The id of a cause. */
  readonly cause: string;
  /** A violation that lasts longer still fails. */
  readonly upToMs: number;
  readonly reason: string;
}
