// Generates kubeadm's configuration, with an external etcd and with the VIP as the control-plane endpoint.
import { randomBytes } from 'node:crypto';
import { stringify } from 'yaml';
import { CONTROL_PLANE_PROGRAMS } from '../../domain/control-plane-pods.ts';
import { type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { endpointPort } from '../../domain/facts.ts';
import { API_PORT } from '../../domain/ports.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { ZONE_LABEL } from '../../domain/zones.ts';
import type { KubernetesProfile } from '../images/profiles/profile.ts';
import { etcdServers } from './etcd.ts';

/** The secrets with which hosts join a cluster. They are created for one cluster, and never written to a record. */
export interface JoinSecrets {
  /** A token of 6 lower-case letters or digits, a dot, and 16 more. */
  readonly bootstrapToken: string;
  /** The key that encrypts the certificates that joining control-plane nodes download: 32 bytes in hexadecimal. */
  readonly certificateKey: string;
  /** The timeout for discovering the cluster. If it is undefined, kubeadm uses its default of five minutes. */
  readonly discoveryTimeoutS?: number;
}

/** The folder on each host from which kubeadm reads patches for static pods, if its version supports patches. */
export const KUBEADM_PATCH_FOLDER = '/run/kubeadm-patches';

/**
 * Returns kubeadm's patches for the control-plane pods, keyed by path. By default, kubelet runs the startup probe only every 10 s, so a pod
 * becomes Ready up to 20 s after its process works. That delay does not affect clients, but it slows every wait for the steady state. The
 * patches probe more often, and keep the total startup timeout.
 */
export function podPatches({ kubeadm }: KubernetesProfile, slowness = 1): ReadonlyMap<string, string> {
  const startupProbe = { initialDelaySeconds: 0, periodSeconds: slowness, failureThreshold: 240 };
  const slower = (name: string): object => ({
    livenessProbe: { periodSeconds: 10 * slowness },
    ...(name === 'kube-apiserver' && { readinessProbe: { periodSeconds: slowness } }),
  });
  return new Map(
    CONTROL_PLANE_PROGRAMS.filter(() => kubeadm.patchesPods).map((name) => [
      `${KUBEADM_PATCH_FOLDER}/${name}+strategic.yaml`,
      stringify({ spec: { containers: [{ name, startupProbe, ...(slowness > 1 && slower(name)) }] } }),
    ]),
  );
}

export function randomBootstrapToken(): string {
  return `${randomBytes(3).toString('hex')}.${randomBytes(8).toString('hex')}`;
}

export function controlPlaneEndpoint(topology: DescribedTopology): string {
  return `${topology.vip.address}:${endpointPort(topology)}`;
}

export function initConfiguration(
  topology: DescribedTopology,
  host: HostPlan,
  profile: KubernetesProfile,
  secrets: JoinSecrets,
): string {
  return toMultiDocumentYaml(
    {
      apiVersion: profile.kubeadm.apiVersion,
      kind: 'InitConfiguration',
      bootstrapTokens: [{ token: secrets.bootstrapToken, ttl: '2h0m0s' }],
      certificateKey: secrets.certificateKey,
      localAPIEndpoint: { advertiseAddress: host.address, bindPort: API_PORT },
      nodeRegistration: nodeRegistration(topology, host, profile),
      ...patchesSection(profile),
      ...timeoutsSection(topology, profile),
    },
    clusterConfiguration(topology, profile),
    kubeletConfiguration(profile),
    kubeProxyConfiguration(topology, profile),
  );
}

export function joinConfiguration(
  topology: DescribedTopology,
  host: HostPlan,
  profile: KubernetesProfile,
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
  return toMultiDocumentYaml({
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
    ...timeoutsSection(topology, profile, timeout),
    nodeRegistration: nodeRegistration(topology, host, profile),
    ...(host.roles.includes('master') && { controlPlane }),
    ...patchesSection(profile),
  });
}

function patchesSection({ kubeadm }: KubernetesProfile): object {
  return kubeadm.patchesPods ? { patches: { directory: KUBEADM_PATCH_FOLDER } } : {};
}

/** Formats command-line flags for the profile's version of kubeadm's API: as a mapping, or as a list of names and values. */
function formatExtraArgs(flags: Readonly<Record<string, string>>, { kubeadm }: KubernetesProfile): object {
  return kubeadm.extraArgs === 'mapping'
    ? flags
    : Object.entries(flags).map(([name, value]) => ({ name, value }));
}

function nodeRegistration(topology: DescribedTopology, host: HostPlan, profile: KubernetesProfile): object {
  const flags = {
    'node-ip': host.address,
    ...(host.zone !== undefined && { 'node-labels': `${ZONE_LABEL}=${host.zone}` }),
  };
  return {
    name: host.name,
    criSocket: profile.kubelet.criSocket,
    taints: host.roles.includes('master') ? taintsOfMasters(topology) : [],
    kubeletExtraArgs: formatExtraArgs(flags, profile),
  };
}

/**
 * Control-plane nodes are tainted only if the lab has workers and a user's application, which relies on kubeadm's taint. The design
 * document places pods with labels alone.
 */
function taintsOfMasters(topology: DescribedTopology): readonly object[] {
  const isNeeded = topology.application && hostsWithRole(topology, 'node').length > 0;
  return isNeeded ? [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }] : [];
}

