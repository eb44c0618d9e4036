// holdfast's own watch on nodes, pods and leader-election leases. It connects directly to one apiserver, and moves to the next apiserver on
// failure. It never uses the VIP, because the VIP is under test.
import { setTimeout as sleep } from 'node:timers/promises';
import { NON_NODE_LEASES_PATH, NODE_LEASES_PATH } from '../../../domain/heartbeats.ts';
import { REPLICATED_WORKLOAD_PATHS } from '../../../domain/workloads/owners.ts';
import {
  type VersionedList,
  type ListPage,
  readAllPages,
  withPageQuery,
  withQuery,
} from '../../../domain/pages.ts';
import { WATCH_STOPPED_DETAIL } from '../../../record/workloads.ts';
import { type BackOffPolicy, backOffDelayMs } from '../../../util/back-off.ts';
import { asError } from '../../../util/errors.ts';
import { formatVerdictTime } from '../../../util/text.ts';
import type { ClusterWatchConfig } from '../../probes/protocol.ts';
import type { EmitProberEvent } from '../series.ts';
import { msSince } from '../transport/exchange.ts';
import { H2Session, type H2SessionOptions } from '../transport/h2-session.ts';
import type { TlsMaterial } from '../transport/tls-material.ts';
import { stripUnusedFields, type WatchedObject, type WatchEvent } from '../watch-lines.ts';
import { WatchedObjectCache, type WatchedKind } from './cluster-state.ts';

/** Only running pods are watched. Finished pods can outnumber them, and pending pods are not ready anyway. */
const RUNNING_PODS_PATH = '/api/v1/pods?fieldSelector=status.phase%3DRunning';
/** A page of this many objects takes a few megabytes, because a node object takes up to 30 kB. */
const LIST_PAGE_SIZE = 250;

export interface ClusterWatchTiming extends Omit<H2SessionOptions, 'url' | 'tls'> {
  /** The timeout for each page of a list of nodes or pods. */
  readonly pageTimeoutMs: number;
  /** The timeout for the list of leader-election leases, which is short. */
  readonly leaseTimeoutMs: number;
  /** The back-off while no apiserver accepts connections. It can be short, because refused attempts put no load on the cluster. */
  readonly unreachable: BackOffPolicy;
  /** The back-off after an apiserver has accepted the connection but has not served the watch. */
  readonly busy: BackOffPolicy;
  /** A watch that stays open for less than this time counts as a failed attempt. */
  readonly stableMs: number;
  /** Leases are renewed every two seconds. After this time without an event, either there is no leader or the watch is dead. */
  readonly leaseSilenceMs: number;
  /** Time for events to arrive before the watch is compared with a list. */
  readonly eventAllowanceMs: number;
}

const DEFAULT_WATCH_TIMING: ClusterWatchTiming = {
  connectTimeoutMs: 1000,
  pingIntervalMs: 500,
  pingTimeoutMs: 1000,
  pageTimeoutMs: 10_000,
  leaseTimeoutMs: 2000,
  unreachable: { baseMs: 250, maxMs: 1000 },
  busy: { baseMs: 250, maxMs: 15_000 },
  stableMs: 5000,
  leaseSilenceMs: 5000,
  eventAllowanceMs: 500,
};

function scaledWatchTiming({ timeoutMs = 0 }: ClusterWatchConfig): ClusterWatchTiming {
  const factor = Math.max(1, timeoutMs / DEFAULT_WATCH_TIMING.connectTimeoutMs);
  const keys = [
    'connectTimeoutMs',
    'pingIntervalMs',
    'pingTimeoutMs',
    'pageTimeoutMs',
    'leaseTimeoutMs',
    'leaseSilenceMs',
    'eventAllowanceMs',
  ] as const;
  const slower = ({ baseMs, maxMs }: BackOffPolicy): BackOffPolicy => ({
    baseMs: factor * baseMs,
    maxMs: Math.min(DEFAULT_WATCH_TIMING.busy.maxMs, factor * maxMs),
  });
  return {
    ...DEFAULT_WATCH_TIMING,
    unreachable: slower(DEFAULT_WATCH_TIMING.unreachable),
    busy: slower(DEFAULT_WATCH_TIMING.busy),
    ...Object.fromEntries(keys.map((key) => [key, factor * DEFAULT_WATCH_TIMING[key]])),
  };
}

type WatchedApiserver = ClusterWatchConfig['servers'][number];
type ObjectList = VersionedList<WatchedObject>;

