// Sends one request on an HTTP/1.1 connection with its own timeout. The result has the duration of each phase, the answering host, and the
// kind of failure.
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { FailureKind } from '../../../record/events.ts';
import { asError } from '../../../util/errors.ts';
import type { Reading } from '../series.ts';
import { bodyOf, readResponse, reasonIn } from './response.ts';
import type { Answerer } from './tls-material.ts';

/** The request of a series and its destination. */
export interface RequestTarget {
  /** Starts a new connection. */
  open(): Connection;
  readonly request: string;
  /**
   * Returns whether the connection must be replaced, for example because the client certificate was renewed. If absent, connections never
   * become outdated.
   */
  isOutdated?(connection: Connection): boolean;
  /** The timeout, counted from the start of a sample. */
  readonly timeoutMs: number;
  /** The expected HTTP status, or a text that the body must contain. By default, any 2xx status is a success. */
  readonly expects?: number | string;
  /** Whether to retry a GET if its reused connection ends before any response, as Go's HTTP client does. */
  readonly repeats?: boolean;
  /** Set to return the response body for any status. */
  readonly keepsBody?: true;
  answererOf(socket: TLSSocket): Answerer | undefined;
}

export interface Connection {
  readonly socket: Socket;
  /** Identifies the answering host. It is set after the TLS handshake. */
  answerer?: Answerer | undefined;
  /** The client certificate with which the connection was opened. */
  readonly certPem?: string | undefined;
}

const KIND_BY_CODE: ReadonlyMap<string | undefined, FailureKind> = new Map([
  ['ECONNREFUSED', 'refused'],
  ['ECONNRESET', 'reset'],
  ['ECONNABORTED', 'reset'],
  ['EPIPE', 'reset'],
  ['EHOSTUNREACH', 'unreachable'],
  ['ENETUNREACH', 'unreachable'],
  ['EHOSTDOWN', 'unreachable'],
  ['ETIMEDOUT', 'timeout'],
]);

/**
 * Sends one request and reads its response; never rejects. The socket is closed afterwards, unless a complete response allows keep-alive.
 */
export function exchange(
  connection: Connection,
  target: RequestTarget,
  startNs: bigint,
  request = target.request,
): Promise<Reading> {
  return new Exchange(connection, target, startNs).perform(request);
}

class Exchange {
  readonly #connection: Connection;
  readonly #socket: Socket;
  readonly #target: RequestTarget;
  readonly #startNs: bigint;
  #request = '';
  #resolve: (outcome: Reading) => void = () => undefined;
  #timer: NodeJS.Timeout | undefined;
  #text = '';
  #connectedNs: bigint | undefined;
  #securedNs: bigint | undefined;
  #sentNs: bigint | undefined;
  #firstByteNs: bigint | undefined;

  constructor(connection: Connection, target: RequestTarget, startNs: bigint) {
    this.#connection = connection;
    this.#socket = connection.socket;
    this.#target = target;
    this.#startNs = startNs;
  }

  perform(request: string): Promise<Reading> {
    const outcome = new Promise<Reading>((resolve) => (this.#resolve = resolve));
    const socket = this.#socket;
    this.#request = request;
    this.#timer = setTimeout(this.#onTimeout, leftMs(this.#startNs, this.#target.timeoutMs));
    socket.on('data', this.#onData).on('error', this.#onError).on('close', this.#onClose);
    if (socket.connecting) socket.on('connect', this.#onConnect).on('secureConnect', this.#onSecure);
    else this.#send();
    return outcome;
  }

  readonly #onConnect = (): void => {
    this.#connectedNs = process.hrtime.bigint();
    if (!(this.#socket instanceof TLSSocket)) this.#send();
  };

  readonly #onSecure = (): void => {
    this.#securedNs = process.hrtime.bigint();
    if (this.#socket instanceof TLSSocket) {
      this.#connection.answerer = this.#target.answererOf(this.#socket);
    }
    this.#send();
  };

  #send(): void {
    this.#sentNs = process.hrtime.bigint();
    this.#socket.write(this.#request);
  }

  readonly #onData = (chunk: string): void => {
    this.#firstByteNs ??= process.hrtime.bigint();
    this.#text = this.#text === '' ? chunk : this.#text + chunk;
    this.#readOn(false);
  };

  /**
   * Parses the bytes received so far.
   * @returns true if the response is complete or invalid, which ends the exchange
   */
  #readOn(ended: boolean): boolean {
    try {
      const response = readResponse(this.#text, ended);
      if (!response) return false;
      const { status, closes } = response;
      const { expects, keepsBody } = this.#target;
      const isSuccess = status >= 200 && status < 300;
      const body = isSuccess && !keepsBody && typeof expects !== 'string' ? '' : bodyOf(this.#text);
      const isExpected =
        typeof expects === 'number'
          ? status === expects
          : isSuccess && (expects === undefined || body.includes(expects));
      this.#settle({ ...(!isExpected && statusFailure(status, body)), body }, !closes && !ended);
    } catch (thrown) {
      this.#onError(asError(thrown));
    }
    return true;
  }

  readonly #onError = (error: Error): void => {
    this.#settle(describeFailure(error, this.#socket));
    this.#socket.destroy();
  };

  readonly #onClose = (): void => {
    if (!this.#readOn(true)) {
      this.#settle({ failure: 'reset', detail: 'closed before the answer was complete' });
    }
  };

  readonly #onTimeout = (): void => {
    this.#settle({ failure: 'timeout' });
    this.#socket.destroy();
  };

  #settle(rest: Partial<Reading>, keep = false): void {
    clearTimeout(this.#timer);
    const socket = this.#socket;
    socket.off('data', this.#onData).off('error', this.#onError).off('close', this.#onClose);
    socket.off('connect', this.#onConnect).off('secureConnect', this.#onSecure);
    if (!keep) socket.destroySoon();
    this.#resolve({
      durationMs: msSince(this.#startNs),
      sent: this.#sentNs !== undefined,
      connectMs: phaseMs(this.#startNs, this.#connectedNs),
      tlsMs: phaseMs(this.#connectedNs, this.#securedNs),
      firstByteMs: phaseMs(this.#sentNs, this.#firstByteNs),
      answeredBy: this.#connection.answerer?.(),
      ...rest,
    });
  }
}

/** Returns the time until a sample times out. It is rounded up, because timers ignore fractions of a millisecond. */
export function leftMs(startNs: bigint, timeoutMs: number): number {
  return Math.max(1, Math.ceil(timeoutMs - msSince(startNs)));
}

export function msSince(startNs: bigint): number {
  return msBetween(startNs, process.hrtime.bigint());
}

export function msBetween(fromNs: bigint, toNs: bigint): number {
  return Number(toNs - fromNs) / 1e6;
}

/** Returns the duration of a phase of a request, or undefined if the phase was not completed. */
export function phaseMs(fromNs: bigint | undefined, toNs: bigint | undefined): number | undefined {
  return fromNs === undefined || toNs === undefined ? undefined : msBetween(fromNs, toNs);
}

export function statusFailure(status: number, body: string): Pick<Reading, 'failure' | 'status' | 'detail'> {
  return { failure: 'status', status, detail: reasonIn(body) };
}

export function describeFailure(
  error: NodeJS.ErrnoException,
  socket: Socket,
): Pick<Reading, 'failure' | 'detail'> {
  // Other errors before the peer is authenticated come from the TLS handshake.
  const inHandshake = socket instanceof TLSSocket && !socket.authorized;
  const failure = KIND_BY_CODE.get(error.code) ?? (inHandshake ? 'tls' : 'other');
  return { failure, detail: error.message.slice(0, 200) };
}
