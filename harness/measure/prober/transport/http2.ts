// Sends GET requests over HTTP/2 (RFC 9113), either each on a new connection or concurrently on a persistent connection.
import http2, { type ClientHttp2Session, type ClientHttp2Stream, type OutgoingHttpHeaders } from 'node:http2';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { USER_AGENT } from '../../../util/user-agent.ts';
import type { ProbeReading, SeriesProgramInputs } from '../series.ts';
import {
  classifySocketError,
  remainingTimeoutMs,
  msSince,
  phaseDurationMs,
  statusFailure,
} from './exchange.ts';
import { createSocketFactory } from './target.ts';
import type { AnsweringHostLookup } from './tls-material.ts';

interface Http2Target {
  open(): Socket;
  readonly origin: string;
  readonly headers: OutgoingHttpHeaders;
  /** The current client certificate. */
  readonly certPem: string | undefined;
  readonly timeoutMs: number;
  answererOf(socket: TLSSocket): AnsweringHostLookup | undefined;
}

type Http2RequestEnd = Pick<ProbeReading, 'failure' | 'detail' | 'status'>;

/** How many characters of a response body are kept to explain an error. */
const MAX_ERROR_BODY_LENGTH = 4096;

/**
 * Returns a function that sends one request and never rejects. The request's timeout starts at `startNs`.
 *
 * On a persistent connection, requests run concurrently, and all of them fail when the connection ends.
 *
 * A request that times out closes the connection if nothing was received since the request started, because then the peer is gone.
 * client-go takes up to 45 s to notice that (a ping after 30 s of silence, and 15 s for its answer), and until then every request on the
 * dead connection fails. If another response arrived in the meantime, only the request is cancelled.
 */
export function createHttp2Sampler({
  definition,
  tls,
}: SeriesProgramInputs): (startNs: bigint) => Promise<ProbeReading> {
  const { origin, host, pathname, search } = new URL(definition.url);
  const target: Http2Target = {
    open: createSocketFactory(definition, tls, { ALPNProtocols: ['h2'] }),
    origin,
    // These are getters because the credentials can be renewed.
    get headers() {
      return {
        ':method': 'GET',
        ':scheme': 'https',
        ':authority': host,
        ':path': `${pathname}${search}`,
        'user-agent': USER_AGENT,
        ...(definition.authenticated && tls.client.headers),
      };
    },
    get certPem() {
      return definition.authenticated && tls.client.certPem;
    },
    timeoutMs: definition.timeoutMs,
    answererOf: (socket) => tls.answererOf(socket),
  };
  const isReused = definition.connection === 'reused';
  let last: Http2Connection | undefined;
  const ask = async (startNs: bigint): Promise<ProbeReading> => {
    if (last && last.certPem !== target.certPem) last.leave();
    const connection = isReused && last?.usable ? last : new Http2Connection(target, startNs);
    last = connection;
    const outcome = await connection.ask(startNs);
    if (!isReused) connection.end({ failure: 'other' });
    // Requests that GOAWAY refused are repeated on a new connection, as client-go does. The timeout still starts at `startNs`.
    return outcome ?? ask(startNs);
  };
  return ask;
}

class Http2Connection {
  readonly #target: Http2Target;
  readonly #socket: Socket;
  readonly #openedNs: bigint;
  readonly #requests = new Set<Http2Request>();
  readonly certPem: string | undefined;
  #session: ClientHttp2Session | undefined;
  #connectedNs: bigint | undefined;
  #securedNs: bigint | undefined;
  #answerer: AnsweringHostLookup | undefined;
  #heardNs = 0n;
  #ended = false;

