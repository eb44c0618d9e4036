// A DNS query for an A record over UDP, directly to one server.
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns';
import type { FailureKind, ProbeDefinition } from '../../record/events.ts';
import { hostOf } from '../../util/host-of-url.ts';
import type { Reading } from './series.ts';
import { leftMs, msSince } from './transport/exchange.ts';

const HEADER_BYTES = 12;

/** Errors returned by the server itself. */
const ANSWERS: ReadonlySet<string | undefined> = new Set([
  'ENOTFOUND',
  'ENODATA',
  'ESERVFAIL',
  'EREFUSED',
  'EFORMERR',
  'ENOTIMP',
]);

/**
 * The resolver of a C library has a new source port for each query. Those of nginx and Envoy keep theirs, and with it the server that
 * connection tracking has chosen.
 * @throws Error for a URL other than dns://<address>:<port>/<name>
 */
export function dnsAsk({
  url,
  timeoutMs,
  connection,
}: ProbeDefinition): (startNs: bigint) => Promise<Reading> {
  const [, server, name] = /^dns:\/\/([^/]+)\/([^/]+)$/.exec(url) ?? [];
  if (server === undefined || name === undefined) {
    throw new Error(`"${url}" is not dns://<address>:<port>/<name>`);
  }
  if (connection === 'reused') return fromOnePort(new URL(`dns://${server}`), name, timeoutMs);
  return (startNs) => {
    // No retries, and a timeout longer than that of the sample, which applies instead.
    const resolver = new Resolver({ timeout: 2 * timeoutMs, tries: 1 });
    resolver.setServers([server]);
    return query(resolver, name, startNs, timeoutMs);
  };
}

/** Node's resolver closes its socket between queries, so the message is written out (RFC 1035, section 4.1). */
function fromOnePort(server: URL, name: string, timeoutMs: number): (startNs: bigint) => Promise<Reading> {
  const labels = name.split('.').flatMap((label) => [label.length, ...Buffer.from(label)]);
  const afterId = [1, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...labels, 0, 0, 1, 0, 1];
  const waiting = new Map<number, (failure?: Pick<Reading, 'failure' | 'detail'>) => void>();
  const socket = createSocket(server.hostname.startsWith('[') ? 'udp6' : 'udp4').unref();
  socket
    .on('error', () => undefined)
    .on('message', (answer) => {
      if (answer.length < HEADER_BYTES) return;
      const [code, records] = [answer.readUInt8(3) % 16, answer.readUInt16BE(6)];
      waiting.get(answer.readUInt16BE(0))?.(
        code === 0 && records > 0
          ? {}
          : { failure: 'status', detail: `no address of ${name} (code ${code})` },
      );
    });
  let queries = 0;
  return (startNs) =>
    new Promise((resolve) => {
      const id = queries++ % 2 ** 16;
      const timer = setTimeout(() => waiting.get(id)?.({ failure: 'timeout' }), leftMs(startNs, timeoutMs));
      waiting.set(id, (failure) => {
        clearTimeout(timer);
        waiting.delete(id);
        resolve({ durationMs: msSince(startNs), sent: true, ...failure });
      });
      socket.send(Buffer.from([id >> 8, id % 256, ...afterId]), Number(server.port), hostOf(server));
    });
}

function query(resolver: Resolver, name: string, startNs: bigint, timeoutMs: number): Promise<Reading> {
  return new Promise((resolve) => {
    const settle = (failure?: FailureKind, detail?: string): void => {
      clearTimeout(timer);
      resolve({ durationMs: msSince(startNs), sent: true, ...(failure && { failure }), detail });
    };
    const onTimeout = (): void => {
      settle('timeout');
      resolver.cancel();
    };
    const timer = setTimeout(onTimeout, leftMs(startNs, timeoutMs));
    resolver.resolve4(name, (error) => {
      if (!error) settle();
      else settle(kindOf(error), `${error.code ?? error.message} ${name}`);
    });
  });
}

function kindOf({ code }: NodeJS.ErrnoException): FailureKind {
  if (ANSWERS.has(code)) return 'status';
  if (code === 'ECONNREFUSED') return 'refused';
  return code === 'ETIMEOUT' ? 'timeout' : 'other';
}
