// The reasons for which `lint --without` does not answer "yes", and how holdfast.yaml accepts them.
import { type AcceptedFinding, isAcceptedBy } from '../../domain/finding.ts';

/** Only `lint --without` knows this id. It accepts that a control-plane node goes down without the checks that need more access. */
export const FAILOVER_NOT_CHECKED_ID = 'failover-not-checked';
/** Only `lint --without` knows this id. It accepts a doubt whether the API admits the new pods of a workload, but not a refusal. */
export const ADMISSION_NOT_CHECKED_ID = 'admission-not-checked';

export type RemovalProblem =
  | 'stops'
  | 'no-room'
  | 'not-admitted'
  | 'below-budget'
  | 'blocks-drain'
  | 'no-endpoint'
  | 'no-address'
  | 'not-recovered'
  | 'not-checked';

export interface RemovalObstacle {
  readonly problem: RemovalProblem;
  /** The object, as `where` in holdfast.yaml names it: "shop/db", "Service shop/db", "PodDisruptionBudget shop/db", or a node. */
  readonly where: string;
  readonly because: string;
  /** A certain obstacle makes the answer "no", and any other obstacle makes it "cannot tell". */
  readonly isCertain: boolean;
  /** The id with which holdfast.yaml can accept the obstacle. Absent if it cannot be accepted. */
  readonly id?: string;
  /** If holdfast.yaml accepts the obstacle, the reason that it gives. */
  readonly accepted?: string;
}

export function acceptedReason(
  accept: readonly AcceptedFinding[],
  id: string,
  where: string,
): string | undefined {
  return accept.find((entry) => isAcceptedBy({ id, where }, entry))?.reason;
}

/**
 * Makes an obstacle acceptable under this id.
 * @param owners other objects whose acceptance, if all of them are accepted, covers the obstacle too
 */
export function acceptable(
  obstacle: RemovalObstacle,
  id: string,
  accept: readonly AcceptedFinding[],
  owners: readonly string[] = [],
): RemovalObstacle {
  const reasons = owners.map((owner) => acceptedReason(accept, id, owner));
  const accepted =
    acceptedReason(accept, id, obstacle.where) ?? (reasons.includes(undefined) ? undefined : reasons[0]);
  return { ...obstacle, id, ...(accepted !== undefined && { accepted }) };
}

export function isOpenObstacle({ accepted }: RemovalObstacle): boolean {
  return accepted === undefined;
}

export function describeObstacle({ problem, where, because }: RemovalObstacle): string {
  return problem === 'not-checked' ? because : `${where}: ${because}`;
}
