// kubeadm configuration: external etcd, and the VIP as control-plane endpoint.
import { randomBytes } from 'node:crypto';
import { stringify } from 'yaml';
import { CONTROL_PLANE } from '../../domain/control-plane-pods.ts';
import { type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { endpointPort } from '../../domain/facts.ts';
import { API_PORT } from '../../domain/ports.ts';
import type { Plan } from '../../domain/topology/topology.ts';
import { ZONE_LABEL } from '../../domain/zones.ts';
import type { Profile } from '../images/profiles/profile.ts';
import { etcdServers } from './etcd.ts';

/** Secrets for joining hosts. Created for one cluster and never written to a record. */
export interface JoinSecrets {
  /** "<6>.<16>" lower-case letters and digits. */
  readonly bootstrapToken: string;
  /** 32 bytes as hex: encrypts the certificates that the other masters download. */
  readonly certificateKey: string;
  /** Default: kubeadm's five minutes. */
  readonly discoveryTimeoutS?: number;
}

/** On every host, for the versions of kubeadm that apply patches. */
export const PATCHES = '/run/kubeadm-patches';

/**
 * Path → content. By default, kubelet asks only every 10 s whether a control-plane process has started, so its pod becomes Ready up
 * to 20 s after it works. Clients do not notice, but everyone who waits for a steady cluster does. The limit stays the same.
 */
export function podPatches({ kubeadm }: Profile, slowness = 1): ReadonlyMap<string, string> {
  const startupProbe = { initialDelaySeconds: 0, periodSeconds: slowness, failureThreshold: 240 };
  const slower = (name: string): object => ({
    livenessProbe: { periodSeconds: 10 * slowness },
    ...(name === 'kube-apiserver' && { readinessProbe: { periodSeconds: slowness } }),
  });
  return new Map(
    CONTROL_PLANE.filter(() => kubeadm.patchesPods).map((name) => [
      `${PATCHES}/${name}+strategic.yaml`,
      stringify({ spec: { containers: [{ name, startupProbe, ...(slowness > 1 && slower(name)) }] } }),
    ]),
  );
}

/** A random bootstrap token in kubeadm's format. */
export function randomToken(): string {
  return `${randomBytes(3).toString('hex')}.${randomBytes(8).toString('hex')}`;
}

export function controlPlaneEndpoint(topology: Plan): string {
  return `${topology.vip.address}:${endpointPort(topology)}`;
}

export function initConfiguration(
  topology: Plan,
  host: HostPlan,
  profile: Profile,
  secrets: JoinSecrets,
): string {
  return documents(
    {
      apiVersion: profile.kubeadm.apiVersion,
      kind: 'InitConfiguration',
      bootstrapTokens: [{ token: secrets.bootstrapToken, ttl: '2h0m0s' }],
      certificateKey: secrets.certificateKey,
      localAPIEndpoint: { advertiseAddress: host.address, bindPort: API_PORT },
      nodeRegistration: nodeRegistration(topology, host, profile),
      ...patches(profile),
      ...timeoutsOf(topology, profile),
    },
    clusterConfiguration(topology, profile),
    kubeletConfiguration(profile),
    kubeProxyConfiguration(topology, profile),
  );
}

export function joinConfiguration(
  topology: Plan,
  host: HostPlan,
  profile: Profile,
  secrets: JoinSecrets,
  caCertHash: string,
): string {
  // The discovery timeout is in one of two places, depending on the version of kubeadm's API.
  const isInDiscovery = profile.kubeadm.discoveryTimeout === 'discovery.timeout';
  const timeout = secrets.discoveryTimeoutS === undefined ? undefined : `${secrets.discoveryTimeoutS}s`;
  const controlPlane = {
    localAPIEndpoint: { advertiseAddress: host.address, bindPort: API_PORT },
    certificateKey: secrets.certificateKey,
  };
  return documents({
    apiVersion: profile.kubeadm.apiVersion,
    kind: 'JoinConfiguration',
    discovery: {
      bootstrapToken: {
        apiServerEndpoint: controlPlaneEndpoint(topology),
        token: secrets.bootstrapToken,
        caCertHashes: [caCertHash],
      },
      ...(timeout !== undefined && isInDiscovery && { timeout }),
    },
    ...timeoutsOf(topology, profile, timeout),
    nodeRegistration: nodeRegistration(topology, host, profile),
    ...(host.roles.includes('master') && { controlPlane }),
    ...patches(profile),
  });
}

function patches({ kubeadm }: Profile): object {
  return kubeadm.patchesPods ? { patches: { directory: PATCHES } } : {};
}

/** In the form of this version of kubeadm's API. */
function extraArgs(flags: Readonly<Record<string, string>>, { kubeadm }: Profile): object {
  return kubeadm.extraArgs === 'mapping'
    ? flags
    : Object.entries(flags).map(([name, value]) => ({ name, value }));
}

function nodeRegistration(topology: Plan, host: HostPlan, profile: Profile): object {
  const flags = {
    'node-ip': host.address,
    ...(host.zone !== undefined && { 'node-labels': `${ZONE_LABEL}=${host.zone}` }),
  };
  return {
    name: host.name,
    criSocket: profile.kubelet.criSocket,
    taints: host.roles.includes('master') ? taintsOfMasters(topology) : [],
    kubeletExtraArgs: extraArgs(flags, profile),
  };
}

/** In the design document, only labels determine where pods run. The user's application relies on kubeadm's taint instead. */
function taintsOfMasters(topology: Plan): readonly object[] {
  const isNeeded = topology.application && hostsWithRole(topology, 'node').length > 0;
  return isNeeded ? [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }] : [];
}

