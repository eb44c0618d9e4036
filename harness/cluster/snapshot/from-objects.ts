// Derives the design and the state of a control plane from API objects alone.
import type * as k8s from '@kubernetes/client-node';
import type { Description, HostPlan, HostRole } from '../../domain/description.ts';
import { distributionNamedIn } from '../../domain/distributions.ts';
import { isLoopbackUrl } from '../../domain/facts.ts';
import type { ApiserverAddress, TestedApiserver, ProgramFacts } from '../../domain/inspection.ts';
import {
  type ClusterState,
  type EtcdMember,
  type Health,
  valueIfRead,
  isBroken,
  isUnread,
  type SnapshotSection,
} from '../../domain/snapshot.ts';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { hasReadyCondition } from '../state/readiness.ts';
import type { NodesAndPrograms } from './api-sections.ts';

const NODE_ROLE_LABEL_PREFIX = 'node-role.kubernetes.io/';
const CONTROL_PLANE_LABELS = [
  `${NODE_ROLE_LABEL_PREFIX}control-plane`,
  `${NODE_ROLE_LABEL_PREFIX}master`,
  `${NODE_ROLE_LABEL_PREFIX}controlplane`,
];
/**
 * Matches version strings and node labels of managed Kubernetes: EKS, GKE, AKS, DigitalOcean, Linode, Oracle, Scaleway, IBM, Alibaba and
 * Gardener.
 */
const MANAGED_PROVIDER_PATTERN =
  /-(eks|gke|aliyun)[-.]|eks\.amazonaws\.com|cloud\.google\.com\/gke|kubernetes\.azure\.com|doks\.digitalocean\.com|lke\.linode\.com|oke\.oraclecloud\.com|k8s\.scaleway\.com|ibm-cloud\.kubernetes\.io|worker\.gardener\.cloud/;
export const NO_APISERVERS_MESSAGE =
  'each apiserver: needs their addresses, but no node runs one, and the Service kubernetes does not list several. Perhaps the control plane is managed';
const NO_ETCD_MEMBERS_MESSAGE =
  "etcd's members: they have no pods in kube-system; needs their hosts (holdfast attach, then holdfast lint --cluster)";
const STALE_NODE_STATUS_MESSAGE =
  'the apiserver on its host does not answer, so the status of that node may be old; holdfast lint --cluster asks the member';

export interface ControlPlaneObjects extends NodesAndPrograms {
  readonly version: string;
  /** The apiservers in the Endpoints of the `kubernetes` Service. */
  readonly listed: SnapshotSection<readonly Omit<ApiserverAddress, 'host'>[]>;
}

export function isManagedControlPlane({ nodes, programs, version }: ControlPlaneObjects): boolean {
  const all = valueIfRead(nodes) ?? [];
  const marks = all.flatMap(({ metadata, status }) => [
    status?.nodeInfo?.kubeletVersion,
    ...Object.keys(metadata?.labels ?? {}),
  ]);
  const hasOwn = all.some(isControlPlaneNode) || (valueIfRead(programs) ?? []).length > 0;
  return !hasOwn && MANAGED_PROVIDER_PATTERN.test([version, ...new Set(marks)].join(' '));
}

function isControlPlaneNode({ metadata }: k8s.V1Node): boolean {
  return CONTROL_PLANE_LABELS.some((label) => label in (metadata?.labels ?? {}));
}

function nodeAddresses({ status }: k8s.V1Node): readonly string[] {
  return status?.addresses?.map(({ address }) => address) ?? [];
}

function programsNamed({ programs }: NodesAndPrograms, wanted: string): readonly ProgramFacts[] {
  return (valueIfRead(programs) ?? []).filter(({ name }) => name === wanted);
}

/** Returns the name of the node with this address, or undefined if there is none. */
function nodeNameAtAddress(objects: NodesAndPrograms, address: string): string | undefined {
  const nodes = valueIfRead(objects.nodes) ?? [];
  const node = nodes.find((one) => one.metadata?.name === address || nodeAddresses(one).includes(address));
  return (
    node?.metadata?.name ??
    programsNamed(objects, 'kube-apiserver').find(({ flags }) => flags['advertise-address'] === address)?.host
  );
}

