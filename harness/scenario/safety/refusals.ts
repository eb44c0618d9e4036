// The safety rules, which refuse faults that must not be injected. They are pure functions, so --dry-run gives the same answers as a run.
import { processOfPlan } from '../../faults/process/processes.ts';
import type { Fault, FaultCall, FaultPlan, HostFaultScripts } from '../../faults/fault.ts';
import { faultCausesRestart } from '../../judge/timeline/triggered-defects.ts';
import { hostsWithRole } from '../../domain/description.ts';
import type { ClusterState } from '../../domain/snapshot.ts';
import type { MaintenanceOperation } from '../../maintenance/operation.ts';
import type { FaultEffect } from '../../record/events.ts';
import { maxAffectedHosts, needsConsent, type ClusterRecord, type SafetyPolicy } from './policy.ts';
import {
  apiLossRisk,
  quorumLossInHealthyCluster,
  type IntendedEffects,
  etcdMaintenanceRisk,
  quorumRiskInCurrentState,
} from './redundancy.ts';

/** A fault or maintenance step as the safety rules see it, before its injection or while it is active. */
export interface PlannedFault extends Pick<FaultPlan, 'targets'> {
  readonly kind: string;
  readonly effect: FaultEffect;
  /**
   * The scripts with which the hosts inject the fault and undo it on a timer. Undefined if the fault is injected and undone from outside
   * the host.
   */
  readonly actions: readonly HostFaultScripts[] | undefined;
  /** Set if the fault replaces the root qdisc of its targets. */
  readonly replacesQueue?: true;
  /** The process that the fault acts on, which must be running. */
  readonly process?: string;
  /** Set for a maintenance step, which cannot be undone. */
  readonly isLasting?: true;
}

/**
 * Has no side effects.
 * @throws UsageError if the targets or parameters are invalid
 */
export function planFault(fault: Fault, plan: FaultPlan & Partial<Pick<FaultCall, 'id'>>): PlannedFault {
  const actions = fault.scripts?.({ id: `${fault.name}-00000000`, ...plan });
  return {
    kind: fault.name,
    targets: plan.targets,
    effect: fault.effect(plan),
    actions,
    ...(fault.replacesQueue?.(plan) && { replacesQueue: true }),
    ...('process' in plan.params && { process: processOfPlan(plan) }),
  };
}

export function planMaintenanceStep({ kind, host, effect }: MaintenanceOperation): PlannedFault {
  return { kind, targets: [host].flat(), effect, actions: undefined, isLasting: true };
}

export interface SafetyContext {
  readonly clusterRecord: ClusterRecord;
  readonly policy: SafetyPolicy;
  /** The faults that are already active. */
  readonly standing: readonly PlannedFault[];
  /** Whether the scenario declares that it may break etcd quorum. This is always true for `holdfast inject`. */
  readonly losesQuorum: boolean;
  /** Whether the scenario declares `lastingChanges`. */
  readonly hasLastingChanges?: boolean;
  /** Whether the scenario is a drill with a runbook, whose lab is not restored. */
  readonly hasRunbook?: boolean;
  /** The current state of the cluster. Without it, the rules assume a healthy cluster that matches the topology. */
  readonly snapshot?: ClusterState | undefined;
  /** Set for `holdfast inject`, which gives no verdict. */
  readonly isUnjudged?: boolean | undefined;
}

export interface SafetyRefusal {
  /** The reason as a clause without a full stop, so that it can be joined with other reasons. */
  readonly reason: string;
  /** The flag that allows the fault, if there is one. */
  readonly flag?: string;
  /** The value that --allow-hosts needs, if that is the flag. */
  readonly hostCount?: number;
  /** The host that would not come back after the fault. */
  readonly host?: string;
  /** Set if the reason is the cluster's current state, and not its design. */
  readonly isOfState?: true;
}

export function refusalText({ reason, flag }: SafetyRefusal): string {
  return flag === undefined ? reason : `${reason}; allowed with ${flag}`;
}

type SafetyRule = (intended: PlannedFault, circumstances: SafetyContext) => SafetyRefusal | undefined;

const SAFETY_RULES: readonly SafetyRule[] = [
  refuseProtectedHosts,
  refuseTooManyHosts,
  refuseBlockingAllPods,
  refuseWithoutAutomaticUndo,
  refuseIrreversibleStep,
  refuseRestartWithBootDefect,
  refuseRestartOfUncheckedHost,
  refuseQuorumLoss,
  refuseMaintenanceOfBrokenEtcd,
  refuseApiLoss,
];

