// Checks that a cluster of the user's commands works, and adds what holdfast measures with. It changes nothing that the commands have made.
import type { V1Pod } from '@kubernetes/client-node';
import { hasProbePod, readProbePodResolver } from '../../cluster/probe-pods.ts';
import { surveyHost } from '../../cluster/survey/host-survey.ts';
import { connectToApiserver } from '../../cluster/survey/survey.ts';
import { hostsWithRole, kubernetesNodeHosts } from '../../domain/description.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { listNodes, listObjectsAtPath } from '../../kube/calls.ts';
import type { KubeClient } from '../../kube/client.ts';
import { asError, briefErrorReason } from '../../util/errors.ts';
import { filterAsync } from '../../util/filter-async.ts';
import { formatNameList } from '../../util/text.ts';
import { type ClusterCreationContext, firstMaster, type LabStepContext } from '../build/context.ts';
import { labelNodesWithRole } from '../build/steps/control-plane.ts';
import { deployDns, lookUpFromPod } from '../build/steps/dns.ts';
import { deployWorkload, verifyWorkload } from '../build/steps/services.ts';
import { KUBE_DNS_IMAGE, LOGAPI_IMAGES } from '../images/index.ts';
import type { Layout } from './discover.ts';
import { type ImageArchives, loadImages } from './own-images.ts';
import {
  awaitOrExplain,
  awaitProgress,
  type Unready,
  unreadyError,
  unreadyNodes,
  unreadyPods,
} from './readiness.ts';

/** The pods that no measurement needs get less time, but more than the 30 s after which many readiness probes begin. */
const OTHER_PODS_PATIENCE_MS = 45_000;
const DNS_HINT =
  "let your commands install a DNS at that address, ask for holdfast's with supply: [dns], or set dns: none";

const isDns = ({ metadata }: V1Pod): boolean =>
  ['kube-dns', 'coredns'].includes(metadata?.labels?.['k8s-app'] ?? '');
const isOurs = ({ metadata }: V1Pod): boolean =>
  ['logapi', 'holdfast-client'].includes(metadata?.labels?.['app'] ?? '');

const isReady = (pod: V1Pod): boolean => unreadyPods([pod]).length === 0;

export interface Adopted extends Pick<DescribedTopology, 'dnsAddress' | 'dnsDomain'> {
  readonly hasAddedDns: boolean;
  readonly untested: readonly string[];
  /** The images that the cluster's pods use. */
  readonly images: readonly string[];
}

class Adoption {
  readonly #context: ClusterCreationContext;
  readonly #client: KubeClient;

  constructor(context: ClusterCreationContext, client: KubeClient) {
    this.#context = context;
    this.#client = client;
  }

