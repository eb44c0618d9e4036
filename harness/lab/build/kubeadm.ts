// Generates kubeadm's configuration, with the VIP as the control-plane endpoint, and merges the user's documents into it.
import { randomBytes } from 'node:crypto';
import type { YamlMapping } from '../../config/kube-vip/mappings.ts';
import {
  type KubeadmDocument,
  mergeDocumentsOfKind,
  userKubeadmDocuments,
} from '../../config/lab-files/kubeadm-documents.ts';
import { valueAtPath } from '../../config/located-yaml.ts';
import { hasUserPodNetwork } from '../../domain/topology/user-files.ts';
import { type HostPlan, hostsWithRole } from '../../domain/description.ts';
import { endpointPort } from '../../domain/facts.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { ZONE_LABEL } from '../../domain/zones.ts';
import { etcdImageTagOf } from '../images/index.ts';
import type { KubernetesProfile } from '../images/profiles/profile.ts';
import { etcdServers } from './etcd.ts';
import {
  type KubeadmLayers,
  kubeletLayers,
  kubeProxyLayers,
  profileForDocuments,
  REMOVED_KUBELET_FLAGS,
  renderLayers,
} from './kubeadm-layers.ts';
import { KUBEADM_PATCH_FOLDER } from './pod-patches.ts';

/** The secrets with which hosts join a cluster. They are created for one cluster, and never written to a record. */
export interface JoinSecrets {
  /** A token of 6 lower-case letters or digits, a dot, and 16 more. */
  readonly bootstrapToken: string;
  /** The key that encrypts the certificates that joining control-plane nodes download: 32 bytes in hexadecimal. */
  readonly certificateKey: string;
  /** The timeout for discovering the cluster. If it is undefined, kubeadm uses its default of five minutes. */
  readonly discoveryTimeoutS?: number;
}

export function randomBootstrapToken(): string {
  return `${randomBytes(3).toString('hex')}.${randomBytes(8).toString('hex')}`;
}

/** Returns the endpoint that the user's documents name, or else the VIP. */
function controlPlaneEndpoint(topology: DescribedTopology, documents: readonly KubeadmDocument[]): string {
  const { controlPlaneEndpoint: given } = mergeDocumentsOfKind(documents, 'ClusterConfiguration');
  if (typeof given !== 'string' || given === '') return `${topology.vip.address}:${endpointPort(topology)}`;
  return given.includes(':') ? given : `${given}:${topology.cluster.apiPort}`;
}

export function initConfiguration(
  topology: DescribedTopology,
  host: HostPlan,
  profile: KubernetesProfile,
  secrets: JoinSecrets,
): string {
  const documents = userKubeadmDocuments(topology);
  const layers = initLayers(topology, host, profile, secrets);
  return layers.map((one) => renderLayers(one, mergeDocumentsOfKind(documents, one.kind))).join('---\n');
}

/** Returns holdfast's part of each document for kubeadm init. */
export function initLayers(
  topology: DescribedTopology,
  host: HostPlan,
  profile: KubernetesProfile,
  secrets: JoinSecrets,
): readonly KubeadmLayers[] {
  const documents = userKubeadmDocuments(topology);
  const own = profileForDocuments(profile, documents, 'InitConfiguration');
  const init: KubeadmLayers = {
    kind: 'InitConfiguration',
    defaults: { ...nodeDefaults(topology, host, own), ...timeoutsSection(topology, own) },
    required: {
      bootstrapTokens: [{ token: secrets.bootstrapToken, ttl: '2h0m0s' }],
      certificateKey: secrets.certificateKey,
      localAPIEndpoint: { advertiseAddress: host.address, bindPort: topology.cluster.apiPort },
      nodeRegistration: requiredNodeRegistration(host, own),
      // The build runs the phases one by one, and needs kube-proxy.
      skipPhases: undefined,
    },
  };
  const ofCluster = profileForDocuments(profile, documents, 'ClusterConfiguration');
  return [
    init,
    clusterLayers(topology, ofCluster, documents),
    kubeletLayers(profile, topology.userFiles !== undefined),
    kubeProxyLayers(topology, profile),
  ];
}

export function joinConfiguration(
  topology: DescribedTopology,
  host: HostPlan,
  profile: KubernetesProfile,
  secrets: JoinSecrets,
  caCertHash: string,
): string {
  const documents = userKubeadmDocuments(topology);
  const layers = joinLayers(topology, host, profile, secrets, caCertHash);
  return renderLayers(layers, mergeDocumentsOfKind(joinDocumentsFor(host, documents), layers.kind));
}

/** A JoinConfiguration with `controlPlane` is for control-plane nodes. One without is for workers, and for all hosts if it is the only kind. */
function joinDocumentsFor(
  { roles }: HostPlan,
  documents: readonly KubeadmDocument[],
): readonly KubeadmDocument[] {
  const joins = documents.filter(({ kind }) => kind === 'JoinConfiguration');
  const ofMasters = joins.filter(({ yaml }) => valueAtPath(yaml.value, ['controlPlane']) !== undefined);
  const others = joins.filter((one) => !ofMasters.includes(one));
  return roles.includes('master') && ofMasters.length > 0 ? ofMasters : others;
}

