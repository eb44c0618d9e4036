// A minimal apiserver with scripted failures for the ledger and the watches: versioned collections with lists, creates, changes,
// deletions and watches over HTTP/1.1 and HTTP/2.
import http2, { type Http2ServerRequest, type Http2ServerResponse } from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';
import { posix } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Certificate } from './scripted-servers.ts';

export interface ApiObject {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly resourceVersion: string;
    readonly uid?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
  };
  readonly [part: string]: unknown;
}

type NewObject = Omit<ApiObject, 'metadata'> & {
  readonly metadata: Omit<ApiObject['metadata'], 'resourceVersion' | 'name'> & {
    readonly name?: string;
    readonly generateName?: string;
  };
};

/** The result of a create; a number is a status without a write. */
export type CreateScript = 'good' | 'lost' | 'reset' | 'written, unanswered' | 'another answer' | number;

interface Event {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'ERROR';
  readonly object: ApiObject | { readonly metadata: object; readonly code: number; readonly message: string };
}

interface Watch {
  readonly path: string;
  readonly response: Http2ServerResponse;
}

const ACCESS_REVIEWS = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
const NAMESPACE = /^\/api\/v1\/namespaces\/[^/]+$/;

export class ScriptedApi {
  /** What the user may not do, such as "create namespaces". */
  readonly denied = new Set<string>();
  create: CreateScript = 'good';
  /** Status for new watches. */
  watchStatus = 200;
  /** Watches stay open without events. */
  mute = false;
  /** Watches from a version fail because it has expired. */
  compacted = false;
  listStatus = 200;
  refusesDeletes = false;
  /** Seconds after which clients may return, in the answers to lists and watches. */
  retryAfterS: number | undefined;
  /** The next page of a list fails because its version has expired. */
  expiresNextPage = false;
  creates = 0;
  /** Answers with one object instead of a collection, by path. */
  readonly documents = new Map<string, unknown>();
  /** Answers that are no objects, such as logs, by path. */
  readonly texts = new Map<string, () => string>();
  /** Only requests with this token are accepted. */
  token: string | undefined;
  /** All requests in order. */
  readonly urls: string[] = [];
  /** How many requests had another token than `token`. */
  unauthorized = 0;
  readonly #collections = new Map<string, Map<string, ApiObject>>();
  readonly #history: { readonly path: string; readonly event: Event; readonly version: number }[] = [];
  readonly #watches = new Set<Watch>();
  readonly #sockets = new Set<Socket>();
  readonly #server;
  #version = 100;

