// A Kubernetes watch: a GET with an endless response, on its own HTTP/1.1 connection.
import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import { finished } from 'node:stream/promises';
import { TLSSocket } from 'node:tls';
import type { ProbeDefinition } from '../../../record/events.ts';
import { retryAfterMs } from '../../../util/back-off.ts';
import { asError } from '../../../util/errors.ts';
import { formatVerdictTime } from '../../../util/text.ts';
import { USER_AGENT } from '../../../util/user-agent.ts';
import { createSocketFactory } from '../transport/target.ts';
import type { AnsweringHostLookup, TlsMaterial } from '../transport/tls-material.ts';
import { type WatchEvent, WatchEventParser } from '../watch-lines.ts';

/** TCP keep-alives make the new holder of the VIP reset connections to the previous holder, so that they do not hang. */
const TCP_KEEPALIVE_MS = 1000;

export interface WatchStreamOptions {
  /** The probe definition. Its timeout applies only until the response headers arrive. */
  readonly definition: ProbeDefinition;
  readonly tls: TlsMaterial;
  /** The request path, including the query string. */
  readonly path: string;
  readonly signal: AbortSignal;
  /** Called before the first event. */
  readonly onOpened: (answerer: AnsweringHostLookup | undefined) => void;
  readonly onEvent: (event: WatchEvent) => void;
}

export interface WatchEnd {
  readonly reason: string;
  /** The delay that a busy server has requested with Retry-After. */
  readonly retryAfterMs?: number | undefined;
}

/** Runs a watch, and resolves with the reason when it ends or fails. This function never rejects. */
export async function followWatch(options: WatchStreamOptions): Promise<WatchEnd> {
  const { definition, tls, path, signal, onOpened, onEvent } = options;
  const socket = createSocketFactory(definition, tls)();
  socket.setKeepAlive(true, TCP_KEEPALIVE_MS);
  const headers = { host: new URL(definition.url).host, 'user-agent': USER_AGENT };
  const request = http.request({ createConnection: () => socket, path, headers, signal }).end();
  // Later errors also reach the response, which is awaited below.
  request.on('error', () => undefined);
  const notOpened = new Error(`not opened after ${formatVerdictTime(definition.timeoutMs)}`);
  const limit = setTimeout(() => request.destroy(notOpened), definition.timeoutMs);
  try {
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    clearTimeout(limit);
    const { statusCode = 'missing', headers: answered } = response;
    if (statusCode !== 200)
      return { reason: `HTTP status ${statusCode}`, retryAfterMs: retryAfterMs(answered['retry-after']) };
    onOpened(socket instanceof TLSSocket ? tls.answererOf(socket) : undefined);
    const lines = new WatchEventParser();
    response.setEncoding('utf8').on('data', (chunk: string) => {
      try {
        for (const event of lines.push(chunk)) onEvent(event);
      } catch (thrown) {
        response.destroy(new Error(`invalid event: ${asError(thrown).message}`));
      }
    });
    await finished(response);
    return { reason: 'ended by the server' };
  } catch (thrown) {
    const { code, message } = thrown as NodeJS.ErrnoException;
    return { reason: code ?? message };
  } finally {
    clearTimeout(limit);
    request.destroy();
  }
}
