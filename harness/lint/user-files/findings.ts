// Traces the findings of a lab back to the user's files, and drops the findings that the lab itself has caused.
import { userEtcdVersion } from '../../config/lab-files/etcd-version.ts';
import { type Description, hostsWithRole } from '../../domain/description.ts';
import { type LintFinding, locationsOf } from '../../domain/finding.ts';
import { FILE_SETTINGS, type FileSetting } from '../../domain/topology/file-settings.ts';
import { hasSuppliedDns } from '../../domain/topology/owners.ts';
import {
  CNI_CONFIG_FOLDER,
  hasUserPodNetwork,
  listUserFiles,
  type ReadableUserFiles,
  type UserFile,
} from '../../domain/topology/user-files.ts';
import { BACKEND_RULES } from '../balancer/backends.ts';
import { BALANCER_HEALTH_CHECK_RULES } from '../balancer/health-checks.ts';
import { BALANCER_NEIGHBOUR_RULES } from '../balancer/neighbours.ts';
import { BALANCER_REACH_RULES } from '../balancer/reach.ts';
import { BALANCER_STARTUP_RULES } from '../balancer/startup.ts';
import { WORKLOAD_ON_ONE_NODE_ID } from '../cluster/applications.ts';
import { DNS_ON_ONE_NODE_ID } from '../cluster/dns.ts';
import { ETCD_VERSION_RULES } from '../cluster/etcd-versions.ts';
import { APISERVER_RULES } from '../defects/apiservers.ts';
import { BOOT_RULES } from '../defects/boot.ts';
import { KUBEADM_RULES } from '../defects/kubeadm.ts';
import { KEEPALIVED_CHECK_RULES } from '../keepalived/checks.ts';
import { KEEPALIVED_SYNTAX_RULES, VRRP_INSTANCE_RULES } from '../keepalived/instances.ts';
import { VRRP_PEER_RULES } from '../keepalived/peers.ts';
import { KUBE_VIP_LEASE_RULES } from '../kube-vip/lease.ts';
import { KUBE_VIP_BGP_RULES, KUBE_VIP_MANIFEST_RULES } from '../kube-vip/manifests.ts';
import { KUBE_VIP_PEER_RULES } from '../kube-vip/peers.ts';
import type { AnyRuleSet } from '../rule.ts';
import { createsScriptUser, NO_SCRIPT_USER_ID } from './keepalived-answers.ts';
import { locateSetting } from './places.ts';

const idsOf = (...sets: readonly AnyRuleSet[]): string[] => sets.flatMap(({ rules }) => Object.keys(rules));
const inKeepalived = (pattern: RegExp): FileSetting => ({ programs: ['keepalived'], pattern });

const KEEPALIVED_IDS = idsOf(
  KEEPALIVED_SYNTAX_RULES,
  VRRP_INSTANCE_RULES,
  KEEPALIVED_CHECK_RULES,
  VRRP_PEER_RULES,
);
const BALANCER_IDS = idsOf(
  BACKEND_RULES,
  BALANCER_HEALTH_CHECK_RULES,
  BALANCER_NEIGHBOUR_RULES,
  BALANCER_REACH_RULES,
  BALANCER_STARTUP_RULES,
);
const KUBE_VIP_IDS = idsOf(
  KUBE_VIP_MANIFEST_RULES,
  KUBE_VIP_LEASE_RULES,
  KUBE_VIP_BGP_RULES,
  KUBE_VIP_PEER_RULES,
);

