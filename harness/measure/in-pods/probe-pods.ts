// Measures from inside a watched cluster: pods on some nodes request the API, the cluster DNS and a Service.
import type { V1Node, V1Pod } from '@kubernetes/client-node';
import { callTypedApi, listAllPages, listNodes, listPods, ignoreHttpStatus } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import type { RequiredPermission } from '../../kube/rights.ts';
import type { Description } from '../../domain/description.ts';
import { bracketIfIpv6 } from '../../domain/facts.ts';
import { ZONE_LABEL } from '../../domain/zones.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { EnvironmentError } from '../../util/errors.ts';
import { bundleProgram } from '../../util/processes/bundle.ts';
import { waitFor } from '../../util/wait.ts';
import { selectProbes } from '../probes/selection.ts';
import {
  probeDaemonSet,
  PROBE_PODS_NAME,
  PROBER_CONFIG_MAP,
  deadlineExtensionPatch,
  PROBE_POD_SERVICE,
  expiryJob,
} from './probe-pod-objects.ts';

const POD_PROBER_URL = new URL('../prober/pod.ts', import.meta.url);
const MAX_PROBE_NODES = 5;
const EXTEND_DEADLINE_INTERVAL_MS = 10 * 60_000;
/** The nodes may have to pull the image first. */
const START_TIMEOUT_MS = 120_000;
/** The waiting reasons of a container that will not start, even though the kubelet keeps retrying. */
export const PERMANENT_WAITING_REASONS: ReadonlySet<string | undefined> = new Set([
  ...['ImagePullBackOff', 'InvalidImageName', 'ErrImageNeverPull'],
  ...['CreateContainerConfigError', 'CreateContainerError', 'CrashLoopBackOff'],
]);

