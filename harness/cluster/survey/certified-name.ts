// Finds the name for which the certificate of an apiserver is valid. Those of kOps and OpenShift contain no addresses of hosts.
import { kubeClient, type KubeClientOptions } from '../kube-client.ts';

/** Pods use it, so every apiserver has it. */
const SERVICE_NAME = 'kubernetes.default.svc';

/**
 * @param known by which clients know the server
 * @returns undefined if the address is valid, or if no name is: requests then fail with the reason
 */
export async function certifiedName(server: KubeClientOptions, known?: string): Promise<string | undefined> {
  if (await isValid(server)) return undefined;
  for (const serverName of [...(known === undefined ? [] : [known]), SERVICE_NAME]) {
    if (await isValid({ ...server, serverName })) return serverName;
  }
  return undefined;
}

async function isValid(server: KubeClientOptions): Promise<boolean> {
  const client = kubeClient(server);
  try {
    await client.request('GET', '/version');
    return true;
  } catch {
    return false;
  } finally {
    client.close();
  }
}
