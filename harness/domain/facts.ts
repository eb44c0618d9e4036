// Values that are derived from a cluster's description: URLs, paths, timers and unmet requirements.
import {
  type BalancerProgram,
  type ClusterTimers,
  type ClusterComponent,
  type Description,
  type HostPlan,
  hostsWithRole,
  isBalancerProgram,
  type KubeVipLease,
  type ProcessName,
  type DurationWithSource,
  type Supervisor,
  vipCandidateHosts,
} from './description.ts';
import { endpointHostOf, hasLoopbackEndpoint, hasMovingVip } from './endpoint.ts';
import { type Distribution, DISTRIBUTIONS } from './distributions.ts';
import { NON_NODE_LEASES_PATH } from './heartbeats.ts';
import { ETCD_PORT } from './ports.ts';
import { type ReleaseFacts, releaseFacts } from './release-facts.ts';
import { hasUserPodNetwork } from './topology/user-files.ts';
import { compareAddresses } from './vrrp.ts';

const DEFAULT_ADMIN_KUBECONFIG = DISTRIBUTIONS.kubeadm.kubeconfig;
const OTHER_ADMIN_KUBECONFIGS = [...new Set(Object.values(DISTRIBUTIONS).map(({ kubeconfig }) => kubeconfig))]
  .filter((conf) => conf !== DEFAULT_ADMIN_KUBECONFIG)
  .join(' ');

/** A kubeconfig made for holdfast, with fewer rights than the administrator's (fixtures/access/allow-holdfast.sh). */
const HOLDFAST_KUBECONFIG_PATH = '/etc/kubernetes/holdfast.conf';

/** A command that prints the servers of the kubeconfig in its argument, which may be YAML or JSON. */
export const PRINT_SERVERS_SHELL = `sed -nE 's/^( *|[^#]*")server"?: *"?([^", ]*).*/\\2/p'`;

/** A shell expression that expands to the path of the kubeconfig on a control-plane host of any distribution. */
export const FIND_KUBECONFIG_SHELL = `$(for conf in ${HOLDFAST_KUBECONFIG_PATH} ${DEFAULT_ADMIN_KUBECONFIG} ${OTHER_ADMIN_KUBECONFIGS}; do [ ! -e $conf ] || break; conf=${DEFAULT_ADMIN_KUBECONFIG}; done; echo $conf)`;

export function distributionLayoutOf({ cluster }: Description): Distribution {
  return DISTRIBUTIONS[cluster.distribution ?? 'kubeadm'];
}

/**
 * Returns a shell expression for the kubeconfig's path on a control-plane host: holdfast's own if it exists, or else the administrator's.
 */
export function kubeconfigShellExpression(description: Description): string {
  return `$(ls ${HOLDFAST_KUBECONFIG_PATH} 2> /dev/null || echo ${distributionLayoutOf(description).kubeconfig})`;
}

/** Returns the shell command that runs kubectl with the right kubeconfig on a control-plane host of this cluster. */
export function kubectlCommandOf(description: Description): string {
  return `${distributionLayoutOf(description).kubectl ?? 'kubectl'} --kubeconfig "${kubeconfigShellExpression(description)}"`;
}

/** Returns the program that must be installed on a host to run kubectl, such as "kubectl" or "k0s". */
export function kubectlProgram(description: Description): string {
  return kubectlCommandOf(description).replace(/ .*/s, '');
}

export const DEFAULT_ETCD_TIMES = { electionTimeoutMs: 1_000, heartbeatIntervalMs: 100 } as const;

/** The default timers of etcd, and of controller-manager and scheduler (k8s.io/component-base, config/v1alpha1). */
export const DEFAULT_TIMERS_MS: Readonly<
  Record<Exclude<keyof ClusterTimers, 'nodeGrace' | 'etcdHeartbeat'>, number>
> = {
  etcdElection: DEFAULT_ETCD_TIMES.electionTimeoutMs,
  leaseDuration: 15_000,
  leaseRenewDeadline: 10_000,
  leaseRetryPeriod: 2_000,
};

const DEFAULT_KEEPALIVED_CONF_PATH = '/etc/keepalived/keepalived.conf';

