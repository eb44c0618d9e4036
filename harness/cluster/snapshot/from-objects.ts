// The design and the state of a control plane, as far as the objects in its API show them.
import type * as k8s from '@kubernetes/client-node';
import type { Description, HostPlan, HostRole } from '../../domain/description.ts';
import { distributionNamedIn } from '../../domain/distributions.ts';
import { isLoopbackUrl } from '../../domain/facts.ts';
import type { Apiserver, AskedApiserver, ProgramFacts } from '../../domain/inspection.ts';
import {
  type ClusterState,
  type EtcdMember,
  type Health,
  ifRead,
  isBroken,
  isUnread,
  type Section,
} from '../../domain/snapshot.ts';
import { hostOf } from '../../util/host-of-url.ts';
import { isReady } from '../state/readiness.ts';
import type { Basics } from './api-sections.ts';

const ROLE = 'node-role.kubernetes.io/';
const CONTROL_PLANE_LABELS = [`${ROLE}control-plane`, `${ROLE}master`, `${ROLE}controlplane`];
/** In versions and in the labels of nodes: EKS, GKE, AKS, and those of DigitalOcean, Linode, Oracle, Scaleway, IBM, Alibaba and Gardener. */
const PROVIDERS =
  /-(eks|gke|aliyun)[-.]|eks\.amazonaws\.com|cloud\.google\.com\/gke|kubernetes\.azure\.com|doks\.digitalocean\.com|lke\.linode\.com|oke\.oraclecloud\.com|k8s\.scaleway\.com|ibm-cloud\.kubernetes\.io|worker\.gardener\.cloud/;
export const NO_APISERVERS =
  'each apiserver: needs their addresses, but no node runs one, and the Service kubernetes does not list several. Perhaps the control plane is managed';
const NO_MEMBERS =
  "etcd's members: they have no pods in kube-system; needs their hosts (holdfast attach, then holdfast lint --cluster)";
const MAY_BE_OLD =
  'the apiserver on its host does not answer, so the status of that node may be old; holdfast lint --cluster asks the member';

export interface Objects extends Basics {
  readonly version: string;
  /** By the Service kubernetes. */
  readonly listed: Section<readonly Omit<Apiserver, 'host'>[]>;
}

export function isManaged({ nodes, programs, version }: Objects): boolean {
  const all = ifRead(nodes) ?? [];
  const marks = all.flatMap(({ metadata, status }) => [
    status?.nodeInfo?.kubeletVersion,
    ...Object.keys(metadata?.labels ?? {}),
  ]);
  const hasOwn = all.some(isControlPlane) || (ifRead(programs) ?? []).length > 0;
  return !hasOwn && PROVIDERS.test([version, ...new Set(marks)].join(' '));
}

function isControlPlane({ metadata }: k8s.V1Node): boolean {
  return CONTROL_PLANE_LABELS.some((label) => label in (metadata?.labels ?? {}));
}

function addressesOf({ status }: k8s.V1Node): readonly string[] {
  return status?.addresses?.map(({ address }) => address) ?? [];
}

function programsNamed({ programs }: Basics, wanted: string): readonly ProgramFacts[] {
  return (ifRead(programs) ?? []).filter(({ name }) => name === wanted);
}

/** The node with this address; undefined if there is none. */
function hostAt(objects: Basics, address: string): string | undefined {
  const nodes = ifRead(objects.nodes) ?? [];
  const node = nodes.find((one) => one.metadata?.name === address || addressesOf(one).includes(address));
  return (
    node?.metadata?.name ??
    programsNamed(objects, 'kube-apiserver').find(({ flags }) => flags['advertise-address'] === address)?.host
  );
}

/** Those that the Service lists, and those that have dropped out of it. */
export function apiserversIn(objects: Objects): readonly (Apiserver & { readonly isListed: boolean })[] {
  const listed = (ifRead(objects.listed) ?? []).map((one) => ({
    ...one,
    host: hostAt(objects, one.address) ?? one.address,
    isListed: true,
  }));
  const pods = programsNamed(objects, 'kube-apiserver');
  const nodes = (ifRead(objects.nodes) ?? []).filter(isControlPlane);
  const expected = new Set([
    ...nodes.map(({ metadata }) => metadata?.name ?? ''),
    ...pods.map(({ host }) => host),
  ]);
  // One address may be that of a balancer, or of the last apiserver that is left.
  if (expected.size === 0 && listed.length < 2) return [];
  // Addresses that belong to no node may be those of the nodes in another network, or a VIP.
  const known = expected.size > 0 ? listed.filter(({ host }) => expected.has(host)) : listed;
  const missing = [...expected].filter((host) => known.every((one) => one.host !== host));
  const others = missing.map((host) => {
    const [own = host] = nodes.filter(({ metadata }) => metadata?.name === host).flatMap(addressesOf);
    const address = pods.find((pod) => pod.host === host)?.flags['advertise-address'] ?? own;
    return { host, address, port: listed[0]?.port ?? 443, isListed: false };
  });
  return [...known, ...others].toSorted((one, other) => one.host.localeCompare(other.host));
}

