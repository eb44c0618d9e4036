// What a cluster is made of, as its survey found it. Before there is a cluster, as holdfast would build it.
import { type Distribution, DISTRIBUTIONS } from './distributions.ts';
import { KUBE_VIP_LEASE } from './kube-vip.ts';
import { API_PORT, ETCD_PORT } from './ports.ts';
import { type ReleaseFacts, releaseFacts } from './release-facts.ts';
import {
  type BalancerTimes,
  type ClusterDescription,
  type ClusterTimers,
  type Component,
  hostsWithRole,
  type KubeVipLease,
  type ProcessName,
  type SourcedMs,
  type Supervisor,
  type Topology,
} from './topology.ts';

/** The part of a topology that these functions read. */
export type Facts = Pick<
  Topology,
  'cluster' | 'kubernetesVersion' | 'balancer' | 'etcd' | 'kubeVip' | 'upgrade'
> &
  Partial<Pick<Topology, 'hosts'>>;

const ADMIN_CONF = DISTRIBUTIONS.kubeadm.kubeconfig;
const OTHER_CONFS = [...new Set(Object.values(DISTRIBUTIONS).map(({ kubeconfig }) => kubeconfig))]
  .filter((conf) => conf !== ADMIN_CONF)
  .join(' ');

/** Made for holdfast, with fewer rights than the administrator's (fixtures/access/allow-holdfast.sh). */
const OWN_CONF = '/etc/kubernetes/holdfast.conf';

/** Shell: path of the kubeconfig on a control-plane host of any distribution. */
export const KUBECONFIG = `$(for conf in ${OWN_CONF} ${ADMIN_CONF} ${OTHER_CONFS}; do [ ! -e $conf ] || break; conf=${ADMIN_CONF}; done; echo $conf)`;

export function rowOf({ cluster }: Facts): Distribution {
  return DISTRIBUTIONS[cluster?.distribution ?? 'kubeadm'];
}

/** Shell: the same on a host of this cluster. */
export function kubeconfigOf(facts: Facts): string {
  return `$(ls ${OWN_CONF} 2> /dev/null || echo ${rowOf(facts).kubeconfig})`;
}

/** Shell: kubectl on a control-plane host of this cluster, with that kubeconfig. */
export function kubectlOf(facts: Facts): string {
  return `${rowOf(facts).kubectl ?? 'kubectl'} --kubeconfig "${kubeconfigOf(facts)}"`;
}

/** What must be installed for that. */
export function kubectlProgram(facts: Facts): string {
  return kubectlOf(facts).replace(/ .*/s, '');
}

/** etcd's defaults. */
export const DEFAULT_ETCD_TIMES = { electionTimeoutMs: 1_000, heartbeatIntervalMs: 100 } as const;

/** Defaults of etcd, and of controller-manager and scheduler (k8s.io/component-base, config/v1alpha1). */
export const DEFAULT_TIMERS_MS: Readonly<Record<Exclude<keyof ClusterTimers, 'nodeGrace'>, number>> = {
  etcdElection: DEFAULT_ETCD_TIMES.electionTimeoutMs,
  leaseDuration: 15_000,
  leaseRenewDeadline: 10_000,
  leaseRetryPeriod: 2_000,
};

const KEEPALIVED_CONF = '/etc/keepalived/keepalived.conf';

/** cri-o's unit is crio.service (cri-o, contrib/systemd/crio.service). */
export const RUNTIME_UNITS = { containerd: 'containerd', docker: 'docker', 'cri-o': 'crio' } as const;

/** Whether holdfast made the cluster, or would make it, so that it may also rebuild it. */
export function isLab({ cluster }: Facts): boolean {
  return cluster?.isLab ?? true;
}

/** What is particular to the cluster's Kubernetes release. */
export function releaseOf({ cluster, kubernetesVersion }: Facts): ReleaseFacts {
  return releaseFacts(cluster?.kubernetesVersion ?? kubernetesVersion);
}

