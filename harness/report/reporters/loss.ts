// Names what a fault took from the cluster: "the loss of a worker", "a crash of kube-apiserver on the VIP holder".
import type { Description, HostPlan } from '../../model/description.ts';
import { zoneTargets } from '../../model/zones.ts';
import type { FaultPrepared } from '../../record/events.ts';

/** Faults with the same event on hosts of the same kind are the same loss. */
export interface Loss {
  /** "the loss of": the hosts follow. */
  readonly event: string;
  readonly kind: HostKind;
  /** Sorted. */
  readonly hosts: readonly string[];
  /** How many hosts of this kind the cluster has. */
  readonly total: number;
  /** Set if the hosts are all of a zone with several. */
  readonly zone?: string | undefined;
}

export type HostKind =
  'control-plane node' | 'worker' | 'etcd member' | 'load balancer' | 'VIP holder' | 'host';

type Params = FaultPrepared['params'];

/** Of a process, or of an etcd member. */
const PROCESS_EVENTS: Readonly<Record<string, (params: Params) => string>> = {
  'kill-process': ({ stays }) => (stays === true ? 'the loss of' : 'a crash of'),
  'stop-process': () => 'the loss of',
  'pause-process': () => 'a hang of',
  'crash-loop': () => 'a crash loop of',
};

const UPGRADE = 'an upgrade of';
const DRAIN = 'a drain of';
const SILENT_WEBHOOK = 'a silent admission webhook';
const FULL_ETCD = 'a full database of etcd';
/** These hit the whole cluster, whichever host injects them. */
const OF_CLUSTER: readonly string[] = [SILENT_WEBHOOK, FULL_ETCD];

const HOST_EVENTS: Readonly<Record<string, (params: Params) => string>> = {
  'power-off': () => 'the loss of',
  reboot: () => 'a reboot of',
  freeze: () => 'a freeze of',
  'cpu-hog': () => 'CPU overload on',
  'memory-pressure': () => 'memory pressure on',
  'disk-full': () => 'a full disk on',
  'disk-slow': () => 'a slow disk on',
  'etcd-data-lost': () => 'the loss of the data of',
  'etcd-full': () => FULL_ETCD,
  'etcd-defragment': () => 'a defragmentation of',
  'clock-step': ({ seconds }) => `a clock step${size(seconds, 's')} on`,
  'isolate-host': (params) => `${oneWay(params)}network isolation of`,
  partition: ({ shape = 'halves' }) => `a network partition (${String(shape)}) of`,
  'cut-link': (params) =>
    `the ${oneWay(params)}loss of the link to ${String(params['to'] ?? 'other hosts')} on`,
  'drop-vrrp': (params) => `the ${oneWay(params)}loss of VRRP adverts on`,
  'flap-link': () => 'a flapping network link on',
  'packet-loss': ({ percent }) => `packet loss${size(percent, '%')} on`,
  'large-packets-lost': () => 'the loss of large packets on',
  bandwidth: ({ rateKbit }) => `limited bandwidth${size(rateKbit, 'kbit/s')} on`,
  delay: ({ delayMs }) => `delayed packets${size(delayMs, 'ms')} on`,
  'interface-down': () => 'the loss of the network interface of',
  'leave-cluster': () => 'the removal of',
  drain: () => DRAIN,
  'webhook-silent': () => SILENT_WEBHOOK,
  'api-flood': () => 'a flood of API requests from',
  'expired-certs': () => 'expired certificates on',
  upgrade: () => UPGRADE,
  'kubeadm-upgrade': () => UPGRADE,
  'kubelet-upgrade': () => UPGRADE,
  'renew-certificates': () => 'a renewal of the certificates on',
  'replace-node': () => 'a replacement of',
  'restore-etcd': () => 'a restore of etcd on',
};

/** " (20 %)"; nothing if the record lacks the parameter. */
function size(value: Params[string] | undefined, unit: string): string {
  return value === undefined ? '' : ` (${String(value)} ${unit})`;
}

function oneWay({ direction = 'both' }: Params): string {
  return direction === 'both' ? '' : 'one-way ';
}

