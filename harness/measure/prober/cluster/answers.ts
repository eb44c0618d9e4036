// Checks that the API's answers are consistent. One client creates, updates and deletes objects through the endpoint. The objects are read
// and watched both through the endpoint and on each apiserver.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { API_ENDPOINT_NAME } from '../../../record/workloads.ts';
import {
  type ConsistencyCheckConfig,
  type ClusterWatchConfig,
  LEDGER_ID_LABEL,
  RECORDS_PER_CONSISTENCY_CHECK,
} from '../../probes/protocol.ts';
import type { EmitProberEvent } from '../series.ts';
import { H2Session } from '../transport/h2-session.ts';
import type { TlsMaterial } from '../transport/tls-material.ts';
import type { WatchedObject, WatchEvent } from '../watch-lines.ts';
import {
  type AcknowledgedChange,
  type ConsistencyBreach,
  detectStaleRead,
  OBJECT_LIFECYCLE_EVENTS,
  WatchDeliveryTracker,
} from './answer-rules.ts';

interface AnswerCheckContext {
  readonly tls: TlsMaterial;
  readonly say: EmitProberEvent;
  readonly timeoutMs: number;
  readonly collection: string;
  /** The label value and name prefix of the test objects. Objects that failed writes leave behind are cleaned up like ledger records. */
  readonly id: string;
}

type CheckedApiserver = ClusterWatchConfig['servers'][number];

/** Runs until the signal is aborted. Failed requests are not reported here, because the probes measure outages. */
export async function checkAnswerConsistency(
  { servers, serverName, answers }: ClusterWatchConfig & { readonly answers: ConsistencyCheckConfig },
  tls: TlsMaterial,
  emit: EmitProberEvent,
  signal: AbortSignal,
): Promise<void> {
  const [url = '', collection = ''] = answers.url.split(/(?=\/api\/v1\/)/);
  const shared = {
    tls,
    say: emit,
    collection,
    timeoutMs: answers.timeoutMs,
    id: `answers-${randomBytes(4).toString('hex')}`,
  };
  const writer = new AnswerCheckClient(
    { host: API_ENDPOINT_NAME, url, serverName: answers.serverName },
    shared,
  );
  const clients = [
    writer,
    ...servers
      .filter((one) => one.url !== url)
      .map((one) => new AnswerCheckClient({ serverName, ...one }, shared)),
  ];
  let last: AcknowledgedChange = { change: 0, revision: 0, highest: 0 };

  for (let change = 0; !signal.aborted; change += 1) {
    for (const { account } of clients) account?.expect(change);
    try {
      const revision = (await writer.write(change)) ?? last.revision + 1;
      last = { change, revision, highest: Math.max(revision, last.highest) };
      for (const client of clients) void client.read(last);
    } catch {
      for (const { account } of clients) account?.stopExpecting(change);
    }
    await sleep(RECORDS_PER_CONSISTENCY_CHECK * answers.intervalMs, undefined, { signal }).catch(
      () => undefined,
    );
    if (OBJECT_LIFECYCLE_EVENTS[change % OBJECT_LIFECYCLE_EVENTS.length] !== 'DELETED') continue;
    const counts = (key: 'reads' | 'changes'): Record<string, number> =>
      Object.fromEntries(clients.map((one) => [one.server.host, one.counts[key]]));
    emit({ type: 'answers', reads: counts('reads'), changes: counts('changes') });
    for (const client of clients) client.counts = { reads: 0, changes: 0 };
  }
  for (const client of clients) client.close();
}

class AnswerCheckClient {
  readonly server: CheckedApiserver;
  counts = { reads: 0, changes: 0 };
  /** The state of the watch. It is undefined until a read has returned a revision from which the watch can start. */
  account: WatchDeliveryTracker | undefined;
  readonly #shared: AnswerCheckContext;
  #session: H2Session | undefined;
  #isWatching = false;

  constructor(server: CheckedApiserver, shared: AnswerCheckContext) {
    this.server = server;
    this.#shared = shared;
  }