/** Path of the object by which controller-manager or scheduler elect their leader. */
export function electionPath(
  { elections }: ReleaseFacts,
  { schedulerLeases }: Distribution,
  name: string,
): string {
  const namespace = (name === 'kube-scheduler' ? schedulerLeases : undefined) ?? 'kube-system';
  return `${elections.replace('kube-system', namespace)}/${name}`;
}

/** Path of a short list that contains both. */
export function electionsOf(facts: Facts): string {
  return rowOf(facts).schedulerLeases === undefined
    ? releaseOf(facts).elections
    : '/apis/coordination.k8s.io/v1/leases?fieldSelector=metadata.namespace!%3Dkube-node-lease';
}

/** The port of every apiserver. */
export function apiPort({ cluster }: Facts): number {
  return cluster?.apiPort ?? API_PORT;
}

/** The port of the VIP. A load balancer may use a different port than the apiservers behind it. */
export function endpointPort(facts: Facts): number {
  return facts.cluster?.endpointPort ?? facts.balancer?.port ?? apiPort(facts);
}

/** What clients use for the API. */
export function endpointUrl(topology: Topology): string {
  const { cluster, vip } = topology;
  return cluster?.endpointUrl ?? `https://${inUrl(vip.address)}:${endpointPort(topology)}`;
}

/** What is checked in the certificate of each apiserver; undefined: its address. */
export function serverNameOf(facts: Facts): string | undefined {
  return facts.cluster?.serverName ?? releaseOf(facts).serverName;
}

/** IPv6 addresses have brackets in URLs. */
export function inUrl(address: string): string {
  return address.includes(':') ? `[${address}]` : address;
}

/** Whether the apiservers' health endpoints require a client certificate. */
export function isHealthSecret(facts: Facts): boolean {
  const { cluster } = facts;
  return cluster ? cluster.health === 'authenticated' : !releaseOf(facts).isHealthPublic;
}

/** Whether the test workload logapi is deployed. holdfast deploys it on every cluster with workers. */
export function hasWorkload({ cluster, hosts }: Facts): boolean {
  return cluster?.hasWorkload ?? hosts?.some(({ roles }) => roles.includes('node')) ?? true;
}

/** Whether keepalived manages the VIP; expectations about takeovers need its timers. */
export function hasVrrp(facts: Facts): boolean {
  return vipKeeper(facts) === 'keepalived';
}

/** Whether every control-plane node announces the VIP to routers, whose times are known. */
export function isRouted({ cluster }: Facts): boolean {
  return cluster?.vip.bgp === 'all' && cluster.balancer !== undefined;
}

/** Whether one control-plane node at a time holds the VIP. */
export function hasVipHolder(facts: Facts): boolean {
  return vipKeeper(facts) !== 'other';
}

/** What manages the VIP. */
export function vipKeeper({ cluster, kubeVip }: Facts): ClusterDescription['vip']['by'] {
  return cluster?.vip.by ?? (kubeVip ? 'kube-vip' : 'keepalived');
}

/** Its holder has the VIP; undefined without kube-vip. */
export function vipLease({ cluster, kubeVip }: Facts): KubeVipLease | undefined {
  if (cluster || !kubeVip) return cluster?.vip.lease;
  const { durationS, renewDeadlineS, retryPeriodS } = kubeVip;
  return { name: KUBE_VIP_LEASE, durationS, renewDeadlineS, retryPeriodS, from: 'topology' };
}

/**
 * The same, or the lease that Talos has in etcd, with the default of etcd's client (Talos, network/operator/vip.go). It was never measured, so
 * it counts as a guess.
 */
export function holderLease(facts: Facts): KubeVipLease | undefined {
  const ofTalos = { name: 'of Talos in etcd', durationS: 60, retryPeriodS: 1, isGuess: true } as const;
  return vipKeeper(facts) === 'Talos' ? ofTalos : vipLease(facts);
}

