// A client that keeps a cache of ConfigMaps from before a drill until its end, by the rules of client-go's reflector: it resumes its watch
// at the last revision that it saw, and lists again only if the server says that this revision has expired.
import type { KubeApi } from '../../kube/client.ts';
import { requestJson } from '../../kube/calls.ts';
import { sleepFor } from '../../util/wait.ts';

const RETRY_PAUSE_MS = 500;

interface Named {
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
}

interface WatchEvent {
  readonly type: string;
  readonly object: Named & { readonly code?: number };
}

export class CacheWatcher {
  readonly #api: KubeApi;
  readonly #path: string;
  readonly #stopped = new AbortController();
  #revision: string | undefined;
  #names = new Set<string>();

  constructor(api: KubeApi, path: string) {
    this.#api = api;
    this.#path = path;
  }

  /** The names of the objects that this client believes to exist. */
  get names(): ReadonlySet<string> {
    return this.#names;
  }

  /** Resolves after the first list. */
  async start(): Promise<void> {
    await this.#list();
    void this.#follow();
  }

  stop(): void {
    this.#stopped.abort();
  }

  async #list(): Promise<void> {
    const { metadata, items } = await requestJson<Named & { readonly items: readonly Named[] }>(
      this.#api,
      'GET',
      this.#path,
    );
    this.#names = new Set(items.map((item) => item.metadata.name));
    this.#revision = metadata.resourceVersion;
  }

  async #follow(): Promise<void> {
    while (!this.#stopped.signal.aborted) {
      const next = this.#revision === undefined ? this.#list() : this.#watch(this.#revision);
      await next.catch(() => sleepFor(RETRY_PAUSE_MS));
    }
  }

  /** Each request watches for one second, so that it ends within the timeout of the client. */
  async #watch(revision: string): Promise<void> {
    const { status, body } = await this.#api.request(
      'GET',
      `${this.#path}?watch=1&timeoutSeconds=1&resourceVersion=${revision}`,
    );
    if (status === 410) this.#revision = undefined;
    if (status !== 200) return sleepFor(RETRY_PAUSE_MS);
    for (const line of body.split('\n').filter(Boolean)) {
      const { type, object } = JSON.parse(line) as WatchEvent;
      if (type === 'ERROR') {
        if (object.code === 410) this.#revision = undefined;
        return sleepFor(RETRY_PAUSE_MS);
      }
      if (type === 'DELETED') this.#names.delete(object.metadata.name);
      else this.#names.add(object.metadata.name);
      this.#revision = object.metadata.resourceVersion;
    }
  }
}
