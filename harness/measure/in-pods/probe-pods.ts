// Measures from inside a watched cluster: pods on some nodes request the API, the cluster DNS and a Service.
import type { V1Node, V1Pod } from '@kubernetes/client-node';
import { call, listAll, listNodes, listPods, unless } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import type { Right } from '../../kube/rights.ts';
import type { Description } from '../../domain/description.ts';
import { inUrl } from '../../domain/facts.ts';
import { ZONE_LABEL } from '../../domain/zones.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { EnvironmentError } from '../../util/errors.ts';
import { bundleProgram } from '../../util/processes/bundle.ts';
import { waitFor } from '../../util/wait.ts';
import { selectProbes } from '../probes/selection.ts';
import { daemonSet, NAME, PROGRAM, prolonged, SERVICE, timer } from './probe-pod-objects.ts';

const PROBER = new URL('../prober/pod.ts', import.meta.url);
const NODES_MAX = 5;
const PROLONGATION_MS = 10 * 60_000;
/** The nodes may have to pull the image first. */
const START_TIMEOUT_MS = 120_000;
/** The waiting reasons of a container that will not start, even though the kubelet keeps retrying. */
export const LASTING: ReadonlySet<string | undefined> = new Set([
  ...['ImagePullBackOff', 'InvalidImageName', 'ErrImageNeverPull'],
  ...['CreateContainerConfigError', 'CreateContainerError', 'CrashLoopBackOff'],
]);

export const POD_RIGHTS: readonly Right[] = [
  { verb: 'list', resource: 'nodes' },
  { verb: 'list', resource: 'pods' },
  { verb: 'get', resource: 'pods/log' },
  { verb: 'get', resource: 'services' },
  { verb: 'create', resource: 'services' },
  { verb: 'create', resource: 'configmaps' },
  { verb: 'create', resource: 'daemonsets', group: 'apps' },
  { verb: 'create', resource: 'jobs', group: 'batch' },
  { verb: 'patch', resource: 'jobs', group: 'batch' },
];

/**
 * Chooses the nodes for the probe pods. Workers come first, because most clients in pods run there. Every zone gets one pod before any zone
 * gets a second.
 */
export function chooseNodes(nodes: readonly V1Node[]): readonly string[] {
  const seen = new Map<string, number>();
  return nodes
    .filter(({ status }) =>
      status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True'),
    )
    .map(({ metadata }) => {
      const labels = metadata?.labels ?? {};
      const isWorker = !Object.keys(labels).some((label) =>
        /^node-role.*\/(control-plane|master)$/.test(label),
      );
      const group = `${isWorker ? 0 : 1} ${labels[ZONE_LABEL] ?? ''}`;
      const round = seen.get(group) ?? 0;
      seen.set(group, round + 1);
      return { name: metadata?.name ?? '', rank: (isWorker ? 0 : 1_000_000) + round };
    })
    .toSorted((one, other) => one.rank - other.rank)
    .slice(0, NODES_MAX)
    .map(({ name }) => name);
}

export class ProbePods {
  readonly definitions: readonly ProbeDefinition[];
  readonly #api: Api;
  readonly #nodes: readonly string[];
  #prolongation: NodeJS.Timeout | undefined;

  /** @throws EnvironmentError if the cluster has no Ready Linux node for the probe pods */
  static async plan(api: Api, topology: Description): Promise<ProbePods> {
    const [nodes, kubernetes] = await Promise.all([
      listNodes(api, 'kubernetes.io/os=linux'),
      call(api, ({ core }) => core.readNamespacedService({ namespace: 'default', name: 'kubernetes' })).catch(
        unless(404),
      ),
    ]);
    const names = chooseNodes(nodes);
    if (names.length === 0)
      throw new EnvironmentError('--from-nodes: no Linux node of this cluster is Ready');
    const spec = kubernetes?.spec;
    const address = `${inUrl(spec?.clusterIP ?? '')}:${spec?.ports?.[0]?.port ?? 443}`;
    return new ProbePods(api, names, seriesOn(names, topology, address));
  }

  private constructor(api: Api, nodes: readonly string[], definitions: readonly ProbeDefinition[]) {
    this.#api = api;
    this.#nodes = nodes;
    this.definitions = definitions;
  }

