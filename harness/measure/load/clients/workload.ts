// The requests of the load clients, in the proportions of a working cluster: most renew leases, a third change objects, and a few list
// objects.
import { setTimeout as pause } from 'node:timers/promises';
import { type KubeApiResponse, KubeClient } from '../../../kube/client.ts';
import type { LoadClientConfig } from '../levels.ts';

type LoadRequestKind = 'renew' | 'create' | 'change' | 'list';

/** The sequence of requests that the clients repeat. Lease renewals dominate, because each kubelet renews its lease every 10 s. */
const REQUEST_SEQUENCE: readonly LoadRequestKind[] = [
  ...['renew', 'renew', 'create', 'renew', 'renew', 'change', 'renew', 'renew', 'create', 'renew'],
  ...['renew', 'renew', 'create', 'renew', 'renew', 'change', 'renew', 'renew', 'create', 'list'],
] as readonly LoadRequestKind[];
const KUBELETS_PER_REQUEST_PER_S = 6;
/** The 2 KiB payload of each ConfigMap and Secret. */
const OBJECT_PAYLOAD = 'x'.repeat(2_048);
const REQUEST_TIMEOUT_MS = 5_000;
const MAX_CONNECTIONS = 50;
const RETRY_INTERVAL_MS = 1_000;
/** How many objects are created in parallel at the start. etcd commits writes that arrive together in one disk write. */
const PARALLEL_CREATES = 50;

export class ApiLoadGenerator {
  readonly #requests: KubeClient;
  /** Watches have their own client, so that they do not use up the connections of other requests. */
  readonly #watches: KubeClient;
  readonly #config: LoadClientConfig;
  readonly #maps: string;
  readonly #leases: string;
  readonly #secrets: string;
  readonly #kubelets = new Set<number>();
  /** The numbers of the existing ConfigMaps, oldest first. */
  readonly #numbers: number[] = [];
  #turn = 0;
  #created = 0;
  /** How many Secrets have been created. */
  #stored = 0;
  /** How many requests to create a ConfigMap are in flight. */
  #creating = 0;

  constructor(config: LoadClientConfig) {
    const client = { ...config.client, headers: { 'user-agent': 'holdfast-load', ...config.client.headers } };
    const connection = { ...config, client, dropsBodies: true } as const;
    this.#requests = new KubeClient({
      ...connection,
      sockets: MAX_CONNECTIONS,
      timeoutMs: REQUEST_TIMEOUT_MS,
    });
    this.#watches = new KubeClient({ ...connection, timeoutMs: config.maxDurationMs });
    this.#config = config;
    this.#maps = `/api/v1/namespaces/${config.namespace}/configmaps`;
    this.#secrets = `/api/v1/namespaces/${config.namespace}/secrets`;
    this.#leases = `/apis/coordination.k8s.io/v1/namespaces/${config.namespace}/leases`;
  }

  get objects(): number {
    return this.#numbers.length + this.#stored;
  }

  /** Creates the objects, as fast as the API allows. */
  async fill(): Promise<void> {
    let next = 0;
    const store = async (): Promise<void> => {
      while (next < this.#config.stored) {
        next += 1;
        const name = `stored-${next}`;
        while (!(await this.#store(name))) await pause(RETRY_INTERVAL_MS);
        this.#stored += 1;
      }
    };
    const createOthers = async (): Promise<void> => {
      while (this.#isFilling) if (!(await this.#create())) await pause(RETRY_INTERVAL_MS);
    };
    await Promise.all(Array.from({ length: PARALLEL_CREATES }, store));
    await Promise.all(Array.from({ length: PARALLEL_CREATES }, createOthers));
  }

  get #isFilling(): boolean {
    return this.#numbers.length + this.#creating < this.#config.objects;
  }

  async #store(name: string): Promise<boolean> {
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name },
      stringData: { content: OBJECT_PAYLOAD },
    };
    return requestSucceeded(this.#requests.requestOnce('POST', this.#secrets, secret), 409);
  }

  /** Keeps the watches open, as informers do. */
  watch(): void {
    const keepOpen = async (): Promise<void> => {
      for (;;) {
        await this.#watches
          .requestOnce('GET', `${this.#maps}?watch=1&allowWatchBookmarks=true`)
          .catch(() => undefined);
        await pause(RETRY_INTERVAL_MS);
      }
    };
    for (let watch = 0; watch < this.#config.watches; watch += 1) void keepOpen();
  }

  /**
   * Sends the next request.
   * @returns whether the request succeeded
   */
  async next(): Promise<boolean> {
    this.#turn += 1;
    const work = REQUEST_SEQUENCE[this.#turn % REQUEST_SEQUENCE.length];
    if (work === 'renew') return this.#renew();
    if (work === 'create') return this.#isFilling ? this.#create() : this.#replace();
    const [oldest] = this.#numbers;
    if (work === 'change' && oldest !== undefined) {
      const changed = { data: { changed: String(this.#turn) } };
      return requestSucceeded(
        this.#requests.requestOnce('PATCH', `${this.#maps}/${configMapName(oldest)}`, changed),
        404,
      );
    }
    // resourceVersion=0 reads from the apiserver's cache, as informers do.
    return requestSucceeded(this.#requests.requestOnce('GET', `${this.#maps}?resourceVersion=0`));
  }

  async #renew(): Promise<boolean> {
    const number = this.#turn % Math.ceil(KUBELETS_PER_REQUEST_PER_S * this.#config.perS);
    const name = `kubelet-${number}`;
    const renewTime = new Date().toISOString().replace('Z', '000Z');
    const spec = { holderIdentity: name, leaseDurationSeconds: 40, renewTime };
    if (this.#kubelets.has(number))
      return requestSucceeded(this.#requests.requestOnce('PATCH', `${this.#leases}/${name}`, { spec }));
    const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name }, spec };
    const hasLease = await requestSucceeded(this.#requests.requestOnce('POST', this.#leases, lease), 409);
    if (hasLease) this.#kubelets.add(number);
    return hasLease;
  }

  async #create(): Promise<boolean> {
    this.#created += 1;
    const number = this.#created;
    const map = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: configMapName(number) },
      data: { content: OBJECT_PAYLOAD },
    };
    this.#creating += 1;
    const isCreated = await requestSucceeded(this.#requests.requestOnce('POST', this.#maps, map));
    this.#creating -= 1;
    if (isCreated) this.#numbers.push(number);
    return isCreated;
  }

  /** Deletes the oldest ConfigMap. The next "create" turn finds one too few, and creates a new ConfigMap. */
  async #replace(): Promise<boolean> {
    const oldest = this.#numbers.shift();
    if (oldest === undefined) return this.#create();
    return requestSucceeded(
      this.#requests.requestOnce('DELETE', `${this.#maps}/${configMapName(oldest)}`),
      404,
    );
  }
}

function configMapName(number: number): string {
  return `object-${number}`;
}

async function requestSucceeded(
  answer: Promise<KubeApiResponse>,
  ...acceptedStatuses: readonly number[]
): Promise<boolean> {
  const { status } = await answer.catch(() => ({ status: 0 }));
  return (status >= 200 && status < 300) || acceptedStatuses.includes(status);
}