/**
 * Emits cluster.watch events when the watch opens and closes, and a node, pod or lease event with its arrival time for each change. A new
 * watch resumes at the last resource version. Nodes and pods are listed again only if the apiservers may no longer have that version.
 */
export class ClusterWatcher {
  readonly #config: ClusterWatchConfig;
  readonly #tls: TlsMaterial;
  readonly #emit: EmitProberEvent;
  readonly #paths: Readonly<Record<WatchedKind, string>>;
  readonly #kinds: readonly WatchedKind[];
  readonly #timing: ClusterWatchTiming;
  readonly #state: WatchedObjectCache;
  readonly #stopping = new AbortController();
  readonly #ended: Promise<void>;
  /** The last resource version that has arrived for each kind of object. */
  readonly #versions = new Map<WatchedKind, string>();
  #session: H2Session | undefined;
  #disconnectedSinceNs = process.hrtime.bigint();
  #failures: string[] = [];
  #lastLeaseNs = 0n;

  constructor(
    config: ClusterWatchConfig,
    tls: TlsMaterial,
    emit: EmitProberEvent,
    timing = scaledWatchTiming(config),
  ) {
    this.#config = config;
    this.#paths = {
      node: '/api/v1/nodes',
      heartbeat: NODE_LEASES_PATH,
      pod: config.pods ?? RUNNING_PODS_PATH,
      lease: config.elections,
      'lease.held': NON_NODE_LEASES_PATH,
      ...REPLICATED_WORKLOAD_PATHS,
    };
    this.#kinds = [
      ...(config.withReplicas ? (['Deployment', 'StatefulSet'] as const) : []),
      ...(['node', 'pod', 'lease'] as const),
      ...(config.withHeartbeats ? (['heartbeat'] as const) : []),
      ...(config.withLeases ? (['lease.held'] as const) : []),
    ];
    this.#state = new WatchedObjectCache(config.hostnames);
    this.#tls = tls;
    this.#emit = emit;
    this.#timing = timing;
    this.#ended = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#session?.end(WATCH_STOPPED_DETAIL);
    await this.#ended;
  }

  /** Watches one apiserver after another until it is stopped. This method never rejects. */
  async #run(): Promise<void> {
    const { servers } = this.#config;
    const { signal } = this.#stopping;
    const { unreachable, busy, stableMs } = this.#timing;
    let failures = 0;
    for (let attempt = 0; !signal.aborted; attempt += 1) {
      const server = servers[attempt % servers.length];
      if (!server) return;
      const session = this.#connect(server);
      const watchedMs = await this.#watch(server, session);
      if (watchedMs !== undefined && watchedMs >= stableMs) failures = 0;
      // After a short-lived watch, list again: the resource version may have expired, or belong to a database that was replaced.
      else if (watchedMs !== undefined) this.#versions.clear();
      failures += 1;
      const pauses = session.isConnected ? busy : unreachable;
      const pauseMs = backOffDelayMs(pauses, failures, session.retryAfterMs);
      await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
    }
  }

  #connect({ url, serverName = this.#config.serverName }: WatchedApiserver): H2Session {
    this.#session = new H2Session({ url, tls: this.#tls, serverName, ...this.#timing });
    return this.#session;
  }

  /**
   * Resolves when the watch on this server has ended.
   * @returns how many milliseconds the watch was open, or undefined if it never opened
   */
  async #watch(server: WatchedApiserver, session: H2Session): Promise<number | undefined> {
    try {
      // Leases are listed first, because their short list shows quickly whether the server can read from etcd.
      const lists: Partial<Record<WatchedKind, ObjectList | undefined>> = {
        lease: await this.#list(session, 'lease'),
      };
      for (const kind of this.#kinds) lists[kind] ??= await this.#listUnlessResumable(session, kind);
      const version = this.#config.withVersion && (await this.#versionOf(session));
      this.#startWatches(server, session, lists, version);
    } catch (thrown) {
      session.end(asError(thrown).message);
      this.#failures.push(`${server.host}: ${await session.ended}`);
      return undefined;
    }
    const openedNs = process.hrtime.bigint();
    const silence = this.#watchForSilence(session);
    const reason = await session.ended;
    await silence;
    this.#disconnectedSinceNs = process.hrtime.bigint();
    this.#emit({ type: 'cluster.watch', host: server.host, change: 'closed', detail: reason });
    return msSince(openedNs);
  }

  async #versionOf(session: H2Session): Promise<string | undefined> {
    const found = (await session.get('/version', this.#timing.leaseTimeoutMs)) as {
      readonly gitVersion?: string;
    };
    return found.gitVersion;
  }

  #startWatches(
    server: WatchedApiserver,
    session: H2Session,
    lists: Partial<Record<WatchedKind, ObjectList | undefined>>,
    version: string | undefined,
  ): void {
    const gapMs = Math.round(msSince(this.#disconnectedSinceNs));
    const failed = this.#failures.splice(0);
    const more =
      failed.length === 0 ? '' : `; ${failed.length} failed attempts, the last one: ${failed.at(-1)}`;
    const detail = `after a gap of ${formatVerdictTime(gapMs)}${more}`;
    const found = version === undefined ? {} : { version };
    this.#emit({ type: 'cluster.watch', host: server.host, change: 'opened', detail, ...found });
    this.#lastLeaseNs = process.hrtime.bigint();
    for (const kind of this.#kinds) {
      const list = lists[kind];
      if (list) {
        for (const seen of this.#state.replace(kind, list.items)) this.#emit(seen);
        this.#versions.set(kind, list.version);
      }
      const query = `watch=1&allowWatchBookmarks=true&resourceVersion=${this.#versions.get(kind) ?? ''}`;
      session.watch(withQuery(this.#paths[kind], query), (event) => this.#onEvent(session, kind, event));
    }
  }

  #onEvent(session: H2Session, kind: WatchedKind, event: WatchEvent): void {
    const atNs = process.hrtime.bigint();
    const { type, object } = event;
    if (type === 'ERROR') {
      this.#versions.clear();
      session.end(`${this.#paths[kind]}: ERROR ${object.code ?? ''} ${object.message ?? ''}`.trim());
      return;
    }
    if (object.metadata.resourceVersion !== undefined)
      this.#versions.set(kind, object.metadata.resourceVersion);
    // A bookmark only advances the resource version, so that the version does not expire while nothing changes.
    if (type === 'BOOKMARK') return;
    if (kind === 'lease') this.#lastLeaseNs = atNs;
    for (const seen of this.#state.apply(kind, event)) this.#emit(seen, atNs);
  }

  /**
   * Ends the session if its watch has stalled. An apiserver that has lost etcd still answers PINGs and keeps its watches open. A quorum
   * read distinguishes that case from a cluster without leaders, in which no lease is renewed either.
   */
  async #watchForSilence(session: H2Session): Promise<void> {
    const { leaseSilenceMs, eventAllowanceMs } = this.#timing;
    const over = new AbortController();
    void session.ended.then(() => over.abort());
    const pause = async (pauseMs: number): Promise<void> => {
      await sleep(pauseMs, undefined, { signal: over.signal });
    };
    try {
      for (;;) {
        await pause(Math.max(eventAllowanceMs, leaseSilenceMs - msSince(this.#lastLeaseNs)));
        if (msSince(this.#lastLeaseNs) < leaseSilenceMs) continue;
        const { items } = await this.#list(session, 'lease');
        await pause(eventAllowanceMs);
        if (!this.#state.isUpToDate('lease', items)) throw new Error('the watch fell behind the list');
        this.#lastLeaseNs = process.hrtime.bigint();
      }
    } catch (thrown) {
      session.end(`no lease event for ${formatVerdictTime(leaseSilenceMs)}: ${asError(thrown).message}`);
    }
  }

  /** Without resourceVersion, a list is read with quorum instead of from the cache. */
  #list(session: H2Session, kind: WatchedKind): Promise<ObjectList> {
    const { pageTimeoutMs, leaseTimeoutMs } = this.#timing;
    const timeoutMs = kind === 'lease' ? leaseTimeoutMs : pageTimeoutMs;
    return readAllPages(this.#paths[kind], async (token) => {
      const path = withPageQuery(this.#paths[kind], LIST_PAGE_SIZE, token);
      const page = (await session.get(path, timeoutMs)) as ListPage<WatchedObject> | 'expired';
      return page === 'expired' ? page : { ...page, items: (page.items ?? []).map(stripUnusedFields) };
    });
  }

  /** Lists the objects of a kind, or returns undefined if the watch can resume from a known resource version. */
  async #listUnlessResumable(session: H2Session, kind: WatchedKind): Promise<ObjectList | undefined> {
    return this.#versions.has(kind) ? undefined : this.#list(session, kind);
  }
}