/** The setting that each rule is about. The first entry with the rule's id applies. */
const SETTING_BY_RULES: readonly (readonly [ids: readonly string[], setting: FileSetting])[] = [
  [
    [
      'check-ignores-errors',
      'check-refused',
      'check-insecure-port',
      'check-asks-other-host',
      'check-only-on-holder',
      'check-proves-little',
      'check-may-hang',
      'check-ignores-balancer',
    ],
    FILE_SETTINGS['check of keepalived'],
  ],
  [['check-notices-late'], FILE_SETTINGS['interval, fall and timeout of vrrp_script']],
  [['adverts-slow', 'advert-intervals-differ'], FILE_SETTINGS.advert_int],
  [['preempt-delay'], FILE_SETTINGS.preempt_delay],
  [['check-without-shell'], inKeepalived(/^\s*script\b/)],
  [['check-ignored'], inKeepalived(/\btrack_script\b/)],
  [['weight-too-small', 'weight-makes-equal', 'check-reversed'], inKeepalived(/\bweight\b/)],
  [['owner-ignores-checks', 'equal-priorities'], inKeepalived(/\bpriority\b/)],
  [['nopreempt', 'nopreempt-master'], inKeepalived(/\bnopreempt\b/)],
  [['vip-drops-packets'], inKeepalived(/\b(vrrp_strict|strict_mode|no_accept)\b/)],
  [['router-ids-differ', 'router-id-twice'], inKeepalived(/\bvirtual_router_id\b/)],
  [['passwords-differ', 'auth-pass-cut'], inKeepalived(/\bauth_pass\b/)],
  [
    ['unicast-peer-missing', 'unicast-and-multicast', 'peers-on-one-line', 'path-of-vrrp'],
    inKeepalived(/\bunicast_peer\b/),
  ],
  [['vip-on-other-interface'], inKeepalived(/\b(interface|dev)\b/)],
  [['vip-mask', 'prefixes-differ'], inKeepalived(/\bvirtual_ipaddress\b/)],
  [KEEPALIVED_IDS, FILE_SETTINGS['keepalived.conf']],
  [BALANCER_IDS, { programs: ['haproxy', 'nginx'] }],
  [['kube-vip-releases-late', 'kube-vip-misses-renewal'], FILE_SETTINGS['lease of kube-vip']],
  [KUBE_VIP_IDS, FILE_SETTINGS['manifest of kube-vip']],
  [['unit-not-enabled'], { programs: ['system-preset'], pattern: /^\s*disable\b/ }],
  [['sysctl-not-kept', 'ports-may-be-taken'], { programs: ['sysctl'] }],
  [['module-not-kept'], { programs: ['modules', 'modprobe'] }],
  [['swap-returns', 'disk-missing', 'folder-would-be-hidden', 'etcd-data-not-kept'], { programs: ['fstab'] }],
  [['firewall-returns', 'vip-blocked'], { programs: ['iptables', 'nftables', 'firewalld'] }],
  [['network-plugin-missing'], { programs: [CNI_CONFIG_FOLDER] }],
  [['hostname-not-kept'], { programs: ['hostname'] }],
  [['two-manifests'], { programs: ['/manifests/'] }],
  [['etcd-elects-slowly'], FILE_SETTINGS['election-timeout of etcd']],
  [['pinned-to-one-member', 'path-to-etcd'], FILE_SETTINGS['etcd-servers']],
  [
    ['apiserver-address'],
    { programs: ['kube-apiserver'], pattern: /(bind|advertise)-address|advertiseAddress/ },
  ],
  [['certificate-not-for-clients'], { programs: ['kubeadm'], pattern: /certSANs|controlPlaneEndpoint/ }],
  [['certificate-expires'], { programs: ['kubeadm'], pattern: /ValidityPeriod/ }],
  [
    ['etcd-alarm', 'etcd-nearly-full', 'etcd-quota-small'],
    { programs: ['etcd'], pattern: /quota[-_]backend[-_]bytes/i },
  ],
  [[...idsOf(APISERVER_RULES), 'apiserver-not-ready'], { programs: ['kube-apiserver'] }],
];

/**
 * These rules only examine files. If none of these files is the user's, the finding is about one of holdfast's defaults, of which
 * a cluster that the user's commands have built has none.
 */
const FILE_RULE_IDS: ReadonlySet<string> = new Set([
  ...KEEPALIVED_IDS,
  ...BALANCER_IDS,
  ...KUBE_VIP_IDS,
  ...idsOf(BOOT_RULES, KUBEADM_RULES),
]);

/** What these rules find says nothing about production, unless the user's commands have brought everything to blank hosts. */
const IMAGE_RULE_IDS: ReadonlySet<string> = new Set([
  // holdfast lays the user's files over the hosts a second time, when their programs already run.
  'file-changed',
  // holdfast loads the images.
  'image-missing',
  'static-pod-needs-registry',
]);

