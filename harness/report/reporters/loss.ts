// Builds the label of a kind of failure, such as "Worker: power off" or "VIP holder: apiserver hangs".
import type { Description, HostPlan } from '../../domain/description.ts';
import { zoneTargets } from '../../domain/zones.ts';
import type { Failure } from '../../judge/failure-schema.ts';
import type { FaultPrepared } from '../../record/events.ts';
import { groupedBy } from '../../util/grouped.ts';
import { capitalized } from '../../util/text.ts';

/** What a fault did to which hosts. Faults with the same event on the same kind of host get the same label in reports. */
export interface Loss {
  /** What happened to the hosts, such as "power off". */
  readonly event: string;
  readonly kind: HostKind;
  /** The names of the affected hosts, sorted. */
  readonly hosts: readonly string[];
  /** How many hosts of this kind the cluster has. */
  readonly total: number;
  /** The zone, if the fault hit all hosts of a zone that has more than one host. */
  readonly zone?: string | undefined;
}

export type HostKind =
  'control-plane node' | 'worker' | 'etcd member' | 'load balancer' | 'VIP holder' | 'standby' | 'host';

type Params = FaultPrepared['params'];

/** The text for each process fault. In a label it follows the name of the process, as in "apiserver hangs". */
const PROCESS_EVENTS: Readonly<Record<string, (params: Params) => string>> = {
  'kill-process': ({ stays }) => (stays === true ? 'killed' : 'crashes'),
  'stop-process': () => 'stopped',
  'pause-process': () => 'hangs',
  'crash-loop': () => 'in a crash loop',
};

const UPGRADE = 'upgrade';
const DRAIN = 'drain';
const SILENT_WEBHOOK = 'Admission webhook: no answer';
const FULL_ETCD = 'etcd: database full';
/** These events affect the whole cluster, regardless of the host on which the fault is injected. */
const OF_CLUSTER: readonly string[] = [SILENT_WEBHOOK, FULL_ETCD];

const HOST_EVENTS: Readonly<Record<string, (params: Params) => string>> = {
  'power-off': () => 'power off',
  reboot: () => 'reboot',
  freeze: () => 'frozen',
  'cpu-hog': () => 'CPU overload',
  'memory-pressure': () => 'low memory',
  'disk-full': () => 'disk full',
  'disk-slow': () => 'slow disk',
  'etcd-data-lost': () => 'data lost',
  'etcd-full': () => FULL_ETCD,
  'etcd-defragment': () => 'defragmented',
  'clock-step': ({ seconds }) => `clock step${size(seconds, 's')}`,
  'isolate-host': (params) => `isolated${oneWay(params)}`,
  partition: ({ shape = 'halves' }) => (shape === 'halves' ? 'split' : `split (${String(shape)})`),
  'cut-link': (params) => `cut off from ${String(params['to'] ?? 'other hosts')}${oneWay(params)}`,
  'drop-vrrp': (params) => `VRRP dropped${oneWay(params)}`,
  'flap-link': () => 'link flaps',
  'packet-loss': ({ percent }) => `packet loss${size(percent, '%')}`,
  'large-packets-lost': () => 'large packets lost',
  bandwidth: ({ rateKbit }) => `low bandwidth${size(rateKbit, 'kbit/s')}`,
  delay: ({ delayMs }) => `network delay${size(delayMs, 'ms')}`,
  'interface-down': () => 'interface down',
  'leave-cluster': () => 'leaves the cluster',
  drain: () => DRAIN,
  'webhook-silent': () => SILENT_WEBHOOK,
  'api-flood': () => 'floods the API',
  'expired-certs': () => 'certificates expired',
  upgrade: () => UPGRADE,
  'kubeadm-upgrade': () => UPGRADE,
  'kubelet-upgrade': () => UPGRADE,
  'renew-certificates': () => 'certificates renewed',
  'replace-node': () => 'replaced',
  'restore-etcd': () => 'etcd restored',
};

/** Returns a suffix such as " (20 %)", or an empty string if the recorded fault lacks the parameter. */
function size(value: Params[string] | undefined, unit: string): string {
  return value === undefined ? '' : ` (${String(value)} ${unit})`;
}

function oneWay({ direction = 'both' }: Params): string {
  return direction === 'both' ? '' : ' (one way)';
}

/** The VIP depends on these processes, so the label says whether their host is the VIP holder or a standby. */
const VIP_PROCESSES: readonly unknown[] = ['kube-apiserver', 'keepalived', 'kube-vip'];

/**
 * Classifies a fault by its event and by the kind of host that it hit.
 * @param holders the hosts that held the VIP when the fault was injected
 */
