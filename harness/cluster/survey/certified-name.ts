// Finds a server name for which an apiserver's certificate is valid. The certificates of kOps and OpenShift contain no host addresses.
import type { KubeClient } from '../../kube/client.ts';

/** Every apiserver's certificate contains this name, because pods use it. */
export const KUBERNETES_SERVICE_NAME = 'kubernetes.default.svc';

/**
 * @param known the DNS name that clients use for the server
 * @returns undefined if the certificate is valid for the address itself, or if no name works (later requests then report the TLS error)
 */
export async function findTlsServerName(
  clientFor: (serverName?: string) => KubeClient,
  known?: string,
): Promise<string | undefined> {
  for (const serverName of new Set([undefined, known, KUBERNETES_SERVICE_NAME])) {
    if (await canConnect(clientFor(serverName))) return serverName;
  }
  return undefined;
}

async function canConnect(client: KubeClient): Promise<boolean> {
  return client
    .request('GET', '/version')
    .then(
      () => true,
      () => false,
    )
    .finally(() => client.close());
}
