// A stand-in for the internet: a proxy on loopback that answers for every site itself. A file is at <folder>/sites/<host>/<path>, and a
// repository of Git at <folder>/sites/<host>/<path>.git. It redirects as the real sites do, and never contacts another machine.
import { execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { createSecureContext, type SecureContext } from 'node:tls';
import { Registry, REGISTRY_SITES } from './registry.ts';

export interface SeenRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
}

type Handler = (request: IncomingMessage, response: ServerResponse, url: URL) => void;

/** This machine's own package sources are not imitated, so the gateway reaches them directly. */
const PACKAGE_SOURCES = 'deb.debian.org,security.debian.org,pypi.org,files.pythonhosted.org';

/** Returns the site that has the files of another, and the path there. GitHub signs that address anew each time. */
function redirectOf({ hostname, pathname }: URL): string | undefined {
  if (hostname === 'github.com' && pathname.includes('/releases/download/'))
    return `https://release-assets.githubusercontent.com/github.com${pathname}?sig=${randomUUID()}`;
  if (hostname === 'dl.k8s.io') return `https://cdn.dl.k8s.io/dl.k8s.io${pathname}`;
  return hostname === 'pkgs.k8s.io' ? `https://prod-cdn.packages.k8s.io/pkgs.k8s.io${pathname}` : undefined;
}
const DELIVERY_SITES = ['release-assets.githubusercontent.com', 'cdn.dl.k8s.io', 'prod-cdn.packages.k8s.io'];

export class Internet {
  readonly folder: string;
  readonly requests: SeenRequest[] = [];
  /** Answers for single addresses, which win over the files. */
  readonly handlers = new Map<string, Handler>();
  onRequest: ((request: SeenRequest) => void) | undefined;
  /** While this is set, every connection is cut off. */
  isAway = false;
  #registry: Registry | undefined;
  readonly #contexts = new Map<string, SecureContext>();
  readonly #proxy = createServer((request, response) =>
    this.#serve(request, response, new URL(request.url ?? '')),
  );
  readonly #secure = createSecureServer(
    { SNICallback: (name, done) => done(null, this.#contextFor(name)) },
    (request, response) =>
      this.#serve(request, response, new URL(`https://${request.headers.host}${request.url}`)),
  );

  private constructor(folder: string) {
    this.folder = folder;
  }

  static async start(folder: string): Promise<Internet> {
    const internet = new Internet(folder);
    mkdirSync(folder, { recursive: true });
    if (!existsSync(join(folder, 'ca.crt')))
      internet.#openssl(
        'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj /CN=internet -keyout ca.key -out ca.crt',
      );
    internet.#proxy.on('connect', (_, socket) => {
      if (internet.isAway) return void socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n');
      socket.on('error', () => undefined).write('HTTP/1.1 200 OK\r\n\r\n');
      internet.#secure.emit('connection', socket);
    });
    await once(internet.#proxy.listen(0, '127.0.0.1'), 'listening');
    return internet;
  }

  /** The variables with which holdfast uses this stand-in, as it would use a company's proxy. */
  get env(): Readonly<Record<string, string>> {
    const proxy = `http://127.0.0.1:${(this.#proxy.address() as AddressInfo).port}`;
    return {
      HTTP_PROXY: proxy,
      HTTPS_PROXY: proxy,
      NO_PROXY: PACKAGE_SOURCES,
      NODE_EXTRA_CA_CERTS: join(this.folder, 'ca.crt'),
    };
  }

  /** @param address such as "get.k0s.sh/" */
  publish(address: string, content: string | Buffer): void {
    const path = this.pathOf(address);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
  }

  pathOf(address: string): string {
    return join(this.folder, 'sites', decodeURIComponent(address).replace(/\/$/, '/index'));
  }

  async registry(): Promise<Registry> {
    return (this.#registry ??= await Registry.start(this.folder));
  }

  async close(): Promise<void> {
    this.#proxy.close().closeAllConnections();
    this.#secure.closeAllConnections();
    await this.#registry?.close();
  }

  #openssl(words: string): Buffer {
    return execFileSync('openssl', words.split(' '), { cwd: this.folder, stdio: 'pipe' });
  }

  #contextFor(name: string): SecureContext {
    const words = `req -x509 -key ca.key -CA ca.crt -CAkey ca.key -subj /CN=site -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:${name}`;
    const context =
      this.#contexts.get(name) ??
      createSecureContext({ key: readFileSync(join(this.folder, 'ca.key')), cert: this.#openssl(words) });
    this.#contexts.set(name, context);
    return context;
  }

  #serve(request: IncomingMessage, response: ServerResponse, url: URL): void {
    if (this.isAway) return void request.socket.destroy();
    const { method = '', headers } = request;
    const seen = { method, url: url.href, headers };
    this.requests.push(seen);
    this.onRequest?.(seen);
    const address = DELIVERY_SITES.includes(url.hostname)
      ? url.pathname.slice(1)
      : `${url.hostname}${url.pathname}`;
    const handler = this.handlers.get(`${url.hostname}${url.pathname}`);
    if (handler) return handler(request, response, url);
    if (this.#registry && REGISTRY_SITES.includes(url.hostname))
      return this.#registry.serve(request, response, url);
    if (/\/(info\/refs|git-upload-pack)$/.test(url.pathname))
      return void this.#serveGit(request, response, url);
    const location = redirectOf(url);
    if (location !== undefined) return void response.writeHead(302, { location }).end();
    const path = this.pathOf(address);
    const status = statSync(path, { throwIfNoEntry: false });
    if (!status?.isFile()) return void response.writeHead(404).end('Not Found\n');
    const etag = `"${status.size}-${status.mtimeMs}"`;
    if (headers['if-none-match'] === etag) return void response.writeHead(304).end();
    createReadStream(path).pipe(response.writeHead(200, { etag, 'content-length': status.size }));
  }

  async #serveGit(request: IncomingMessage, response: ServerResponse, url: URL): Promise<void> {
    const { method = '', headers } = request;
    const env = {
      PATH: process.env.PATH,
      GIT_PROJECT_ROOT: this.pathOf(url.hostname),
      GIT_HTTP_EXPORT_ALL: '1',
      GIT_PROTOCOL: String(headers['git-protocol'] ?? ''),
      HTTP_CONTENT_ENCODING: headers['content-encoding'] ?? '',
      CONTENT_TYPE: headers['content-type'] ?? '',
      PATH_INFO: url.pathname,
      QUERY_STRING: url.search.slice(1),
      REQUEST_METHOD: method,
    };
    const backend = spawn('git', ['http-backend'], { env, stdio: ['pipe', 'pipe', 'ignore'] });
    request.pipe(backend.stdin.on('error', () => undefined));
    const output = await buffer(backend.stdout);
    const head = output.toString('latin1', 0, output.indexOf('\r\n\r\n'));
    const type = /^Content-Type: (.*?)\r?$/m.exec(head)?.[1] ?? 'text/plain';
    response
      .writeHead(Number(/^Status: (\d+)/m.exec(head)?.[1] ?? 200), { 'content-type': type })
      .end(output.subarray(head.length + 4));
  }
}
