// A DNS query for an A record over UDP, directly to one server.
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns';
import type { FailureKind, ProbeDefinition } from '../../../record/events.ts';
import { hostnameOfUrl } from '../../../util/host-of-url.ts';
import { type TakeSample, samplerWithTimeout, type FinishSample } from '../transport/sample-timeout.ts';

const DNS_HEADER_BYTES = 12;

/** The error codes that mean that the DNS server did answer, but with an error. */
const DNS_SERVER_ERROR_CODES: ReadonlySet<string | undefined> = new Set([
  'ENOTFOUND',
  'ENODATA',
  'ESERVFAIL',
  'EREFUSED',
  'EFORMERR',
  'ENOTIMP',
]);

/**
 * Returns a sampler that sends one DNS query. A "new" connection uses a new source port for each query, like the resolver of a C library. A
 * "reused" connection keeps its port, like the resolvers of nginx and Envoy, so connection tracking keeps sending it to the same server.
 * @throws Error for a URL other than dns://<address>:<port>/<name>
 */
export function createDnsSampler({ url, timeoutMs, connection }: ProbeDefinition): TakeSample {
  const [, server, name] = /^dns:\/\/([^/]+)\/([^/]+)$/.exec(url) ?? [];
  if (server === undefined || name === undefined) {
    throw new Error(`"${url}" is not dns://<address>:<port>/<name>`);
  }
  if (connection === 'reused') return fixedPortDnsSampler(new URL(`dns://${server}`), name, timeoutMs);
  return samplerWithTimeout(timeoutMs, (settle) => {
    // The resolver does not retry, and its timeout is longer than the sample's, so that only the sample's timeout applies.
    const resolver = new Resolver({ timeout: 2 * timeoutMs, tries: 1 });
    resolver.setServers([server]);
    let isAnswered = false;
    resolver.resolve4(name, (error) => {
      isAnswered = true;
      settle(
        error ? { failure: dnsFailureKind(error), detail: `${error.code ?? error.message} ${name}` } : {},
      );
    });
    return () => {
      if (!isAnswered) resolver.cancel();
    };
  });
}

/**
 * Sends all queries from one source port. Node's resolver closes its socket between queries, so this function builds the DNS message itself
 * (RFC 1035, section 4.1).
 */
function fixedPortDnsSampler(server: URL, name: string, timeoutMs: number): TakeSample {
  const labels = name.split('.').flatMap((label) => [label.length, ...Buffer.from(label)]);
  const afterId = [1, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...labels, 0, 0, 1, 0, 1];
  const waiting = new Map<number, FinishSample>();
  const socket = createSocket(server.hostname.startsWith('[') ? 'udp6' : 'udp4').unref();
  socket
    .on('error', () => undefined)
    .on('message', (answer) => {
      if (answer.length < DNS_HEADER_BYTES) return;
      const [code, records] = [answer.readUInt8(3) % 16, answer.readUInt16BE(6)];
      waiting.get(answer.readUInt16BE(0))?.(
        code === 0 && records > 0
          ? {}
          : { failure: 'status', detail: `no address of ${name} (code ${code})` },
      );
    });
  let queries = 0;
  return samplerWithTimeout(timeoutMs, (settle) => {
    const id = queries++ % 2 ** 16;
    waiting.set(id, settle);
    socket.send(Buffer.from([id >> 8, id % 256, ...afterId]), Number(server.port), hostnameOfUrl(server));
    return () => waiting.delete(id);
  });
}

function dnsFailureKind({ code }: NodeJS.ErrnoException): FailureKind {
  if (DNS_SERVER_ERROR_CODES.has(code)) return 'status';
  if (code === 'ECONNREFUSED') return 'refused';
  return code === 'ETIMEOUT' ? 'timeout' : 'other';
}
