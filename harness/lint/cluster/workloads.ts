// Finds workloads that a failover would restart, and disruption budgets that would block a drain.
import type { LintFinding } from '../../domain/finding.ts';
import type { DisruptionBudget, HeldLease } from '../../domain/inspection.ts';
import { valueIfRead, type Snapshot } from '../../domain/snapshot.ts';
import { pluralize, formatRoundedTime } from '../../util/text.ts';
import { predictSingleLosses } from '../../model/single-losses.ts';
import { defineRuleSet, weaknessRule } from '../rule.ts';

export const BUDGET_BLOCKS_DRAIN_ID = 'budget-blocks-drain';

export const WORKLOAD_RULES = defineRuleSet({
  subject: 'Workloads',
  needs: ['workloads'],
  rules: {
    'lease-shorter-than-failover': weaknessRule(
      'A workload gives up its lease before a failover of the API has ended.',
      'Raise its renew deadline and its lease.',
    ),
    [BUDGET_BLOCKS_DRAIN_ID]: weaknessRule(
      'A disruption budget allows no eviction.',
      'Allow one unavailable pod, and run two replicas or more.',
    ),
  },
  check: (snapshot) => {
    const { leases, budgets } = snapshot.workloads;
    return {
      findings: [...lintHeldLeases(leases, longestFailoverMs(snapshot)), ...lintDisruptionBudgets(budgets)],
      checked: [
        `${pluralize(leases.length, 'lease')} and ${pluralize(budgets.length, 'disruption budget')} of workloads`,
      ],
    };
  },
});

/** The API does not show a lease's renew deadline, so lint assumes client-go's default ratio: 10 s of a 15 s lease. */
const RENEW_DEADLINE_SHARE = 2 / 3;
/** The failover time that lint assumes if it cannot read the hosts. keepalived takes about this long, and kube-vip takes longer. */
const USUAL_FAILOVER_MS = 5_000;

export function lintHeldLeases(
  leases: readonly HeldLease[],
  failoverMs: number | undefined,
): readonly LintFinding[] {
  const outageMs = failoverMs ?? USUAL_FAILOVER_MS;
  const failover = `${failoverMs === undefined ? 'a usual failover takes' : 'a failover may take'} ${formatRoundedTime(outageMs)}`;
  return leases
    .filter(({ durationS }) => RENEW_DEADLINE_SHARE * durationS * 1000 < outageMs)
    .map(({ name, durationS }) => ({
      id: 'lease-shorter-than-failover',
      severity: durationS * 1000 < outageMs ? 'weakness' : 'note',
      where: `Lease ${name}`,
      what: `a lease lasts ${durationS} s, and ${failover}`,
      consequence: `its holder gives up after about ${Math.round(RENEW_DEADLINE_SHARE * durationS)} s without the API, and most holders then exit`,
      remedy: `raise the holder's renew deadline to ${Math.ceil(outageMs / 500)} s and its lease to ${Math.ceil((3 * outageMs) / 1000)} s, if its standby may wait that long`,
      seenIn: ['https://github.com/kubernetes-sigs/cluster-api/issues/2653'],
    }));
}

export function lintDisruptionBudgets(budgets: readonly DisruptionBudget[]): readonly LintFinding[] {
  return budgets
    .filter(({ currentHealthy, desiredHealthy }) => currentHealthy > 0 && currentHealthy <= desiredHealthy)
    .map(({ name, expectedPods, desiredHealthy, currentHealthy, operator }) => {
      const isAlways = desiredHealthy >= expectedPods;
      return {
        id: BUDGET_BLOCKS_DRAIN_ID,
        severity: isAlways && operator === undefined ? 'weakness' : 'note',
        where: `PodDisruptionBudget ${name}`,
        what: `a disruption budget needs ${desiredHealthy} of ${pluralize(expectedPods, 'pod')}${isAlways ? '' : `, and has only ${currentHealthy} Ready`}`,
        consequence: operator
          ? `a drain of their nodes waits until ${operator} has moved them`
          : 'a drain of their nodes does not end, so an upgrade stops there',
        remedy: isAlways
          ? 'set maxUnavailable: 1 and run at least two replicas, unless an operator moves these pods before a drain'
          : 'repair the other pods before the next drain',
      };
    });
}

/**
 * Returns the longest failover after any single failure that the cluster survives. Returns undefined without access to the hosts, because
 * the API does not show the cluster's timers.
 */
function longestFailoverMs({ access, design, vrrp }: Snapshot): number | undefined {
  const losses =
    (access === 'hosts' && design && predictSingleLosses({ design }, valueIfRead(vrrp) ?? [])) || [];
  return Math.max(0, ...losses.map(({ withinMs = 0 }) => withinMs)) || undefined;
}
