// Asks the model what the control plane, DNS and webhooks lose with the hosts that `lint --without` names.
import { type AcceptedFinding, isAcceptedBy, type LintFinding } from '../../domain/finding.ts';
import { type SnapshotWithDesign, valueIfRead, type SectionName } from '../../domain/snapshot.ts';
import { impact } from '../../model/impact.ts';
import type { CapabilityPrediction } from '../../model/prediction.ts';
import { DNS_RULES } from '../cluster/dns.ts';
import { WEBHOOK_RULES } from '../cluster/webhooks.ts';
import type { AppliedRulesResult } from '../index.ts';
import {
  capabilitiesToAssess,
  describeLostCapabilities,
  defectsAmong,
  failoverMsOf,
  isLossExplainedBy,
  POD_CAPABILITIES,
  describeSurvivedLoss,
} from '../losses.ts';
import type { RemovalObstacle } from './obstacle.ts';
import { setAsideFailoverChecks } from './unseen.ts';

export interface HostRemovalQuestion {
  readonly hosts: readonly string[];
  readonly drain: boolean;
  readonly applied: Pick<AppliedRulesResult, 'findings' | 'gaps'>;
  readonly accept: readonly AcceptedFinding[];
}

/** The snapshot sections in which rules find dependencies on a worker. All other sections concern only control-plane hosts. */
const WORKER_SECTIONS: readonly (SectionName | undefined)[] = ['nodes', 'clients', 'hosts'];

export function withHostsAssumedDown(
  snapshot: SnapshotWithDesign,
  down: readonly string[],
): SnapshotWithDesign {
  return { ...snapshot, assumedDown: down };
}

/** If etcd does not run in pods, only the apiservers' --etcd-servers flag shows that a worker hosts an etcd member. */
export function isControlPlaneHost({ design, programs, nodes }: SnapshotWithDesign, host: string): boolean {
  const roles = design.hosts.find(({ name }) => name === host)?.roles ?? [];
  const addresses = [host, ...(valueIfRead(nodes)?.find(({ name }) => name === host)?.addresses ?? [])];
  const servers = (valueIfRead(programs) ?? []).flatMap(
    ({ flags }) => flags['etcd-servers']?.split(/[,/[\]]|:\d+(?=,|$)/) ?? [],
  );
  return roles.some((role) => role !== 'node') || addresses.some((address) => servers.includes(address));
}

export interface ClusterRemovalImpact {
  readonly costs: readonly string[];
  readonly unknown: readonly string[];
  readonly obstacles: readonly RemovalObstacle[];
  readonly keepsQuorum: boolean;
  /** The number of capabilities that would be lost. */
  readonly lost: number;
  readonly failover: string;
  readonly failoverMs: number;
}

/**
 * @param alreadyDown the hosts that are down now. If DNS or webhooks are already lost without them, that loss does not count against the
 * hosts in the question.
 */
export function assessClusterImpact(
  read: SnapshotWithDesign,
  { hosts, applied, accept }: HostRemovalQuestion,
  down: readonly string[],
  alreadyDown = down,
): ClusterRemovalImpact {
  const isAccepted = (finding: LintFinding): boolean => accept.some((entry) => isAcceptedBy(finding, entry));
  const open = applied.findings.filter((finding) => !isAccepted(finding));
  const isAffected = hosts.some((host) => isControlPlaneHost(read, host));
  const gaps = applied.gaps.filter(({ section }) => isAffected || WORKER_SECTIONS.includes(section));
  const { snapshot, obstacles } = setAsideFailoverChecks(
    { ...read, defects: defectsAmong(open), gaps },
    hosts.filter((host) => isControlPlaneHost(read, host)),
    accept,
  );
  const wanted = isAffected ? capabilitiesToAssess(snapshot) : POD_CAPABILITIES;
  const lostBefore = impact(withHostsAssumedDown(snapshot, alreadyDown), [], POD_CAPABILITIES).filter(
    ({ works }) => works === false,
  );
  const isExcused = ({ capability }: CapabilityPrediction): boolean =>
    ['dns-pods', 'webhooks'].includes(capability) &&
    (lostBefore.some((one) => one.capability === capability) ||
      isLossExplainedBy({ loses: [capability] }, applied.findings.filter(isAccepted)));
  const predictions = impact(withHostsAssumedDown(snapshot, down), [{ hostsDown: hosts }], wanted).filter(
    (one) => !isExcused(one),
  );
  const afterBoot = defectsAmong(open).filter(
    ({ shows }) => shows?.when === 'boot' && shows.hosts.some((host) => hosts.includes(host)),
  );
  // The model does not predict how a configuration mistake in the control plane affects a failover.
  const mistakes = open.filter(
    (one) =>
      isAffected &&
      one.severity === 'mistake' &&
      !one.shows &&
      ![DNS_RULES, WEBHOOK_RULES].some(({ rules }) => one.id in rules),
  );
  return {
    costs: [
      ...describeLostCapabilities(predictions),
      ...afterBoot.map(({ consequence }) => `after a reboot, ${consequence}`),
    ],
    obstacles,
    keepsQuorum: predictions.some(({ capability, works }) => capability === 'quorum' && works),
    lost: predictions.filter(({ works }) => works === false).length,
    unknown: [
      ...predictions.flatMap(({ works, unread, because }) =>
        works === undefined ? (unread?.length ? unread : because) : [],
      ),
      ...mistakes.map(({ id }) => `the effect of ${id} on a failover: repair it first`),
    ],
    failover: describeSurvivedLoss(predictions),
    failoverMs: failoverMsOf(predictions),
  };
}
