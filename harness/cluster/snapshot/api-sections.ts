// Reads the snapshot sections that come from the Kubernetes API and need no access to the hosts.
import type * as k8s from '@kubernetes/client-node';
import { listNodes } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import type { NodeFacts, ProgramFacts } from '../../domain/inspection.ts';
import { lostFlags } from '../../domain/kubeadm-flags.ts';
import { ifRead, isUnread, type Section, type Sections, type Snapshot } from '../../domain/snapshot.ts';
import { ZONE_LABEL } from '../../domain/zones.ts';
import { type ApiserverAccess, askApiservers } from '../inspection/apiservers.ts';
import type { Coverage } from '../inspection/coverage.ts';
import { readKubeadmConfig } from '../inspection/kubeadm-config.ts';
import { apiUsers, dnsPods, mirroredPrograms, readWorkloads } from '../inspection/objects.ts';
import { tiedWorkloads } from '../inspection/selectors.ts';
import { readWebhooks } from '../inspection/webhooks.ts';
import { readLeasesAndBudgets } from '../inspection/workloads.ts';
import { readPods } from '../pods/read.ts';
import { isReady } from '../state/readiness.ts';

const FLANNEL_ADDRESS = 'flannel.alpha.coreos.com/public-ip';

/** The nodes and control-plane programs, which are read first because the other sections depend on them. */
export interface Basics {
  readonly nodes: Section<readonly k8s.V1Node[]>;
  /** The control-plane components and etcd, as their mirror pods describe them. */
  readonly programs: Section<readonly ProgramFacts[]>;
}

export async function readBasics(api: Api, coverage: Coverage): Promise<Basics> {
  const [nodes, programs] = await Promise.all([
    coverage.of('nodes').read('kubelets and zones', () => listNodes(api), 'list nodes'),
    coverage
      .of('programs')
      .read('the pods of the control plane', () => mirroredPrograms(api), 'list pods in kube-system'),
  ]);
  return { nodes, programs };
}

/** Reads the sections about API objects in which lint rules look for hidden defects. */
export async function readObjects(
  api: Api,
  { nodes, programs }: Basics,
  coverage: Coverage,
): Promise<Pick<Snapshot, 'nodes' | 'clients' | 'dns' | 'lostFlags'>> {
  const ofClients = coverage.of('clients');
  const [clients, dns, lost] = await Promise.all([
    ofClients.read('the address of the API in add-ons', async () => {
      const workloads = await readWorkloads(api, ofClients);
      return {
        users: await apiUsers(api, workloads, ofClients),
        tied: tiedWorkloads(workloads, ifRead(nodes) ?? []),
      };
    }),
    coverage
      .of('dns')
      .read('the pods of DNS', () => dnsPods(api), 'list pods and get services in kube-system'),
    flagsUnknownToKubeadm(api, ifRead(programs) ?? [], coverage.of('lostFlags')),
  ]);
  return {
    nodes: isUnread(nodes) ? nodes : nodes.map(factsOf),
    clients,
    ...(dns && { dns }),
    ...(lost && { lostFlags: lost }),
  };
}

/** Runs the checks on each apiserver. A single apiserver is skipped, because there is nothing to compare it with. */
export async function readAnswers(
  access: ApiserverAccess,
  { nodes }: Basics,
  coverage: Coverage,
): Promise<Sections['answers']> {
  if (access.apiservers.length < 2)
    return access.apiservers.map((one) => ({ ...one, version: undefined, answers: [] }));
  const own = coverage.of('answers');
  return own.read('each apiserver', () => askApiservers(access, ifRead(nodes) ?? [], own));
}

/** Reads the sections that `lint` needs but a run does not. */
export async function readWebhooksAndWorkloads(
  api: Api,
  coverage: Coverage,
  nodes?: Basics['nodes'],
): Promise<Pick<Sections, 'pods' | 'webhooks' | 'workloads'>> {
  const [pods, webhooks, workloads] = await Promise.all([
    readPods(api, coverage, nodes),
    coverage.of('webhooks').read('webhooks', () => readWebhooks(api), 'list webhook configurations'),
    coverage
      .of('workloads')
      .read('workloads', () => readLeasesAndBudgets(api), 'list leases and poddisruptionbudgets'),
  ]);
  return { pods, webhooks, workloads };
}

function factsOf({ metadata, spec, status }: k8s.V1Node): NodeFacts {
  return {
    name: metadata?.name ?? '',
    isReady: isReady(status),
    podNetwork: spec?.podCIDR,
    zone: metadata?.labels?.[ZONE_LABEL],
    addresses: status?.addresses?.map(({ address }) => address) ?? [],
    tunnelAddress: metadata?.annotations?.[FLANNEL_ADDRESS],
  };
}

/** Finds flags that kubeadm would drop when it regenerates the manifests. Returns undefined if kubeadm does not manage the manifests. */
async function flagsUnknownToKubeadm(
  api: Api,
  programs: readonly ProgramFacts[],
  coverage: Coverage,
): Promise<Sections['lostFlags'] | undefined> {
  if (programs.length === 0) return undefined;
  const name = 'the flags that kubeadm would drop';
  const config = await coverage.read(name, () => readKubeadmConfig(api), 'get the configmap kubeadm-config');
  if (!config || isUnread(config)) return config;
  coverage.checked.push(name);
  return programs.flatMap((program) => lostFlags(program, config));
}
