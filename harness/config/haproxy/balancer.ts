// Computes how quickly the HAProxy in front of the apiservers detects a failed server.
import type { BalancerBackend } from '../../domain/balancer.ts';
import type { BalancerTimes } from '../../domain/description.ts';
import { isApiBackend } from './api-backends.ts';

/** @returns undefined if no backend serves the Kubernetes API */
export function findApiBalancer(
  backends: readonly BalancerBackend[],
): (BalancerTimes & { readonly port: number }) | undefined {
  const [backend] = backends.filter(isApiBackend);
  const [port] = backend?.frontends.flatMap(({ ports }) => ports) ?? [];
  if (!backend || port === undefined) return undefined;
  return { port, ...worstDetectionTimes([backend]) };
}

/** Returns how long the balancer keeps sending clients to an unresponsive host. */
export function failureDetectionMs({ noticeMs }: BalancerTimes): number {
  return noticeMs === 'never' ? Infinity : noticeMs;
}

/** Returns the detection times of the slowest server in these backends. */
export function worstDetectionTimes(backends: readonly BalancerBackend[]): BalancerTimes {
  const servers = backends.flatMap((backend) => backend.servers);
  if (!servers.every(({ isChecked }) => isChecked)) return { noticeMs: 'never', hungMs: 'never' };
  return {
    noticeMs: Math.max(...servers.map(({ silentMs }) => silentMs)),
    hungMs: backends.every(checkRequiresResponse)
      ? Math.max(...servers.map(({ hungMs }) => hungMs))
      : 'never',
  };
}

/** Returns true if the health checks need more than a TCP connection: a TLS handshake or a response. */
function checkRequiresResponse({ check, servers }: BalancerBackend): boolean {
  return check.kind !== 'connection' || (check.connect?.tls ?? servers.every(({ checksTls }) => checksTls));
}
