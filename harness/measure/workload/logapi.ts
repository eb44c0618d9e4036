// Operates the logapi workload with the same API calls as kubectl: scale, update, and delete pods. No method waits for the result; the
// scenario does that.
import type { V1Deployment, V1PodSpec } from '@kubernetes/client-node';
import { callTypedApi, listPods, requestJson, ignoreHttpStatus } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import type { ReleaseFacts } from '../../domain/release-facts.ts';

const namespace = 'default';
const UNREACHABLE_TAINT_KEY = 'node.kubernetes.io/unreachable';
/** These values must match fixtures/manifests/logapi.yaml. */
export const LOGAPI_INITIAL_SPEC = { replicas: 6, version: 'v1' } as const;
/** How often an update is attempted if it conflicts with another change (HTTP 409). */
const MAX_UPDATE_ATTEMPTS = 5;

export interface LogapiState {
  readonly wanted: number;
  readonly available: number;
  /** The number of pods that run the current version. */
  readonly updated: number;
  /** The number of pods of any version, except pods that are being deleted. */
  readonly total: number;
  /** The image tag: v1 or v2. */
  readonly version: string;
  /** Whether the controller has processed the latest change; until then the other numbers are outdated. */
  readonly observed: boolean;
}

export interface LogapiPod {
  readonly name: string;
  readonly node: string | undefined;
  readonly version: string;
  readonly ready: boolean;
  readonly deleting: boolean;
  readonly restarts: number;
  /** How long Kubernetes waits before it evicts the pod from an unreachable node. */
  readonly staysMs: number;
}

export class Logapi {
  readonly #api: KubeApi;
  readonly #podsStayMs: number;
  readonly #deploymentPath: string;

  constructor(api: KubeApi, { workloads, podsStayMs }: Pick<ReleaseFacts, 'workloads' | 'podsStayMs'>) {
    this.#api = api;
    this.#podsStayMs = podsStayMs;
    this.#deploymentPath = `${workloads}/namespaces/${namespace}/deployments/logapi`;
  }

  async state(): Promise<LogapiState> {
    const { metadata, spec, status } = await this.#deployment();
    return {
      wanted: spec?.replicas ?? 0,
      available: status?.availableReplicas ?? 0,
      updated: status?.updatedReplicas ?? 0,
      total: status?.replicas ?? 0,
      version: imageTagOf(spec?.template.spec),
      observed: (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 0),
    };
  }

  /** All pods including those being deleted, sorted by name. */
  async pods(): Promise<readonly LogapiPod[]> {
    const items = await listPods(this.#api, { namespace, labelSelector: 'app=logapi' });
    return items
      .map(({ metadata, spec, status }) => ({
        name: metadata?.name ?? '',
        node: spec?.nodeName,
        version: imageTagOf(spec),
        ready: status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') ?? false,
        deleting: metadata?.deletionTimestamp !== undefined,
        restarts: status?.containerStatuses?.[0]?.restartCount ?? 0,
        staysMs: this.#staysMs(spec),
      }))
      .toSorted((one, other) => one.name.localeCompare(other.name));
  }

  async scaleTo(replicas: number): Promise<void> {
    await this.#change({ replicas });
  }

  /** Starts a rolling update. */
  async rollTo(version: string): Promise<void> {
    await this.#change({ version });
  }

  async deletePod(name: string): Promise<void> {
    await callTypedApi(this.#api, ({ core }) => core.deleteNamespacedPod({ namespace, name }));
  }

  /** Restores the initial replicas and version. Returns whether a change was necessary. */
  async restore(): Promise<boolean> {
    const { wanted, version } = await this.state();
    if (wanted === LOGAPI_INITIAL_SPEC.replicas && version === LOGAPI_INITIAL_SPEC.version) return false;
    await this.#change(LOGAPI_INITIAL_SPEC);
    return true;
  }

  async #change(to: { readonly replicas?: number; readonly version?: string }): Promise<void> {
    for (let attempt = 1; ; attempt += 1) {
      const deployment = await this.#deployment();
      const { spec } = deployment;
      if (spec && to.replicas !== undefined) spec.replicas = to.replicas;
      for (const container of spec?.template.spec?.containers ?? []) {
        if (to.version === undefined) continue;
        container.image = container.image?.replace(/:[^:/]+$/, `:${to.version}`) ?? '';
      }
      const change = requestJson<V1Deployment>(this.#api, 'PUT', this.#deploymentPath, deployment);
      if (await (attempt < MAX_UPDATE_ATTEMPTS ? change.catch(ignoreHttpStatus(409)) : change)) return;
    }
  }

  #deployment(): Promise<V1Deployment> {
    return requestJson(this.#api, 'GET', this.#deploymentPath);
  }

  #staysMs(spec: V1PodSpec | undefined): number {
    const seconds = spec?.tolerations?.find(({ key }) => key === UNREACHABLE_TAINT_KEY)?.tolerationSeconds;
    return seconds === undefined ? this.#podsStayMs : 1000 * seconds;
  }
}

/** Returns undefined if exactly this many pods of this version are available. Otherwise it describes the current state. */
export function describeIncompleteRollout(
  state: LogapiState,
  { replicas, version }: { readonly replicas: number; readonly version: string },
): string | undefined {
  const { wanted, available, updated, total, observed } = state;
  const isThere =
    observed &&
    state.version === version &&
    [wanted, available, updated, total].every((number) => number === replicas);
  return isThere ? undefined : describeLogapiState(state);
}

export function describeLogapiState({
  wanted,
  available,
  updated,
  total,
  version,
  observed,
}: LogapiState): string {
  const seen = observed ? '' : ', not yet processed by the controller';
  return `${available} of ${wanted} replicas available, ${updated} of ${total} pods run ${version}${seen}`;
}

function imageTagOf(spec: V1PodSpec | undefined): string {
  return /:([^:/]+)$/.exec(spec?.containers[0]?.image ?? '')?.[1] ?? 'unknown';
}
