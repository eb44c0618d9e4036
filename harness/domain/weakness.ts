// A known failure that the user accepts under the key `accept` in holdfast.yaml, or that belongs to a design of holdfast.

export interface AcceptedWeakness {
  /** The name of the scenario, in which `*` matches any text. */
  readonly scenario: string;
  /** The id of the accepted cause. */
  readonly cause: string;
  /** The longest accepted duration. A violation that lasts longer still fails. */
  readonly upToMs: number;
  /** Set to accept an outage for as long as its cause lasts, also until the repair. `upToMs` then has no effect. */
  readonly untilRepair?: boolean;
  /** Set if the weakness may also break the user's own limits. */
  readonly overLimits?: boolean;
  readonly reason: string;
  /** Set for a weakness of holdfast's own design. */
  readonly isBuiltIn?: true;
}

/** Replaces the user's entries among the accepted weaknesses of a run. The weaknesses of the lab's design stay accepted. */
export function replaceUserWeaknesses(
  recorded: readonly AcceptedWeakness[] | undefined,
  accept: readonly AcceptedWeakness[],
): readonly AcceptedWeakness[] {
  return [...accept, ...(recorded ?? []).filter(({ isBuiltIn }) => isBuiltIn)];
}