  /**
   * Makes one change, and never retries it.
   * @returns the new revision, or undefined for a deletion
   */
  async write(change: number): Promise<number | undefined> {
    const { collection, id, timeoutMs } = this.#shared;
    const [name, step] = [
      this.#nameOf(change),
      OBJECT_LIFECYCLE_EVENTS[change % OBJECT_LIFECYCLE_EVENTS.length],
    ];
    const session = this.#ensureSession();
    if (step === 'DELETED') {
      await session.send('DELETE', `${collection}/${name}`, timeoutMs);
      return undefined;
    }
    const object = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, labels: { [LEDGER_ID_LABEL]: id } },
      data: { step },
    };
    const [method, path] = step === 'ADDED' ? ['POST', collection] : ['PUT', `${collection}/${name}`];
    return revisionOf((await session.send(method, path, timeoutMs, object)) as WatchedObject);
  }

  async read(written: AcknowledgedChange): Promise<void> {
    const { collection, timeoutMs } = this.#shared;
    const path = `${collection}?fieldSelector=metadata.name%3D${this.#nameOf(written.change)}`;
    try {
      const list = (await this.#ensureSession().get(path, timeoutMs)) as WatchedObject & {
        readonly items?: readonly WatchedObject[] | null;
      };
      const [object] = list.items ?? [];
      this.#report(detectStaleRead(written, revisionOf(list), object && revisionOf(object)));
      this.counts.reads += 1;
      this.account ??= new WatchDeliveryTracker(revisionOf(list));
      this.#keepWatching();
      this.#report(this.account.afterRead(written.change));
    } catch {
      this.account?.afterRead(undefined);
    }
  }

  #keepWatching(): void {
    if (this.#isWatching || !this.account) return;
    const { collection, id } = this.#shared;
    const session = this.#ensureSession();
    const query = `watch=1&labelSelector=${LEDGER_ID_LABEL}%3D${id}&resourceVersion=${this.account.revision}`;
    this.#isWatching = true;
    session.watch(`${collection}?${query}`, (event) => this.#handleWatchEvent(session, event));
  }

  close(): void {
    this.#session?.end('the comparison has ended');
  }

  #handleWatchEvent(session: H2Session, { type, object }: WatchEvent): void {
    if (type === 'BOOKMARK') return;
    if (type === 'ERROR') {
      session.end(`HTTP status ${object.code ?? ''}`, object.code);
      return;
    }
    const change =
      OBJECT_LIFECYCLE_EVENTS.length * Number(object.metadata.name?.split('-').at(-1)) +
      OBJECT_LIFECYCLE_EVENTS.indexOf(type);
    this.counts.changes += 1;
    this.#report(this.account?.deliver(change, revisionOf(object)) ?? []);
  }

  #ensureSession(): H2Session {
    if (this.#session) return this.#session;
    const { tls, timeoutMs } = this.#shared;
    const limits = { connectTimeoutMs: timeoutMs, pingIntervalMs: 2 * timeoutMs, pingTimeoutMs: timeoutMs };
    const session = new H2Session({ ...this.server, tls, ...limits });
    void session.ended.then(() => {
      this.#session = undefined;
      this.#isWatching = false;
      this.account?.afterRead(undefined);
      // The server has answered that it does not have the revision. Like any client, start again with a list.
      if (session.endStatus === 410 || session.endStatus === 504) this.account = undefined;
    });
    return (this.#session = session);
  }

  #nameOf(change: number): string {
    return `${this.#shared.id}-${Math.floor(change / OBJECT_LIFECYCLE_EVENTS.length)}`;
  }

  #report(breaches: readonly ConsistencyBreach[]): void {
    for (const breach of breaches)
      this.#shared.say({ type: 'answer.wrong', from: this.server.host, ...breach });
  }
}

function revisionOf({ metadata }: WatchedObject): number {
  return Number(metadata.resourceVersion);
}
