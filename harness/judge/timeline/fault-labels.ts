// Builds the label of a kind of failure, such as "Worker: power off" or "VIP holder: apiserver hangs".
import {
  BALANCER_PROGRAMS,
  type Description,
  type HostPlan,
  vipCandidateHosts,
} from '../../domain/description.ts';
import type { HostFaultKind, MaintenanceKind, ProcessFaultKind } from '../../domain/fault-kinds.ts';
import { hostsByZoneTarget } from '../../domain/zones.ts';
import type { FaultPrepared } from '../../record/events.ts';
import { capitalize } from '../../util/text.ts';
import type { FailureResult } from '../result/impact.ts';

/** What a fault did to which hosts. Faults with the same event on the same kind of host get the same label in reports. */
export interface FaultOnHosts {
  /** What happened to the hosts, such as "power off". */
  readonly event: string;
  readonly kind: HostKind;
  /** Set if `kind` is "VIP holder" or "standby", and the host is not a control-plane node. */
  readonly role?: HostKind;
  /** The names of the affected hosts, sorted. */
  readonly hosts: readonly string[];
  /** How many hosts of this kind the cluster has. */
  readonly total: number;
  /** The zone, if the fault hit all hosts of a zone that has more than one host. */
  readonly zone?: string | undefined;
}

export type HostKind =
  'control-plane node' | 'worker' | 'etcd member' | 'load balancer' | 'VIP holder' | 'standby' | 'host';

type RecordedFaultParams = FaultPrepared['params'];
type Label = (params: RecordedFaultParams) => string;
/** Every kind needs a label. Any name can be looked up, because a user's scenario may perform maintenance of its own. */
type Labels<Kind extends string> = Readonly<Record<Kind, Label> & Partial<Record<string, Label>>>;

/** The text for each process fault. In a label it follows the name of the process, as in "apiserver hangs". */
const PROCESS_FAULT_LABELS: Labels<ProcessFaultKind> = {
  'kill-process': ({ stays }) => (stays === true ? 'killed' : 'crashes'),
  'stop-process': () => 'stopped',
  'pause-process': () => 'hangs',
  'crash-loop': () => 'in a crash loop',
};

const UPGRADE_LABEL = 'upgrade';
const DRAIN_LABEL = 'drain';
const SILENT_WEBHOOK_LABEL = 'Admission webhook: no answer';
const FULL_ETCD_LABEL = 'etcd: database full';
/** These events affect the whole cluster, regardless of the host on which the fault is injected. */
const CLUSTER_WIDE_LABELS: readonly string[] = [SILENT_WEBHOOK_LABEL, FULL_ETCD_LABEL];

const HOST_FAULT_LABELS: Labels<HostFaultKind | MaintenanceKind> = {
  'power-off': () => 'power off',
  'destroy-host': () => 'destroyed',
  reboot: () => 'reboot',
  freeze: () => 'frozen',
  'cpu-hog': () => 'CPU overload',
  'memory-pressure': () => 'low memory',
  'disk-full': () => 'disk full',
  'disk-slow': () => 'slow disk',
  'etcd-data-lost': () => 'data lost',
  'etcd-full': () => FULL_ETCD_LABEL,
  'etcd-defragment': () => 'defragmented',
  'clock-step': ({ seconds }) => `clock step${quantitySuffix(seconds, 's')}`,
  'isolate-host': (params) => `isolated${oneWaySuffix(params)}`,
  partition: ({ shape = 'halves' }) => (shape === 'halves' ? 'split' : `split (${String(shape)})`),
  'cut-link': (params) => `cut off from ${String(params['to'] ?? 'other hosts')}${oneWaySuffix(params)}`,
  'drop-vrrp': (params) => `VRRP dropped${oneWaySuffix(params)}`,
  'flap-link': () => 'link flaps',
  'packet-loss': ({ percent }) => `packet loss${quantitySuffix(percent, '%')}`,
  'large-packets-lost': () => 'large packets lost',
  bandwidth: ({ rateKbit }) => `low bandwidth${quantitySuffix(rateKbit, 'kbit/s')}`,
  delay: ({ delayMs }) => `network delay${quantitySuffix(delayMs, 'ms')}`,
  'interface-down': () => 'interface down',
  'leave-cluster': () => 'leaves the cluster',
  drain: () => DRAIN_LABEL,
  'webhook-silent': () => SILENT_WEBHOOK_LABEL,
  'api-flood': () => 'floods the API',
  'expired-certs': () => 'certificates expired',
  upgrade: () => UPGRADE_LABEL,
  'kubeadm-upgrade': () => UPGRADE_LABEL,
  'kubelet-upgrade': () => UPGRADE_LABEL,
  'renew-certificates': () => 'certificates renewed',
  'replace-node': () => 'replaced',
  'restore-etcd': () => 'etcd restored',
};

