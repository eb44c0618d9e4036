// Reads the snapshot sections that come from the Kubernetes API and need no access to the hosts.
import type * as k8s from '@kubernetes/client-node';
import { listNodes } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import type { NodeFacts, ProgramFacts, PublishedAddress } from '../../domain/inspection.ts';
import { flagsLostOnRewrite } from '../../domain/kubeadm-flags.ts';
import {
  valueIfRead,
  isUnread,
  type SnapshotSection,
  type SnapshotSections,
  type Snapshot,
} from '../../domain/snapshot.ts';
import { ZONE_LABEL } from '../../domain/zones.ts';
import { type ApiserverAccess, checkApiservers } from '../inspection/apiservers.ts';
import type { InspectionCoverage } from '../inspection/coverage.ts';
import { readKubeadmConfig } from '../inspection/kubeadm-config.ts';
import {
  findApiUsers,
  findPullingStaticPods,
  readDnsPods,
  readMirrorPodPrograms,
  readWorkloads,
} from '../inspection/objects.ts';
import { findSingleNodeWorkloads } from '../inspection/selectors.ts';
import { readWebhooks } from '../inspection/webhooks.ts';
import { readLeasesAndBudgets } from '../inspection/workloads.ts';
import { readPods } from '../pods/read.ts';
import { hasReadyCondition } from '../state/readiness.ts';

/** The annotations in which network plugins publish the address of a node. */
const ADDRESS_ANNOTATIONS = [
  ['flannel', 'flannel.alpha.coreos.com/public-ip'],
  ['flannel', 'flannel.alpha.coreos.com/public-ipv6'],
  ['Calico', 'projectcalico.org/IPv4Address'],
  ['Calico', 'projectcalico.org/IPv6Address'],
] as const;

/** The nodes and control-plane programs, which are read first because the other sections depend on them. */
export interface NodesAndPrograms {
  readonly nodes: SnapshotSection<readonly k8s.V1Node[]>;
  /** The control-plane components and etcd, as their mirror pods describe them. */
  readonly programs: SnapshotSection<readonly ProgramFacts[]>;
}

export async function readNodesAndPrograms(
  api: KubeApi,
  coverage: InspectionCoverage,
): Promise<NodesAndPrograms> {
  const [nodes, programs] = await Promise.all([
    coverage.of('nodes').read('kubelets and zones', () => listNodes(api), 'list nodes'),
    coverage
      .of('programs')
      .read('the pods of the control plane', () => readMirrorPodPrograms(api), 'list pods in kube-system'),
  ]);
  return { nodes, programs };
}

/** Reads the sections about API objects in which lint rules look for hidden defects. */
export async function readApiObjectSections(
  api: KubeApi,
  { nodes, programs }: NodesAndPrograms,
  coverage: InspectionCoverage,
): Promise<Pick<Snapshot, 'nodes' | 'clients' | 'dns' | 'lostFlags'>> {
  const clientCoverage = coverage.of('clients');
  const [clients, dns, lost] = await Promise.all([
    clientCoverage.read('the address of the API in add-ons', async () => {
      const workloads = await readWorkloads(api, clientCoverage);
      return {
        users: await findApiUsers(api, workloads, clientCoverage),
        tied: findSingleNodeWorkloads(workloads, valueIfRead(nodes) ?? []),
        pulling: findPullingStaticPods(workloads),
      };
    }),
    coverage
      .of('dns')
      .read('the pods of DNS', () => readDnsPods(api), 'list pods and get services in kube-system'),
    flagsUnknownToKubeadm(api, valueIfRead(programs) ?? [], coverage.of('lostFlags')),
  ]);
  return {
    nodes: isUnread(nodes) ? nodes : nodes.map(toNodeFacts),
    clients,
    ...(dns && { dns }),
    ...(lost && { lostFlags: lost }),
  };
}

/** Runs the checks on each apiserver. A single apiserver is skipped, because there is nothing to compare it with. */
export async function readApiserverCheckResults(
  access: ApiserverAccess,
  { nodes }: NodesAndPrograms,
  coverage: InspectionCoverage,
): Promise<SnapshotSections['answers']> {
  if (access.apiservers.length < 2)
    return access.apiservers.map((one) => ({ ...one, version: undefined, answers: [] }));
  const own = coverage.of('answers');
  return own.read('each apiserver', () => checkApiservers(access, valueIfRead(nodes) ?? [], own));
}

/** Reads the sections that `lint` needs but a run does not. */
export async function readWebhooksAndWorkloads(
  api: KubeApi,
  coverage: InspectionCoverage,
  nodes?: NodesAndPrograms['nodes'],
): Promise<Pick<SnapshotSections, 'pods' | 'webhooks' | 'workloads'>> {
  const [pods, webhooks, workloads] = await Promise.all([
    readPods(api, coverage, nodes),
    coverage.of('webhooks').read('webhooks', () => readWebhooks(api), 'list webhook configurations'),
    coverage
      .of('workloads')
      .read('workloads', () => readLeasesAndBudgets(api), 'list leases and poddisruptionbudgets'),
  ]);
  return { pods, webhooks, workloads };
}

export function toNodeFacts(node: k8s.V1Node): NodeFacts {
  const { metadata, spec, status } = node;
  return {
    name: metadata?.name ?? '',
    isReady: hasReadyCondition(status),
    podNetwork: spec?.podCIDR,
    zone: metadata?.labels?.[ZONE_LABEL],
    addresses: status?.addresses?.map(({ address }) => address) ?? [],
    published: publishedAddressesOf(node),
  };
}

/** Only the first InternalIP counts, because some cloud providers list every address of the host after it. */
function publishedAddressesOf({ metadata, status }: k8s.V1Node): readonly PublishedAddress[] {
  const internal = status?.addresses?.find(({ type }) => type === 'InternalIP');
  return [
    ...(internal ? [{ by: 'kubelet', source: 'InternalIP', address: internal.address } as const] : []),
    ...ADDRESS_ANNOTATIONS.flatMap(([by, key]) => {
      const [address] = metadata?.annotations?.[key]?.split('/') ?? [];
      return address ? { by, source: `annotation ${key}`, address } : [];
    }),
  ];
}

/** Finds flags that kubeadm would drop when it regenerates the manifests. Returns undefined if kubeadm does not manage the manifests. */
async function flagsUnknownToKubeadm(
  api: KubeApi,
  programs: readonly ProgramFacts[],
  coverage: InspectionCoverage,
): Promise<SnapshotSections['lostFlags'] | undefined> {
  if (programs.length === 0) return undefined;
  const name = 'the flags that kubeadm would drop';
  const config = await coverage.read(name, () => readKubeadmConfig(api), 'get the configmap kubeadm-config');
  if (!config || isUnread(config)) return config;
  coverage.checked.push(name);
  return programs.flatMap((program) => flagsLostOnRewrite(program, config));
}
