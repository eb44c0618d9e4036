// Obtains the current credentials of a kubeconfig context. They are read anew on each call, because tokens and certificates expire.
import { X509Certificate } from 'node:crypto';
import type { RequestOptions } from 'node:https';
import type { KubeConfig } from '@kubernetes/client-node';
import { asError, EnvironmentError, HoldfastError } from '../../util/errors.ts';
import { type ExecPlugin, runCredentialPlugin } from './exec-plugin.ts';
import type { KubeconfigChoice } from './kubeconfig-choice.ts';
import { type Impersonation, readKubeconfig } from './kubeconfig.ts';
import { type OidcProvider, renewIdToken, tokenExpiryMs } from './oidc.ts';

export interface KubeconfigCredentials {
  readonly certPem?: string | undefined;
  readonly keyPem?: string | undefined;
  /** The headers to send with each request, such as Authorization. */
  readonly headers: Readonly<Record<string, string | string[]>>;
  /** The expiry time in milliseconds since 1970, or Infinity if the credentials never expire or the time is unknown. */
  readonly expiresMs: number;
}

/**
 * @param mayPrompt whether a credential plugin may prompt the user to log in
 * @throws UsageError or EnvironmentError
 */
export async function loadCurrentCredentials(
  choice: KubeconfigChoice,
  mayPrompt: boolean,
  signal?: AbortSignal,
): Promise<KubeconfigCredentials> {
  const config = readKubeconfig(choice);
  try {
    return await resolveCredentials(config, mayPrompt, signal);
  } catch (thrown) {
    if (thrown instanceof HoldfastError) throw thrown;
    const text = `context ${config.currentContext}: no credentials: ${asError(thrown).message}`;
    throw new EnvironmentError(text, { cause: thrown });
  }
}

async function resolveCredentials(
  config: KubeConfig,
  mayPrompt: boolean,
  signal?: AbortSignal,
): Promise<KubeconfigCredentials> {
  const [user, cluster] = [config.getCurrentUser(), config.getCurrentCluster()];
  if (!user || !cluster) return { headers: {}, expiresMs: Infinity };
  const { exec, authProvider } = user as { exec?: ExecPlugin; authProvider?: OidcProvider };
  // As in client-go, the exec plugin is used only if the user has no other credentials.
  const hasOthers = [user.token, user.username, user.certData, user.certFile, authProvider].some(Boolean);
  const issued = exec && !hasOthers ? await runCredentialPlugin(exec, cluster, mayPrompt, signal) : undefined;
  if (authProvider?.name === 'oidc') await renewIdToken(user.name, authProvider);
  const options: RequestOptions = {};
  // `exec` is removed, because client-node would otherwise run the plugin a second time.
  Object.assign(user, { exec: undefined });
  await config.applyToHTTPSOptions(options);
  const headers = Object.entries({
    ...(options.auth && { Authorization: `Basic ${Buffer.from(options.auth).toString('base64')}` }),
    ...(options.headers as Readonly<Record<string, string>>),
    ...(issued?.token && { Authorization: `Bearer ${issued.token}` }),
  });
  const certPem = issued?.clientCertificateData ?? pemToString(options.cert);
  return {
    certPem,
    keyPem: issued?.clientKeyData ?? pemToString(options.key),
    // The values are trimmed, because token files often end with a line break.
    headers: {
      ...Object.fromEntries(headers.map(([name, value]) => [name, value.trim()])),
      ...(user as Impersonation).impersonation,
    },
    expiresMs: Math.min(
      Date.parse(issued?.expirationTimestamp ?? '') || Infinity,
      certPem === undefined ? Infinity : Date.parse(new X509Certificate(certPem).validTo) || Infinity,
      ...headers.map(([, value]) => tokenExpiryMs(value)),
    ),
  };
}

/** client-node returns a Buffer for PEM data from files and base64 fields. */
function pemToString(pem: RequestOptions['cert'] | RequestOptions['key']): string | undefined {
  return (pem as string | Buffer | undefined)?.toString();
}
