// Creates and removes holdfast's namespaces, and cleans up the namespaces that a killed holdfast process left behind.
import { randomBytes } from 'node:crypto';
import type { V1ObjectMeta } from '@kubernetes/client-node';
import { HoldfastError } from '../util/errors.ts';
import { sleepFor, waitFor, withTimeout } from '../util/wait.ts';
import { callTypedApi, listAllPages, ignoreHttpStatus } from './calls.ts';
import type { KubeApi } from './client.ts';

const PURPOSE_LABEL = 'holdfast.purpose';
/** The labels of namespaces that belong to a single holdfast process. A command in docs/watch.md depends on this label. */
const PROCESS_NAMESPACE_LABELS = { [PURPOSE_LABEL]: 'watch' };
const ABANDONED_CLEANUP_TIMEOUT_MS = 30_000;
const DELETION_TIMEOUT_MS = 30_000;

export interface NamespaceSpec {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** The namespace for the objects that a run's probes read and write. If an administrator created it, it is not removed. */
export const RUN_NAMESPACE: NamespaceSpec = { name: 'holdfast', labels: { [PURPOSE_LABEL]: 'ledger' } };

/** Returns a namespace with a random name, so that several processes can run at the same time. */
export function newProcessNamespace(what: 'watch' | 'load'): NamespaceSpec {
  return { name: `holdfast-${what}-${randomBytes(4).toString('hex')}`, labels: PROCESS_NAMESPACE_LABELS };
}

interface NamespaceHeartbeatTiming {
  /** How often a process updates its namespace, to show other processes that it is still running. */
  readonly beatMs: number;
  /** If a namespace does not change for this long while the API is available, its process is assumed to be dead. */
  readonly silentMs: number;
}

const DEFAULT_HEARTBEAT_TIMING: NamespaceHeartbeatTiming = { beatMs: 3_000, silentMs: 12_000 };

export class ManagedNamespace {
  readonly name: string;
  readonly #api: KubeApi;
  readonly #labels: NamespaceSpec['labels'];
  readonly #pace: NamespaceHeartbeatTiming;
  readonly #ending = new AbortController();
  #uid: string | undefined;
  #heartbeatTimer: NodeJS.Timeout | undefined;
  #abandonedCleanup = Promise.resolve();

  constructor(api: KubeApi, { name, labels }: NamespaceSpec, pace = DEFAULT_HEARTBEAT_TIMING) {
    this.name = name;
    this.#api = api;
    this.#labels = labels;
    this.#pace = pace;
  }

  /** @throws ApiStatusError with status 409 if the namespace already exists */
  async create(): Promise<void> {
    const body = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: this.name, labels: this.#labels } };
    this.#uid = (await callTypedApi(this.#api, ({ core }) => core.createNamespace({ body }))).metadata?.uid;
    if (this.#labels !== PROCESS_NAMESPACE_LABELS) return;
    this.#heartbeatTimer = setInterval(() => void this.#sendHeartbeat(), this.#pace.beatMs);
    this.#abandonedCleanup = removeAbandonedNamespaces(this.#api, this.name, this.#pace, this.#ending.signal);
  }

  /** Returns the namespace's metadata, or undefined if the namespace does not exist. */
  async find(): Promise<V1ObjectMeta | undefined> {
    return (
      await callTypedApi(this.#api, ({ core }) => core.readNamespace({ name: this.name })).catch(
        ignoreHttpStatus(404),
      )
    )?.metadata;
  }

  /** @throws HoldfastError if the namespace, and with it all its objects, was deleted or replaced */
  async requireIntact(): Promise<void> {
    const found = await this.find();
    if (found?.uid === this.#uid && !found?.deletionTimestamp) return;
    throw new HoldfastError(`the namespace ${this.name} was deleted during the measurement`);
  }

  /**
   * Deletes the namespace. The call is idempotent and works from any process. Kubernetes deletes the content asynchronously.
   * @param goneWithinMs if given, how long to wait until the namespace is gone
   * @throws WaitTimeoutError
   */
  async remove(goneWithinMs?: number): Promise<void> {
    clearInterval(this.#heartbeatTimer);
    // The cleanup of abandoned namespaces gets time to finish, because after a short watch it may still be running.
    await withTimeout('other watches', ABANDONED_CLEANUP_TIMEOUT_MS, this.#abandonedCleanup).catch(
      () => undefined,
    );
    this.#ending.abort();
    const limit = { timeoutMs: goneWithinMs ?? DELETION_TIMEOUT_MS, intervalMs: 500 };
    await waitFor(`the deletion of the namespace ${this.name}`, limit, async () => {
      await deleteNamespace(this.#api, this.name);
      return goneWithinMs !== undefined && (await this.find())
        ? { missing: 'it still exists' }
        : { done: true };
    });
  }

  async #sendHeartbeat(): Promise<void> {
    const body = { metadata: { annotations: { 'holdfast.alive': new Date().toISOString() } } };
    await callTypedApi(this.#api, ({ core }) => core.patchNamespace({ name: this.name, body })).catch(
      () => undefined,
    );
  }
}

async function deleteNamespace(api: KubeApi, name: string): Promise<void> {
  // HTTP 409 means that the namespace is already being deleted.
  await callTypedApi(api, ({ core }) => core.deleteNamespace({ name })).catch(ignoreHttpStatus(404, 409));
}

async function listProcessNamespaces(api: KubeApi): Promise<readonly V1ObjectMeta[]> {
  const labelSelector = `${PURPOSE_LABEL}=${PROCESS_NAMESPACE_LABELS[PURPOSE_LABEL]}`;
  const found = await listAllPages(api, ({ core }, page) => core.listNamespace({ labelSelector, ...page }));
  return found.flatMap(({ metadata }) => metadata ?? []);
}

/**
 * Deletes all namespaces of load generators without checking their heartbeats, so it must not be called while a run uses the cluster.
 * @returns the names of the deleted namespaces
 */
export async function removeLoadNamespaces(api: KubeApi): Promise<readonly string[]> {
  // A user who may not list namespaces cannot start a load either.
  const found = (await listProcessNamespaces(api).catch(ignoreHttpStatus(403))) ?? [];
  const left = found.flatMap(({ name = '', deletionTimestamp }) =>
    name.startsWith('holdfast-load-') && !deletionTimestamp ? name : [],
  );
  for (const name of left) await deleteNamespace(api, name);
  return left;
}

/** Removes the namespaces of killed processes. Returns once every other namespace has been deleted or has shown a heartbeat. */
async function removeAbandonedNamespaces(
  api: KubeApi,
  own: string,
  { beatMs, silentMs }: NamespaceHeartbeatTiming,
  signal: AbortSignal,
): Promise<void> {
  const decided = new Set([own]);
  const unchanged = new Map<string, { readonly version: string; readonly sinceMs: number }>();
  while (!signal.aborted) {
    const others = (await listProcessNamespaces(api).catch(() => undefined))?.filter(
      ({ name = '' }) => !decided.has(name),
    );
    if (others?.length === 0) return;
    // The timers restart while the API is unavailable, because a running process cannot update its namespace then either.
    if (!others) unchanged.clear();
    for (const { name = '', resourceVersion: version = '' } of others ?? []) {
      const before = unchanged.get(name);
      if (!before) unchanged.set(name, { version, sinceMs: performance.now() });
      else if (before.version !== version) decided.add(name);
      else if (performance.now() - before.sinceMs >= silentMs) {
        decided.add(name);
        await deleteNamespace(api, name).catch(() => undefined);
      }
    }
    await sleepFor(beatMs, signal).catch(() => undefined);
  }
}
