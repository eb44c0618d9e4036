// A DNS query for an A record over UDP, directly to one server.
import { Resolver } from 'node:dns';
import type { FailureKind, ProbeDefinition } from '../../record/events.ts';
import type { Reading } from './series.ts';
import { leftMs, msSince } from './transport/exchange.ts';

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
 * Uses a new source port for each query, like the resolver of a C library. With a reused port, connection tracking could keep
 * routing to a server that is gone.
 * @throws Error for a URL other than dns://<address>:<port>/<name>
 */
export function dnsAsk({ url, timeoutMs }: ProbeDefinition): (startNs: bigint) => Promise<Reading> {
  const [, server, name] = /^dns:\/\/([^/]+)\/([^/]+)$/.exec(url) ?? [];
  if (server === undefined || name === undefined) {
    throw new Error(`"${url}" is not dns://<address>:<port>/<name>`);
  }
  return (startNs) => {
    // No retries, and a timeout longer than that of the sample, which applies instead.
    const resolver = new Resolver({ timeout: 2 * timeoutMs, tries: 1 });
    resolver.setServers([server]);
    return query(resolver, name, startNs, timeoutMs);
  };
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