function clusterConfiguration(topology: Plan, profile: Profile): object {
  const masters = hostsWithRole(topology, 'master').flatMap((master) => [master.name, master.address]);
  return {
    apiVersion: profile.kubeadm.apiVersion,
    kind: 'ClusterConfiguration',
    kubernetesVersion: profile.kubernetesVersion,
    imageRepository: profile.images.repository,
    controlPlaneEndpoint: controlPlaneEndpoint(topology),
    apiServer: { certSANs: [topology.vip.address, ...masters] },
    etcd: { external: { endpoints: etcdServers(topology) } },
    networking: { serviceSubnet: topology.serviceNetwork },
    ...profile.kubeadm.ecdsaKeys,
    ...(topology.slowness && stretchedControllers(topology.slowness, profile)),
  };
}

/** Only the newest version of kubeadm's API has these. */
function timeoutsOf({ slowness }: Plan, { kubeadm }: Profile, discovery?: string): object {
  if (kubeadm.discoveryTimeout === 'discovery.timeout' || (slowness ?? discovery) === undefined) return {};
  const stretched = slowness !== undefined && {
    controlPlaneComponentHealthCheck: `${4 * slowness}m`,
    kubernetesAPICall: `${slowness}m`,
  };
  return { timeouts: { ...stretched, ...(discovery !== undefined && { discovery }) } };
}

function stretchedControllers(slowness: number, profile: Profile): object {
  const withSeconds = (defaults: Readonly<Record<string, number>>): object => {
    const flags = Object.entries(defaults).map(
      ([name, seconds]) => [name, `${slowness * seconds}s`] as const,
    );
    return { extraArgs: extraArgs(Object.fromEntries(flags), profile) };
  };
  const lease = {
    'leader-elect-lease-duration': 15,
    'leader-elect-renew-deadline': 10,
    'leader-elect-retry-period': 2,
  };
  return {
    scheduler: withSeconds(lease),
    controllerManager: withSeconds({ ...lease, 'node-monitor-grace-period': 50 }),
  };
}

function kubeletConfiguration({ kubelet }: Profile): object {
  return {
    apiVersion: kubelet.apiVersion,
    kind: 'KubeletConfiguration',
    cgroupDriver: kubelet.cgroupDriver,
    failSwapOn: false,
    ...(kubelet.refusesCgroupV1 && { failCgroupV1: false }),
    // By default the pause doubles with each failure, so the results of a scenario would depend on those before it. This is the shortest
    // one that kubelet accepts, because a container that must wait for longer is tried again only after 10 to 15 s.
    ...(kubelet.limitsRestartPauses && {
      featureGates: { KubeletCrashLoopBackOffMax: true },
      crashLoopBackOff: { maxContainerRestartPeriod: '1s' },
    }),
    // The hosts share the machine's disk. A full disk must not evict pods or delete preloaded images.
    evictionHard: { 'memory.available': '0%', 'nodefs.available': '0%', 'imagefs.available': '0%' },
    imageGCHighThresholdPercent: 100,
    imageGCLowThresholdPercent: 99,
    // Up to v1.20 kubelet reports a pod as Ready only at its next sync, by default after 60 to 90 s
    // (kubernetes/kubernetes#95140). Scenarios that restart control-plane pods would have to wait for that.
    syncFrequency: '10s',
  };
}

function kubeProxyConfiguration(topology: Plan, { kubeProxy }: Profile): object {
  return {
    apiVersion: kubeProxy.apiVersion,
    kind: 'KubeProxyConfiguration',
    clusterCIDR: topology.podNetwork,
    // Zero: do not change kernel settings. In a container that fails, and kube-proxy would exit.
    conntrack: { maxPerCore: 0, min: 0, tcpEstablishedTimeout: '0s', tcpCloseWaitTimeout: '0s' },
  };
}

function documents(...objects: readonly object[]): string {
  return objects.map((object) => stringify(object)).join('---\n');
}
