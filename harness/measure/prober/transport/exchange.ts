// Sends one request on an HTTP/1.1 connection with its own timeout. The result has the duration of each phase, the answering host, and the
// kind of failure.
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { FailureKind } from '../../../record/events.ts';
import { asError } from '../../../util/errors.ts';
import type { ProbeReading } from '../series.ts';
import { decodeResponseBody, parseHttpResponse, errorReasonInBody } from './response.ts';
import type { AnsweringHostLookup } from './tls-material.ts';

/** The request of a series and its destination. */
export interface RequestTarget {
  /** Starts a new connection. */
  open(): ProbeConnection;
  readonly request: string;
  /**
   * Returns whether the connection must be replaced, for example because the client certificate was renewed. If absent, connections never
   * become outdated.
   */
  isOutdated?(connection: ProbeConnection): boolean;
  /** The timeout, counted from the start of a sample. */
  readonly timeoutMs: number;
  /** The expected HTTP status, or a text that the body must contain. By default, any 2xx status is a success. */
  readonly expects?: number | string;
  /** Whether to retry a GET if its reused connection ends before any response, as Go's HTTP client does. */
  readonly repeats?: boolean;
  /** Set to return the response body for any status. */
  readonly keepsBody?: true;
  answererOf(socket: TLSSocket): AnsweringHostLookup | undefined;
}

export interface ProbeConnection {
  readonly socket: Socket;
  /** Identifies the answering host. It is set after the TLS handshake. */
  answerer?: AnsweringHostLookup | undefined;
  /** The client certificate with which the connection was opened. */
  readonly certPem?: string | undefined;
}

const FAILURE_KIND_BY_ERROR_CODE: ReadonlyMap<string | undefined, FailureKind> = new Map([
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
export function sendHttpRequest(
  connection: ProbeConnection,
  target: RequestTarget,
  startNs: bigint,
  request = target.request,
): Promise<ProbeReading> {
  return new HttpExchange(connection, target, startNs).perform(request);
}

class HttpExchange {
  readonly #connection: ProbeConnection;
  readonly #socket: Socket;
  readonly #target: RequestTarget;
  readonly #startNs: bigint;
  #request = '';
  #resolve: (outcome: ProbeReading) => void = () => undefined;
  #timer: NodeJS.Timeout | undefined;
  #text = '';
  #connectedNs: bigint | undefined;
  #securedNs: bigint | undefined;
  #sentNs: bigint | undefined;
  #firstByteNs: bigint | undefined;

  constructor(connection: ProbeConnection, target: RequestTarget, startNs: bigint) {
    this.#connection = connection;
    this.#socket = connection.socket;
    this.#target = target;
    this.#startNs = startNs;
  }

  perform(request: string): Promise<ProbeReading> {
    const outcome = new Promise<ProbeReading>((resolve) => (this.#resolve = resolve));
    const socket = this.#socket;
    this.#request = request;
    this.#timer = setTimeout(this.#onTimeout, remainingTimeoutMs(this.#startNs, this.#target.timeoutMs));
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
    this.#parseResponse(false);
  };

  /**
   * Parses the bytes received so far.
   * @returns true if the response is complete or invalid, which ends the exchange
   */
  #parseResponse(ended: boolean): boolean {
    try {
      const response = parseHttpResponse(this.#text, ended);
      if (!response) return false;
      const { status, closes } = response;
      const { expects, keepsBody } = this.#target;
      const isSuccess = status >= 200 && status < 300;
      const body =
        isSuccess && !keepsBody && typeof expects !== 'string' ? '' : decodeResponseBody(this.#text);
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
    this.#settle(classifySocketError(error, this.#socket));
    this.#socket.destroy();
  };

  readonly #onClose = (): void => {
    if (!this.#parseResponse(true)) {
      this.#settle({ failure: 'reset', detail: 'closed before the answer was complete' });
    }
  };

  readonly #onTimeout = (): void => {
    this.#settle({ failure: 'timeout' });
    this.#socket.destroy();
  };

  #settle(rest: Partial<ProbeReading>, keep = false): void {
    clearTimeout(this.#timer);
    const socket = this.#socket;
    socket.off('data', this.#onData).off('error', this.#onError).off('close', this.#onClose);
    socket.off('connect', this.#onConnect).off('secureConnect', this.#onSecure);
    if (!keep) socket.destroySoon();
    this.#resolve({
      durationMs: msSince(this.#startNs),
      sent: this.#sentNs !== undefined,
      connectMs: phaseDurationMs(this.#startNs, this.#connectedNs),
      tlsMs: phaseDurationMs(this.#connectedNs, this.#securedNs),
      firstByteMs: phaseDurationMs(this.#sentNs, this.#firstByteNs),
      answeredBy: this.#connection.answerer?.(),
      ...rest,
    });
  }
}

/** Returns the time until a sample times out. It is rounded up, because timers ignore fractions of a millisecond. */
export function remainingTimeoutMs(startNs: bigint, timeoutMs: number): number {
  return Math.max(1, Math.ceil(timeoutMs - msSince(startNs)));
}

export function msSince(startNs: bigint): number {
  return msBetween(startNs, process.hrtime.bigint());
}

export function msBetween(fromNs: bigint, toNs: bigint): number {
  return Number(toNs - fromNs) / 1e6;
}

/** Returns the duration of a phase of a request, or undefined if the phase was not completed. */
export function phaseDurationMs(fromNs: bigint | undefined, toNs: bigint | undefined): number | undefined {
  return fromNs === undefined || toNs === undefined ? undefined : msBetween(fromNs, toNs);
}

export function statusFailure(
  status: number,
  body: string,
): Pick<ProbeReading, 'failure' | 'status' | 'detail'> {
  return { failure: 'status', status, detail: errorReasonInBody(body) };
}

export function classifySocketError(
  error: NodeJS.ErrnoException,
  socket: Socket,
): Pick<ProbeReading, 'failure' | 'detail'> {
  // Other errors before the peer is authenticated come from the TLS handshake.
  const inHandshake = socket instanceof TLSSocket && !socket.authorized;
  const failure = FAILURE_KIND_BY_ERROR_CODE.get(error.code) ?? (inHandshake ? 'tls' : 'other');
  return { failure, detail: error.message.slice(0, 200) };
}
