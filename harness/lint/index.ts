// The registry of all rules of `holdfast lint`, and the loop that applies them. Add a new rule to the rule set for its subject.
import { type Gap, ifRead, type Snapshot } from '../domain/snapshot.ts';
import { BACKEND_RULES } from './balancer/backends.ts';
import { HEALTH_CHECK_RULES } from './balancer/health-checks.ts';
import { NEIGHBOUR_RULES } from './balancer/neighbours.ts';
import { REFUSAL_RULES } from './balancer/refused.ts';
import { APPLICATION_RULES } from './cluster/applications.ts';
import { BROKEN_RULES } from './cluster/broken.ts';
import { CERTIFICATE_RULES } from './cluster/certificates.ts';
import { DNS_RULES } from './cluster/dns.ts';
import { ETCD_VERSION_RULES } from './cluster/etcd-versions.ts';
import { ETCD_RULES } from './cluster/etcd.ts';
import { TOPOLOGY_RULES } from './cluster/topology.ts';
import { WEBHOOK_RULES } from './cluster/webhooks.ts';
import { WORKLOAD_RULES } from './cluster/workloads.ts';
import { APISERVER_RULES } from './defects/answers.ts';
import { BOOT_RULES } from './defects/boot.ts';
import { KUBEADM_RULES } from './defects/kubeadm.ts';
import { PATH_RULES } from './defects/paths.ts';
import { PINNED_RULES } from './defects/pinned.ts';
import { PLACEMENT_RULES } from './defects/placement.ts';
import { STANDBY_RULES } from './defects/standbys.ts';
import { K0S_RULES } from './installers/k0s.ts';
import { INSTALLER_RULES } from './installers/settings.ts';
import { CHECK_RULES } from './keepalived/checks.ts';
import { INSTANCE_RULES, LINE_RULES } from './keepalived/instances.ts';
import { PEER_RULES } from './keepalived/peers.ts';
import { LEASE_RULES } from './kube-vip/lease.ts';
import { KUBE_VIP_RULES, ROUTE_RULES } from './kube-vip/manifests.ts';
import { KUBE_VIP_PEER_RULES } from './kube-vip/peers.ts';
import { type AnyRuleSet, type Finding, joined, type Reading, type RuleText } from './rule.ts';
import { type Permission, SECTIONS, type Source, SOURCES } from './sections.ts';

/** Findings of the same severity are listed in the order of these rule sets. */
const SETS: readonly AnyRuleSet[] = [
  BROKEN_RULES,
  APISERVER_RULES,
  STANDBY_RULES,
  PINNED_RULES,
  PLACEMENT_RULES,
  DNS_RULES,
  PATH_RULES,
  BOOT_RULES,
  TOPOLOGY_RULES,
  CERTIFICATE_RULES,
  ETCD_RULES,
  ETCD_VERSION_RULES,
  WEBHOOK_RULES,
  WORKLOAD_RULES,
  APPLICATION_RULES,
  KUBE_VIP_RULES,
  LEASE_RULES,
  ROUTE_RULES,
  KUBE_VIP_PEER_RULES,
  LINE_RULES,
  INSTANCE_RULES,
  CHECK_RULES,
  PEER_RULES,
  HEALTH_CHECK_RULES,
  BACKEND_RULES,
  NEIGHBOUR_RULES,
  REFUSAL_RULES,
  K0S_RULES,
  KUBEADM_RULES,
  INSTALLER_RULES,
];

export interface Rule extends RuleText {
  readonly id: string;
  readonly subject: string;
  /** The sources from which the rule can be checked. Any one of these sources is enough. */
  readonly needs: readonly Source[];
}

export const RULES: ReadonlyMap<string, Rule> = new Map(
  SETS.flatMap(({ subject, rules }) =>
    Object.entries(rules).map(([id, text]) => {
      const applying = SETS.filter((set) => idsOf(set).includes(id));
      const needs = SOURCES.filter((source) =>
        applying.some((set) => runsOn(set, (name) => SECTIONS[name].from.includes(source))),
      );
      return [id, { id, subject, ...text, needs }] as const;
    }),
  ),
);

/** Returns the RBAC permissions that the rules need to read their data through the API. */
export function rightsOfRules(): readonly Permission[] {
  return SETS.flatMap(({ needs, uses = [] }) => [...needs, ...uses]).flatMap(
    (name) => SECTIONS[name].rights ?? [],
  );
}

function idsOf({ rules, borrows = [] }: AnyRuleSet): readonly string[] {
  return [...Object.keys(rules), ...borrows];
}

function runsOn({ needs, uses = [] }: AnyRuleSet, has: (name: keyof typeof SECTIONS) => boolean): boolean {
  return needs.length > 0 ? needs.every(has) : uses.some(has);
}

export interface Applied extends Required<Pick<Reading, 'findings' | 'files' | 'checked' | 'notChecked'>> {
  /** What could not be read: the gaps in the snapshot, and further gaps that the rules noticed. */
  readonly gaps: readonly Gap[];
  /** The ids of the rules that did not run, because the data that they need could not be read. */
  readonly skipped: readonly string[];
}

export function applyRules(snapshot: Snapshot): Applied {
  const running = SETS.filter((set) => runsOn(set, (name) => ifRead<object>(snapshot[name]) !== undefined));
  const readings = running.map((set) => ({ set, ...readingOf(set, snapshot) }));
  const { findings, files, checked, notChecked } = joined(readings);
  const gaps = readings.flatMap(({ set: { needs, uses = [] }, needsAccess = [] }) =>
    [...needs, ...uses]
      .slice(0, 1)
      .flatMap((section) => needsAccess.map((text) => ({ text, needsAccess: true, section }))),
  );
  const possible = SETS.filter((set) => runsOn(set, (name) => snapshot[name] !== undefined));
  const applied = new Set(running.flatMap(idsOf));
  return {
    findings: findings.filter((finding) => !isSymptom(finding, findings)),
    files,
    checked: [...checked, ...(snapshot.checked ?? [])],
    notChecked,
    gaps: [...(snapshot.gaps ?? []), ...gaps],
    skipped: [...new Set(possible.flatMap(idsOf))].filter((id) => !applied.has(id)),
  };
}

function readingOf(set: AnyRuleSet, snapshot: Snapshot): Reading {
  // The cast is safe, because `canRunRuleSet` has confirmed that the snapshot has the sections that this set needs.
  const found = set.check(snapshot as Parameters<AnyRuleSet['check']>[0]);
  const reading = 'findings' in found ? found : { findings: found };
  const strange = reading.findings.find(({ id }) => !idsOf(set).includes(id));
  if (strange) throw new Error(`the rules for ${set.subject} do not declare ${strange.id}`);
  return reading;
}

function isSymptom({ id, where }: Finding, all: readonly Finding[]): boolean {
  const causes = RULES.get(id)?.followsFrom;
  return causes !== undefined && all.some((other) => other.where === where && causes.includes(other.id));
}
