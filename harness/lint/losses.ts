// Uses the model to find out whether the cluster would survive the loss of each single host, and sums that up in one answer.
import { type Description, hostsWithRole } from '../domain/description.ts';
import { hasMovingVip } from '../domain/endpoint.ts';
import { downHosts } from '../domain/down-hosts.ts';
import { hasVipHolder, vipHolderLease, isVipRoutedByBgp, distributionLayoutOf } from '../domain/facts.ts';
import type { Defect } from '../domain/finding.ts';
import { type SnapshotWithDesign, valueIfRead } from '../domain/snapshot.ts';
import { formatNameList, formatRoundedTime } from '../util/text.ts';
import { impact } from '../model/impact.ts';
import type { CapabilityPrediction } from '../model/prediction.ts';
import type { AppliedRulesResult } from './index.ts';

export interface HostLossAnswer {
  readonly host: string;
  /** Whether the cluster survives the loss of the host. Undefined if that is unknown. */
  readonly survives: boolean | undefined;
  /** Whether the host would come back from a reboot. Undefined if that was not checked. */
  readonly comesBack: boolean | undefined;
  /** What the loss of the host would cause, such as "etcd has no quorum." */
  readonly cost: string;
  readonly sentence: string;
  /** The capabilities that the cluster would lose. */
  readonly loses: readonly string[];
}

export interface SurvivalAnswer {
  readonly answer: 'survives' | 'would not survive' | 'cannot tell';
  /** The parts of the cluster that the answer covers, such as "DNS". */
  readonly about: readonly string[];
  /** Whether the answer covers the way from clients to the apiservers. */
  readonly coversVip: boolean;
  /** The reasons why holdfast cannot give a definite answer, each with the access that would help. */
  readonly unknown: readonly string[];
  readonly isManaged?: true;
  /** Set if a part that the answer covers is already broken, before any host is lost. */
  readonly isBroken?: true;
  readonly hosts: readonly HostLossAnswer[];
}

/** Each of these capabilities depends on the earlier ones, so only the first lost capability is reported. */
const CAPABILITY_DEPENDENCY_CHAIN = ['quorum', 'apiservers', 'takeover', 'api-write'];

/** The capabilities that depend on pods, and that the loss of any host, even a worker, can therefore break. */
export const POD_CAPABILITIES = ['dns-pods', 'webhooks', 'hidden-defects'];

const CAPABILITY_LABELS: Readonly<Record<string, string>> = {
  quorum: "etcd's quorum",
  apiservers: 'the apiservers',
  'api-write': 'the VIP',
  controllers: 'scheduler and controller-manager',
  'dns-pods': 'DNS',
  webhooks: 'webhooks that must answer',
  'hidden-defects': 'add-ons',
};

/** Maps each capability to the rules whose findings explain its loss. Hidden defects are not listed, because they name their own hosts. */
const EXPLAINING_RULES: Readonly<Record<string, readonly string[]>> = {
  quorum: ['etcd-tolerates-nothing', 'etcd-member-missing', 'host-down', 'path-between-members'],
  apiservers: ['one-master', 'apiserver-not-ready', 'host-down'],
  takeover: ['one-master', 'standby-unfit', 'apiserver-not-ready', 'host-down'],
  'api-write': ['balancer-one-server', 'pinned-to-one-member', 'endpoint-on-one-host'],
  controllers: ['standby-unfit'],
  'dns-pods': ['dns-down', 'dns-on-one-node'],
  webhooks: ['webhook-without-backend', 'webhook-on-one-node'],
};

/** Whether these findings explain every capability that is lost with the host. */
export function isLossExplainedBy(
  { loses }: Pick<HostLossAnswer, 'loses'>,
  findings: readonly { readonly id: string }[],
): boolean {
  return loses.every(
    (capability) => EXPLAINING_RULES[capability]?.some((id) => findings.some((one) => one.id === id)) ?? true,
  );
}

