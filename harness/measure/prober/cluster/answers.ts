// Are answers right? Creates, updates and deletes objects through the endpoint, and reads and watches them there and on each apiserver.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { ENDPOINT } from '../../../record/workloads.ts';
import {
  type AnswersConfig,
  type ClusterWatchConfig,
  LEDGER_LABEL,
  RECORDS_PER_CHANGE,
} from '../../probes/protocol.ts';
import type { Say } from '../series.ts';
import { H2Session } from '../transport/h2-session.ts';
import type { TlsMaterial } from '../transport/tls-material.ts';
import type { WatchedObject, WatchEvent } from '../watch-lines.ts';
import { type Acknowledged, type Breach, staleRead, STEPS, WatchAccount } from './answer-rules.ts';

interface Shared {
  readonly tls: TlsMaterial;
  readonly say: Say;
  readonly timeoutMs: number;
  readonly collection: string;
  /** Value of the label, and start of the names. The objects that failed writes leave are removed like records of the ledger. */
  readonly id: string;
}

type Server = ClusterWatchConfig['servers'][number];

/** Until the signal is aborted. Failed requests are outages, which the series measure. */
export async function compareAnswers(
  { servers, serverName, answers }: ClusterWatchConfig & { readonly answers: AnswersConfig },
  tls: TlsMaterial,
  say: Say,
  signal: AbortSignal,
): Promise<void> {
  const [url = '', collection = ''] = answers.url.split(/(?=\/api\/v1\/)/);
  const shared = {
    tls,
    say,
    collection,
    timeoutMs: answers.timeoutMs,
    id: `answers-${randomBytes(4).toString('hex')}`,
  };
  const writer = new Client({ host: ENDPOINT, url, serverName: answers.serverName }, shared);
  const clients = [
    writer,
    ...servers.filter((one) => one.url !== url).map((one) => new Client({ serverName, ...one }, shared)),
  ];
  let last: Acknowledged = { change: 0, revision: 0, highest: 0 };

  for (let change = 0; !signal.aborted; change += 1) {
    for (const { account } of clients) account?.expect(change);
    try {
      const revision = (await writer.write(change)) ?? last.revision + 1;
      last = { change, revision, highest: Math.max(revision, last.highest) };
      for (const client of clients) void client.read(last);
    } catch {
      for (const { account } of clients) account?.forgive(change);
    }
    await sleep(RECORDS_PER_CHANGE * answers.intervalMs, undefined, { signal }).catch(() => undefined);
    if (STEPS[change % STEPS.length] !== 'DELETED') continue;
    const counts = (key: 'reads' | 'changes'): Record<string, number> =>
      Object.fromEntries(clients.map((one) => [one.server.host, one.counts[key]]));
    say({ type: 'answers', reads: counts('reads'), changes: counts('changes') });
    for (const client of clients) client.counts = { reads: 0, changes: 0 };
  }
  for (const client of clients) client.close();
}

class Client {
  readonly server: Server;
  counts = { reads: 0, changes: 0 };
  /** undefined until a read has shown where a watch can begin. */
  account: WatchAccount | undefined;
  readonly #shared: Shared;
  #session: H2Session | undefined;
  #isWatching = false;

  constructor(server: Server, shared: Shared) {
    this.server = server;
    this.#shared = shared;
  }

  /** Never repeated. @returns the revision, except for a deletion */
  async write(change: number): Promise<number | undefined> {
    const { collection, id, timeoutMs } = this.#shared;
    const [name, step] = [this.#nameOf(change), STEPS[change % STEPS.length]];
    const session = this.#connected();
    if (step === 'DELETED') {
      await session.send('DELETE', `${collection}/${name}`, timeoutMs);
      return undefined;
    }
    const object = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, labels: { [LEDGER_LABEL]: id } },
      data: { step },
    };
    const [method, path] = step === 'ADDED' ? ['POST', collection] : ['PUT', `${collection}/${name}`];
    return revisionOf((await session.send(method, path, timeoutMs, object)) as WatchedObject);
  }

  async read(written: Acknowledged): Promise<void> {
    const { collection, timeoutMs } = this.#shared;
    const path = `${collection}?fieldSelector=metadata.name%3D${this.#nameOf(written.change)}`;
    try {
      const list = (await this.#connected().get(path, timeoutMs)) as WatchedObject & {
        readonly items?: readonly WatchedObject[] | null;
      };
      const [object] = list.items ?? [];
      this.#report(staleRead(written, revisionOf(list), object && revisionOf(object)));
      this.counts.reads += 1;
      this.account ??= new WatchAccount(revisionOf(list));
      this.#keepWatching();
      this.#report(this.account.afterRead(written.change));
    } catch {
      this.account?.afterRead(undefined);
    }
  }

  #keepWatching(): void {
    if (this.#isWatching || !this.account) return;
    const { collection, id } = this.#shared;
    const session = this.#connected();
    const query = `watch=1&labelSelector=${LEDGER_LABEL}%3D${id}&resourceVersion=${this.account.revision}`;
    this.#isWatching = true;
    session.watch(`${collection}?${query}`, (event) => this.#see(session, event));
  }

  close(): void {
    this.#session?.end('the comparison has ended');
  }

  #see(session: H2Session, { type, object }: WatchEvent): void {
    if (type === 'BOOKMARK') return;
    if (type === 'ERROR') {
      session.end(`HTTP status ${object.code ?? ''}`);
      return;
    }
    const change = STEPS.length * Number(object.metadata.name?.split('-').at(-1)) + STEPS.indexOf(type);
    this.counts.changes += 1;
    this.#report(this.account?.deliver(change, revisionOf(object)) ?? []);
  }

  #connected(): H2Session {
    if (this.#session) return this.#session;
    const { tls, timeoutMs } = this.#shared;
    const limits = { connectTimeoutMs: timeoutMs, pingIntervalMs: 2 * timeoutMs, pingTimeoutMs: timeoutMs };
    const session = new H2Session({ ...this.server, tls, ...limits });
    void session.ended.then((reason) => {
      this.#session = undefined;
      this.#isWatching = false;
      this.account?.afterRead(undefined);
      // The server does not have the revision, and has said so: clients then list again.
      if (/HTTP status (410|504)/.test(reason)) this.account = undefined;
    });
    return (this.#session = session);
  }

  #nameOf(change: number): string {
    return `${this.#shared.id}-${Math.floor(change / STEPS.length)}`;
  }

  #report(breaches: readonly Breach[]): void {
    for (const breach of breaches)
      this.#shared.say({ type: 'answer.wrong', from: this.server.host, ...breach });
  }
}

function revisionOf({ metadata }: WatchedObject): number {
  return Number(metadata.resourceVersion);
}