/** Returns the refusals of all safety rules for this fault. Has no side effects. */
export function applySafetyRules(
  intended: PlannedFault,
  circumstances: SafetyContext,
): readonly SafetyRefusal[] {
  return SAFETY_RULES.flatMap((rule) => rule(intended, circumstances) ?? []);
}

/** Returns the hosts that a fault changes. A host that only loses its link to an affected host does not count. */
export function affectedHosts({ targets, effect, actions = [] }: PlannedFault): readonly string[] {
  const { hostsDown = [], hostsFrozen = [], processesDown = [], impaired = [] } = effect;
  const named = [...processesDown, ...impaired, ...actions].map(({ host }) => host);
  return [...new Set([...targets, ...hostsDown, ...hostsFrozen, ...named])];
}

/** This rule applies to labs too. */
function refuseProtectedHosts(
  intended: PlannedFault,
  { clusterRecord: { topology } }: SafetyContext,
): SafetyRefusal | undefined {
  const affected = affectedHosts(intended).filter((host) => topology.protect?.includes(host));
  if (affected.length === 0) return undefined;
  return {
    reason: `${affected.join(' and ')} is protected ("protect" in the settings of ${topology.name})`,
  };
}

function refuseTooManyHosts(
  intended: PlannedFault,
  { clusterRecord, policy, standing }: SafetyContext,
): SafetyRefusal | undefined {
  const affected = [...new Set([...standing, intended].flatMap(affectedHosts))];
  const limit = maxAffectedHosts(clusterRecord, policy);
  if (affected.length <= limit) return undefined;
  const others = standing.length === 0 ? '' : ', including those with faults already in force';
  return {
    reason: `it would affect ${affected.length} hosts at once (${affected.join(', ')})${others}; the maximum is ${limit}`,
    flag: `--allow-hosts ${affected.length}`,
    hostCount: affected.length,
  };
}

/** A fault that makes the API reject pods counts as affecting every host, because no host can start new pods. */
function refuseBlockingAllPods(
  { effect }: PlannedFault,
  { clusterRecord, policy }: SafetyContext,
): SafetyRefusal | undefined {
  const hosts = clusterRecord.topology.hosts.length;
  if (!effect.podsRefused || maxAffectedHosts(clusterRecord, policy) >= hosts) return undefined;
  return {
    reason: 'the API would reject new pods for all hosts',
    flag: `--allow-hosts ${hosts}`,
    hostCount: hosts,
  };
}

/** On attached clusters, every fault must end even if holdfast is killed or loses its connection. */
function refuseWithoutAutomaticUndo(
  { effect, actions, isLasting: isMeant }: PlannedFault,
  { clusterRecord }: SafetyContext,
): SafetyRefusal | undefined {
  if (!needsConsent(clusterRecord) || actions !== undefined || isMeant) return undefined;
  const { hostsDown = [], hostsComeBack = [], hostsFrozen = [] } = effect;
  const offOrFrozen = [...hostsDown.filter((host) => !hostsComeBack.includes(host)), ...hostsFrozen];
  const { hosts } = clusterRecord.topology;
  const stranded = offOrFrozen.filter((host) => hosts.find(({ name }) => name === host)?.power === undefined);
  if (stranded.length > 0) {
    const reason = `no power commands configured to switch ${stranded.join(' and ')} on again ("power" in the topology)`;
    return { reason };
  }
  if (offOrFrozen.length > 0 || hostsComeBack.length > 0) return undefined;
  return { reason: 'the host could not undo it if holdfast lost its connection' };
}

function refuseIrreversibleStep(
  { isLasting: isSo }: PlannedFault,
  { clusterRecord, policy, hasLastingChanges }: SafetyContext,
): SafetyRefusal | undefined {
  if (!isSo) return undefined;
  if (hasLastingChanges || !needsConsent(clusterRecord))
    return irreversibleChangeRefusal(clusterRecord, policy);
  return { reason: 'it cannot be undone, and the scenario does not declare lastingChanges' };
}

function refuseRestartWithBootDefect(
  { effect }: PlannedFault,
  { clusterRecord, policy }: SafetyContext,
): SafetyRefusal | undefined {
  const { defects = [] } = clusterRecord.topology.cluster;
  const found = defects.filter(
    ({ shows }) =>
      shows?.when === 'boot' && shows.hosts.some((host) => faultCausesRestart(effect, host, shows)),
  );
  const [defect] = found;
  const refusal = defect && irreversibleChangeRefusal(clusterRecord, policy);
  return (
    refusal && {
      ...refusal,
      host: defect.where,
      reason: `${defect.where} would not come back as it is: ${found.map(({ what }) => what).join('; ')}`,
    }
  );
}

