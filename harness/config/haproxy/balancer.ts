// Computes how quickly the HAProxy or nginx in front of the apiservers detects a failed server.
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
  const sessions = servers.every(({ endsSessions }) => endsSessions) ? {} : { keepsSessions: true as const };
  // nginx has no checks. It leaves out a server when connections of clients to that server time out, which those to a hung server do not.
  if (backends.length > 0 && backends.every(({ check }) => check.kind === 'passive')) {
    const noticeMs = Math.max(...servers.map(({ silentMs }) => silentMs));
    return { program: 'nginx', from: 'nginx.conf', noticeMs, hungMs: 'never', ...sessions };
  }
  if (!servers.every(({ isChecked }) => isChecked))
    return { noticeMs: 'never', hungMs: 'never', ...sessions };
  return {
    noticeMs: Math.max(...servers.map(({ silentMs }) => silentMs)),
    hungMs: backends.every(checkRequiresResponse)
      ? Math.max(...servers.map(({ hungMs }) => hungMs))
      : 'never',
    ...sessions,
  };
}

/** Returns true if the health checks need more than a TCP connection: a TLS handshake or a response. */
function checkRequiresResponse({ check, servers }: BalancerBackend): boolean {
  return check.kind !== 'connection' || (check.connect?.tls ?? servers.every(({ checksTls }) => checksTls));
}
