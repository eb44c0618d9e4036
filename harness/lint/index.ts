// The registry of all rules of `holdfast lint`, and the loop that applies them. Add a new rule to the rule set for its subject.
import { type SnapshotGap, valueIfRead, type Snapshot } from '../domain/snapshot.ts';
import { BALANCER_COVERAGE_RULES, CHECK_THROUGH_BALANCER_RULES } from './balancer/apiservers.ts';
import { BACKEND_RULES } from './balancer/backends.ts';
import { BALANCER_HEALTH_CHECK_RULES } from './balancer/health-checks.ts';
import { BALANCER_NEIGHBOUR_RULES } from './balancer/neighbours.ts';
import { BALANCER_REACH_RULES } from './balancer/reach.ts';
import { BALANCER_STARTUP_RULES } from './balancer/startup.ts';
import { APPLICATION_RULES } from './cluster/applications.ts';
import { BROKEN_NOW_RULES } from './cluster/broken.ts';
import { CERTIFICATE_RULES } from './cluster/certificates.ts';
import { DNS_RULES } from './cluster/dns.ts';
import { ETCD_VERSION_RULES } from './cluster/etcd-versions.ts';
import { ETCD_STATUS_RULES } from './cluster/etcd.ts';
import { TOPOLOGY_RULES } from './cluster/topology.ts';
import { WEBHOOK_RULES } from './cluster/webhooks.ts';
import { WORKLOAD_RULES } from './cluster/workloads.ts';
import { APISERVER_RULES } from './defects/apiservers.ts';
import { BOOT_RULES } from './defects/boot.ts';
import { KUBEADM_RULES } from './defects/kubeadm.ts';
import { NETWORK_PATH_RULES } from './defects/paths.ts';
import { SINGLE_HOST_DEPENDENCY_RULES } from './defects/pinned.ts';
import { PLACEMENT_RULES } from './defects/placement.ts';
import { STANDBY_RULES } from './defects/standbys.ts';
import { STATIC_POD_RULES } from './defects/static-pods.ts';
import { VIP_ADDRESS_RULES } from './defects/vip-addresses.ts';
import { K0S_RULES } from './installers/k0s.ts';
import { INSTALLER_RULES } from './installers/settings.ts';
import { KEEPALIVED_CHECK_RULES } from './keepalived/checks.ts';
import { VRRP_INSTANCE_RULES, KEEPALIVED_SYNTAX_RULES } from './keepalived/instances.ts';
import { VRRP_PEER_RULES } from './keepalived/peers.ts';
import { KUBE_VIP_LEASE_RULES } from './kube-vip/lease.ts';
import { KUBE_VIP_MANIFEST_RULES, KUBE_VIP_BGP_RULES } from './kube-vip/manifests.ts';
import { KUBE_VIP_PEER_RULES } from './kube-vip/peers.ts';
import {
  type AnyRuleSet,
  type RuleFinding,
  mergeRuleSetResults,
  type RuleSetResult,
  type RuleDeclaration,
} from './rule.ts';
import { type ClusterRoleRule, SECTION_ACCESS, type SnapshotSource, SNAPSHOT_SOURCES } from './sections.ts';
import { BUILD_REMARK_RULES } from './user-files/build-remarks.ts';

/** Findings of the same severity are listed in the order of these rule sets. */
const RULE_SETS: readonly AnyRuleSet[] = [
  BROKEN_NOW_RULES,
  APISERVER_RULES,
  STANDBY_RULES,
  SINGLE_HOST_DEPENDENCY_RULES,
  PLACEMENT_RULES,
  VIP_ADDRESS_RULES,
  DNS_RULES,
  NETWORK_PATH_RULES,
  BOOT_RULES,
  STATIC_POD_RULES,
  TOPOLOGY_RULES,
  CERTIFICATE_RULES,
  ETCD_STATUS_RULES,
  ETCD_VERSION_RULES,
  WEBHOOK_RULES,
  WORKLOAD_RULES,
  APPLICATION_RULES,
  KUBE_VIP_MANIFEST_RULES,
  KUBE_VIP_LEASE_RULES,
  KUBE_VIP_BGP_RULES,
  KUBE_VIP_PEER_RULES,
  KEEPALIVED_SYNTAX_RULES,
  VRRP_INSTANCE_RULES,
  KEEPALIVED_CHECK_RULES,
  VRRP_PEER_RULES,
  BALANCER_HEALTH_CHECK_RULES,
  BACKEND_RULES,
  BALANCER_REACH_RULES,
  BALANCER_COVERAGE_RULES,
  CHECK_THROUGH_BALANCER_RULES,
  BALANCER_NEIGHBOUR_RULES,
  BALANCER_STARTUP_RULES,
  K0S_RULES,
  KUBEADM_RULES,
  INSTALLER_RULES,
  BUILD_REMARK_RULES,
];