/** Returns the findings that the user is responsible for, each with the user's files that it is about, if they are known. */
export function findingsOfUser<Finding extends LintFinding>(
  findings: readonly Finding[],
  design: Description,
  files: ReadableUserFiles,
): Finding[] {
  return findings
    .filter((finding) => !isCausedByLab(finding, design))
    .map((finding) => withSeverityInLab(finding, design))
    .filter((finding) => finding.id !== NO_SCRIPT_USER_ID || !hasScriptUser(finding, files))
    .flatMap((finding) => {
      const places = [...new Set(finding.files ?? locateFinding(finding, files))];
      if (places.length > 0) return { ...finding, files: places };
      return FILE_RULE_IDS.has(finding.id) && !design.provision?.outcome?.hasLeftCluster ? [] : finding;
    });
}

function isCausedByLab({ id, what, crowdedNode }: LintFinding, design: Description): boolean {
  if (id === 'one-node') return true;
  // CoreDNS also runs on control-plane nodes, so the number of workers is no reason for this finding.
  if (id === DNS_ON_ONE_NODE_ID) return hasSuppliedDns(design);
  // The routes between the hosts belong to holdfast's pod network, unless the user has replaced that.
  if (id === 'pinned-to-one-gateway') return !hasUserPodNetwork(design);
  if (IMAGE_RULE_IDS.has(id)) return design.os === undefined;
  if (Object.hasOwn(ETCD_VERSION_RULES.rules, id)) {
    const chosen = userEtcdVersion(design);
    return design.os === undefined && (chosen === undefined || !what.includes(chosen));
  }
  const [worker, second] = hostsWithRole(design, 'node');
  return worker !== undefined && second === undefined && crowdedNode === worker.name;
}

/** Among the few workers of a lab, the scheduler may put all replicas on one by chance, which must not decide a verdict. */
function withSeverityInLab<Finding extends LintFinding>(finding: Finding, design: Description): Finding {
  const isOnWorker = hostsWithRole(design, 'node').some(({ name }) => name === finding.crowdedNode);
  return finding.id === WORKLOAD_ON_ONE_NODE_ID && isOnWorker ? { ...finding, severity: 'note' } : finding;
}

function hasScriptUser(finding: LintFinding, files: ReadableUserFiles): boolean {
  const hosts = locationsOf(finding).flatMap((one) => parseLocation(one, files).hosts);
  return hosts.length > 0 && hosts.every((host) => createsScriptUser(files, host));
}

function locateFinding(finding: LintFinding, files: ReadableUserFiles): readonly string[] {
  const locations = locationsOf(finding).map((one) => parseLocation(one, files));
  const named = locations.flatMap((one) => one.hosts);
  const hosts = named.length > 0 ? named : undefined;
  const ofRule = SETTING_BY_RULES.find(([ids]) => ids.includes(finding.id))?.[1];
  const locate = (setting: FileSetting | undefined): readonly string[] =>
    setting ? locateSetting(files, setting, hosts).files : [];
  const ofFinding = finding.about && {
    programs: finding.about.programs,
    ...(finding.about.text !== undefined && { pattern: literalPattern(finding.about.text) }),
  };
  const candidates = [locate(ofFinding), locate(ofRule), locations.flatMap(({ place }) => place ?? [])];
  const hasLine = (places: readonly string[]): boolean => places.some((place) => /:\d+$/.test(place));
  return candidates.find(hasLine) ?? candidates.find(({ length }) => length > 0) ?? [];
}

/** @param location a host or "host:path" in a running lab, or one of the user's files before the lab is built; a line may follow */
function parseLocation(
  location: string,
  files: ReadableUserFiles,
): { hosts: string[]; place: string | undefined } {
  const [, name = '', line = ''] = /^(.*?)(:\d+)?$/s.exec(location) ?? [];
  const [host = '', path = ''] = name.split(':');
  if (Object.hasOwn(files.hosts, host)) {
    const source = files.hosts[host]?.[path]?.source;
    return { hosts: [host], place: source && `${source}${line}` };
  }
  const isFile = ({ source }: UserFile): boolean => source === name;
  const hosts = Object.entries(files.hosts).flatMap(([one, own]) =>
    Object.values(own).some(isFile) ? one : [],
  );
  return { hosts, place: listUserFiles(files).some(isFile) ? location : undefined };
}

function literalPattern(text: string): RegExp {
  return new RegExp(`(?<!\\w)${text.replaceAll(/[^\w]/g, String.raw`\$&`)}(?![\\w-])`);
}
