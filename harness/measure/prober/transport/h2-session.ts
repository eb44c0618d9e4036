// An HTTP/2 connection to an apiserver for lists and watches, which detects a lost peer within a second.
import http2, { type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { text } from 'node:stream/consumers';
import { retryAfterMs } from '../../../util/back-off.ts';
import { asError } from '../../../util/errors.ts';
import { formatVerdictTime } from '../../../util/text.ts';
import { USER_AGENT } from '../../../util/user-agent.ts';
import { type WatchEvent, WatchEventParser } from '../watch-lines.ts';
import { createSocketFactory } from './target.ts';
import type { TlsMaterial } from './tls-material.ts';

export interface H2SessionOptions {
  readonly url: string;
  readonly tls: TlsMaterial;
  /** The name to verify in the server's certificate instead of its address. */
  readonly serverName?: string | undefined;
  /** The timeout for the TCP connection and the handshakes. */
  readonly connectTimeoutMs: number;
  /** Interval of PING frames (RFC 9113 section 6.7). */
  readonly pingIntervalMs: number;
  /** Time limit for each PING answer. */
  readonly pingTimeoutMs: number;
}

/** The HTTP/2 flow-control window. With the default of 64 KiB, a large list would take many round trips. */
const FLOW_CONTROL_WINDOW_BYTES = 2 ** 21;

/** The limit is high because each sample sends a PING, and a distant server answers many samples later. */
const MAX_OUTSTANDING_PINGS = 10_000;

export class H2Session {
  /** Resolves with the reason why the session ended. This promise never rejects. */
  readonly ended: Promise<string>;
  /** Whether a server accepted the connection. */
  isConnected = false;
  /** The delay that the server requested with Retry-After in its last response. */
  retryAfterMs: number | undefined;
  /** The HTTP status with which the server ended the session, if it refused or aborted a watch. */
  endStatus: number | undefined;
  readonly #session: ClientHttp2Session;
  readonly #options: H2SessionOptions;
  readonly #timers = new Set<NodeJS.Timeout>();
  #hasEnded = false;
  #settleEnd: (reason: string) => void = () => undefined;

  constructor(options: H2SessionOptions) {
    this.#options = options;
    this.ended = new Promise((resolve) => (this.#settleEnd = resolve));
    const { url, tls, serverName } = options;
    const open = createSocketFactory({ kind: 'https', url, authenticated: true, serverName }, tls, {
      ALPNProtocols: ['h2'],
    });
    const settings = { initialWindowSize: FLOW_CONTROL_WINDOW_BYTES };
    this.#session = http2.connect(url, {
      createConnection: open,
      settings,
      maxOutstandingPings: MAX_OUTSTANDING_PINGS,
    });
    const limit = this.#endAfter(options.connectTimeoutMs, 'not connected');
    this.#session.once('connect', () => {
      this.#clear(limit);
      // On a busy machine, the connection can become ready just after its timeout has ended the session.
      if (this.#hasEnded) return;
      this.isConnected = true;
      this.#session.setLocalWindowSize(FLOW_CONTROL_WINDOW_BYTES);
      this.#timers.add(setInterval(() => this.#ping(), options.pingIntervalMs));
    });
    this.#session.on('error', (error: NodeJS.ErrnoException) => this.end(error.code ?? error.message));
    this.#session.once('goaway', () => this.end('GOAWAY'));
    this.#session.once('close', () => this.end('connection closed'));
  }

  /** Closes the connection and all its streams. If it is called several times, the first reason is kept. */
  end(reason: string, status?: number): void {
    if (!this.#hasEnded) this.endStatus = status;
    this.#hasEnded = true;
    this.#settleEnd(reason);
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
    // The session is destroyed later, because destroying it within its own callback corrupts the heap in Node 20.
    setImmediate(() => this.#session.destroy());
  }

  /**
   * @returns the parsed JSON response; "expired" if the server no longer has the requested version (410)
   * @throws Error for any other status except 200 and 201, a network error or a timeout
   */
  get(path: string, timeoutMs: number): Promise<unknown> {
    return this.send('GET', path, timeoutMs);
  }

  /** Sends a request with an optional JSON body. Results and errors are the same as for `get`. */
  async send(method: string, path: string, timeoutMs: number, object?: object): Promise<unknown> {
    const stream = this.#request(path, method);
    if (object) stream.end(JSON.stringify(object));
    const late = new Error(`not answered after ${formatVerdictTime(timeoutMs)}`);
    const limit = setTimeout(() => stream.destroy(late), timeoutMs);
    let status = 0;
    stream.once('response', (headers) => (status = headers[':status'] ?? 0));
    try {
      const body = await text(stream);
      if (status === 410) return 'expired';
      if (status !== 200 && status !== 201) throw new Error(`HTTP status ${status}`);
      return JSON.parse(body) as unknown;
    } catch (thrown) {
      const { code, message } = thrown as NodeJS.ErrnoException;
      throw new Error(`${path}: ${code ?? message}`, { cause: thrown });
    } finally {
      clearTimeout(limit);
    }
  }

  /** Sends a PING, and resolves when the server answers. The promise stays pending if there is no answer. */
  answered(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#hasEnded) return;
      this.#session.ping((error) => {
        if (!error) resolve();
      });
    });
  }

  /** Starts a watch. When the watch ends, the whole session ends, so that the caller reconnects and catches up on missed events. */
  watch(path: string, onEvent: (event: WatchEvent) => void, onOpened?: () => void): void {
    const stream = this.#request(path);
    const lines = new WatchEventParser();
    stream.setEncoding('utf8');
    stream.once('response', ({ ':status': status }) => {
      if (status === 200) onOpened?.();
      else this.end(`${path}: HTTP status ${status ?? 'missing'}`, status);
    });
    stream.on('data', (chunk: string) => {
      if (this.#hasEnded) return;
      try {
        for (const event of lines.push(chunk)) onEvent(event);
      } catch (thrown) {
        this.end(`${path}: ${asError(thrown).message}`);
      }
    });
    stream.on('error', (error: NodeJS.ErrnoException) => this.end(`${path}: ${error.code ?? error.message}`));
    stream.once('close', () => this.end(`${path}: ended by the server`));
  }

  #request(path: string, method = 'GET'): ClientHttp2Stream {
    const { url, tls } = this.#options;
    const base = new URL(url).pathname.replace(/\/$/, '');
    const headers = { accept: 'application/json', 'user-agent': USER_AGENT, ...tls.client.headers };
    return this.#session
      .request({
        ...headers,
        ...(method.startsWith('P') && { 'content-type': 'application/json' }),
        ':method': method,
        ':path': `${base}${path}`,
      })
      .once('response', ({ 'retry-after': asked }) => (this.retryAfterMs = retryAfterMs(asked)));
  }

  #ping(): void {
    const limit = this.#endAfter(this.#options.pingTimeoutMs, 'PING not answered');
    this.#session.ping((error) => {
      if (!error) this.#clear(limit);
    });
  }

  #endAfter(timeoutMs: number, what: string): NodeJS.Timeout {
    const timer = setTimeout(() => this.end(`${what} after ${formatVerdictTime(timeoutMs)}`), timeoutMs);
    this.#timers.add(timer);
    return timer;
  }

  #clear(timer: NodeJS.Timeout): void {
    clearTimeout(timer);
    this.#timers.delete(timer);
  }
}
