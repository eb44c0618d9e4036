// The namespace in which a watch, or the clients of --load, keep what they need on a cluster. It is removed at the end. If holdfast is
// killed, the next one with such a namespace removes it, and `holdfast heal` that of --load.
import { randomBytes } from 'node:crypto';
import type { V1Namespace } from '@kubernetes/client-node';
import { type KubeClient, listObjects } from '../cluster/kube-client.ts';
import { type ApiCall, request } from '../probes/workload/ledger.ts';
import { asError, EnvironmentError, HoldfastError } from '../util/errors.ts';
import { letTimePass, waitFor, withTimeout } from '../util/wait.ts';

export type Api = Pick<KubeClient, 'request'>;

export const NAMESPACES = '/api/v1/namespaces';
/** docs/watch.md has a command with this label. */
const LABELS = { 'holdfast.purpose': 'watch' };
export const OWN_NAMESPACES = `${NAMESPACES}?labelSelector=holdfast.purpose%3Dwatch`;
const ACCESS_REVIEWS = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';

export function isOfLoad(name: string): boolean {
  return name.startsWith('holdfast-load-');
}

interface Pace {
  /** A watch changes its namespace this often, so that others see that it is running. */
  readonly beatMs: number;
  /** If a namespace does not change for this long although the API answers, its watch was killed. */
  readonly silentMs: number;
}
const PACE: Pace = { beatMs: 3_000, silentMs: 12_000 };
const TIDYING_TIMEOUT_MS = 30_000;
const REMOVAL_TIMEOUT_MS = 30_000;

/** As in a role. */
export interface Right {
  readonly verb: string;
  /** With its subresource, such as pods/log. */
  readonly resource: string;
  readonly group?: string;
}

const RIGHTS: readonly Right[] = ['create', 'get', 'list', 'patch', 'delete'].map((verb) => {
  return { verb, resource: 'namespaces' };
});

export class OwnNamespace {
  readonly name: string;
  readonly path: string;
  readonly #api: Api;
  readonly #ask: ApiCall;
  readonly #pace: Pace;
  readonly #ending = new AbortController();
  #mayExist = false;
  #uid: string | undefined;
  #beat: NodeJS.Timeout | undefined;
  #tidying = Promise.resolve();
  #removal: Promise<string | undefined> | undefined;

  constructor(api: Api, pace = PACE, purpose: 'watch' | 'load' = 'watch') {
    this.name = `holdfast-${purpose}-${randomBytes(4).toString('hex')}`;
    this.path = `${NAMESPACES}/${this.name}`;
    this.#api = api;
    this.#ask = (...asked) => api.request(...asked);
    this.#pace = pace;
  }

  /**
   * Creates nothing.
   * @param what needs these rights in the namespace, and those to have one
   * @param otherwise what to do without them
   * @throws EnvironmentError with the rights that the user does not have
   */
  async requireRights(
    what: string,
    rights: readonly Right[],
    otherwise = `leave out ${what}`,
  ): Promise<void> {
    const all = [...RIGHTS, ...rights];
    const answers = await Promise.all(all.map((right) => this.#isAllowed(right)));
    const missing = all.filter((_, index) => answers[index] !== true);
    if (missing.length === 0) return;
    const names = missing.map(({ verb, resource }) => `${verb} ${resource}`).join(', ');
    throw new EnvironmentError(`${what} needs rights that you do not have on this cluster: ${names}`, {
      hint: `use a context with these rights, or ${otherwise}`,
    });
  }

  async #isAllowed({ verb, resource: path, group = '' }: Right): Promise<boolean> {
    const [resource, subresource] = path.split('/');
    // The right has to exist for all namespaces, because this one does not exist yet.
    const resourceAttributes = { verb, resource, subresource, group };
    const { body } = await request(this.#ask, [200, 201], 'POST', ACCESS_REVIEWS, {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SelfSubjectAccessReview',
      spec: { resourceAttributes },
    });
    return (JSON.parse(body) as { status?: { allowed?: boolean } }).status?.allowed === true;
  }

