// Decides whether a request from a lab is a download. The gateway passes a download on as it is, without credentials in its headers.
import { unescape } from 'node:querystring';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { maskPassedSecrets } from '../../util/passed-secrets.ts';
import { parseAddress, withoutHeaders } from './headers.ts';
import type { HeaderList, RequestHead } from './inside/protocol.ts';
import type { Leads } from './leads.ts';
import { isAmong, isUsualSite } from './sites.ts';

/** A request that the gateway does not relay. */
export class Refusal extends Error {
  /** The name that the key `downloads` lacks, if adding it would help. */
  readonly site: string | undefined;

  constructor(reason: string, site?: string) {
    super(reason);
    this.site = site;
  }
}

/** All that leaves the machine. */
export interface Download {
  readonly method: string;
  readonly url: URL;
  /** The path and the query as the client wrote them, which `url` has normalized. */
  readonly target: string;
  readonly headers: HeaderList;
  /** Set for the POST with which Git fetches. */
  readonly body?: Buffer | undefined;
}

export interface DownloadRules {
  /** The key `downloads`. */
  readonly listed: readonly string[];
  readonly leads: Pick<Leads, 'allows'>;
  /** The values of secret variables that the commands get. */
  readonly secrets: readonly string[];
}

const CREDENTIAL_NAME_PATTERN =
  /token|secret|passw|credential|auth|sig|session|key|^(pass|pwd|jwt|x-amz-.*|x-goog-.*)$/i;
/** The gateway sets the length itself. With another method in a header, a read could write. */
const WITHHELD_HEADER_PATTERN = new RegExp(
  `${CREDENTIAL_NAME_PATTERN.source}|cookie|jwt|-api$|-pass$|method|^referer$|^content-length$`,
);

/** A shorter value is more likely a version or a word that addresses have anyway. */
export function secretsAmong(names: readonly string[], env: NodeJS.ProcessEnv): readonly string[] {
  return names
    .filter((name) => CREDENTIAL_NAME_PATTERN.test(name) || /PASS|_PAT$/.test(name))
    .flatMap((name) => env[name] ?? [])
    .filter((value) => value.length >= 8);
}

/** Masks the values of the key `with`, however the client has encoded them. */
export function maskAddress(address: string): string {
  const masked = maskPassedSecrets(address);
  const decoded = unescape(Buffer.from(masked, 'latin1').toString());
  const maskedAgain = maskPassedSecrets(decoded);
  return maskedAgain === decoded ? masked : maskedAgain;
}

/** @throws Refusal */
export function downloadFor({ method, address, headers }: RequestHead, rules: DownloadRules): Download {
  const url = parseAddress(address);
  const [, target] = /^https?:\/\/[^/?#\\@]+(\/.*)$/is.exec(address) ?? [];
  if (!url || target === undefined) throw new Refusal('its address is invalid');
  const isGitFetch = method === 'POST' && url.pathname.endsWith('/git-upload-pack');
  if (method !== 'GET' && method !== 'HEAD' && !isGitFetch)
    throw new Refusal(`a lab only downloads, and this is a ${method}`);
  const site = hostnameOfUrl(url);
  if (!isUsualSite(url) && !isAmong(rules.listed, site) && !rules.leads.allows(url))
    throw new Refusal('it is not among the download sites', site);
  if (rules.secrets.some((secret) => address.includes(secret) || unescape(address).includes(secret)))
    throw new Refusal('its address contains a secret of the key with');
  const sent = withoutHeaders(headers, WITHHELD_HEADER_PATTERN).filter(
    ([, value]) => maskPassedSecrets(value) === value,
  );
  return { method, url, target, headers: sent };
}

/** Returns the digest that the address of a layer, a manifest or an index of apt contains. */
export function digestInAddress({ pathname }: URL): string | undefined {
  return /(?:\/(?:blobs|manifests)\/sha256:|\/by-hash\/SHA256\/)([\da-f]{64})$/.exec(pathname)?.[1];
}

export function isRegistryRequest({ pathname }: URL): boolean {
  return /^\/v2\/.+\/(manifests|blobs|tags|referrers)\/[^/]+$/.test(pathname);
}
