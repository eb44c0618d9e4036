// The one account of what clients lost: for each set of faults that were active together, and each kind of client. Reports only word it.
import { hostsWithRole } from '../../domain/description.ts';
import { damageFromFaults } from '../../model/damage.ts';
import { API_ACCESS_CAPABILITIES } from '../../record/capabilities.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { isNodePortClientSeries } from '../../record/live-state.ts';
import { shortenExplanation } from '../verdict/check.ts';
import { worstPredictions } from '../promise/expectations/predictions.ts';
import { recordedQuorum } from '../promise/expectations/recorded-cluster.ts';
import type { ScenarioResult } from '../result/result.ts';
import { type InjectedFault, probeSeriesOf } from '../timeline/scenario-view.ts';
import { MIN_NOTICEABLE_OUTAGE_MS } from '../timeline/outages.ts';
import { repairStartMs } from '../timeline/endings.ts';
import { clipSpans, type Span, spansOverlap, totalSpanMs } from '../timeline/span.ts';
import { certainVipTimelineOf } from '../timeline/vip-view.ts';
import { isUndecided } from '../result/verdict.ts';
import type { Violation } from '../result/violations.ts';
import { isAccepted, violationTimeSpan } from '../verdict/violations/violations.ts';
import { describeLossBeyondHosts } from './beyond-the-host.ts';
import { type JudgedFaults, impactOnSeries } from './client-impact.ts';
import { clientName, isClientProbe } from '../timeline/clients.ts';
import { estimatedImpacts } from './estimates.ts';
import { clientsOfColumn, worstImpact } from './failures.ts';
import { faultSetsOf } from '../timeline/fault-sets.ts';
import { failoverOf, failureLabel, isSingleFailure } from '../timeline/fault-labels.ts';
import type { ClientImpact, FaultSetImpact } from '../result/impact.ts';
import { lossOf } from './losses.ts';

/** @param result the scenario's checks, violations and acceptances, from which each outcome follows */
export function accountOfImpact(record: ScenarioRecord, result: ScenarioResult): FaultSetImpact[] {
  return faultSetsOf(record).map(({ faults, losses, time }) => {
    const { violations = [], undecided = [], verdict } = result;
    const all = [...(isUndecided(verdict) ? undecided : []), ...violations];
    const deciding = all.filter((one) => isViolationDuring(one, time));
    const set = { record, result, time, deciding, repairMs: Math.min(...faults.map(repairStartMs)) };
    const clients = impactOnClients(set, faults);
    const split = certainVipTimelineOf(record).stretches.filter(({ holders }) => holders.length > 1);
    const { outcome, ...reason } = outcomeOfSet(set, faults, clients);
    return {
      label: failureLabel(losses),
      faults: losses.map((loss) => ({ label: failureLabel([loss]), event: loss.event, hosts: loss.hosts })),
      failover: failoverOf(
        faults.map(({ prepared }) => prepared),
        losses,
      ),
      fromMs: time.fromMs,
      repairMs: [set.repairMs].find(Number.isFinite),
      outcome: outcome === 'expected' && isSingleFailure(losses) ? 'weakness' : outcome,
      ...reason,
      clients: clients.map((one) => (one.outage ? { ...one, cost: lossOf(one, set).cost } : one)),
      twoHoldersMs: totalSpanMs(clipSpans(split, time)) || undefined,
      violations: violations.flatMap((one, place) => (deciding.includes(one) ? place : [])),
    };
  });
}

/** The start of a violation is moved slightly later, because a request that was sent just before a fault can fail too. */
function isViolationDuring(violation: Violation, time: Span): boolean {
  const { fromMs, toMs } = violationTimeSpan(violation);
  return spansOverlap(time, { fromMs: Math.min(fromMs + MIN_NOTICEABLE_OUTAGE_MS, toMs), toMs });
}

/**
 * Probes on a host that the faults hit say nothing about the cluster, and the node ports stand for the service. The other probes count only
 * if they broke a limit, or if the client has no others.
 */
