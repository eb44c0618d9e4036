// Computes how quickly the HAProxy in front of the apiservers detects a failed server.
import type { Backend } from '../../domain/balancer.ts';
import type { BalancerTimes } from '../../domain/description.ts';
import { servesApi } from './api-backends.ts';

/** @returns undefined if no backend serves the Kubernetes API */
export function apiBalancerIn(
  backends: readonly Backend[],
): (BalancerTimes & { readonly port: number }) | undefined {
  const [backend] = backends.filter(servesApi);
  const [port] = backend?.frontends.flatMap(({ ports }) => ports) ?? [];
  if (!backend || port === undefined) return undefined;
  return { port, ...balancerTimes([backend]) };
}

/** Returns how long the balancer keeps sending clients to an unresponsive host. */
export function noticedWithinMs({ noticeMs }: BalancerTimes): number {
  return noticeMs === 'never' ? Infinity : noticeMs;
}

/** Returns the detection times of the slowest server in these backends. */
export function balancerTimes(backends: readonly Backend[]): BalancerTimes {
  const servers = backends.flatMap((backend) => backend.servers);
  if (!servers.every(({ isChecked }) => isChecked)) return { noticeMs: 'never', hungMs: 'never' };
  return {
    noticeMs: Math.max(...servers.map(({ silentMs }) => silentMs)),
    hungMs: backends.every(expectsAnswer) ? Math.max(...servers.map(({ hungMs }) => hungMs)) : 'never',
  };
}

/** Returns true if the health checks need more than a TCP connection: a TLS handshake or a response. */
function expectsAnswer({ check, servers }: Backend): boolean {
  return check.kind !== 'connection' || (check.connect?.tls ?? servers.every(({ checksTls }) => checksTls));
}
