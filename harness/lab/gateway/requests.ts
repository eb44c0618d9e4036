// Decides whether a request from a lab is a download, and builds what the gateway sends in its place.
import type { IncomingHttpHeaders } from 'node:http';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { isAmong, USUAL_SITES } from './sites.ts';

/** A request that the gateway does not relay. */
export class Refusal extends Error {
  /** The name that the key `downloads` lacks, if adding it would help. */
  readonly site: string | undefined;

  constructor(reason: string, site?: string) {
    super(reason);
    this.site = site;
  }
}

export interface LabRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: IncomingHttpHeaders;
}

/** All that leaves the machine. */
export interface Download {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  /** Set for the POST with which Git fetches. */
  readonly body?: Buffer | undefined;
}

export interface DownloadRules {
  /** The key `downloads`. */
  readonly listed: readonly string[];
  /** The addresses to which a site has redirected. */
  readonly redirects: ReadonlySet<string>;
  /** The values of secret variables that the commands get. */
  readonly secrets: readonly string[];
}

const CREDENTIAL_NAME_PATTERN =
  /token|secret|passw|credential|auth|sig|session|key|^(pass|pwd|jwt|x-amz-.*|x-goog-.*)$/i;
const GIT_HEADERS = ['git-protocol', 'content-type', 'content-encoding'];

/** A shorter value is more likely a version or a word that addresses have anyway. */
export function secretsAmong(names: readonly string[], env: NodeJS.ProcessEnv): readonly string[] {
  return names
    .filter((name) => CREDENTIAL_NAME_PATTERN.test(name) || /PASS|_PAT$/.test(name))
    .flatMap((name) => env[name] ?? [])
    .filter((value) => value.length >= 8);
}

/** @throws Refusal */
export function downloadFor({ method, url: asked, headers }: LabRequest, rules: DownloadRules): Download {
  const isGitFetch = method === 'POST' && asked.pathname.endsWith('/git-upload-pack');
  if (method !== 'GET' && method !== 'HEAD' && !isGitFetch)
    throw new Refusal(`a lab only downloads, and this is a ${method}`);
  const site = hostnameOfUrl(asked);
  const isUsual = isAmong(USUAL_SITES, site) && asked.port === '';
  if (!isUsual && !isAmong(rules.listed, site) && !rules.redirects.has(asked.href))
    throw new Refusal('it is not among the download sites', site);

  const url = new URL(`${asked.origin}${asked.pathname}`);
  url.search = asked.search
    .slice(1)
    .split('&')
    .filter((pair) => !CREDENTIAL_NAME_PATTERN.test(pair.replace(/=.*/, '')))
    .join('&');
  if (
    rules.secrets.some((secret) => [secret, encodeURIComponent(secret)].some((one) => url.href.includes(one)))
  )
    throw new Refusal('its address contains a secret of the key with');

  const sent = [
    ...(isGitFetch ? GIT_HEADERS : ['git-protocol']),
    // Registries and package indexes choose the format by this header. Otherwise it would only split the cache.
    ...(/json|vnd\.|octet-stream/.test(headers.accept ?? '') ? ['accept'] : []),
  ].flatMap((name) => (typeof headers[name] === 'string' ? [[name, headers[name]] as const] : []));
  return { url, headers: Object.fromEntries(sent) };
}

/** Returns the digest that the address of a layer, a manifest or an index of apt contains. */
export function digestInAddress({ pathname }: URL): string | undefined {
  return /(?:\/(?:blobs|manifests)\/sha256:|\/by-hash\/SHA256\/)([\da-f]{64})$/.exec(pathname)?.[1];
}

/** Returns whether the content at this address never changes, so that the cache needs no check. */
export function isImmutable(url: URL): boolean {
  return digestInAddress(url) !== undefined || /\/pool\/.*\.deb$|\/packages\/.*\.whl$/.test(url.pathname);
}

export function isRegistryRequest({ pathname }: URL): boolean {
  return /^\/v2\/.+\/(manifests|blobs|tags)\/[^/]+$/.test(pathname);
}