/** undefined: unknown. */
export function timerOf(facts: Facts, name: keyof ClusterTimers): SourcedMs | undefined {
  if (facts.cluster) return facts.cluster.timers[name];
  const electionMs = facts.etcd?.electionTimeoutMs;
  if (name === 'etcdElection' && electionMs !== undefined) return { value: electionMs, from: 'topology' };
  const value = name === 'nodeGrace' ? releaseOf(facts).nodeGraceMs : DEFAULT_TIMERS_MS[name];
  return { value, from: 'default' };
}

/** Time after which a silent node is NotReady. If it is unknown, the default of the release. */
export function nodeGraceMs(facts: Facts): number {
  return timerOf(facts, 'nodeGrace')?.value ?? releaseOf(facts).nodeGraceMs;
}

/** Path of keepalived.conf on every master. */
export function keepalivedConf({ cluster }: Facts): string {
  return cluster?.vip.conf ?? KEEPALIVED_CONF;
}

/** Files on every etcd host with which clients authenticate; undefined when they use plain HTTP. */
export function etcdTls({ cluster }: Facts): ClusterDescription['etcd']['tls'] {
  return cluster?.etcd.tls;
}

/** Where the etcd member with this address serves clients. */
export function etcdUrl(facts: Facts, address: string): string {
  return `${etcdTls(facts) ? 'https' : 'http'}://${inUrl(address)}:${facts.cluster?.etcd.port ?? ETCD_PORT}`;
}

/** Where other hosts reach that member with HTTP; undefined if only its own host does, as in k3s and RKE2. */
export function etcdHttpUrl(facts: Facts, address: string): string | undefined {
  const listener = facts.cluster?.etcd.httpUrl;
  if (listener === undefined) return etcdUrl(facts, address);
  const { protocol, port } = new URL(listener);
  return isLoopbackUrl(listener) ? undefined : `${protocol}//${inUrl(address)}:${port}`;
}

export function isLoopbackUrl(url: string): boolean {
  return /^https?:\/\/(127\.[\d.]+|localhost|\[::1\]):/.test(url);
}

/** How holdfast and kubeadm run them; all others are static pods. */
const UNITS: readonly ProcessName[] = ['kubelet', 'containerd', 'etcd', 'keepalived'];

/** On any host, unless one is given on which it runs. */
function componentOf(process: ProcessName, { cluster }: Facts, host?: string): Component | undefined {
  const found = cluster?.components.filter(({ program }) => program === process) ?? [];
  return found.find((one) => one.host === host) ?? found[0];
}

/** What restarts the process when it ends. */
export function supervisorOf(process: ProcessName, facts: Facts, host?: string): Supervisor {
  const found = componentOf(process, facts, host)?.supervisor;
  return found ?? (UNITS.includes(process) ? 'systemd' : 'static-pod');
}

export function runtimeOf(facts: Facts): ClusterDescription['runtime'] {
  return facts.cluster?.runtime ?? releaseOf(facts).runtime;
}

/** The systemd unit of the process, or of its parent, without ".service". "containerd" stands for any container runtime. */
export function unitOf(process: ProcessName, facts: Facts, host?: string): string {
  const unit = componentOf(process, facts, host)?.unit;
  return unit ?? (process === 'containerd' ? RUNTIME_UNITS[runtimeOf(facts)] : process);
}

/**
 * The programs on a host that end when one of them does: itself, and what else its unit contains or starts, such as all of k3s.
 */
export function endingWith(process: ProcessName, facts: Facts, host: string): readonly ProcessName[] {
  const here = facts.cluster?.components.filter((one) => one.host === host) ?? [];
  const own = here.find(({ program }) => program === process);
  const inRuntime = process === 'containerd' ? (rowOf(facts).endWithRuntime ?? []) : [];
  if (own?.supervisor !== 'systemd' || own.unit === undefined)
    return [process, ...inRuntime.filter((name) => here.some(({ program }) => program === name))];
  return here.filter(({ unit }) => unit === own.unit).map(({ program }) => program);
}