/** The VIP depends on these, so it matters whether their host holds it. */
const VIP_PROCESSES: readonly unknown[] = ['kube-apiserver', 'keepalived', 'kube-vip'];

/** @param holders of the VIP when the fault was injected */
export function lossOf(
  { kind: fault, target, params }: Pick<FaultPrepared, 'kind' | 'target' | 'params'>,
  topology: Description,
  holders: readonly string[],
): Loss {
  const hosts = target.split(',').toSorted();
  const { process } = params;
  const isEtcd = process === 'etcd' || fault.startsWith('etcd-') || fault === 'disk-slow';
  const isHolder = VIP_PROCESSES.includes(process) && hosts.length === 1 && holders.includes(hosts[0] ?? '');
  const kind = isEtcd ? 'etcd member' : isHolder ? 'VIP holder' : kindOf(hosts, topology);
  const onProcess = PROCESS_EVENTS[fault]?.(params);
  const event =
    onProcess === undefined
      ? (HOST_EVENTS[fault]?.(params) ?? `${fault} on`)
      : `${onProcess}${isEtcd ? '' : ` ${String(process ?? 'a process')} on`}`;
  const total = isHolder ? 1 : hostsOf(kind, topology).length;
  const zone = isEtcd || hosts.length === 1 ? undefined : zoneOf(hosts, topology);
  return { event, kind, hosts, total, zone };
}

/** @param hosts sorted. @returns "zone a" */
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

/** "host" if they are of different kinds. */
function kindOf(names: readonly string[], topology: Description): HostKind {
  const found = KINDS.find(([kind]) => {
    const known = hostsOf(kind, topology).map(({ name }) => name);
    return names.every((name) => known.includes(name));
  });
  return found?.[0] ?? 'host';
}

/** Combines "a drain of" and "a reboot of" the same hosts to "a drain and a reboot of". An upgrade includes its drain. */
export function onSameHosts(all: readonly Loss[]): readonly Loss[] {
  const upgrade = all.find(({ event }) => event === UPGRADE);
  const isPart = ({ event, hosts }: Loss): boolean =>
    (event === UPGRADE || event === DRAIN) && hosts.join() === upgrade?.hosts.join();
  const losses = upgrade ? [upgrade, ...all.filter((one) => !isPart(one))] : all;
  const [first] = losses;
  if (!first) return losses;
  const preposition = first.event.replace(/^.* /, ' ');
  const areAlike = losses.every(
    ({ event, hosts }) => event.endsWith(preposition) && hosts.join() === first.hosts.join(),
  );
  if (!areAlike) return losses;
  const events = new Set(losses.map(({ event }) => event.slice(0, -preposition.length)));
  return [{ ...first, event: `${[...events].join(' and ')}${preposition}` }];
}

/** @param losses the same one, of different hosts. @returns "the loss of either worker" */
export function lossInWords(losses: readonly Loss[]): string {
  const [first] = losses;
  if (!first) return '';
  const { event, kind, hosts, total, zone } = first;
  if (OF_CLUSTER.includes(event)) return event;
  if (zone !== undefined) return `${event} ${zone}`;
  return `${event} ${hostsInWords(kind, hosts.length, total, new Set(losses.flatMap((one) => one.hosts)).size)}`;
}

/** @param tried how many different hosts were affected, in all trials together */
function hostsInWords(kind: HostKind, number: number, total: number, tried: number): string {
  if (kind === 'VIP holder') return `the ${kind}`;
  if (number === total) return total === 1 ? `the only ${kind}` : `${total === 2 ? 'both' : 'all'} ${kind}s`;
  if (number > 1) return `${number} ${kind}s`;
  if (tried === total) return `${total === 2 ? 'either' : 'any'} ${kind}`;
  return `${kind.startsWith('e') ? 'an' : 'a'} ${kind}`;
}

/** Such a step is done, not healed. */
export function isMaintenance(kind: string): boolean {
  return /^(drain|(\w+-)?upgrade|renew-certificates|replace-node|restore-etcd)$/.test(kind);
}