/** The systemd unit of each container runtime. cri-o's unit is crio.service (cri-o, contrib/systemd/crio.service). */
export const CONTAINER_RUNTIME_UNITS = {
  containerd: 'containerd',
  docker: 'docker',
  'cri-o': 'crio',
} as const;

export function releaseFactsOf({ cluster }: Description): ReleaseFacts {
  return releaseFacts(cluster.kubernetesVersion);
}

/** Returns the API path of the object by which controller-manager or scheduler elects its leader. */
export function leaderElectionPath(
  { elections }: ReleaseFacts,
  { schedulerLeases }: Distribution,
  name: string,
): string {
  const namespace = (name === 'kube-scheduler' ? schedulerLeases : undefined) ?? 'kube-system';
  return `${elections.replace('kube-system', namespace)}/${name}`;
}

/** Returns the API path of a short list that contains the election objects of both controller-manager and scheduler. */
export function leaderElectionListPath(description: Description): string {
  return distributionLayoutOf(description).schedulerLeases === undefined
    ? releaseFactsOf(description).elections
    : NON_NODE_LEASES_PATH;
}

/** Returns the port of the VIP. A load balancer may use a different port than the apiservers behind it. */
export function endpointPort(description: Description): number {
  return description.cluster.endpointPort ?? description.cluster.apiPort;
}

/** Returns the URL at which clients reach the API. */
export function endpointUrl(topology: Description): string {
  const { cluster, vip } = topology;
  return cluster.endpointUrl ?? `https://${bracketIfIpv6(vip.address)}:${endpointPort(topology)}`;
}

/** Returns the name to verify in each apiserver's certificate, or undefined if the apiserver's address is verified. */
export function tlsServerNameOf(description: Description): string | undefined {
  return description.cluster.serverName ?? releaseFactsOf(description).serverName;
}

/** Puts an IPv6 address in brackets, as URLs require. */
export function bracketIfIpv6(address: string): string {
  return address.includes(':') ? `[${address}]` : address;
}

/** Whether the apiservers' health endpoints require a client certificate. */
export function healthNeedsClientCertificate({ cluster }: Description): boolean {
  return cluster.health === 'authenticated';
}

/** Whether holdfast chose the cluster's whole configuration. A lab with the user's files is disposable too, but its design is the user's. */
export function hasOwnDesign({ cluster, userFiles }: Description): boolean {
  return cluster.isLab && userFiles === undefined;
}

/** Whether keepalived manages the VIP. Expectations about takeovers need keepalived's timers. */
export function hasVrrp(description: Description): boolean {
  return description.cluster.vip.by === 'keepalived';
}

/** Whether every control-plane node announces the VIP to BGP routers, and the routers' failover times are known. */
export function isVipRoutedByBgp({ cluster }: Description): boolean {
  return cluster.vip.bgp === 'all' && cluster.balancer !== undefined;
}

/** Whether one host at a time holds the VIP. */
export function hasVipHolder(description: Description): boolean {
  return description.cluster.vip.by !== 'other';
}

/**
 * Returns the program that forwards the clients of the VIP on its holder, or undefined if that is neither HAProxy nor nginx. Plans and older
 * records name neither a program nor a source of the times, and mean HAProxy.
 */
export function balancerProgramOf({ cluster: { balancer } }: Description): BalancerProgram | undefined {
  return balancer && (balancer.program ?? (balancer.from === undefined ? 'haproxy' : undefined));
}

/** Returns the port on which the proxy behind the VIP listens. */
export function balancerPortOf(description: Description): number {
  return description.cluster.balancer?.port ?? endpointPort(description);
}

/** Whether clients of the VIP reach the apiserver on the VIP holder directly, without a load balancer in between. */
export function isApiServedByVipHolder(topology: Description): boolean {
  return hasVipHolder(topology) && !balancerOfClients(topology);
}

/** Returns undefined also if the endpoint has the apiservers' port, and so passes the balancer by. */
export function balancerOfClients(topology: Description): Description['cluster']['balancer'] {
  const { balancer, apiPort } = topology.cluster;
  const isPassedBy =
    hasVipHolder(topology) && endpointPort(topology) === apiPort && balancerPortOf(topology) !== apiPort;
  return isPassedBy ? undefined : balancer;
}