export const PROBE_POD_PERMISSIONS: readonly RequiredPermission[] = [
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
export function chooseProbeNodes(nodes: readonly V1Node[]): readonly string[] {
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
    .slice(0, MAX_PROBE_NODES)
    .map(({ name }) => name);
}

export class ProbePods {
  readonly definitions: readonly ProbeDefinition[];
  readonly #api: KubeApi;
  readonly #nodes: readonly string[];
  #prolongation: NodeJS.Timeout | undefined;

  /** @throws EnvironmentError if the cluster has no Ready Linux node for the probe pods */
  static async plan(api: KubeApi, topology: Description): Promise<ProbePods> {
    const [nodes, kubernetes] = await Promise.all([
      listNodes(api, 'kubernetes.io/os=linux'),
      callTypedApi(api, ({ core }) =>
        core.readNamespacedService({ namespace: 'default', name: 'kubernetes' }),
      ).catch(ignoreHttpStatus(404)),
    ]);
    const names = chooseProbeNodes(nodes);
    if (names.length === 0)
      throw new EnvironmentError('--from-nodes: no Linux node of this cluster is Ready');
    const spec = kubernetes?.spec;
    const address = `${bracketIfIpv6(spec?.clusterIP ?? '')}:${spec?.ports?.[0]?.port ?? 443}`;
    return new ProbePods(api, names, probeDefinitionsForNodes(names, topology, address));
  }

  private constructor(api: KubeApi, nodes: readonly string[], definitions: readonly ProbeDefinition[]) {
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
    const service = await callTypedApi(api, ({ core }) =>
      core.createNamespacedService({ namespace, body: PROBE_POD_SERVICE }),
    );
    const address = bracketIfIpv6(service.spec?.clusterIP ?? '');
    const probes = this.definitions.map((one) => ({
      ...one,
      url: one.url.replace(SERVICE_HOST_PLACEHOLDER, address),
    }));
    const data = {
      'pod.mjs': await bundleProgram(POD_PROBER_URL),
      'config.json': JSON.stringify({ probes, maxDurationMs: 0 }),
    };
    await callTypedApi(api, ({ core }) =>
      core.createNamespacedConfigMap({ namespace, body: { metadata: { name: PROBER_CONFIG_MAP }, data } }),
    );
    const owner = await callTypedApi(api, ({ batch }) =>
      batch.createNamespacedJob({ namespace, body: expiryJob() }),
    );
    const startMs = performance.now();
    const prolong = async (): Promise<void> => {
      const body = deadlineExtensionPatch((performance.now() - startMs) / 1_000);
      await callTypedApi(api, ({ batch }) =>
        batch.patchNamespacedJob({ namespace, name: PROBE_PODS_NAME, body }),
      ).catch(() => undefined);
    };
    this.#prolongation = setInterval(() => void prolong(), EXTEND_DEADLINE_INTERVAL_MS);
    const body = probeDaemonSet({ image, nodes: this.#nodes, ownerUid: owner.metadata?.uid ?? '' });
    await callTypedApi(api, ({ apps }) => apps.createNamespacedDaemonSet({ namespace, body }));
    return this.#waitUntilRunning(namespace, image);
  }

  /** Stops extending the pods' deadline. The pods are deleted later, together with their namespace. */
  stop(): void {
    clearInterval(this.#prolongation);
  }

  async #waitUntilRunning(namespace: string, image: string): Promise<readonly string[]> {
    let missing = this.#nodes.map((node) => `${node}: its state is unknown`);
    const checkPods = async (): Promise<{ done: true } | { missing: string }> => {
      const pods = await listProbePods(this.#api, namespace);
      // FailedCreate events show if a quota or a policy refuses the pods. The user may lack permission to list events.
      const refusals = await listAllPages(this.#api, ({ core }, page) =>
        core.listNamespacedEvent({ namespace, fieldSelector: 'reason=FailedCreate', ...page }),
      ).catch(() => []);
      const states = this.#nodes.map((node) => {
        const pod = pods.find(({ spec }) => spec?.nodeName === node);
        return { node, ...startStateOf(pod, refusals.at(-1)?.message) };
      });
      missing = states.flatMap(({ node, why }) => (why === undefined ? [] : [`${node}: ${why}`]));
      return states.every(({ isSettled }) => isSettled) ? { done: true } : { missing: missing.join('; ') };
    };
    const limit = { timeoutMs: START_TIMEOUT_MS, intervalMs: 500 };
    await waitFor('the probe pods', limit, checkPods).catch(() => undefined);
    if (missing.length < this.#nodes.length) return missing;
    throw new EnvironmentError(`no probe pod with the image ${image} runs: ${missing.join('; ')}`, {
      hint: 'choose an image with Node.js 18 or newer that the nodes can pull: --probe-image <image>',
    });
  }
}

export function listProbePods(api: KubeApi, namespace: string): Promise<readonly V1Pod[]> {
  return listPods(api, { namespace, labelSelector: `app=${PROBE_PODS_NAME}` });
}

/** A placeholder in probe URLs. It is replaced by the address of the Service once the Service exists. */
const SERVICE_HOST_PLACEHOLDER = 'probes.holdfast';

function probeDefinitionsForNodes(
  nodes: readonly string[],
  topology: Description,
  api: string,
): readonly ProbeDefinition[] {
  const hosts = nodes.map((name) => ({ name, address: '', roles: ['node' as const] }));
  const context = {
    topology: { ...topology, hosts },
    serviceAddress: SERVICE_HOST_PLACEHOLDER,
    dnsAddress: 'resolv.conf',
  };
  const only = ['service-from-<node>', 'dns-from-<node>'];
  return selectProbes(context, { only }).flatMap((one): ProbeDefinition[] => {
    if (one.capability !== 'service') return [one];
    const name = `kubernetes-from-${one.from ?? ''}`;
    return [{ ...one, name, kind: 'https', url: `https://${api}/readyz`, authenticated: true }, one];
  });
}

interface ProbePodStartState {
  /** Why the pod is not running; undefined if it is running. */
  readonly why?: string;
  /** True if further waiting is pointless: the pod is running, or it has a permanent error. */
  readonly isSettled: boolean;
}

function startStateOf(pod: V1Pod | undefined, refusal = 'no pod was created'): ProbePodStartState {
  if (!pod) return { why: refusal, isSettled: false };
  const state = pod.status?.containerStatuses?.[0]?.state;
  if (state?.running) return { isSettled: true };
  const reason = state?.waiting?.reason ?? state?.terminated?.reason ?? pod.status?.phase;
  const message = state?.waiting?.message ?? state?.terminated?.message;
  return {
    why: [reason, message].filter(Boolean).join(': '),
    isSettled: PERMANENT_WAITING_REASONS.has(reason),
  };
}