export function lossOf(
  { kind: fault, target, params }: Pick<FaultPrepared, 'kind' | 'target' | 'params'>,
  topology: Description,
  holders: readonly string[],
): Loss {
  const hosts = target.split(',').toSorted();
  const { process } = params;
  const isEtcd = process === 'etcd' || fault.startsWith('etcd-') || fault === 'disk-slow';
  const role = isEtcd ? 'etcd member' : kindOf(hosts, topology);
  const mattersToVip =
    role === 'control-plane node' &&
    hosts.length === 1 &&
    holders.length > 0 &&
    (process === undefined || VIP_PROCESSES.includes(process));
  const kind = mattersToVip ? (holders.includes(target) ? 'VIP holder' : 'standby') : role;
  const onProcess = PROCESS_EVENTS[fault]?.(params);
  const name = isEtcd ? '' : `${String(process ?? 'a process').replace(/^kube-(?!vip|proxy)/, '')} `;
  const event = onProcess === undefined ? (HOST_EVENTS[fault]?.(params) ?? fault) : `${name}${onProcess}`;
  const total = hostsOf(role, topology).length;
  const zone = isEtcd || hosts.length === 1 ? undefined : zoneOf(hosts, topology);
  return { event, kind, hosts, total, zone };
}

/**
 * Returns a text such as "zone a" if the hosts are exactly the hosts of one zone.
 * @param hosts host names, sorted
 */
function zoneOf(hosts: readonly string[], topology: Description): string | undefined {
  const found = [...zoneTargets(topology)].find(([, members]) => members.toSorted().join() === hosts.join());
  return found?.[0].replace(':', ' ');
}

const KINDS: readonly (readonly [kind: HostKind, isOf: (host: HostPlan) => boolean])[] = [
  ['control-plane node', ({ roles }) => roles.includes('master')],
  ['worker', ({ roles }) => roles.includes('node')],
  ['load balancer', ({ roles }) => roles.includes('balancer')],
  ['etcd member', ({ roles }) => roles.includes('etcd')],
];

function hostsOf(kind: HostKind, { hosts }: Description): readonly HostPlan[] {
  return hosts.filter(KINDS.find(([name]) => name === kind)?.[1] ?? (() => true));
}

/** Returns the kind that all the named hosts share, or "host" if they are of different kinds. */
function kindOf(names: readonly string[], topology: Description): HostKind {
  const found = KINDS.find(([kind]) => {
    const known = hostsOf(kind, topology).map(({ name }) => name);
    return names.every((name) => known.includes(name));
  });
  return found?.[0] ?? 'host';
}

/**
 * Merges faults on the same hosts into one event, such as "drain, reboot", and then merges equal events on several hosts. A drain is not
 * listed next to an upgrade, which includes it.
 */
export function combined(all: readonly Loss[]): readonly Loss[] {
  const place = ({ event, hosts }: Loss): string => (OF_CLUSTER.includes(event) ? event : hosts.join());
  const byHosts = [...groupedBy(all, place).values()].flatMap((same) => {
    const events = new Set(same.map(({ event }) => event));
    if (events.has(UPGRADE)) events.delete(DRAIN);
    return same.slice(0, 1).map((first) => ({ ...first, event: [...events].join(', ') }));
  });
  const roleOf = ({ kind }: Loss): HostKind =>
    kind === 'VIP holder' || kind === 'standby' ? 'control-plane node' : kind;
  return [...groupedBy(byHosts, (loss) => `${roleOf(loss)} ${loss.event}`).values()].flatMap((same) => {
    const hosts = [...new Set(same.flatMap((loss) => loss.hosts))].toSorted();
    return same.length === 1
      ? same
      : same.slice(0, 1).map((first) => ({ ...first, kind: roleOf(first), hosts, zone: undefined }));
  });
}

/** Returns the label for faults that were active at the same time, joined by " + ". */
export function labelOf(losses: readonly Loss[]): string {
  return losses
    .map((loss) => (OF_CLUSTER.includes(loss.event) ? loss.event : `${hostsLabel(loss)}: ${loss.event}`))
    .join(' + ');
}

function hostsLabel({ kind, hosts: { length }, total, zone }: Loss): string {
  if (zone !== undefined) return capitalized(zone);
  if (length > 1) return `${length === total ? 'All' : length} ${kind}s`;
  return kind === 'etcd member' ? kind : capitalized(kind);
}

/** undefined unless the faults amount to one sudden loss of the VIP holder, or of a control-plane node if no holder is known. */
export function failoverOf(
  faults: readonly FaultPrepared[],
  [loss, ...others]: readonly Loss[],
): Failure['failover'] {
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

/**
 * Whether the faults count as one failure, which a design is meant to survive: the loss of one host or one zone, or a cluster-wide event.
 */
export function isSingleFailure(losses: readonly Loss[]): boolean {
  const [first, ...others] = losses;
  if (losses.some(({ event }) => OF_CLUSTER.includes(event))) return true;
  return others.length === 0 && (first?.zone !== undefined || first?.hosts.length === 1);
}

/** Whether a fault is a maintenance step. Reports say that such a step is "done" rather than "healed". */
export function isMaintenance(kind: string): boolean {
  return /^(drain|(\w+-)?upgrade|renew-certificates|replace-node|restore-etcd)$/.test(kind);
}
