// Renews the ID token of a kubeconfig with `auth-provider: oidc`. Like kubectl, it writes the new tokens back to the file. Many providers
// accept each refresh token only once, so the user would otherwise have to log in again.
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { parseDocument } from 'yaml';
import { asError, EnvironmentError } from '../../util/errors.ts';
import { replaceFile } from '../../util/files.ts';
import { waitFor } from '../../util/wait.ts';

/** The `auth-provider` section of a user in a kubeconfig. */
export interface OidcProvider {
  readonly name: string;
  readonly config: Record<string, string | undefined>;
  /** The path of the kubeconfig, to which renewed tokens are written. */
  readonly file: string;
}

const OIDC_TIMEOUT_MS = 10_000;
/** A token is renewed this long before it expires, so that it outlives the request. */
const TOKEN_EXPIRY_MARGIN_MS = 10_000;

/** Returns the expiry time of a JSON Web Token, with or without a "Bearer " prefix. Returns Infinity for any other text. */
export function tokenExpiryMs(token: string): number {
  try {
    const [, payload = ''] = token.split('.');
    const { exp } = JSON.parse(Buffer.from(payload, 'base64url').toString()) as { readonly exp?: unknown };
    return typeof exp === 'number' ? exp * 1000 : Infinity;
  } catch {
    return Infinity;
  }
}

/**
 * Does nothing while the ID token is still valid.
 * @throws EnvironmentError if the token cannot be renewed
 */
export async function renewIdToken(user: string, { config, file }: OidcProvider): Promise<void> {
  if (tokenExpiryMs(config['id-token'] ?? '') > Date.now() + TOKEN_EXPIRY_MARGIN_MS && config['id-token'])
    return;
  try {
    const renewed = await refreshOidcTokens(config);
    Object.assign(config, renewed);
    await saveTokensToKubeconfig(file, user, renewed);
  } catch (thrown) {
    throw new EnvironmentError(`the login of user ${user} has expired: ${asError(thrown).message}`, {
      cause: thrown,
      hint: 'log in again; kubectl has to work with this context',
    });
  }
}

type OidcTokens = Readonly<Record<string, string>>;

async function refreshOidcTokens(config: OidcProvider['config']): Promise<OidcTokens> {
  const { 'idp-issuer-url': issuer, 'refresh-token': token, 'client-id': id } = config;
  if (!issuer || !token || !id) throw new Error('the kubeconfig has no refresh token');
  const { 'client-secret': secret = '', 'idp-certificate-authority-data': data } = config;
  const file = config['idp-certificate-authority'];
  const ca = data ? Buffer.from(data, 'base64') : file ? readFileSync(file) : undefined;
  const found = await fetchProviderJson(`${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`, ca);
  const { token_endpoint: endpoint, token_endpoint_auth_methods_supported: methods } = found as {
    readonly token_endpoint?: string;
    readonly token_endpoint_auth_methods_supported?: readonly string[];
  };
  if (endpoint === undefined) throw new Error(`${issuer} names no token endpoint`);
  const form = new URLSearchParams({ grant_type: 'refresh_token', refresh_token: token, client_id: id });
  // A provider that lists no methods accepts the client secret only in the Authorization header (OpenID Connect Discovery 1.0, section 3).
  const isInForm = secret === '' || methods?.includes('client_secret_post');
  if (isInForm && secret !== '') form.set('client_secret', secret);
  const auth = isInForm ? undefined : `${encodeURIComponent(id)}:${encodeURIComponent(secret)}`;
  const answer = (await fetchProviderJson(endpoint, ca, { form, auth })) as {
    readonly id_token?: string;
    readonly refresh_token?: string;
  };
  if (!answer.id_token) throw new Error(`${endpoint} returned no ID token`);
  return { 'id-token': answer.id_token, 'refresh-token': answer.refresh_token ?? token };
}

async function fetchProviderJson(
  url: string,
  ca: Buffer | undefined,
  post?: { readonly form: URLSearchParams; readonly auth: string | undefined },
): Promise<unknown> {
  const headers = post ? { 'content-type': 'application/x-www-form-urlencoded' } : {};
  const signal = AbortSignal.timeout(OIDC_TIMEOUT_MS);
  const auth = post?.auth === undefined ? {} : { auth: post.auth };
  const outgoing = request(url, { ca, headers, signal, method: post ? 'POST' : 'GET', ...auth });
  outgoing.end(post?.form.toString());
  const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
  const body = await text(response);
  if (response.statusCode !== 200) throw new Error(`${url}: HTTP status ${response.statusCode ?? 'missing'}`);
  return JSON.parse(body) as unknown;
}

/** Takes kubectl's lock file, because kubectl may write the kubeconfig at the same time. */
async function saveTokensToKubeconfig(file: string, user: string, tokens: OidcTokens): Promise<void> {
  const lock = `${file}.lock`;
  await waitFor(`the lock ${lock}`, { timeoutMs: OIDC_TIMEOUT_MS }, () => {
    writeFileSync(lock, '', { flag: 'wx' });
    return Promise.resolve({ done: true });
  });
  try {
    const document = parseDocument(readFileSync(file, 'utf8'));
    const { users = [] } = document.toJS() as { readonly users?: readonly { readonly name?: string }[] };
    const index = users.findIndex(({ name }) => name === user);
    const path = ['users', index, 'user', 'auth-provider', 'config'];
    for (const [name, value] of Object.entries(tokens)) document.setIn([...path, name], value);
    replaceFile(file, document.toString({ lineWidth: 0 }));
  } finally {
    rmSync(lock, { force: true });
  }
}
