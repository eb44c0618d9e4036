// Estimates from the cluster's state what clients lost that no probe measured.
import { NODES_LIMIT_SUBJECT } from '../../record/capabilities.ts';
import { limitsInForce } from '../promise/limits-in-force.ts';
import { outageLimitMs } from '../promise/limits.ts';
import { HEARTBEATS } from '../timeline/clients.ts';
import { repairStartMs } from '../timeline/endings.ts';
import { ownHeartbeatGaps, gapSpan } from '../timeline/heartbeats.ts';
import { eventsOfType, injectedFaults } from '../timeline/scenario-view.ts';
import { spansOverlap } from '../timeline/span.ts';
import { longestOutageOf } from '../timeline/streaks.ts';
import { isAccepted } from '../verdict/violations/violations.ts';
import type { JudgedFaults } from './client-impact.ts';
import type { ClientImpact } from '../result/impact.ts';

/** Leaders renew their lease every 2 s with a jitter factor of 1.2 (client-go), so a longer gap means that there was no leader. */
export const MAX_LEASE_RENEWAL_GAP_MS = 4_400;

export function estimatedImpacts(set: JudgedFaults, measured: readonly ClientImpact[]): ClientImpact[] {
  const has = (wanted: ClientImpact['capability']): boolean =>
    measured.some(({ capability }) => capability === wanted);
  const isApiLost = measured.some((one) => one.capability === 'api-read' && one.outage?.repairMs);
  return [
    ...(has('own') ? [] : byReadyPods(set, isApiLost)),
    ...(has('scheduling') ? [] : byLeases(set)),
    ...byHeartbeats(set),
  ];
}

/** An application counts as down while one of its workloads has no ready pod. Without the API, that cannot be seen. */
function byReadyPods({ time, result }: JudgedFaults, isApiLost: boolean): ClientImpact[] {
  const { applicationWorkloads: own, workloads = [] } = result;
  const losses = workloads.filter(({ workload, downMs }) => own?.includes(workload) && downMs > 0);
  const worst = losses.find(({ startedAtMs }) => startedAtMs >= time.fromMs && startedAtMs < time.toMs);
  const client = { client: 'by ready pods', capability: 'own', outcome: 'survives' } as const;
  // The result has only the worst loss of each workload, which can hide a shorter one under these faults.
  if (!worst) return !own || losses.length > 0 || isApiLost ? [] : [client];
  const { startedAtMs: startMs, downMs: lowerMs, isBack } = worst;
  return isBack
    ? [{ ...client, outage: { startMs, lowerMs, upperMs: lowerMs, end: 'by itself' } }]
    : [{ ...client, outcome: 'unclear', outage: { startMs, lowerMs, end: 'not ended' } }];
}

/** Older records have no probe that starts pods. No pod starts while the lease of a leader is not renewed. */
function byLeases({ record, result, time }: JudgedFaults): ClientImpact[] {
  const leases = [...Map.groupBy(eventsOfType(record.events, 'lease'), ({ lease }) => lease).values()];
  const gaps = leases.flatMap((renewals) =>
    renewals.slice(1).flatMap(({ atMs }, index) => {
      const startMs = renewals[index]?.atMs ?? atMs;
      const gap = { startMs, lowerMs: atMs - startMs - MAX_LEASE_RENEWAL_GAP_MS, upperMs: atMs - startMs };
      return gap.lowerMs > 0 && atMs >= time.fromMs && startMs < time.toMs ? gap : [];
    }),
  );
  const longest = longestOutageOf(gaps);
  const outage = longest && { ...longest, end: 'by itself' as const };
  const limitMs = result.expectations?.find(({ capability }) => capability === 'scheduling')?.withinMs;
  return leases.length > 0
    ? [{ client: 'leaders', capability: 'scheduling', outcome: 'survives', outage, limitMs }]
    : [];
}

/** The kubelets are one client, for which the longest gap of a node's own stands. */
function byHeartbeats({ record, result, time, deciding }: JudgedFaults): ClientImpact[] {
  if (!result.heartbeats) return [];
  const limitMs = result.heartbeats.graceMs;
  const userLimitMs = outageLimitMs(limitsInForce(record), { name: NODES_LIMIT_SUBJECT });
  const client = { client: HEARTBEATS, capability: 'node-api', limitMs, userLimitMs } as const;
  const gap = ownHeartbeatGaps(record).find((one) => spansOverlap(gapSpan(one), time));
  if (!gap) return [{ ...client, outcome: 'survives' }];
  const { fromMs: startMs, lowerMs, upperMs } = gap;
  const repairMs = injectedFaults(record)
    .map(repairStartMs)
    .find((atMs) => atMs > startMs + limitMs && atMs < startMs + (upperMs ?? 0));
  const end = upperMs === undefined ? 'not ended' : repairMs === undefined ? 'by itself' : 'with the repair';
  const broken = deciding.filter((one) => one.subject === 'nodes' && result.violations?.includes(one));
  const outcome = broken.length === 0 ? 'survives' : broken.every(isAccepted) ? 'accepted' : 'fails';
  const isCutOff = end === 'not ended' || undefined;
  return [{ ...client, outcome, outage: { startMs, lowerMs, upperMs, end, repairMs, isCutOff } }];
}