function refuseRestartOfUncheckedHost(
  { effect }: PlannedFault,
  { clusterRecord, policy }: SafetyContext,
): SafetyRefusal | undefined {
  const host = clusterRecord.topology.cluster.uncheckedHosts?.find((one) => effect.hostsDown?.includes(one));
  const refusal = host === undefined ? undefined : irreversibleChangeRefusal(clusterRecord, policy);
  if (host === undefined || !refusal) return undefined;
  return {
    ...refusal,
    host,
    reason: `holdfast could not read ${host}, and cannot tell whether it would come back`,
  };
}

/** Returns the refusal for a change that cannot be undone, or undefined if such changes are allowed on this cluster. */
export function irreversibleChangeRefusal(
  clusterRecord: ClusterRecord,
  { allowLastingChanges }: SafetyPolicy,
): SafetyRefusal | undefined {
  if (!needsConsent(clusterRecord) || allowLastingChanges) return undefined;
  return { reason: 'it cannot be undone', flag: '--allow-lasting-changes' };
}

function refuseQuorumLoss(intended: PlannedFault, circumstances: SafetyContext): SafetyRefusal | undefined {
  const { clusterRecord, policy, snapshot, losesQuorum: isMeant, isUnjudged } = circumstances;
  if (!needsConsent(clusterRecord) || (isMeant && policy.allowQuorumLoss)) return undefined;
  const flag = isMeant && { flag: '--allow-quorum-loss' };
  const byDesign = (reason: string): SafetyRefusal =>
    flag ? { reason, ...flag } : { reason: `${reason}; the scenario does not declare losesQuorum` };
  // Refusing all writes needs the same consent as a loss of quorum, because clients cannot write either way.
  if (intended.effect.etcdRefusesWrites) return byDesign('etcd would refuse every write');
  const intent = intendedEffectsOf(intended, circumstances);
  const designed = quorumLossInHealthyCluster(intent);
  const risk = snapshot && quorumRiskInCurrentState(intent, snapshot);
  if (designed === undefined)
    return risk === undefined ? undefined : { reason: risk, ...flag, isOfState: true };
  if (!snapshot || risk !== undefined) return byDesign(risk ?? designed);
  // A scenario measures only the etcd members in the topology, so it could not tell whether additional members keep the quorum.
  const listed = hostsWithRole(intent.topology, 'etcd')
    .map(({ name }) => name)
    .join(' and ');
  return isUnjudged
    ? undefined
    : { reason: `etcd has more members than ${listed}: add their hosts to the topology` };
}

function refuseMaintenanceOfBrokenEtcd(
  intended: PlannedFault,
  circumstances: SafetyContext,
): SafetyRefusal | undefined {
  const { clusterRecord, snapshot } = circumstances;
  if (!intended.isLasting || !snapshot || !needsConsent(clusterRecord)) return undefined;
  const reason = etcdMaintenanceRisk(intendedEffectsOf(intended, circumstances), snapshot, intended.targets);
  return reason === undefined ? undefined : { reason, isOfState: true };
}

/** This rule covers only broken spares. Faults that even a healthy cluster would not survive are limited by --allow-hosts. */
function refuseApiLoss(intended: PlannedFault, circumstances: SafetyContext): SafetyRefusal | undefined {
  const { clusterRecord, snapshot } = circumstances;
  if (!snapshot || !needsConsent(clusterRecord)) return undefined;
  const intent = intendedEffectsOf(intended, circumstances);
  // While an allowed fault makes etcd refuse writes, no apiserver is ready, so this rule would refuse every further fault.
  if (intent.standing.some(({ etcdRefusesWrites }) => etcdRefusesWrites)) return undefined;
  const reason = apiLossRisk(intent, snapshot);
  return reason === undefined ? undefined : { reason, isOfState: true };
}

function intendedEffectsOf(
  { effect }: PlannedFault,
  { clusterRecord, standing }: SafetyContext,
): IntendedEffects {
  return { topology: clusterRecord.topology, effect, standing: standing.map((one) => one.effect) };
}

/**
 * Keeps one refusal per flag, with the highest value that the flag needs, because such refusals differ only in their hosts. Also keeps one
 * refusal for each host that would not come back.
 */
export function uniqueRefusals(refusals: readonly SafetyRefusal[]): readonly SafetyRefusal[] {
  const groups = Map.groupBy(
    refusals,
    ({ host, hostCount, flag, reason }) =>
      host ?? (hostCount === undefined ? (flag ?? reason) : '--allow-hosts'),
  );
  return [...groups.values()].flatMap((group) =>
    group.toSorted((one, other) => (one.hostCount ?? 0) - (other.hostCount ?? 0)).slice(-1),
  );
}
