// Queries etcd through its JSON gateway. Each host queries its own member, so that the certificate and key never leave the host.
import type { Testbed } from '../hosts/provider.ts';
import { etcdShell, NEEDS_CURL } from '../domain/etcd-shell.ts';
import { briefReason } from '../util/errors.ts';

const TIMEOUT_MS = 10_000;

/** The gateway encodes 64-bit numbers as strings, and omits zeros and empty lists. */
export interface EtcdAnswer {
  readonly header?: { readonly member_id?: string; readonly revision?: string };
  /** The error message, if the request failed. */
  readonly message?: string;
}

/**
 * Never rejects: a failure is returned in `message`.
 * @param path the endpoint's path below /v3, such as maintenance/status
 */
export async function askEtcd<Answer = unknown>(
  testbed: Testbed,
  host: string,
  path: string,
  body = '{}',
): Promise<Partial<Answer> & EtcdAnswer> {
  const script = `${NEEDS_CURL}\n${etcdShell(testbed.descriptor.topology, host)}\netcd ${path} '${body}' || true`;
  const answer = await testbed
    .host(host)
    .run(['sh', '-c', script], { timeoutMs: TIMEOUT_MS })
    .then(
      ({ stdout }) => answerIn(stdout),
      (thrown: unknown) => ({ message: briefReason(thrown) }),
    );
  return answer as Partial<Answer> & EtcdAnswer;
}

/** @param text the response body, as curl printed it */
export function answerIn(text: string): EtcdAnswer {
  if (text.trim() === 'Not Found') return { message: 'etcd before version 3.5 does not offer it' };
  try {
    const answer = JSON.parse(text) as EtcdAnswer & { readonly error?: string };
    // Only a header proves success. Errors have "message", and before etcd 3.6 also "error" (etcd-io/etcd#16595).
    if (answer.header) return answer;
    return { ...answer, message: answer.message || answer.error || text.trim().slice(0, 200) };
  } catch {
    return { message: text.trim().slice(0, 200) || 'no answer' };
  }
}

interface Alarms {
  readonly alarms?: readonly { readonly memberID?: string; readonly alarm?: string }[];
}

/** Reads the alarms of all members through the member on this host. */
export function alarmsOn(testbed: Testbed, host: string): Promise<Alarms & EtcdAnswer> {
  return askEtcd<Alarms>(testbed, host, 'maintenance/alarm', '{"action": "GET"}');
}