  /**
   * Creates the probe pods and waits for them to start.
   * @returns a reason for each node on which no pod runs
   * @throws EnvironmentError if no pod runs at all
   */
  async create(namespace: string, image: string): Promise<readonly string[]> {
    const api = this.#api;
    const service = await call(api, ({ core }) => core.createNamespacedService({ namespace, body: SERVICE }));
    const address = inUrl(service.spec?.clusterIP ?? '');
    const probes = this.definitions.map((one) => ({ ...one, url: one.url.replace(SERVICE_HOST, address) }));
    const data = {
      'pod.mjs': await bundleProgram(PROBER),
      'config.json': JSON.stringify({ probes, maxDurationMs: 0 }),
    };
    await call(api, ({ core }) =>
      core.createNamespacedConfigMap({ namespace, body: { metadata: { name: PROGRAM }, data } }),
    );
    const owner = await call(api, ({ batch }) => batch.createNamespacedJob({ namespace, body: timer() }));
    const startMs = performance.now();
    const prolong = async (): Promise<void> => {
      const body = prolonged((performance.now() - startMs) / 1_000);
      await call(api, ({ batch }) => batch.patchNamespacedJob({ namespace, name: NAME, body })).catch(
        () => undefined,
      );
    };
    this.#prolongation = setInterval(() => void prolong(), PROLONGATION_MS);
    const body = daemonSet({ image, nodes: this.#nodes, ownerUid: owner.metadata?.uid ?? '' });
    await call(api, ({ apps }) => apps.createNamespacedDaemonSet({ namespace, body }));
    return this.#running(namespace, image);
  }

  /** Stops extending the pods' deadline. The pods are deleted later, together with their namespace. */
  stop(): void {
    clearInterval(this.#prolongation);
  }

  async #running(namespace: string, image: string): Promise<readonly string[]> {
    let missing = this.#nodes.map((node) => `${node}: its state is unknown`);
    const look = async (): Promise<{ done: true } | { missing: string }> => {
      const pods = await probePodsIn(this.#api, namespace);
      // FailedCreate events show if a quota or a policy refuses the pods. The user may lack permission to list events.
      const refusals = await listAll(this.#api, ({ core }, page) =>
        core.listNamespacedEvent({ namespace, fieldSelector: 'reason=FailedCreate', ...page }),
      ).catch(() => []);
      const states = this.#nodes.map((node) => {
        const pod = pods.find(({ spec }) => spec?.nodeName === node);
        return { node, ...stateOf(pod, refusals.at(-1)?.message) };
      });
      missing = states.flatMap(({ node, why }) => (why === undefined ? [] : [`${node}: ${why}`]));
      return states.every(({ isSettled }) => isSettled) ? { done: true } : { missing: missing.join('; ') };
    };
    const limit = { timeoutMs: START_TIMEOUT_MS, intervalMs: 500 };
    await waitFor('the probe pods', limit, look).catch(() => undefined);
    if (missing.length < this.#nodes.length) return missing;
    throw new EnvironmentError(`no probe pod with the image ${image} runs: ${missing.join('; ')}`, {
      hint: 'choose an image with Node.js 18 or newer that the nodes can pull: --probe-image <image>',
    });
  }
}

export function probePodsIn(api: Api, namespace: string): Promise<readonly V1Pod[]> {
  return listPods(api, { namespace, labelSelector: `app=${NAME}` });
}

/** A placeholder in probe URLs. It is replaced by the address of the Service once the Service exists. */
const SERVICE_HOST = 'probes.holdfast';

function seriesOn(nodes: readonly string[], topology: Description, api: string): readonly ProbeDefinition[] {
  const hosts = nodes.map((name) => ({ name, address: '', roles: ['node' as const] }));
  const context = {
    topology: { ...topology, hosts },
    serviceAddress: SERVICE_HOST,
    dnsAddress: 'resolv.conf',
  };
  const only = ['service-from-<node>', 'dns-from-<node>'];
  return selectProbes(context, { only }).flatMap((one): ProbeDefinition[] => {
    if (one.capability !== 'service') return [one];
    const name = `kubernetes-from-${one.from ?? ''}`;
    return [{ ...one, name, kind: 'https', url: `https://${api}/readyz`, authenticated: true }, one];
  });
}

interface PodState {
  /** Why the pod is not running; undefined if it is running. */
  readonly why?: string;
  /** True if further waiting is pointless: the pod is running, or it has a permanent error. */
  readonly isSettled: boolean;
}

function stateOf(pod: V1Pod | undefined, refusal = 'no pod was created'): PodState {
  if (!pod) return { why: refusal, isSettled: false };
  const state = pod.status?.containerStatuses?.[0]?.state;
  if (state?.running) return { isSettled: true };
  const reason = state?.waiting?.reason ?? state?.terminated?.reason ?? pod.status?.phase;
  const message = state?.waiting?.message ?? state?.terminated?.message;
  return { why: [reason, message].filter(Boolean).join(': '), isSettled: LASTING.has(reason) };
}