/** The hosts of the members that an apiserver uses; undefined if one of them is no node. */
function serversOf(objects: Basics, { host, flags }: ProgramFacts): readonly string[] | undefined {
  const urls = (flags['etcd-servers'] ?? '').split(',');
  const hosts = urls.map((url) =>
    isLoopbackUrl(url) ? host : URL.canParse(url) ? hostAt(objects, hostOf(new URL(url))) : undefined,
  );
  return hosts.every((one) => one !== undefined) ? hosts : undefined;
}

/** Those with a pod of etcd or the label of k3s and RKE2, and those on which apiservers expect a member. */
function etcdHostsIn(objects: Basics): readonly string[] {
  const labelled = (ifRead(objects.nodes) ?? []).filter(
    ({ metadata }) => `${ROLE}etcd` in (metadata?.labels ?? {}),
  );
  const seen = [
    ...programsNamed(objects, 'etcd').map(({ host }) => host),
    ...labelled.map(({ metadata }) => metadata?.name ?? ''),
  ];
  const used = programsNamed(objects, 'kube-apiserver').flatMap((one) => serversOf(objects, one) ?? []);
  return seen.length === 0 ? [] : [...new Set([...seen, ...used])].sort();
}

/** @param known what the kubeconfig shows */
export function designIn(objects: Objects, known: Description): Description {
  const apiservers = isManaged(objects) ? [] : apiserversIn(objects);
  const members = etcdHostsIn(objects);
  const nodes = ifRead(objects.nodes) ?? [];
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
  // The apiserver of k3s has no pod, and uses the member in its own process.
  const servers = apiservers.flatMap(({ host }) => {
    const pod = pods.find((one) => one.host === host);
    const used = pod
      ? serversOf(objects, pod)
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

/** @param answers of the apiservers that could be asked directly */
export function stateIn(objects: Objects, answers: readonly AskedApiserver[]): Omit<ClusterState, 'holders'> {
  const all = apiserversIn(objects);
  const apiservers = all.map((one) => ({ host: one.host, health: healthOfApiserver(objects, one, answers) }));
  const { nodes, programs, listed } = objects;
  const etcd = etcdHostsIn(objects).map((host): EtcdMember => {
    const health = healthOfMember(objects, host, apiservers.find((one) => one.host === host)?.health);
    return { id: host, name: host, host, isVoter: true, health };
  });
  const hidden = [nodes, programs, listed].find(isUnread);
  return {
    apiservers: all.length > 0 ? apiservers : (hidden ?? { unread: NO_APISERVERS }),
    etcd: etcd.length > 0 ? etcd : (hidden ?? { unread: NO_MEMBERS }),
  };
}

/** undefined: unknown. */
function isNodeReady({ nodes }: Basics, host: string): boolean | undefined {
  const node = ifRead(nodes)?.find(({ metadata }) => metadata?.name === host);
  return node && isReady(node.status);
}

function healthOfApiserver(
  objects: Objects,
  { host, isListed }: Apiserver & { readonly isListed: boolean },
  answers: readonly AskedApiserver[],
): Health {
  const readiness = (name: string) =>
    answers.find((one) => one.host === name)?.answers.find(({ kind }) => kind === 'ready')?.outcome;
  if (readiness(host) === 'ok') return 'healthy';
  if (readiness(host) === 'failed') return { broken: 'is not ready' };
  const pod = programsNamed(objects, 'kube-apiserver').find((one) => one.host === host);
  // An apiserver renews its entry in the Service through etcd, and loses it 15 s after it has stopped.
  if (isListed) {
    const isOddOne = answers.some((one) => readiness(one.host) === 'ok');
    if (pod?.isRunning === false && isNodeReady(objects, host) !== false)
      return { broken: 'has no pod that is ready' };
    return isOddOne ? { unread: 'it does not answer you, although others do' } : 'healthy';
  }
  if (apiserversIn(objects).some((one) => one.isListed))
    return { broken: 'has dropped out of the Service kubernetes' };
  if (isNodeReady(objects, host) === false || pod?.isRunning === false)
    return { broken: 'has no pod that is ready' };
  return pod ? 'healthy' : { unread: 'the Service kubernetes does not list the address of its node' };
}

function healthOfMember(objects: Objects, host: string, ofApiserver: Health | undefined): Health {
  const pods = programsNamed(objects, 'etcd');
  const pod = pods.find((one) => one.host === host);
  if (isNodeReady(objects, host) === false) {
    const isAlive = ofApiserver !== undefined && !isBroken(ofApiserver);
    return isAlive ? { unread: 'its kubelet does not report' } : { broken: 'is on a node that is not Ready' };
  }
  if (pods.length > 0 && !pod?.isRunning) return { broken: pod ? 'has no pod that is ready' : 'has no pod' };
  // A node and its pods stay Ready for most of a minute after the host has died, or the apiserver through which its kubelet reports.
  return ofApiserver === undefined || ofApiserver === 'healthy' ? 'healthy' : { unread: MAY_BE_OLD };
}