  private constructor(certificate: Certificate) {
    this.#server = http2.createSecureServer({ ...certificate, allowHTTP1: true }, (request, response) => {
      void this.#answer(request, response);
    });
    this.#server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)));
    });
  }

  static async start(certificate: Certificate, port = 0): Promise<ScriptedApi> {
    const api = new ScriptedApi(certificate);
    await new Promise<void>((resolve, reject) => {
      api.#server.once('error', reject).listen(port, '127.0.0.1', resolve);
    });
    return api;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get url(): string {
    return `https://127.0.0.1:${this.port}`;
  }

  get openWatches(): number {
    return this.#watches.size;
  }

  objects(path: string): readonly ApiObject[] {
    return [...this.#collection(path).values()];
  }

  put(path: string, { metadata, ...rest }: NewObject): ApiObject {
    this.#version += 1;
    const resourceVersion = String(this.#version);
    const name = metadata.name ?? `${metadata.generateName ?? ''}${this.#version.toString(36)}`;
    const object = { ...rest, metadata: { uid: resourceVersion, ...metadata, name, resourceVersion } };
    const type = this.#collection(path).has(name) ? 'MODIFIED' : 'ADDED';
    this.#collection(path).set(name, object);
    this.#publish(path, { type, object });
    return object;
  }

  remove(path: string, name: string): void {
    const object = this.#collection(path).get(name);
    this.#collection(path).delete(name);
    this.#version += 1;
    if (object) this.#publish(path, { type: 'DELETED', object });
  }

  /** Ends the watches like a server that shuts down, or resets all connections. */
  endWatches(how: 'end' | 'reset'): void {
    if (how === 'end') this.#watches.forEach(({ response }) => response.end());
    else this.#sockets.forEach((socket) => socket.resetAndDestroy());
  }

  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
      this.#sockets.forEach((socket) => socket.destroy());
    });
  }

  #collection(path: string): Map<string, ApiObject> {
    const collection = this.#collections.get(path) ?? new Map<string, ApiObject>();
    this.#collections.set(path, collection);
    return collection;
  }

  #publish(path: string, event: Event): void {
    this.#history.push({ path, event, version: this.#version });
    if (this.mute) return;
    for (const watch of this.#watches) {
      if (watch.path === path) watch.response.write(`${JSON.stringify(event)}\n`);
    }
  }

  async #answer(request: Http2ServerRequest, response: Http2ServerResponse): Promise<void> {
    this.urls.push(request.url);
    if (this.token !== undefined && request.headers.authorization !== `Bearer ${this.token}`) {
      this.unauthorized += 1;
      response.writeHead(401).end(JSON.stringify({ kind: 'Status', message: 'Unauthorized' }));
      return;
    }
    const url = new URL(request.url, this.url);
    const document = this.documents.get(url.pathname);
    if (document !== undefined && this.listStatus === 200) {
      response.end(JSON.stringify(document));
      return;
    }
    const log = this.texts.get(url.pathname);
    if (log) {
      response.end(log());
    } else if (request.method === 'POST') {
      const object = JSON.parse(await text(request)) as NewObject;
      if (url.pathname === ACCESS_REVIEWS) this.#review(object, response);
      else this.#create(url.pathname, object, response);
    } else if (request.method === 'DELETE') {
      if (this.refusesDeletes) response.writeHead(503).end();
      else this.#delete(url, response);
    } else if (NAMESPACE.test(url.pathname)) {
      const body = request.method === 'PATCH' ? (JSON.parse(await text(request)) as NewObject) : undefined;
      this.#namespace(url.pathname, body, response);
    } else if (url.searchParams.has('watch')) {
      this.#watch(url, response);
    } else {
      this.#list(url, response);
    }
  }

  #list({ pathname, searchParams }: URL, response: Http2ServerResponse): void {
    const token = searchParams.get('continue');
    if (token !== null && this.expiresNextPage) {
      this.expiresNextPage = false;
      response.writeHead(410).end(JSON.stringify({ kind: 'Status', code: 410 }));
      return;
    }
    const from = Number(token ?? 0);
    const items = this.#selected(pathname, searchParams);
    const end = from + Number(searchParams.get('limit') ?? items.length);
    const metadata = {
      resourceVersion: String(this.#version),
      ...(end < items.length && { continue: String(end) }),
    };
    const list = JSON.stringify({ metadata, items: items.slice(from, end) });
    response.writeHead(this.listStatus, this.#retryAfter()).end(list);
  }

  #selected(path: string, query: URLSearchParams): readonly ApiObject[] {
    const [label = '', value] = (query.get('labelSelector') ?? '').split('=');
    return this.objects(path).filter(({ metadata: { labels = {} } }) => {
      return label === '' || (label in labels && (value === undefined || labels[label] === value));
    });
  }

  #namespace(path: string, change: NewObject | undefined, response: Http2ServerResponse): void {
    const [collection, name] = [posix.dirname(path), posix.basename(path)];
    const found = this.#collection(collection).get(name);
    const object =
      found && change
        ? this.put(collection, { ...found, ...change, metadata: { ...found.metadata, ...change.metadata } })
        : found;
    response.writeHead(object ? 200 : 404).end(JSON.stringify(object ?? { kind: 'Status', code: 404 }));
  }

  /** Of a namespace with everything in it, of one object, or of the selected ones of a collection. */
  #delete({ pathname, searchParams }: URL, response: Http2ServerResponse): void {
    const [collection, name] = [posix.dirname(pathname), posix.basename(pathname)];
    if (this.#collection(collection).has(name)) {
      this.remove(collection, name);
      for (const path of this.#collections.keys()) {
        if (path.startsWith(`${pathname}/`)) this.#collections.delete(path);
      }
    } else {
      for (const { metadata } of this.#selected(pathname, searchParams)) this.remove(pathname, metadata.name);
    }
    response.end(JSON.stringify({ metadata: {} }));
  }

  #review({ spec }: NewObject, response: Http2ServerResponse): void {
    const { verb, resource, subresource } = (
      spec as { readonly resourceAttributes: Readonly<Record<string, string | undefined>> }
    ).resourceAttributes;
    const right = `${verb ?? ''} ${[resource, subresource].filter(Boolean).join('/')}`;
    response.writeHead(201).end(JSON.stringify({ status: { allowed: !this.denied.has(right) } }));
  }

  #retryAfter(): Record<string, string> {
    return this.retryAfterS === undefined ? {} : { 'retry-after': String(this.retryAfterS) };
  }

  #create(path: string, object: NewObject, response: Http2ServerResponse): void {
    this.creates += 1;
    const script = this.create;
    if (typeof script === 'number') {
      response.writeHead(script).end(JSON.stringify({ kind: 'Status', message: 'scripted' }));
    } else if (script === 'reset') {
      this.endWatches('reset');
    } else if (
      NAMESPACE.test(`${path}/${object.metadata.name}`) &&
      this.#collection(path).has(object.metadata.name ?? '')
    ) {
      response.writeHead(409).end(JSON.stringify({ kind: 'Status', message: 'already exists' }));
    } else if (script !== 'lost') {
      const written = this.put(path, object);
      const answer = script === 'another answer' ? { metadata: { resourceVersion: '7' } } : written;
      if (script !== 'written, unanswered') response.writeHead(201).end(JSON.stringify(answer));
    }
  }

  #watch(url: URL, response: Http2ServerResponse): void {
    response.writeHead(this.watchStatus, this.#retryAfter());
    if (this.watchStatus !== 200) {
      response.end('{"message":"scripted"}');
      return;
    }
    const { pathname: path } = url;
    const from = url.searchParams.get('resourceVersion');
    if (from !== null && this.compacted) {
      const object = { metadata: {}, code: 410, message: 'too old resource version' };
      response.end(`${JSON.stringify({ type: 'ERROR', object })}\n`);
      return;
    }
    // Sends the header at once, even without events, like an apiserver.
    response.write('\n');
    const missed =
      from === null
        ? this.objects(path).map((object): Event => ({ type: 'ADDED', object }))
        : this.#history
            .filter((one) => one.path === path && one.version > Number(from))
            .map(({ event }) => event);
    if (!this.mute) missed.forEach((event) => response.write(`${JSON.stringify(event)}\n`));
    const watch = { path, response };
    this.#watches.add(watch);
    const timeoutS = url.searchParams.get('timeoutSeconds');
    const timer = timeoutS === null ? undefined : setTimeout(() => response.end(), 1000 * Number(timeoutS));
    response.once('close', () => {
      clearTimeout(timer);
      this.#watches.delete(watch);
    });
  }
}