export function assessSurvival(
  read: SnapshotWithDesign,
  { findings, gaps }: Pick<AppliedRulesResult, 'findings' | 'gaps'>,
): SurvivalAnswer {
  const snapshot = { ...read, defects: defectsAmong(findings), gaps };
  const wanted = capabilitiesToAssess(snapshot);
  // The model does not predict how a configuration mistake affects a failover, so any mistake makes the answer uncertain.
  const mistakes = findings.filter(({ severity }) => severity === 'mistake').map(({ id }) => id);
  const mistakeCaveats =
    mistakes.length === 0 ? [] : [`the effect of ${formatNameList(mistakes)} on a failover: repair it first`];
  const judged = hostsToAssess(snapshot).map((host) => {
    const predictions = impact(snapshot, [{ hostsDown: [host] }], wanted);
    const open = predictions.filter(({ works }) => works === undefined);
    const unknown = [
      ...open.flatMap(({ unread, because }) => (unread?.length ? unread : because)),
      ...mistakeCaveats,
    ];
    return { loss: assessHostLoss(snapshot, host, predictions, unknown.length > 0), unknown };
  });
  const shown = judged.filter(
    ({ loss }) => loss.survives === false || isControlPlaneOrInspected(snapshot, loss.host),
  );
  const hasControlPlane = snapshot.isManaged || hostsWithRole(snapshot.design, 'master').length > 0;
  const hidden = hasControlPlane
    ? []
    : gaps.filter(({ section }) => section === 'nodes' || section === 'apiservers');
  // Unread sections must make the answer uncertain even if there is no host to evaluate.
  const now = impact(snapshot, [], wanted);
  const general = now.flatMap(({ works, unread = [] }) => (works === undefined ? unread : []));
  const unknown = [
    ...new Set([
      ...hidden.map(({ text }) => text),
      ...judged.flatMap((one) => one.unknown),
      ...general,
      ...mistakeCaveats,
    ]),
  ];
  const hosts = shown.map(({ loss }) => loss);
  const isBroken = now.some(({ works }) => works === false);
  const isFatal =
    isBroken || hosts.some(({ survives, comesBack }) => survives === false || comesBack === false);
  return {
    answer: isFatal
      ? 'would not survive'
      : unknown.length > 0 || !hasControlPlane
        ? 'cannot tell'
        : 'survives',
    about: wanted.flatMap((name) =>
      name === 'dns-pods' && !snapshot.dns ? [] : (CAPABILITY_LABELS[name] ?? []),
    ),
    coversVip: wanted.includes('api-write'),
    unknown,
    ...(snapshot.isManaged && { isManaged: true }),
    ...(isBroken && { isBroken }),
    hosts,
  };
}

export function defectsAmong(findings: AppliedRulesResult['findings']): readonly Defect[] {
  return findings.filter((one): one is Defect => one.proof !== undefined);
}

export function capabilitiesToAssess({ design, isManaged }: SnapshotWithDesign): readonly string[] {
  if (isManaged || hostsWithRole(design, 'master').length === 0) return POD_CAPABILITIES;
  return [
    ...CAPABILITY_DEPENDENCY_CHAIN.filter((name) => name !== 'api-write' || hasKnownFailoverTimes(design)),
    'controllers',
    ...POD_CAPABILITIES,
  ];
}

/** Whether the failover times are known for the route from clients to the apiservers. */
function hasKnownFailoverTimes(design: Description): boolean {
  return (
    !hasMovingVip(design) ||
    isVipRoutedByBgp(design) ||
    (hasVipHolder(design) && !vipHolderLease(design)?.isGuess)
  );
}