/** Returns the apiservers that the `kubernetes` Service lists, and the apiservers that have dropped out of it. */
export function apiserversFromObjects(
  objects: ControlPlaneObjects,
): readonly (ApiserverAddress & { readonly isListed: boolean })[] {
  const listed = (valueIfRead(objects.listed) ?? []).map((one) => ({
    ...one,
    host: nodeNameAtAddress(objects, one.address) ?? one.address,
    isListed: true,
  }));
  const pods = programsNamed(objects, 'kube-apiserver');
  const nodes = (valueIfRead(objects.nodes) ?? []).filter(isControlPlaneNode);
  const expected = new Set([
    ...nodes.map(({ metadata }) => metadata?.name ?? ''),
    ...pods.map(({ host }) => host),
  ]);
  // A single listed address proves little: it may belong to a load balancer or to the last surviving apiserver.
  if (expected.size === 0 && listed.length < 2) return [];
  // Addresses that match no control-plane node are ignored, because they may be a VIP or the nodes' addresses in another network.
  const known = expected.size > 0 ? listed.filter(({ host }) => expected.has(host)) : listed;
  const missing = [...expected].filter((host) => known.every((one) => one.host !== host));
  const others = missing.map((host) => {
    const [own = host] = nodes.filter(({ metadata }) => metadata?.name === host).flatMap(nodeAddresses);
    const address = pods.find((pod) => pod.host === host)?.flags['advertise-address'] ?? own;
    return { host, address, port: listed[0]?.port ?? 443, isListed: false };
  });
  return [...known, ...others].toSorted((one, other) => one.host.localeCompare(other.host));
}

/** Returns the hosts of the etcd members that an apiserver uses, or undefined if any member does not run on a node. */
function etcdHostsOfApiserver(
  objects: NodesAndPrograms,
  { host, flags }: ProgramFacts,
): readonly string[] | undefined {
  const urls = (flags['etcd-servers'] ?? '').split(',');
  const hosts = urls.map((url) =>
    isLoopbackUrl(url)
      ? host
      : URL.canParse(url)
        ? nodeNameAtAddress(objects, hostnameOfUrl(new URL(url)))
        : undefined,
  );
  return hosts.every((one) => one !== undefined) ? hosts : undefined;
}

/**
 * Returns the nodes that have an etcd pod or the etcd role label of k3s and RKE2, plus the nodes that apiservers list in --etcd-servers.
 */
function etcdHostsFromObjects(objects: NodesAndPrograms): readonly string[] {
  const labelled = (valueIfRead(objects.nodes) ?? []).filter(
    ({ metadata }) => `${NODE_ROLE_LABEL_PREFIX}etcd` in (metadata?.labels ?? {}),
  );
  const seen = [
    ...programsNamed(objects, 'etcd').map(({ host }) => host),
    ...labelled.map(({ metadata }) => metadata?.name ?? ''),
  ];
  const used = programsNamed(objects, 'kube-apiserver').flatMap(
    (one) => etcdHostsOfApiserver(objects, one) ?? [],
  );
  return seen.length === 0 ? [] : [...new Set([...seen, ...used])].sort();
}

/**
 * Returns the etcd members that may have outlived their Node. A cloud provider deletes the Node of a lost instance together with its pods,
 * but the member still counts for the quorum. Its only trace is in --initial-cluster of the member that joined last. Cluster API removes the
 * member before the Node.
 */
export function etcdMembersOfDeletedNodes(objects: NodesAndPrograms): readonly string[] {
  const nodes = valueIfRead(objects.nodes) ?? [];
  const mayBeDeleted = nodes
    .filter(isControlPlaneNode)
    .some(({ spec, metadata }) => spec?.providerID && !metadata?.annotations?.['cluster.x-k8s.io/machine']);
  if (!mayBeDeleted) return [];
  const pods = programsNamed(objects, 'etcd');
  const present = pods.map(({ host, flags }) => flags['name'] ?? host);
  const [newest = [], ...others] = pods
    .map(({ flags }) => (flags['initial-cluster'] ?? '').split(',').map((one) => one.replace(/=.*/, '')))
    .filter((names) => present.every((name) => names.includes(name)));
  return [...new Set(newest)].filter(
    (name) =>
      !present.includes(name) &&
      nodeNameAtAddress(objects, name) === undefined &&
      others.every((names) => names.includes(name)),
  );
}