  /** Waits for the nodes, and until the pods are good enough. The message also names the other pods that are not ready, because one of them is often the cause. */
  awaitReady(isEnough: (pods: readonly V1Pod[]) => boolean): Promise<readonly V1Pod[]> {
    return awaitOrExplain(this.#context, async () => {
      try {
        const [nodes, pods] = await Promise.all([listNodes(this.#client), this.#listPods()]);
        const ofNodes = unreadyNodes(nodes);
        if (ofNodes.length === 0 && isEnough(pods)) return { done: pods };
        const placed = pods.filter(({ spec }) => ofNodes.length === 0 || spec?.nodeName);
        const ofPods = [
          ...unreadyPods(placed.filter((pod) => !isOurs(pod))),
          ...unreadyPods(placed.filter(isOurs)),
        ];
        return { unready: [...ofPods.slice(0, 2), ...ofNodes, ...ofPods.slice(2)] };
      } catch (thrown) {
        const { name: host } = firstMaster(this.#context);
        return {
          unready: [
            {
              what: `the apiserver of ${host} fails: ${asError(thrown).message}`,
              host,
              logs: ['kube-apiserver-*'],
            },
          ],
        };
      }
    });
  }

  async startWorkload(): Promise<void> {
    await deployWorkload(this.#context);
    await this.awaitReady((pods) => pods.filter(isOurs).every(isReady));
    await verifyWorkload(this.#context).catch(async (thrown: unknown) => {
      this.#context.signal.throwIfAborted();
      const [worker] = hostsWithRole(this.#context.topology, 'node');
      const failure = {
        what: `holdfast's test pods are not reached: ${briefErrorReason(thrown)}`,
        host: worker?.name,
        logs: ['kube-proxy-*'],
      };
      throw await unreadyError(this.#context, [...unreadyPods(await this.#listPods()), failure]);
    });
  }

  /** Pods ask the address that kubelet gives them, whatever Services the cluster has. */
  async checkDns(archives: ImageArchives): Promise<Omit<Adopted, 'untested' | 'images'>> {
    const { lab, topology, signal } = this.#context;
    const workers = await filterAsync(
      hostsWithRole(topology, 'node').map(({ name }) => lab.host(name)),
      hasProbePod,
    );
    const resolver = workers[0] && (await readProbePodResolver(workers[0], signal));
    const found = resolver && { dnsAddress: resolver.address, dnsDomain: resolver.domain };
    const hasOwn = (await this.#listPods()).some(isDns);
    const hasAddedDns = !hasOwn && topology.supply?.includes('dns') === true;
    if (hasAddedDns) {
      await loadImages(this.#context, kubernetesNodeHosts(topology), [KUBE_DNS_IMAGE], archives);
      await deployDns({ ...this.#context, topology: { ...topology, ...found } });
    } else if (!hasOwn && !resolver)
      throw await unreadyError(this.#context, [{ what: 'it has no pod of DNS', hint: DNS_HINT }]);
    // A further pod of DNS may never find a node in a small lab.
    await this.awaitReady((pods) => !pods.some(isDns) || pods.filter(isDns).some(isReady));
    await awaitOrExplain(this.#context, async () => {
      const answers = workers.map(async (host): Promise<Unready[]> => {
        const failure = resolver && (await lookUpFromPod(host, resolver, signal));
        const what = `pods on ${host.name} get the name server ${resolver?.address}, which does not answer: ${failure}`;
        return failure === undefined
          ? []
          : [{ what, host: host.name, logs: ['kube-proxy-*', 'coredns-*'], hint: DNS_HINT }];
      });
      const unready = (await Promise.all(answers)).flat();
      return unready.length > 0 ? { unready } : { done: undefined };
    });
    return { ...found, hasAddedDns };
  }

  /** Returns the cluster's pods, once all are ready or no further one becomes so. */
  async settle(): Promise<readonly V1Pod[]> {
    let pods: readonly V1Pod[] = [];
    const attempt = async (): Promise<{ done: true } | { unready: readonly Unready[] }> => {
      pods = await this.#listPods();
      return unreadyPods(pods).length > 0 ? { unready: unreadyPods(pods) } : { done: true };
    };
    await awaitProgress(this.#context, attempt, OTHER_PODS_PATIENCE_MS);
    return pods;
  }

  #listPods(): Promise<readonly V1Pod[]> {
    return listObjectsAtPath<V1Pod>(this.#client, '/api/v1/pods');
  }
}

export async function loadTestImages(
  context: LabStepContext,
  { topology, runtime }: Layout,
  archives: ImageArchives,
): Promise<void> {
  // The provisioner of an application's volumes runs the same image on every node.
  const users = topology.application ? kubernetesNodeHosts(topology) : hostsWithRole(topology, 'node');
  if (runtime === 'containerd') await loadImages(context, users, Object.values(LOGAPI_IMAGES), archives);
}

/**
 * @param runtime the container runtime of the nodes
 * @throws UsageError if the nodes, the Services or the DNS of the cluster do not work
 */
export async function adoptCluster(
  context: ClusterCreationContext,
  runtime: string,
  archives: ImageArchives,
): Promise<Adopted> {
  const { lab, topology } = context;
  const master = firstMaster(context);
  const { client } = await connectToApiserver(master, await surveyHost(master), lab.observer);
  try {
    const adoption = new Adoption(context, client);
    const hasWorkers = hostsWithRole(topology, 'node').length > 0;
    const canLoad = runtime === 'containerd';
    await Promise.all([
      adoption.awaitReady(() => true),
      labelNodesWithRole(context, 'node'),
      topology.supply?.includes('dns') && labelNodesWithRole(context, 'master'),
    ]);
    if (hasWorkers && canLoad) await adoption.startWorkload();
    const dns = topology.dns === 'none' ? { hasAddedDns: false } : await adoption.checkDns(archives);
    const pods = await adoption.settle();
    const unready = unreadyPods(pods).flatMap(({ id }) => id ?? []);
    const why = hasWorkers ? `holdfast cannot load its test image into ${runtime}` : 'no node takes pods';
    const untested = [
      ...(hasWorkers && canLoad ? [] : [`Services and DNS from pods (${why})`]),
      ...(unready.length > 0 ? [`${formatNameList(unready)} (never ready)`] : []),
    ];
    return {
      ...dns,
      untested,
      images: pods.flatMap(({ spec }) => spec?.containers.flatMap(({ image }) => image ?? []) ?? []),
    };
  } finally {
    client.close();
  }
}