/**
 * Returns the lease that decides which host holds the VIP: kube-vip's lease, or the lease that Talos keeps in etcd. The Talos lease has the
 * default duration of etcd's client (Talos, network/operator/vip.go). It was never measured, so it counts as a guess.
 */
export function vipHolderLease(description: Description): KubeVipLease | undefined {
  const ofTalos = { name: 'of Talos in etcd', durationS: 60, retryPeriodS: 1, isGuess: true } as const;
  return description.cluster.vip.by === 'Talos' ? ofTalos : description.cluster.vip.lease;
}

/** Returns undefined if the timer's value is unknown. */
export function clusterTimerOf(
  { cluster }: Description,
  name: keyof ClusterTimers,
): DurationWithSource | undefined {
  return cluster.timers[name];
}

/**
 * Returns the time after which a node without heartbeats becomes NotReady. If the cluster's value is unknown, the release's default
 * applies.
 */
export function nodeGraceMs(description: Description): number {
  return clusterTimerOf(description, 'nodeGrace')?.value ?? releaseFactsOf(description).nodeGraceMs;
}

export function keepalivedConfPath({ cluster }: Description): string {
  return cluster.vip.conf ?? DEFAULT_KEEPALIVED_CONF_PATH;
}

/** Returns the client URL of the etcd member with this address. */
export function etcdUrl(description: Description, address: string): string {
  return `${description.cluster.etcd.tls ? 'https' : 'http'}://${bracketIfIpv6(address)}:${description.cluster.etcd.port ?? ETCD_PORT}`;
}

/** Returns the URL at which other hosts reach an etcd member over HTTP, or undefined if it serves HTTP only locally, as in k3s and RKE2. */
export function etcdHttpUrl(description: Description, address: string): string | undefined {
  const listener = description.cluster.etcd.httpUrl;
  if (listener === undefined) return etcdUrl(description, address);
  const { protocol, port } = new URL(listener);
  return isLoopbackUrl(listener) ? undefined : `${protocol}//${bracketIfIpv6(address)}:${port}`;
}

/** Returns the URL of etcd's metrics, which needs no client certificate. Older records lack the URL, and get kubeadm's default. */
export function etcdMetricsUrl({ cluster }: Description): string {
  return cluster.etcd.metricsUrl ?? 'http://127.0.0.1:2381';
}

export function isLoopbackUrl(url: string): boolean {
  return /^https?:\/\/(127\.[\d.]+|localhost|\[::1\]):/.test(url);
}

/** The programs that run as systemd units unless a survey says otherwise. All other programs are assumed to be static pods. */
const DEFAULT_SYSTEMD_PROGRAMS: readonly ProcessName[] = ['kubelet', 'containerd', 'etcd', 'keepalived'];

/** Returns the program's component on the given host, or on any host if the given host does not run the program. */
function componentOf(
  process: ProcessName,
  { cluster }: Description,
  host?: string,
): ClusterComponent | undefined {
  const found = cluster.components.filter(({ program }) => program === process);
  return found.find((one) => one.host === host) ?? found[0];
}

/** Returns what restarts the process when it exits. */
export function supervisorOf(process: ProcessName, description: Description, host?: string): Supervisor {
  const found = componentOf(process, description, host)?.supervisor;
  // A separate balancer host has no kubelet that could run a static pod, and a node needs its own balancer before kubelet starts.
  const isUnit = isBalancerProgram(process)
    ? hostsWithRole(description, 'balancer').length > 0 || hasLoopbackEndpoint(description)
    : DEFAULT_SYSTEMD_PROGRAMS.includes(process);
  return found ?? (isUnit ? 'systemd' : 'static-pod');
}

/** Returns the systemd unit of the process or of its parent, without ".service". "containerd" stands for any container runtime. */
export function systemdUnitOf(process: ProcessName, description: Description, host?: string): string {
  const unit = componentOf(process, description, host)?.unit;
  return unit ?? (process === 'containerd' ? CONTAINER_RUNTIME_UNITS[description.cluster.runtime] : process);
}

