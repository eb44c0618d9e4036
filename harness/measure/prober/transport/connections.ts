// A persistent connection for all samples of a series.
import type { ProbeReading } from '../series.ts';
import { type ProbeConnection, sendHttpRequest, msSince, type RequestTarget } from './exchange.ts';

/**
 * Sends one request; its timeout starts at `startNs` (CLOCK_MONOTONIC). Never rejects.
 * @param request replaces the default request of the target
 */
export type RequestSender = (startNs: bigint, request?: string) => Promise<ProbeReading>;

interface QueuedRequest {
  readonly startNs: bigint;
  readonly request: string | undefined;
  readonly resolve: (outcome: ProbeReading) => void;
}

const QUEUE_TIMEOUT_DETAIL = 'timed out while waiting for the connection';

/**
 * Returns a function that sends one request at a time on a persistent connection, like any HTTP/1.1 client. Samples with the default
 * request that become due in the meantime share the next request, so that a server which is merely slower than the interval causes no
 * failures through queueing. Samples with their own request wait for their turn, but not longer than their timeout.
 *
 * The timeout of a waiting sample starts when its request is sent, because the connection worked until then. If the connection ends, all
 * waiting samples fail, so that the next sample starts on a new connection with its full timeout. Samples that had only the rest of their
 * timeouts would never succeed while a server recovers slowly.
 */
export function persistentConnectionSender(target: RequestTarget): RequestSender {
  const queue: QueuedRequest[] = [];
  let busy = false;
  let connection: ProbeConnection | undefined;

  const next = (): QueuedRequest[] =>
    queue[0]?.request === undefined ? queue.splice(0) : queue.splice(0, 1);

  const work = async (): Promise<void> => {
    busy = true;
    for (let [head, ...others] = next(); head; [head, ...others] = next()) {
      if (head.request !== undefined && msSince(head.startNs) >= target.timeoutMs) {
        head.resolve({
          durationMs: msSince(head.startNs),
          sent: false,
          failure: 'timeout',
          detail: QUEUE_TIMEOUT_DETAIL,
        });
        continue;
      }
      if (connection && target.isOutdated?.(connection)) connection.socket.destroy();
      const mayRepeat = target.repeats && connection?.socket.writable && head.request === undefined;
      if (!connection?.socket.writable) connection = target.open();
      const outcome = await sendHttpRequest(connection, target, process.hrtime.bigint(), head.request);
      if (mayRepeat && outcome.failure === 'reset' && outcome.firstByteMs === undefined) {
        connection = undefined;
        queue.unshift(head, ...others);
        continue;
      }
      for (const { startNs, resolve } of [head, ...others]) {
        resolve({ ...outcome, durationMs: msSince(startNs) });
      }
      const { failure } = outcome;
      if (failure === undefined || failure === 'status') continue;
      connection = undefined;
      const detail = 'the connection failed with an earlier request';
      for (const { startNs, resolve } of queue.splice(0)) {
        resolve({ durationMs: msSince(startNs), sent: false, failure, detail });
      }
    }
    busy = false;
  };

  return (startNs, request) =>
    new Promise((resolve) => {
      queue.push({ startNs, request, resolve });
      if (!busy) void work();
    });
}