/** The HAProxy behind the VIP, and how long it takes to notice that an apiserver is down. */
export function balancerOf({ cluster, balancer }: Facts): BalancerTimes | undefined {
  return cluster ? cluster.balancer : balancer;
}

/**
 * The hosts of the etcd members that an apiserver uses; undefined: unknown. With stacked etcd, kubeadm configures only the local one
 * (kubeadm, "Stacked etcd topology").
 */
export function etcdMembersOf(topology: Topology, master: string): readonly string[] | undefined {
  const { cluster, etcdServers } = topology;
  if (cluster) return cluster.etcd.servers[master];
  const members = hostsWithRole(topology, 'etcd').map(({ name }) => name);
  return etcdServers === 'local' && members.includes(master) ? [master] : members;
}

/** Whether an apiserver uses only the etcd member on its own host. */
export function asksOwnMemberOnly(topology: Topology, master: string): boolean {
  const members = etcdMembersOf(topology, master);
  return members?.length === 1 && members[0] === master;
}

/**
 * Requirements of a scenario, fault or check.
 * - vip: a control-plane node holds the VIP
 * - vip apiserver: clients of the VIP use the apiserver on that node
 * - vip limit: the settings say how long the VIP may take to move
 * - own build: holdfast built the cluster
 * - kubeadm: kubeadm alone manages the control plane
 * - upgrade: the same, and holdfast can install a newer release
 */
export type Need =
  | 'vip'
  | 'vip apiserver'
  | 'vip limit'
  | 'vrrp'
  | 'kube-vip'
  | 'workload'
  | 'own build'
  | 'kubeadm'
  | 'upgrade';

/** The reason why a cluster does not meet the needs; undefined when it does. */
export function missingRequirement(facts: Facts, needs: readonly Need[] = []): string | undefined {
  const isAnnounced = facts.cluster?.vip.bgp !== undefined;
  if (isAnnounced && needs.some((need) => need === 'vip' || need === 'kube-vip'))
    return 'routers choose the control-plane node for each connection to the VIP of this cluster (BGP)';
  if (needs.includes('vip') && !hasVipHolder(facts))
    return 'no control-plane node of this cluster holds the address of the API';
  const isBalanced = balancerOf(facts) !== undefined || endpointPort(facts) !== apiPort(facts);
  if (needs.includes('vip apiserver') && isBalanced)
    return 'a load balancer behind the VIP sends clients to any apiserver, so the VIP does not depend on that of its holder';
  const lease = vipLease(facts);
  if (needs.includes('vip limit') && !hasVrrp(facts) && (!lease || lease.isGuess))
    return 'it is unknown how long the VIP of this cluster may take to move';
  if (needs.includes('vrrp') && !hasVrrp(facts)) return 'keepalived does not manage the VIP of this cluster';
  if (needs.includes('kube-vip') && vipKeeper(facts) !== 'kube-vip')
    return 'kube-vip does not manage the VIP of this cluster';
  if (needs.includes('workload') && !hasWorkload(facts))
    return 'the test workload logapi is not deployed on this cluster';
  if (needs.includes('own build') && !isLab(facts))
    return 'holdfast did not build this cluster and does not know how its parts are installed';
  const needsKubeadm = needs.includes('kubeadm') || needs.includes('upgrade');
  const { distribution = 'kubeadm' } = facts.cluster ?? {};
  if (needsKubeadm && distribution !== 'kubeadm')
    return `${distribution} has its own commands for this; measure them with holdfast watch`;
  if (needs.includes('upgrade') && !isLab(facts) && !facts.upgrade)
    return 'no commands are configured that install a newer release ("upgrade" in the inventory)';
  if ((needsKubeadm || needs.includes('own build')) && !releaseOf(facts).hasOwnSteps)
    return 'this cluster was installed as in the design document, which describes no way to replace its hosts';
  return undefined;
}