/**
 * Returns the programs on a host that exit when the given program does: the program itself, and whatever else its unit contains or starts.
 * For example, all programs of k3s exit together.
 */
export function programsThatExitWith(
  process: ProcessName,
  description: Description,
  host: string,
): readonly ProcessName[] {
  const here = description.cluster.components.filter((one) => one.host === host);
  const own = here.find(({ program }) => program === process);
  const inRuntime = process === 'containerd' ? (distributionLayoutOf(description).endWithRuntime ?? []) : [];
  if (own?.supervisor !== 'systemd' || own.unit === undefined)
    return [process, ...inRuntime.filter((name) => here.some(({ program }) => program === name))];
  return here.filter(({ unit }) => unit === own.unit).map(({ program }) => program);
}

/**
 * Returns the hosts of the etcd members that an apiserver uses, or undefined if they are unknown. With stacked etcd, kubeadm configures
 * only the local member (kubeadm, "Stacked etcd topology").
 */
export function etcdHostsUsedBy({ cluster }: Description, master: string): readonly string[] | undefined {
  return cluster.etcd.servers[master];
}

/** Whether an apiserver uses only the etcd member on its own host. */
export function usesOnlyLocalEtcdMember(topology: Description, master: string): boolean {
  const members = etcdHostsUsedBy(topology, master);
  return members?.length === 1 && members[0] === master;
}

/**
 * What a scenario, fault or check can require of a cluster:
 * - vip: a control-plane node or a balancer host holds the VIP
 * - vip apiserver: clients of the VIP use the apiserver on that node
 * - vip master: if a host holds the VIP, it is a control-plane node and not a separate balancer
 * - vip limit: the settings determine how long the VIP may take to move
 * - balancer: HAProxy or nginx on the VIP holder forwards the clients
 * - several masters: there is more than one control-plane node
 * - remote etcd: a known etcd member runs on a host other than the VIP holder
 * - master reboots, node reboots: each host with this role can be rebooted cleanly
 * - separate workers: no control-plane node is a worker too
 * - worker rejoins: a worker that has left the cluster needs nothing but kubeadm join to come back
 * - own build: holdfast built the cluster
 * - own design: holdfast built the cluster without any file of the user's
 * - kubeadm: kubeadm alone manages the control plane
 * - upgrade: kubeadm alone manages the control plane, and holdfast can install a newer release
 */
export type ClusterRequirement =
  | 'vip'
  | 'vip apiserver'
  | 'vip master'
  | 'vip limit'
  | 'endpoint host'
  | 'vrrp'
  | 'kube-vip'
  | 'balancer'
  | 'several masters'
  | 'remote etcd'
  | 'master reboots'
  | 'node reboots'
  | 'workload'
  | 'separate workers'
  | 'worker rejoins'
  | 'own build'
  | 'own design'
  | 'kubeadm'
  | 'upgrade';

