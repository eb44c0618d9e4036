// A known failure that the user accepts, under the key `accept` in holdfast.yaml.

export interface AcceptedWeakness {
  /** The name of the scenario, in which `*` matches any text. */
  readonly scenario: string;
  /** The id of the accepted cause. */
  readonly cause: string;
  /** The longest accepted duration. A violation that lasts longer still fails. */
  readonly upToMs: number;
  readonly reason: string;
}