/** Returns a suffix such as " (20 %)", or an empty string if the recorded fault lacks the parameter. */
function quantitySuffix(value: RecordedFaultParams[string] | undefined, unit: string): string {
  return value === undefined ? '' : ` (${String(value)} ${unit})`;
}

function oneWaySuffix({ direction = 'both' }: RecordedFaultParams): string {
  return direction === 'both' ? '' : ' (one way)';
}

/** The VIP depends on these processes, so the label says whether their host is the VIP holder or a standby. */
const VIP_PROCESSES: readonly unknown[] = [
  'kube-apiserver',
  'keepalived',
  'kube-vip',
  'balancer',
  ...BALANCER_PROGRAMS,
];

/**
 * Classifies a fault by its event and by the kind of host that it hit.
 * @param holders the hosts that held the VIP when the fault was injected
 */
export function classifyFault(
  { kind: fault, target, params }: Pick<FaultPrepared, 'kind' | 'target' | 'params'>,
  topology: Description,
  holders: readonly string[],
): FaultOnHosts {
  const hosts = target.split(',').toSorted();
  const { process } = params;
  const isEtcd = process === 'etcd' || fault.startsWith('etcd-') || fault === 'disk-slow';
  const role = isEtcd ? 'etcd member' : commonHostKind(hosts, topology);
  const mattersToVip =
    !isEtcd &&
    vipCandidateHosts(topology).some(({ name }) => name === target) &&
    holders.length > 0 &&
    (process === undefined || VIP_PROCESSES.includes(process));
  const kind = mattersToVip ? (holders.includes(target) ? 'VIP holder' : 'standby') : role;
  const onProcess = PROCESS_FAULT_LABELS[fault]?.(params);
  const name = isEtcd ? '' : `${String(process ?? 'a process').replace(/^kube-(?!vip|proxy)/, '')} `;
  const event =
    onProcess === undefined ? (HOST_FAULT_LABELS[fault]?.(params) ?? fault) : `${name}${onProcess}`;
  const total = hostsOfKind(role, topology).length;
  const zone = isEtcd || hosts.length === 1 ? undefined : wholeZoneLabel(hosts, topology);
  return { event, kind, ...(mattersToVip && role !== 'control-plane node' && { role }), hosts, total, zone };
}

/**
 * Returns a text such as "zone a" if the hosts are exactly the hosts of one zone.
 * @param hosts host names, sorted
 */
function wholeZoneLabel(hosts: readonly string[], topology: Description): string | undefined {
  const found = [...hostsByZoneTarget(topology)].find(
    ([, members]) => members.toSorted().join() === hosts.join(),
  );
  return found?.[0].replace(':', ' ');
}

const HOST_KIND_MATCHERS: readonly (readonly [kind: HostKind, isOf: (host: HostPlan) => boolean])[] = [
  ['control-plane node', ({ roles }) => roles.includes('master')],
  ['worker', ({ roles }) => roles.includes('node')],
  ['load balancer', ({ roles }) => roles.includes('balancer')],
  ['etcd member', ({ roles }) => roles.includes('etcd')],
];

function hostsOfKind(kind: HostKind, { hosts }: Description): readonly HostPlan[] {
  return hosts.filter(HOST_KIND_MATCHERS.find(([name]) => name === kind)?.[1] ?? (() => true));
}