function impactOnClients(set: JudgedFaults, faults: readonly InjectedFault[]): ClientImpact[] {
  const { record, result, deciding } = set;
  const hit = faults.flatMap(({ prepared }) => prepared.target.split(','));
  const all = probeSeriesOf(record).filter(({ definition }) => isClientProbe(definition));
  const measured = [...Map.groupBy(all, ({ definition }) => clientName(definition, result)).values()].flatMap(
    (same) => {
      const elsewhere = same.filter(
        ({ definition: { from = '', host = '' } }) => ![from, host].some((one) => hit.includes(one)),
      );
      const outside = elsewhere.filter(({ definition }) => isNodePortClientSeries(definition));
      const usual = [outside, elsewhere].find(({ length }) => length > 0) ?? same;
      const impacts = same
        .filter((one) => usual.includes(one) || deciding.some(({ probe }) => probe === one.definition.name))
        .flatMap((one) => impactOnSeries(one, set) ?? []);
      return impactOfClient(impacts) ?? [];
    },
  );
  return [...measured, ...estimatedImpacts(set, measured)];
}

/** The probes of the API differ in kind, and the first is the usual client. Other probes differ in place, so the longest outage counts. */
function impactOfClient(probes: readonly ClientImpact[]): ClientImpact | undefined {
  if (API_ACCESS_CAPABILITIES.has(probes[0]?.capability)) return worstImpact(probes);
  const lengthMs = (one: ClientImpact): number => one.outage?.lowerMs ?? 0;
  const worst = worstImpact(probes.toSorted((one, other) => lengthMs(other) - lengthMs(one)));
  const isPartly =
    worst?.capability === 'service' &&
    worst.outcome === 'lost' &&
    probes.some((one) => lengthMs(one) < lengthMs(worst) / 2);
  return isPartly ? { ...worst, outcome: 'impaired' } : worst;
}

function outcomeOfSet(
  set: JudgedFaults,
  faults: readonly InjectedFault[],
  clients: readonly ClientImpact[],
): Pick<FaultSetImpact, 'outcome' | 'because' | 'isBeyondHosts'> {
  const { record, result, time, deciding } = set;
  const { verdict, checks } = result;
  const doubt = checks.find(
    (check) => check.verdict === verdict && spansOverlap(time, violationTimeSpan(check)),
  );
  const gravest = (isUndecided(verdict) ? doubt : undefined) ?? deciding[0];
  if (gravest) {
    const broken = deciding.every(isAccepted) ? 'weakness' : 'fails';
    return { outcome: isUndecided(verdict) ? 'unclear' : broken, because: shortenExplanation(gravest) };
  }
  const api = worstImpact(clientsOfColumn('api', clients, result));
  if (api?.outcome === 'lost') return { outcome: 'expected', because: explainLossOfApi(record, faults) };
  const excess = describeLossBeyondHosts(set);
  if (excess !== undefined) return { outcome: 'weakness', because: excess, isBeyondHosts: true };
  // The workload affects the outcome only if it was lost until the repair.
  const lost = clients.find(
    ({ capability, outcome }) => outcome === 'lost' && ['scheduling', 'service'].includes(capability),
  );
  if (lost) {
    const { refusesPods } = damageFromFaults(...faults);
    return { outcome: 'expected', because: refusesPods ? 'the API rejects every new pod' : undefined };
  }
  if (api?.outcome === 'impaired' || api?.outcome === 'survives') return { outcome: api.outcome };
  return { outcome: 'unclear', because: api?.reason };
}

function explainLossOfApi(record: ScenarioRecord, faults: readonly InjectedFault[]): string | undefined {
  const damage = damageFromFaults(...faults);
  const masters = hostsWithRole(record.run.topology, 'master');
  if (!masters.some(({ name }) => damage.runsProcess(name, 'kube-apiserver'))) return 'no apiserver is left';
  const { members, needed, alive } = recordedQuorum(record, faults);
  if (alive.length < needed || members.some((member) => damage.impairment(member) !== undefined))
    return `etcd needs ${needed} of its ${members.length} members`;
  return worstPredictions(record)?.find((one) => one.capability === 'api-write')?.because;
}
