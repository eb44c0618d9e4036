// What the user has allowed, and which defaults apply to labs and to attached clusters. The policy is plain JSON, because it is sent to the
// scenario process.
import type { TestbedDescriptor } from '../../domain/description.ts';
import { UsageError } from '../../util/errors.ts';

/** The values of the safety flags of `holdfast run` and `holdfast inject`. */
export interface SafetyPolicy {
  /** The name of the attached cluster that the user allows holdfast to break. */
  readonly yesBreak?: string | undefined;
  /** How many hosts may be affected at once. The default is 1 on attached clusters, and unlimited in labs. */
  readonly allowHosts?: number | undefined;
  readonly allowQuorumLoss?: boolean | undefined;
  readonly allowLastingChanges?: boolean | undefined;
  /** How many requests per second --load may send. The default is 50 on attached clusters, and unlimited in labs. */
  readonly allowLoad?: number | undefined;
  /** The conditions that stop a run. abort-when.ts defines their syntax. */
  readonly abortWhen?: readonly string[] | undefined;
}

export type ClusterRecord = Pick<TestbedDescriptor, 'provider' | 'topology'>;

/** The provider for existing hosts, which holdfast did not create. */
const EXISTING_HOSTS_PROVIDER = 'inventory';

/** Returns whether the cluster is attached or runs on existing hosts, in which case the stricter safety rules apply. */
export function needsConsent({ provider, topology }: ClusterRecord): boolean {
  return provider === EXISTING_HOSTS_PROVIDER || !topology.cluster.isLab;
}

export function maxAffectedHosts(clusterRecord: ClusterRecord, { allowHosts }: SafetyPolicy): number {
  return allowHosts ?? (needsConsent(clusterRecord) ? 1 : Infinity);
}

/** In requests per second. This is the rate of the load level `busy`. */
export const DEFAULT_LOAD_LIMIT = 50;

export function maxLoadPerS(clusterRecord: ClusterRecord, { allowLoad }: SafetyPolicy): number {
  return allowLoad ?? (needsConsent(clusterRecord) ? DEFAULT_LOAD_LIMIT : Infinity);
}

/** This condition stops scenarios on attached clusters, unless the user sets another condition for the API. */
export const DEFAULT_ABORT_WHEN = 'api down 2m';

const DEFAULT_ABORT_S = 120;

/** @param awayMs how long the scenario takes the API down on purpose; the default condition is extended by this time */
export function effectiveAbortConditions(
  clusterRecord: ClusterRecord,
  { abortWhen = [] }: SafetyPolicy,
  awayMs = 0,
): readonly string[] {
  const hasApiCondition = abortWhen.some((text) => /^\s*api\s/i.test(text));
  const ofApi = awayMs > 0 ? `api down ${Math.ceil(awayMs / 1000) + DEFAULT_ABORT_S}s` : DEFAULT_ABORT_WHEN;
  return needsConsent(clusterRecord) && !hasApiCondition ? [ofApi, ...abortWhen] : abortWhen;
}

/**
 * Requires the user to confirm the name of an attached cluster with --yes-break, before anything on it is broken.
 * @param what the scenarios or the fault, such as "kill-process on 10-10-102-91.master"
 * @throws UsageError if the flag is missing or names another cluster
 */
export function requireConsent(clusterRecord: ClusterRecord, { yesBreak }: SafetyPolicy, what: string): void {
  const { name } = clusterRecord.topology;
  const hint = `Add --yes-break ${name} to allow this. --dry-run shows what would be done on each host, how it is undone, and which applications may stop`;
  if (yesBreak !== undefined && yesBreak !== name) {
    throw new UsageError(
      `--yes-break ${yesBreak} does not match the cluster ${name}: ${what} did not run, and nothing was changed`,
      { hint },
    );
  }
  if (yesBreak === undefined && needsConsent(clusterRecord)) {
    throw new UsageError(`${name} is not a lab created by holdfast, and this would break it: ${what}`, {
      hint,
    });
  }
}