  constructor(target: Http2Target, startNs: bigint) {
    this.#target = target;
    this.#openedNs = startNs;
    this.certPem = target.certPem;
    this.#socket = target.open();
    this.#socket
      .once('connect', () => (this.#connectedNs = process.hrtime.bigint()))
      .once('secureConnect', () => this.#onSecure())
      .once('error', (error) => this.end(classifySocketError(error, this.#socket)))
      .once('close', () => this.end({ failure: 'reset', detail: 'closed before the answer was complete' }));
  }

  get usable(): boolean {
    return !this.#ended && !(this.#session?.closed ?? false);
  }

  /** Returns undefined if the server has sent GOAWAY and has certainly not processed the request (RFC 9113 section 6.8). */
  async ask(startNs: bigint): Promise<ProbeReading | undefined> {
    const request = new Http2Request(startNs, this.#target.timeoutMs, () => this.#onTimeout(request));
    this.#requests.add(request);
    if (this.#session) this.#send(request);
    const outcome = await request.outcome;
    this.#requests.delete(request);
    if (request.isRefused && !this.usable) return undefined;
    // Only the request that opened the connection includes the times for connect and handshake.
    const isFirst = startNs === this.#openedNs;
    return {
      ...outcome,
      connectMs: isFirst ? phaseDurationMs(startNs, this.#connectedNs) : undefined,
      tlsMs: isFirst ? phaseDurationMs(this.#connectedNs, this.#securedNs) : undefined,
      answeredBy: this.#answerer?.(),
    };
  }

  /** Stops accepting new requests. Running requests still get their responses. */
  leave(): void {
    this.#session?.close();
  }

  /** Closes the connection, and fails all running requests. */
  end(ending: Http2RequestEnd): void {
    if (this.#ended) return;
    this.#ended = true;
    for (const request of this.#requests) request.settle(ending);
    // The session is destroyed later, because destroying it within its own callback corrupts the heap in Node 20.
    setImmediate(() => {
      this.#session?.destroy();
      this.#socket.destroy();
    });
  }

  #onSecure(): void {
    const socket = this.#socket;
    if (this.#ended || !(socket instanceof TLSSocket)) return;
    this.#securedNs = process.hrtime.bigint();
    this.#answerer = this.#target.answererOf(socket);
    if (socket.alpnProtocol !== 'h2') {
      this.end({ failure: 'tls', detail: 'the server did not agree to HTTP/2 (ALPN)' });
      return;
    }
    this.#session = http2
      .connect(this.#target.origin, { createConnection: () => socket, settings: { enablePush: false } })
      .on('error', (error: Error) => this.end(classifySocketError(error, socket)))
      .on('close', () => this.end({ failure: 'reset', detail: 'closed before the answer was complete' }));
    for (const request of this.#requests) this.#send(request);
  }

  #send(request: Http2Request): void {
    if (!this.#session || request.isOver) return;
    const stream = this.#session.request(this.#target.headers, { endStream: true });
    request.sendOn(stream, this.#socket, () => (this.#heardNs = process.hrtime.bigint()));
  }

  #onTimeout(request: Http2Request): void {
    request.settle({ failure: 'timeout' });
    if (this.#heardNs >= request.startNs) return;
    this.end({ failure: 'timeout', detail: 'the connection timed out with an earlier request' });
  }
}

class Http2Request {
  readonly startNs: bigint;
  readonly outcome: Promise<ProbeReading>;
  readonly #timer: NodeJS.Timeout;
  #resolve: ((outcome: ProbeReading) => void) | undefined;
  #stream: ClientHttp2Stream | undefined;
  #sentNs: bigint | undefined;
  #firstByteNs: bigint | undefined;
  #status = 0;
  #body = '';

  constructor(startNs: bigint, timeoutMs: number, onTimeout: () => void) {
    this.startNs = startNs;
    this.outcome = new Promise((resolve) => (this.#resolve = resolve));
    this.#timer = setTimeout(onTimeout, remainingTimeoutMs(startNs, timeoutMs));
  }

  get isOver(): boolean {
    return this.#resolve === undefined;
  }

  get isRefused(): boolean {
    return this.#stream?.rstCode === http2.constants.NGHTTP2_REFUSED_STREAM;
  }

  sendOn(stream: ClientHttp2Stream, socket: Socket, onHeard: () => void): void {
    this.#stream = stream;
    this.#sentNs = process.hrtime.bigint();
    stream
      .on('response', (headers) => {
        onHeard();
        this.#firstByteNs = process.hrtime.bigint();
        this.#status = headers[':status'] ?? 0;
      })
      .on('data', (chunk: Buffer) => {
        onHeard();
        if (this.#body.length < MAX_ERROR_BODY_LENGTH) this.#body += chunk.toString('utf8');
      })
      // A stream that is reset by the server also ends, but with an error code.
      .on('end', () => {
        if (stream.rstCode !== 0 || this.#status === 0) return;
        const isGood = this.#status >= 200 && this.#status < 300;
        this.settle(isGood ? {} : statusFailure(this.#status, this.#body));
      })
      .on('error', (error: Error) => this.settle(streamFailure(error, socket)))
      .on('close', () => this.settle({ failure: 'reset', detail: `stream closed (code ${stream.rstCode})` }));
  }

  /** Completes the request with a result. Later calls are ignored. */
  settle(ending: Http2RequestEnd): void {
    const resolve = this.#resolve;
    if (!resolve) return;
    this.#resolve = undefined;
    clearTimeout(this.#timer);
    if (ending.failure === 'timeout') this.#stream?.close(http2.constants.NGHTTP2_CANCEL);
    resolve({
      durationMs: msSince(this.startNs),
      sent: this.#sentNs !== undefined,
      firstByteMs: phaseDurationMs(this.#sentNs, this.#firstByteNs),
      ...ending,
    });
  }
}

/** HTTP/2 errors count as a reset; network errors keep their own kind. */
function streamFailure(error: NodeJS.ErrnoException, socket: Socket): Http2RequestEnd {
  const described = classifySocketError(error, socket);
  return (error.code ?? '').startsWith('ERR_HTTP2_') ? { ...described, failure: 'reset' } : described;
}