/** Returns the reason why a cluster does not meet the requirements, or undefined if it meets them all. */
export function missingRequirement(
  description: Description,
  needs: readonly ClusterRequirement[] = [],
): string | undefined {
  const isAnnounced = description.cluster.vip.bgp !== undefined;
  if (isAnnounced && needs.some((need) => need === 'vip' || need === 'kube-vip'))
    return 'routers choose the control-plane node for each connection to the VIP of this cluster (BGP)';
  if (needs.includes('vip') && !hasVipHolder(description))
    return hasMovingVip(description)
      ? 'no control-plane node of this cluster holds the address of the API'
      : 'this cluster has no VIP';
  const isBalanced =
    description.cluster.balancer !== undefined || endpointPort(description) !== description.cluster.apiPort;
  if (needs.includes('vip apiserver') && isBalanced)
    return 'a load balancer behind the VIP sends clients to any apiserver, so the VIP does not depend on that of its holder';
  const lease = description.cluster.vip.lease;
  if (needs.includes('vip limit') && !hasVrrp(description) && (!lease || lease.isGuess))
    return 'it is unknown how long the VIP of this cluster may take to move';
  if (needs.includes('vrrp') && !hasVrrp(description))
    return 'keepalived does not manage the VIP of this cluster';
  if (needs.includes('kube-vip') && description.cluster.vip.by !== 'kube-vip')
    return 'kube-vip does not manage the VIP of this cluster';
  if (needs.includes('several masters') && hostsWithRole(description, 'master').length < 2)
    return 'this cluster has only one control-plane node';
  const members = hostsWithRole(description, 'etcd');
  if (needs.includes('remote etcd') && members.every((host) => host === preferredVipHolder(description)))
    return 'no etcd member is known on another host than the holder of the VIP';
  if (needs.includes('workload') && !description.cluster.hasWorkload)
    return 'the test workload logapi is not deployed on this cluster';
  if (needs.includes('own build') && !description.cluster.isLab)
    return 'holdfast did not build this cluster and does not know how its parts are installed';
  const needsKubeadm = needs.includes('kubeadm') || needs.includes('upgrade');
  const { distribution = 'kubeadm' } = description.cluster;
  if (needsKubeadm && distribution !== 'kubeadm')
    return `${distribution} has its own commands for this; measure them with holdfast watch`;
  if (needs.includes('upgrade') && !description.cluster.isLab && !description.upgrade)
    return 'no commands are configured that install a newer release ("upgrade" in the inventory)';
  if ((needsKubeadm || needs.includes('own build')) && !releaseFactsOf(description).hasOwnSteps)
    return 'this cluster was installed as in the design document, which describes no way to replace its hosts';
  const roles = (['master', 'node'] as const).filter((role) => needs.includes(`${role} reboots`));
  const rebooted = roles.flatMap((role) => hostsWithRole(description, role));
  return whyLayoutDiffers(description, needs) ?? whyRebootIsUnsupported(description, rebooted);
}

function whyLayoutDiffers(
  description: Description,
  needs: readonly ClusterRequirement[],
): string | undefined {
  const isMaster = ({ roles }: HostPlan): boolean => roles.includes('master');
  if (needs.includes('vip master') && !vipCandidateHosts(description).every(isMaster))
    return hasMovingVip(description)
      ? 'separate balancers hold the VIP of this cluster'
      : 'this cluster has no VIP';
  if (needs.includes('endpoint host') && !endpointHostOf(description))
    return 'the address of the API is not the own address of a host';
  if (needs.includes('balancer') && !balancerProgramOf(description))
    return 'no HAProxy or nginx was found behind the VIP of this cluster';
  if (needs.includes('separate workers') && hostsWithRole(description, 'node').some(isMaster))
    return 'control-plane nodes of this cluster are workers too';
  // A node that registers again gets a new pod subnet, while plugins such as flannel keep the old subnet on the host's bridge.
  const { userFiles, provision } = description;
  const hasInstalledNetwork = provision?.outcome?.hasLeftCluster
    ? hasUserPodNetwork(description)
    : userFiles?.podNetwork?.length;
  if (needs.includes('worker rejoins') && hasInstalledNetwork)
    return 'your pod network may need a cleanup on a worker before the worker joins again';
  if (needs.includes('own design') && !hasOwnDesign(description))
    return "it tests holdfast's own design, not your files";
  return undefined;
}

function whyRebootIsUnsupported(description: Description, hosts: readonly HostPlan[]): string | undefined {
  if (hosts.length === 0) return undefined;
  const { shutsDownOnlyBy } = distributionLayoutOf(description);
  if (shutsDownOnlyBy) return `only ${shutsDownOnlyBy} shuts a host down cleanly`;
  const without = description.cluster.isLab ? undefined : hosts.find(({ power }) => !power);
  return without && `no power commands configured for ${without.name} ("power" in the topology)`;
}

/** Returns the host that has the address of the API while all hosts are healthy. */
export function preferredVipHolder(topology: Description): HostPlan {
  // Without keepalived there are no priorities, so any control-plane node will do.
  const [first] = vipCandidateHosts(topology).toSorted(
    ({ priority: one = 0, address }, { priority: other = 0, address: otherAddress }) =>
      other - one || (one === 0 ? 0 : compareAddresses(otherAddress, address)),
  );
  if (!first) throw new Error(`topology ${topology.name} has no master`);
  return endpointHostOf(topology) ?? first;
}
