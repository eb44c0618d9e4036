// The credentials of a context at this moment. Tokens and certificates expire, so they are read again and again.
import { X509Certificate } from 'node:crypto';
import type { RequestOptions } from 'node:https';
import type { KubeConfig } from '@kubernetes/client-node';
import { asError, EnvironmentError, HoldfastError } from '../../util/errors.ts';
import { type ExecPlugin, runPlugin } from './exec-plugin.ts';
import type { KubeconfigChoice } from './kubeconfig-choice.ts';
import { type Impersonation, readKubeconfig } from './kubeconfig.ts';
import { type OidcProvider, renewIdToken, tokenExpiryMs } from './oidc.ts';

export interface Credentials {
  readonly certPem?: string | undefined;
  readonly keyPem?: string | undefined;
  /** Sent with each request, such as Authorization. */
  readonly headers: Readonly<Record<string, string | string[]>>;
  /** Wall clock. Infinity: never, or unknown. */
  readonly expiresMs: number;
}

/**
 * @param mayAsk whether a plugin may ask the user to log in
 * @throws UsageError or EnvironmentError
 */
export async function currentCredentials(
  choice: KubeconfigChoice,
  mayAsk: boolean,
  signal?: AbortSignal,
): Promise<Credentials> {
  const config = readKubeconfig(choice);
  try {
    return await credentialsOf(config, mayAsk, signal);
  } catch (thrown) {
    if (thrown instanceof HoldfastError) throw thrown;
    const text = `context ${config.currentContext}: no credentials: ${asError(thrown).message}`;
    throw new EnvironmentError(text, { cause: thrown });
  }
}

async function credentialsOf(
  config: KubeConfig,
  mayAsk: boolean,
  signal?: AbortSignal,
): Promise<Credentials> {
  const [user, cluster] = [config.getCurrentUser(), config.getCurrentCluster()];
  if (!user || !cluster) return { headers: {}, expiresMs: Infinity };
  const { exec, authProvider } = user as { exec?: ExecPlugin; authProvider?: OidcProvider };
  // As in client-go, other credentials take precedence.
  const hasOthers = [user.token, user.username, user.certData, user.certFile, authProvider].some(Boolean);
  const issued = exec && !hasOthers ? await runPlugin(exec, cluster, mayAsk, signal) : undefined;
  if (authProvider?.name === 'oidc') await renewIdToken(user.name, authProvider);
  const options: RequestOptions = {};
  // client-node would run the plugin again.
  Object.assign(user, { exec: undefined });
  await config.applyToHTTPSOptions(options);
  const headers = Object.entries({
    ...(options.auth && { Authorization: `Basic ${Buffer.from(options.auth).toString('base64')}` }),
    ...(options.headers as Readonly<Record<string, string>>),
    ...(issued?.token && { Authorization: `Bearer ${issued.token}` }),
  });
  const certPem = issued?.clientCertificateData ?? textOf(options.cert);
  return {
    certPem,
    keyPem: issued?.clientKeyData ?? textOf(options.key),
    // Files with tokens often end with a line break.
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

/** Of files and base64, which client-node returns as buffers. */
function textOf(pem: RequestOptions['cert'] | RequestOptions['key']): string | undefined {
  return (pem as string | Buffer | undefined)?.toString();
}
