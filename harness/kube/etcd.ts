// Queries etcd through its JSON gateway. Each host queries its own member, so that the certificate and key never leave the host.
import type { Testbed } from '../hosts/provider.ts';
import { etcdShellFunction, REQUIRE_CURL_SCRIPT } from '../domain/etcd-shell.ts';
import { briefErrorReason } from '../util/errors.ts';

const ETCD_QUERY_TIMEOUT_MS = 10_000;

/** The gateway encodes 64-bit numbers as strings, and omits zeros and empty lists. */
export interface EtcdGatewayResponse {
  readonly header?: { readonly member_id?: string; readonly revision?: string };
  /** The error message, if the request failed. */
  readonly message?: string;
}

/**
 * Never rejects: a failure is returned in `message`.
 * @param path the endpoint's path below /v3, such as maintenance/status
 */
export async function queryEtcdGateway<ResponseFields = unknown>(
  testbed: Testbed,
  host: string,
  path: string,
  body = '{}',
): Promise<Partial<ResponseFields> & EtcdGatewayResponse> {
  const script = `${REQUIRE_CURL_SCRIPT}\n${etcdShellFunction(testbed.descriptor.topology, host)}\netcd ${path} '${body}' || true`;
  const answer = await testbed
    .host(host)
    .run(['sh', '-c', script], { timeoutMs: ETCD_QUERY_TIMEOUT_MS })
    .then(
      ({ stdout }) => parseEtcdGatewayResponse(stdout),
      (thrown: unknown) => ({ message: briefErrorReason(thrown) }),
    );
  return answer as Partial<ResponseFields> & EtcdGatewayResponse;
}

/** @param text the response body, as curl printed it */
export function parseEtcdGatewayResponse(text: string): EtcdGatewayResponse {
  if (text.trim() === 'Not Found') return { message: 'etcd before version 3.5 does not offer it' };
  try {
    const answer = JSON.parse(text) as EtcdGatewayResponse & { readonly error?: string };
    // Only a header proves success. Errors have "message", and before etcd 3.6 also "error" (etcd-io/etcd#16595).
    if (answer.header) return answer;
    return { ...answer, message: answer.message || answer.error || text.trim().slice(0, 200) };
  } catch {
    return { message: text.trim().slice(0, 200) || 'no answer' };
  }
}

interface EtcdAlarmList {
  readonly alarms?: readonly { readonly memberID?: string; readonly alarm?: string }[];
}

/** Reads the alarms of all members through the member on this host. */
export function readEtcdAlarms(testbed: Testbed, host: string): Promise<EtcdAlarmList & EtcdGatewayResponse> {
  return queryEtcdGateway<EtcdAlarmList>(testbed, host, 'maintenance/alarm', '{"action": "GET"}');
}