/** Returns the hosts whose loss is worth predicting. The remaining workers are interchangeable and do not affect the control plane. */
function hostsToAssess(snapshot: SnapshotWithDesign): readonly string[] {
  const { design, dns, webhooks, defects = [] } = snapshot;
  const down = downHosts(snapshot);
  const all = new Set([
    ...design.hosts.map(({ name }) => name).filter((host) => isControlPlaneOrInspected(snapshot, host)),
    ...defects.flatMap(({ shows }) => shows?.hosts ?? []),
    ...(valueIfRead(dns) ?? []).flatMap(({ node }) => node ?? []),
    ...(valueIfRead(webhooks)?.required ?? []).flatMap(({ readyOn = [] }) =>
      readyOn.filter((node) => node !== ''),
    ),
  ]);
  return [...all].filter((host) => !down.includes(host));
}

function isControlPlaneOrInspected({ design, hosts }: SnapshotWithDesign, name: string): boolean {
  const roles = design.hosts.find((plan) => plan.name === name)?.roles ?? [];
  return (
    roles.some((role) => role !== 'node') || (valueIfRead(hosts) ?? []).some(({ host }) => host === name)
  );
}

function assessHostLoss(
  snapshot: SnapshotWithDesign,
  host: string,
  predictions: readonly CapabilityPrediction[],
  isUncertain: boolean,
): HostLossAnswer {
  const lost = lostCapabilitiesToReport(predictions);
  const cost =
    describeLostCapabilities(predictions).join('; ') ||
    (isUncertain ? describeUncertainLoss(predictions) : describeSurvivedLoss(predictions));
  const afterBoot = (snapshot.defects ?? []).filter(
    ({ shows }) => shows?.when === 'boot' && shows.hosts.includes(host),
  );
  const boot =
    afterBoot.length > 0
      ? ` After a reboot, ${formatNameList(afterBoot.map(({ consequence }) => consequence))}.`
      : '';
  return {
    host,
    survives: lost.length > 0 ? false : !isUncertain || undefined,
    comesBack: afterBoot.length > 0 ? false : wasBootInspected(snapshot, host) || undefined,
    cost: `${cost}.${boot}`,
    sentence: `Without ${host}: ${cost}.${boot}`,
    loses: lost.map(({ capability }) => capability),
  };
}

function lostCapabilitiesToReport(
  predictions: readonly CapabilityPrediction[],
): readonly CapabilityPrediction[] {
  const all = predictions.filter(({ works }) => works === false);
  const first = all.find(({ capability }) => CAPABILITY_DEPENDENCY_CHAIN.includes(capability));
  return first ? [first] : all;
}

export function describeLostCapabilities(predictions: readonly CapabilityPrediction[]): readonly string[] {
  return [...new Set(lostCapabilitiesToReport(predictions).flatMap(describeLostCapability))];
}

function describeLostCapability({
  capability,
  because,
  clauses,
}: CapabilityPrediction): string | readonly string[] {
  return { quorum: 'etcd has no quorum', 'api-write': 'the API fails' }[capability] ?? clauses ?? because;
}

function describeUncertainLoss(predictions: readonly CapabilityPrediction[]): string {
  const hasQuorum = predictions.some(({ capability, works }) => capability === 'quorum' && works);
  return hasQuorum ? 'etcd keeps its quorum; the rest is unknown' : 'unknown';
}

/** Returns how long writes may fail before they work again. */
export function failoverMsOf(predictions: readonly CapabilityPrediction[]): number {
  return predictions.find(({ capability }) => capability === 'api-write')?.transitionMs ?? 0;
}

export function describeSurvivedLoss(predictions: readonly CapabilityPrediction[]): string {
  const transitionMs = failoverMsOf(predictions);
  return transitionMs > 0
    ? `up to ${formatRoundedTime(transitionMs)} without API`
    : 'no harm to the control plane was found';
}

function wasBootInspected({ design, hosts, gaps = [] }: SnapshotWithDesign, name: string): boolean {
  const isRead = (valueIfRead(hosts) ?? []).some(({ host }) => host === name);
  return (
    isRead && !distributionLayoutOf(design).configuresEachBoot && !gaps.some(({ host }) => host === name)
  );
}