export interface LintRule extends RuleDeclaration {
  readonly id: string;
  readonly subject: string;
  /** The sources from which the rule can be checked. Any one of these sources is enough. */
  readonly needs: readonly SnapshotSource[];
}

export const LINT_RULES: ReadonlyMap<string, LintRule> = new Map(
  RULE_SETS.flatMap(({ subject, rules }) =>
    Object.entries(rules).map(([id, text]) => {
      const applying = RULE_SETS.filter((set) => ruleIdsOf(set).includes(id));
      const needs = SNAPSHOT_SOURCES.filter((source) =>
        applying.some((set) => canRunRuleSet(set, (name) => SECTION_ACCESS[name].from.includes(source))),
      );
      return [id, { id, subject, ...text, needs }] as const;
    }),
  ),
);

/** Returns the RBAC permissions that the rules need to read their data through the API. */
export function permissionsNeededByRules(): readonly ClusterRoleRule[] {
  return RULE_SETS.flatMap(({ needs, uses = [] }) => [...needs, ...uses]).flatMap(
    (name) => SECTION_ACCESS[name].rights ?? [],
  );
}

function ruleIdsOf({ rules, borrows = [] }: AnyRuleSet): readonly string[] {
  return [...Object.keys(rules), ...borrows];
}

function canRunRuleSet(
  { needs, uses = [] }: AnyRuleSet,
  has: (name: keyof typeof SECTION_ACCESS) => boolean,
): boolean {
  return needs.length > 0 ? needs.every(has) : uses.some(has);
}

export interface AppliedRulesResult extends Required<
  Pick<RuleSetResult, 'findings' | 'files' | 'checked' | 'notChecked'>
> {
  /** What could not be read: the gaps in the snapshot, and further gaps that the rules noticed. */
  readonly gaps: readonly SnapshotGap[];
  /** The ids of the rules that did not run, because the data that they need could not be read. */
  readonly skipped: readonly string[];
}

export function applyRules(snapshot: Snapshot): AppliedRulesResult {
  const running = RULE_SETS.filter((set) =>
    canRunRuleSet(set, (name) => valueIfRead<object>(snapshot[name]) !== undefined),
  );
  const readings = running.map((set) => ({ set, ...runRuleSet(set, snapshot) }));
  const { findings, files, checked, notChecked } = mergeRuleSetResults(readings);
  const gaps = readings.flatMap(({ set: { needs, uses = [] }, needsAccess = [], timedOut = [] }) =>
    [...needs, ...uses]
      .slice(0, 1)
      .flatMap((section) => [
        ...needsAccess.map((text) => ({ text, needsAccess: true, section })),
        ...timedOut.map((text) => ({ text, needsAccess: false, section })),
      ]),
  );
  const possible = RULE_SETS.filter((set) => canRunRuleSet(set, (name) => snapshot[name] !== undefined));
  const applied = new Set(running.flatMap(ruleIdsOf));
  return {
    findings: findings.filter((finding) => !isSymptomOfOtherFinding(finding, findings)),
    files,
    checked: [...checked, ...(snapshot.checked ?? [])],
    notChecked,
    gaps: [...(snapshot.gaps ?? []), ...gaps],
    skipped: [...new Set(possible.flatMap(ruleIdsOf))].filter((id) => !applied.has(id)),
  };
}

function runRuleSet(set: AnyRuleSet, snapshot: Snapshot): RuleSetResult {
  // The cast is safe, because `canRunRuleSet` has confirmed that the snapshot has the sections that this set needs.
  const found = set.check(snapshot as Parameters<AnyRuleSet['check']>[0]);
  const reading = 'findings' in found ? found : { findings: found };
  const undeclared = reading.findings.find(({ id }) => !ruleIdsOf(set).includes(id));
  if (undeclared) throw new Error(`the rules for ${set.subject} do not declare ${undeclared.id}`);
  return reading;
}

function isSymptomOfOtherFinding({ id, where }: RuleFinding, all: readonly RuleFinding[]): boolean {
  const causes = LINT_RULES.get(id)?.followsFrom;
  return causes !== undefined && all.some((other) => other.where === where && causes.includes(other.id));
}
