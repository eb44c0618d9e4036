// Reads the administrator's credentials from the kubeconfig of a control-plane node. The credentials are kept in memory only.
import type { Host } from '../hosts/host.ts';
import type { KubeCredentials } from '../kube/client.ts';
import { FIND_KUBECONFIG_SHELL } from '../domain/facts.ts';
import { asError, HoldfastError } from '../util/errors.ts';

const READ_TIMEOUT_MS = 10_000;

export async function readCredentials(master: Host): Promise<KubeCredentials> {
  const [{ stdout }, { parseKubeconfig }] = await Promise.all([
    master.run(['sh', '-c', `cat "${FIND_KUBECONFIG_SHELL}"`], { timeoutMs: READ_TIMEOUT_MS }),
    import('../kube/login/kubeconfig.ts'),
  ]);
  const config = parseKubeconfig(stdout, `${master.name}:kubeconfig`);
  const [cluster, user] = [config.getCurrentCluster(), config.getCurrentUser()];
  const pem = async (key: string, data?: string, path?: string): Promise<string> => {
    if (data) return Buffer.from(data, 'base64').toString();
    if (path) return (await master.download(path)).toString();
    throw new Error(`${master.name}: no ${key} in its kubeconfig`);
  };
  const [caPem, certPem, keyPem] = await Promise.all([
    pem('certificate-authority', cluster?.caData, cluster?.caFile),
    pem('client-certificate', user?.certData, user?.certFile),
    pem('client-key', user?.keyData, user?.keyFile),
  ]);
  return { caPem, certPem, keyPem };
}

/**
 * Reads the credentials from the first control-plane node that responds.
 * @throws HoldfastError if all nodes fail, with the error of the first node
 */
export async function readCredentialsFromAnyHost(masters: readonly Host[]): Promise<KubeCredentials> {
  try {
    return await Promise.any(masters.map(readCredentials));
  } catch (thrown) {
    const [first] = thrown instanceof AggregateError ? (thrown.errors as readonly unknown[]) : [thrown];
    throw new HoldfastError(`cannot read API credentials from any master: ${asError(first).message}`, {
      cause: thrown,
    });
  }
}