function clusterConfiguration(topology: DescribedTopology, profile: KubernetesProfile): object {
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
    ...(topology.slowness && slowControllerSettings(topology.slowness, profile)),
  };
}

/** Returns the `timeouts` section, which exists only in the newest version of kubeadm's API. */
function timeoutsSection(
  { slowness }: DescribedTopology,
  { kubeadm }: KubernetesProfile,
  discovery?: string,
): object {
  if (kubeadm.discoveryTimeout === 'discovery.timeout' || (slowness ?? discovery) === undefined) return {};
  const stretched = slowness !== undefined && {
    controlPlaneComponentHealthCheck: `${4 * slowness}m`,
    kubernetesAPICall: `${slowness}m`,
  };
  return { timeouts: { ...stretched, ...(discovery !== undefined && { discovery }) } };
}

function slowControllerSettings(slowness: number, profile: KubernetesProfile): object {
  const withSeconds = (defaults: Readonly<Record<string, number>>): object => {
    const flags = Object.entries(defaults).map(
      ([name, seconds]) => [name, `${slowness * seconds}s`] as const,
    );
    return { extraArgs: formatExtraArgs(Object.fromEntries(flags), profile) };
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

function kubeletConfiguration({ kubelet }: KubernetesProfile): object {
  return {
    apiVersion: kubelet.apiVersion,
    kind: 'KubeletConfiguration',
    cgroupDriver: kubelet.cgroupDriver,
    failSwapOn: false,
    ...(kubelet.refusesCgroupV1 && { failCgroupV1: false }),
    // By default, the restart back-off doubles with each crash, so a scenario's result would depend on earlier scenarios. One second is the
    // shortest back-off that kubelet accepts. With a longer back-off, kubelet retries the container only after 10 to 15 s.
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

function kubeProxyConfiguration(topology: DescribedTopology, { kubeProxy }: KubernetesProfile): object {
  return {
    apiVersion: kubeProxy.apiVersion,
    kind: 'KubeProxyConfiguration',
    clusterCIDR: topology.podNetwork,
    // Zero values stop kube-proxy from changing the kernel's conntrack settings. In a container such a change fails, and kube-proxy would
    // exit.
    conntrack: { maxPerCore: 0, min: 0, tcpEstablishedTimeout: '0s', tcpCloseWaitTimeout: '0s' },
  };
}

function toMultiDocumentYaml(...objects: readonly object[]): string {
  return objects.map((object) => stringify(object)).join('---\n');
}
