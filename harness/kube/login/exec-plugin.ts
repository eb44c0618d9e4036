// Runs the credential plugins of a kubeconfig, such as `aws eks get-token`, with client-go's protocol
// (https://kubernetes.io/docs/reference/config-api/client-authentication.v1/).
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import type { Cluster } from '@kubernetes/client-node';
import { asError, EnvironmentError } from '../../util/errors.ts';
import { withTimeout } from '../../util/wait.ts';

/** The `exec` section of a user in a kubeconfig. */
export interface ExecPlugin {
  apiVersion?: string;
  command: string;
  args?: readonly string[] | null;
  env?: readonly { readonly name: string; readonly value: string }[] | null;
  installHint?: string;
  interactiveMode?: 'Never' | 'IfAvailable' | 'Always';
  provideClusterInfo?: boolean;
}

interface ExecCredentialStatus {
  readonly token?: string;
  /** The client certificate, in PEM format. */
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
  readonly expirationTimestamp?: string;
}

/** The timeout is long because some plugins wait for a login in the browser. */
const PLUGIN_TIMEOUT_MS = 5 * 60_000;

/**
 * Runs a credential plugin. Its stderr is passed through, because it may contain login instructions.
 * @param mayPrompt whether the plugin may read from the terminal
 * @throws EnvironmentError if the plugin fails or returns no credentials
 */
export async function runCredentialPlugin(
  { apiVersion = 'client.authentication.k8s.io/v1', command, args, env, installHint, ...plugin }: ExecPlugin,
  cluster: Cluster,
  mayPrompt: boolean,
  signal?: AbortSignal,
): Promise<ExecCredentialStatus> {
  const interactive = mayPrompt && process.stdin.isTTY && plugin.interactiveMode !== 'Never';
  const spec = { interactive, ...(plugin.provideClusterInfo && { cluster: clusterInfoForPlugin(cluster) }) };
  const child = spawn(command, args ?? [], {
    env: {
      ...process.env,
      ...Object.fromEntries((env ?? []).map(({ name, value }) => [name, value])),
      KUBERNETES_EXEC_INFO: JSON.stringify({ kind: 'ExecCredential', apiVersion, spec }),
    },
    signal,
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
  });
  const what = `the credential plugin ${command}`;
  try {
    const ended = Promise.all([text(child.stdout), once(child, 'close') as Promise<unknown[]>]);
    const [output, [exitCode]] = await withTimeout(what, PLUGIN_TIMEOUT_MS, ended);
    if (exitCode !== 0) throw new Error(`exit code ${String(exitCode)}`);
    const { status } = JSON.parse(output) as { readonly status?: ExecCredentialStatus };
    if (!status?.token && !status?.clientCertificateData) throw new Error('it returned no credentials');
    return status;
  } catch (thrown) {
    child.kill();
    // The plugin's child processes may keep the pipe open.
    child.stdout.destroy();
    child.unref();
    throw new EnvironmentError(`${what} failed: ${asError(thrown).message}`, {
      cause: thrown,
      hint: installHint ?? 'log in again; kubectl has to work with this context',
    });
  }
}

function clusterInfoForPlugin({
  server,
  tlsServerName,
  skipTLSVerify,
  caData,
  caFile,
  proxyUrl,
  forPlugin,
}: Cluster & { readonly forPlugin?: unknown }): object {
  return {
    server,
    'tls-server-name': tlsServerName,
    'insecure-skip-tls-verify': skipTLSVerify,
    'certificate-authority-data': caData ?? (caFile && readFileSync(caFile, 'base64')),
    config: forPlugin,
    'proxy-url': proxyUrl,
  };
}