/** Returns the kind that all the named hosts share, or "host" if they are of different kinds. */
function commonHostKind(names: readonly string[], topology: Description): HostKind {
  const found = HOST_KIND_MATCHERS.find(([kind]) => {
    const known = hostsOfKind(kind, topology).map(({ name }) => name);
    return names.every((name) => known.includes(name));
  });
  return found?.[0] ?? 'host';
}

/**
 * Merges faults on the same hosts into one event, such as "drain, reboot", and then merges equal events on several hosts. A drain is not
 * listed next to an upgrade, which includes it.
 */
export function mergeSimilarFaults(all: readonly FaultOnHosts[]): readonly FaultOnHosts[] {
  const place = ({ event, hosts }: FaultOnHosts): string =>
    CLUSTER_WIDE_LABELS.includes(event) ? event : hosts.join();
  const byHosts = [...Map.groupBy(all, place).values()].flatMap((same) => {
    const events = new Set(same.map(({ event }) => event));
    if (events.has(UPGRADE_LABEL)) events.delete(DRAIN_LABEL);
    return same.slice(0, 1).map((first) => ({ ...first, event: [...events].join(', ') }));
  });
  const roleOf = ({ kind, role = 'control-plane node' }: FaultOnHosts): HostKind =>
    kind === 'VIP holder' || kind === 'standby' ? role : kind;
  return [...Map.groupBy(byHosts, (loss) => `${roleOf(loss)} ${loss.event}`).values()].flatMap((same) => {
    const hosts = [...new Set(same.flatMap((loss) => loss.hosts))].toSorted();
    return same.length === 1
      ? same
      : same.slice(0, 1).map((first) => ({ ...first, kind: roleOf(first), hosts, zone: undefined }));
  });
}

/** Returns the label for faults that were active at the same time, joined by " + ". */
export function failureLabel(losses: readonly FaultOnHosts[]): string {
  return losses
    .map((loss) =>
      CLUSTER_WIDE_LABELS.includes(loss.event) ? loss.event : `${affectedHostsLabel(loss)}: ${loss.event}`,
    )
    .join(' + ');
}

function affectedHostsLabel({ kind, hosts: { length }, total, zone }: FaultOnHosts): string {
  if (zone !== undefined) return capitalize(zone);
  if (length > 1) return `${length === total ? 'All' : length} ${kind}s`;
  return kind === 'etcd member' ? kind : capitalize(kind);
}

/** undefined unless the faults amount to one sudden loss of the VIP holder, or of a control-plane node if no holder is known. */
export function failoverOf(
  faults: readonly FaultPrepared[],
  [loss, ...others]: readonly FaultOnHosts[],
): FailureResult['failover'] {
  const isServing = loss?.kind === 'VIP holder' || loss?.kind === 'control-plane node';
  if (!isServing || loss.hosts.length > 1 || others.length > 0) return undefined;
  const [first, ...later] = faults.map(({ kind, params: { direction = 'both', process, stays } }) => {
    if (kind === 'power-off') return kind;
    if (kind === 'isolate-host' && direction === 'both') return 'isolation';
    return kind === 'kill-process' && process === 'kube-apiserver' && stays === true
      ? 'apiserver-killed'
      : undefined;
  });
  return later.every((one) => one === first) ? first : undefined;
}

/** Whether the faults count as one failure, which a design is meant to survive: the loss of one place, or a cluster-wide event. */
export function isSingleFailure(losses: readonly FaultOnHosts[]): boolean {
  return isLossOfOnePlace(losses) || losses.some(({ event }) => CLUSTER_WIDE_LABELS.includes(event));
}

export function isLossOfOnePlace([first, ...others]: readonly FaultOnHosts[]): boolean {
  if (!first || others.length > 0 || CLUSTER_WIDE_LABELS.includes(first.event)) return false;
  return first.zone !== undefined || first.hosts.length === 1;
}

/** Whether a fault is a maintenance step. Reports say that such a step is "done" rather than "healed". */
export function isMaintenanceStep(kind: string): boolean {
  return /^(drain|(\w+-)?upgrade|renew-certificates|replace-node|restore-etcd)$/.test(kind);
}
