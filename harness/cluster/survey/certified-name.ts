// Finds the name for which the certificate of an apiserver is valid. Those of kOps and OpenShift contain no addresses of hosts.
import type { KubeClient } from '../../kube/client.ts';

/** Pods use it, so every apiserver has it. */
export const SERVICE_NAME = 'kubernetes.default.svc';

/**
 * @param known by which clients know the server
 * @returns undefined if the address is valid, or if no name is: requests then fail with the reason
 */
export async function certifiedName(
  clientFor: (serverName?: string) => KubeClient,
  known?: string,
): Promise<string | undefined> {
  for (const serverName of new Set([undefined, known, SERVICE_NAME])) {
    if (await isValid(clientFor(serverName))) return serverName;
  }
  return undefined;
}

async function isValid(client: KubeClient): Promise<boolean> {
  return client
    .request('GET', '/version')
    .then(
      () => true,
      () => false,
    )
    .finally(() => client.close());
}