/** Returns holdfast's part of the document for kubeadm join. */
export function joinLayers(
  topology: DescribedTopology,
  host: HostPlan,
  given: KubernetesProfile,
  secrets: JoinSecrets,
  caCertHash: string,
): KubeadmLayers {
  const documents = userKubeadmDocuments(topology);
  const profile = profileForDocuments(given, documents, 'JoinConfiguration');
  // The discovery timeout is in one of two places, depending on the version of kubeadm's API.
  const isInDiscovery = profile.kubeadm.discoveryTimeout === 'discovery.timeout';
  const timeout = secrets.discoveryTimeoutS === undefined ? undefined : `${secrets.discoveryTimeoutS}s`;
  const controlPlane = {
    localAPIEndpoint: { advertiseAddress: host.address, bindPort: topology.cluster.apiPort },
    certificateKey: secrets.certificateKey,
  };
  const bootstrapToken = {
    apiServerEndpoint: controlPlaneEndpoint(topology, documents),
    token: secrets.bootstrapToken,
    caCertHashes: [caCertHash],
  };
  return {
    kind: 'JoinConfiguration',
    defaults: nodeDefaults(topology, host, profile),
    required: {
      discovery: {
        bootstrapToken,
        file: undefined,
        tlsBootstrapToken: undefined,
        ...(timeout !== undefined && isInDiscovery && { timeout }),
      },
      ...timeoutsSection(topology, profile, timeout),
      nodeRegistration: requiredNodeRegistration(host, profile),
      ...(host.roles.includes('master') && { controlPlane }),
      skipPhases: undefined,
    },
  };
}

/** Formats command-line flags for the profile's version of kubeadm's API: as a mapping, or as a list of names and values. */
function formatExtraArgs(
  flags: Readonly<Record<string, string | undefined>>,
  { kubeadm }: KubernetesProfile,
): object {
  return kubeadm.extraArgs === 'mapping'
    ? flags
    : Object.entries(flags).map(([name, value]) => ({ name, value }));
}

function nodeDefaults(topology: DescribedTopology, host: HostPlan, profile: KubernetesProfile): YamlMapping {
  const { apiVersion, patchesPods } = profile.kubeadm;
  return {
    apiVersion,
    nodeRegistration: { taints: host.roles.includes('master') ? taintsOfMasters(topology) : [] },
    ...(patchesPods && { patches: { directory: KUBEADM_PATCH_FOLDER } }),
  };
}

function requiredNodeRegistration(
  { name, address, zone, roles }: HostPlan,
  profile: KubernetesProfile,
): object {
  const flags = { 'node-ip': address, ...(zone !== undefined && { 'node-labels': `${ZONE_LABEL}=${zone}` }) };
  return {
    name,
    criSocket: profile.kubelet.criSocket,
    kubeletExtraArgs: formatExtraArgs({ ...flags, ...REMOVED_KUBELET_FLAGS }, profile),
    ...(roles.includes('node') && { taints: [] }),
  };
}

/** The design document places pods with labels alone. Everything that comes from the user relies on kubeadm's taint, if there are workers. */
function taintsOfMasters(topology: DescribedTopology): readonly object[] {
  const isUsual = topology.application ?? topology.userFiles ?? topology.hasEtcdPods;
  const isNeeded = isUsual && hostsWithRole(topology, 'node').length > 0;
  return isNeeded ? [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }] : [];
}

function clusterLayers(
  topology: DescribedTopology,
  profile: KubernetesProfile,
  documents: readonly KubeadmDocument[],
): KubeadmLayers {
  const masters = hostsWithRole(topology, 'master').flatMap((master) => [master.name, master.address]);
  const isUsers = documents.some(({ kind }) => kind === 'ClusterConfiguration');
  const external = {
    endpoints: etcdServers(topology),
    caFile: undefined,
    certFile: undefined,
    keyFile: undefined,
  };
  const local = { imageRepository: undefined, imageTag: etcdImageTagOf(profile) };
  return {
    kind: 'ClusterConfiguration',
    defaults: {
      apiVersion: profile.kubeadm.apiVersion,
      controlPlaneEndpoint: controlPlaneEndpoint(topology, documents),
      // Further names in the certificate would hide that the user's document lacks them.
      ...(!isUsers && { apiServer: { certSANs: [topology.vip.address, ...masters] } }),
      ...(topology.hasEtcdPods && { etcd: { local: { extraArgs: etcdFlags(topology, profile) } } }),
      networking: {
        serviceSubnet: topology.serviceNetwork,
        ...(hasUserPodNetwork(topology) && { podSubnet: topology.podNetwork }),
      },
      ...profile.kubeadm.ecdsaKeys,
      ...(topology.slowness && slowControllerSettings(topology.slowness, profile)),
    },
    required: {
      kubernetesVersion: profile.kubernetesVersion,
      imageRepository: profile.images.repository,
      etcd: topology.hasEtcdPods ? { local } : { external },
      // The build and the probes of Services rely on kube-proxy.
      ...(documents.some(({ yaml }) => valueAtPath(yaml.value, ['proxy', 'disabled']) === true) && {
        proxy: { disabled: false },
      }),
      // holdfast's pod network has fixed subnets, so the nodes must not be given others.
      ...(isUsers &&
        !hasUserPodNetwork(topology) && {
          controllerManager: { extraArgs: formatExtraArgs({ 'allocate-node-cidrs': 'false' }, profile) },
        }),
    },
  };
}

function etcdFlags({ etcd = {} }: DescribedTopology, profile: KubernetesProfile): object {
  const { electionTimeoutMs, heartbeatIntervalMs } = etcd;
  const flags = {
    ...(electionTimeoutMs !== undefined && { 'election-timeout': String(electionTimeoutMs) }),
    ...(heartbeatIntervalMs !== undefined && { 'heartbeat-interval': String(heartbeatIntervalMs) }),
  };
  return formatExtraArgs(flags, profile);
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