  /** @throws HoldfastError */
  async create(): Promise<void> {
    const metadata = { name: this.name, labels: LABELS };
    this.#mayExist = true;
    const { status, body } = await this.#api.request('POST', NAMESPACES, {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata,
    });
    if (status !== 201) {
      this.#mayExist = false;
      throw new HoldfastError(
        `cannot create the namespace ${this.name}: HTTP ${status} ${body.slice(0, 300)}`,
      );
    }
    this.#uid = (JSON.parse(body) as V1Namespace).metadata?.uid;
    this.#beat = setInterval(() => void this.#showLife(), this.#pace.beatMs);
    this.#tidying = removeAbandoned(this.#api, this.name, this.#pace, this.#ending.signal);
  }

  async #showLife(): Promise<void> {
    const annotations = { 'holdfast.alive': new Date().toISOString() };
    await this.#api.request('PATCH', this.path, { metadata: { annotations } }).catch(() => undefined);
  }

  /** @throws HoldfastError if someone has deleted it, and with it everything in it */
  async requireIntact(): Promise<void> {
    const { status, body } = await request(this.#ask, [200, 404], 'GET', this.path);
    const { metadata } = status === 200 ? (JSON.parse(body) as V1Namespace) : {};
    if (metadata?.uid === this.#uid && !metadata?.deletionTimestamp) return;
    throw new HoldfastError(`the namespace ${this.name} was deleted during the measurement`);
  }

  /** Idempotent. @returns why the namespace is left, if it is */
  remove(): Promise<string | undefined> {
    return (this.#removal ??= this.#remove());
  }

  async #remove(): Promise<string | undefined> {
    clearInterval(this.#beat);
    // A short watch may not know yet which other namespaces are abandoned.
    await withTimeout('other watches', TIDYING_TIMEOUT_MS, this.#tidying).catch(() => undefined);
    this.#ending.abort();
    if (!this.#mayExist) return undefined;
    return deleteNamespace(this.#api, this.name).then(
      () => undefined,
      (thrown: unknown) => asError(thrown).message,
    );
  }
}

/** Idempotent. Kubernetes deletes the content afterwards. @throws WaitTimeoutError */
export async function deleteNamespace(api: Api, name: string): Promise<void> {
  await waitFor(`the deletion of ${name}`, { timeoutMs: REMOVAL_TIMEOUT_MS, intervalMs: 1_000 }, async () => {
    // 409: it is being deleted.
    await request(api.request.bind(api), [200, 202, 404, 409], 'DELETE', `${NAMESPACES}/${name}`);
    return { done: true };
  });
}

/** Removes the namespaces of watches that were killed. Ends when no other is left, or all others are in use. */
async function removeAbandoned(
  api: Api,
  own: string,
  { beatMs, silentMs }: Pace,
  signal: AbortSignal,
): Promise<void> {
  const settled = new Set([own]);
  let unchanged = new Map<string, { readonly version: string; readonly sinceMs: number }>();
  while (!signal.aborted) {
    const found = await listObjects<V1Namespace>(api, OWN_NAMESPACES).catch(() => undefined);
    // While the API does not answer, a running watch cannot change its namespace either.
    if (!found) unchanged = new Map();
    const others = (found ?? []).filter(({ metadata }) => !settled.has(metadata?.name ?? ''));
    if (found && others.length === 0) return;
    for (const { metadata: { name = '', resourceVersion: version = '' } = {} } of others) {
      const before = unchanged.get(name);
      if (!before) unchanged.set(name, { version, sinceMs: performance.now() });
      else if (before.version !== version) settled.add(name);
      else if (performance.now() - before.sinceMs >= silentMs) {
        settled.add(name);
        await api.request('DELETE', `${NAMESPACES}/${name}`).catch(() => undefined);
      }
    }
    await letTimePass(beatMs, signal).catch(() => undefined);
  }
}
