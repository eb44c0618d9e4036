// What the user has allowed, and whether a cluster is a lab or attached. Plain JSON, because it is passed to the scenario
// process.
import type { TestbedDescriptor } from '../../domain/description.ts';
import { currentName } from '../../domain/former-names.ts';
import { UsageError } from '../../util/errors.ts';

/** From the flags of `holdfast run` and `holdfast inject`. */
export interface SafetyPolicy {
  /** Name of the attached cluster that may be broken. */
  readonly yesBreak?: string | undefined;
  /** How many hosts may be affected at once. Default: 1 on attached clusters, unlimited on labs. */
  readonly allowHosts?: number | undefined;
  readonly allowQuorumLoss?: boolean | undefined;
  readonly allowLastingChanges?: boolean | undefined;
  /** How many requests per second the load may send. Default: 50 on attached clusters, unlimited on labs. */
  readonly allowLoad?: number | undefined;
  /** Syntax: abort-when.ts. */
  readonly abortWhen?: readonly string[] | undefined;
}

export type ClusterRecord = Pick<TestbedDescriptor, 'provider' | 'topology'>;

/** The provider for existing hosts, which holdfast did not create. */
const FOREIGN_PROVIDER = 'inventory';

/** Whether the cluster is attached or runs on existing hosts, so that stricter safety rules apply. */
export function needsConsent({ provider, topology }: ClusterRecord): boolean {
  return provider === FOREIGN_PROVIDER || !topology.cluster.isLab;
}

export function hostLimit(clusterRecord: ClusterRecord, { allowHosts }: SafetyPolicy): number {
  return allowHosts ?? (needsConsent(clusterRecord) ? 1 : Infinity);
}

/** That of the level `busy`. */
export const DEFAULT_LOAD_LIMIT = 50;

export function loadLimit(clusterRecord: ClusterRecord, { allowLoad }: SafetyPolicy): number {
  return allowLoad ?? (needsConsent(clusterRecord) ? DEFAULT_LOAD_LIMIT : Infinity);
}

/** Stops scenarios on attached clusters, unless the user sets another condition for the API. */
export const DEFAULT_ABORT_WHEN = 'api down 2m';

const DEFAULT_ABORT_S = 120;

/** @param awayMs for which the scenario takes the API away on purpose */
export function abortConditions(
  clusterRecord: ClusterRecord,
  { abortWhen = [] }: SafetyPolicy,
  awayMs = 0,
): readonly string[] {
  const saysApi = abortWhen.some((text) => /^\s*api\s/i.test(text));
  const ofApi = awayMs > 0 ? `api down ${Math.ceil(awayMs / 1000) + DEFAULT_ABORT_S}s` : DEFAULT_ABORT_WHEN;
  return needsConsent(clusterRecord) && !saysApi ? [ofApi, ...abortWhen] : abortWhen;
}

/**
 * Requires the name of an attached cluster before anything on it is broken.
 * @param what the scenarios or the fault, such as "kill-process on 10-10-102-91.master"
 * @throws UsageError
 */
export function requireConsent(clusterRecord: ClusterRecord, { yesBreak }: SafetyPolicy, what: string): void {
  const { name } = clusterRecord.topology;
  const hint = `Add --yes-break ${name} to allow this. --dry-run shows what would be done on each host, how it is undone, and which applications may stop`;
  const isMeant =
    yesBreak === name || (clusterRecord.topology.cluster.isLab && currentName(yesBreak ?? '') === name);
  if (yesBreak !== undefined && !isMeant) {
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