/** @param known the part of the description that comes from the kubeconfig */
export function descriptionFromObjects(objects: ControlPlaneObjects, known: Description): Description {
  const apiservers = isManagedControlPlane(objects) ? [] : apiserversFromObjects(objects);
  const members = etcdHostsFromObjects(objects);
  const nodes = valueIfRead(objects.nodes) ?? [];
  const names = new Set([
    ...apiservers.map(({ host }) => host),
    ...members,
    ...nodes.map(({ metadata }) => metadata?.name ?? ''),
  ]);
  const hosts = [...names].map((name): HostPlan => {
    const apiserver = apiservers.find(({ host }) => host === name);
    const roles: HostRole[] = [
      ...(apiserver ? (['master'] as const) : []),
      ...(members.includes(name) ? (['etcd'] as const) : []),
    ];
    return { name, address: apiserver?.address ?? name, roles: roles.length > 0 ? roles : ['node'] };
  });
  const pods = programsNamed(objects, 'kube-apiserver');
  // The apiserver of k3s has no pod, and uses the etcd member embedded in its own process.
  const servers = apiservers.flatMap(({ host }) => {
    const pod = pods.find((one) => one.host === host);
    const used = pod
      ? etcdHostsOfApiserver(objects, pod)
      : pods.length === 0 && members.includes(host)
        ? [host]
        : undefined;
    return used && members.length > 0 ? [[host, used] as const] : [];
  });
  const distribution = distributionNamedIn(
    `${objects.version} ${nodes[0]?.status?.nodeInfo?.kubeletVersion ?? ''}`,
  );
  return {
    ...known,
    hosts,
    cluster: {
      ...known.cluster,
      ...(distribution && { distribution }),
      etcd: { servers: Object.fromEntries(servers) },
    },
  };
}

/** @param answers the check results of the apiservers that could be reached directly */
export function clusterStateFromObjects(
  objects: ControlPlaneObjects,
  answers: readonly TestedApiserver[],
): Omit<ClusterState, 'holders'> {
  const all = apiserversFromObjects(objects);
  const apiservers = all.map((one) => ({ host: one.host, health: healthOfApiserver(objects, one, answers) }));
  const { nodes, programs, listed } = objects;
  const etcd = etcdHostsFromObjects(objects).map((host): EtcdMember => {
    const health = healthOfEtcdMember(objects, host, apiservers.find((one) => one.host === host)?.health);
    return { id: host, name: host, host, isVoter: true, health };
  });
  const hidden = [nodes, programs, listed].find(isUnread);
  return {
    apiservers: all.length > 0 ? apiservers : (hidden ?? { unread: NO_APISERVERS_MESSAGE }),
    etcd: etcd.length > 0 ? etcd : (hidden ?? { unread: NO_ETCD_MEMBERS_MESSAGE }),
  };
}

/** Returns undefined if the node is unknown or the nodes could not be listed. */
function isNodeReady({ nodes }: NodesAndPrograms, host: string): boolean | undefined {
  const node = valueIfRead(nodes)?.find(({ metadata }) => metadata?.name === host);
  return node && hasReadyCondition(node.status);
}

function healthOfApiserver(
  objects: ControlPlaneObjects,
  { host, isListed }: ApiserverAddress & { readonly isListed: boolean },
  answers: readonly TestedApiserver[],
): Health {
  const readiness = (name: string) =>
    answers.find((one) => one.host === name)?.answers.find(({ kind }) => kind === 'ready')?.outcome;
  if (readiness(host) === 'ok') return 'healthy';
  if (readiness(host) === 'failed') return { broken: 'is not ready' };
  const pod = programsNamed(objects, 'kube-apiserver').find((one) => one.host === host);
  // An apiserver renews its entry in the `kubernetes` Service through etcd, and the entry expires 15 s after the apiserver stops.
  if (isListed) {
    const doOthersRespond = answers.some((one) => readiness(one.host) === 'ok');
    if (pod?.isRunning === false && isNodeReady(objects, host) !== false)
      return { broken: 'has no pod that is ready' };
    return doOthersRespond ? { unread: 'it does not answer you, although others do' } : 'healthy';
  }
  if (apiserversFromObjects(objects).some((one) => one.isListed))
    return { broken: 'has dropped out of the Service kubernetes' };
  if (isNodeReady(objects, host) === false || pod?.isRunning === false)
    return { broken: 'has no pod that is ready' };
  return pod ? 'healthy' : { unread: 'the Service kubernetes does not list the address of its node' };
}

function healthOfEtcdMember(
  objects: ControlPlaneObjects,
  host: string,
  apiserverHealth: Health | undefined,
): Health {
  const pods = programsNamed(objects, 'etcd');
  const pod = pods.find((one) => one.host === host);
  if (isNodeReady(objects, host) === false) {
    const isAlive = apiserverHealth !== undefined && !isBroken(apiserverHealth);
    return isAlive ? { unread: 'its kubelet does not report' } : { broken: 'is on a node that is not Ready' };
  }
  if (pods.length > 0 && !pod?.isRunning) return { broken: pod ? 'has no pod that is ready' : 'has no pod' };
  // The pod's status may be stale: a node and its pods stay Ready for most of a minute after the host dies, or after the apiserver that its
  // kubelet uses dies.
  return apiserverHealth === undefined || apiserverHealth === 'healthy'
    ? 'healthy'
    : { unread: STALE_NODE_STATUS_MESSAGE };
}
