// Decides what the cache may keep and reuse. http-cache-semantics has the rules of HTTP, and this module adds those of a lab.
import { createHash } from 'node:crypto';
import CachePolicy from 'http-cache-semantics';
import type { CacheEntry } from './cache.ts';
import { headersByName, REDIRECT_STATUSES, withoutHeaders } from './headers.ts';
import type { AnswerHead, HeaderList } from './inside/protocol.ts';
import { digestInAddress, type Download, maskAddress } from './requests.ts';

/** A file is fresh only if its site says so. */
const POLICY_OPTIONS = { shared: false, cacheHeuristic: 0, immutableMinTimeToLive: 0 };
/** While a site is away, clients need its redirects too, and its "not found" for the addresses that they try in turn. */
const KEPT_STATUSES = [200, ...REDIRECT_STATUSES, 404, 410];

const digestOf = (text: string, body: Buffer = Buffer.alloc(0)): string =>
  createHash('sha256').update(text).update(body).digest('hex');

/** Registries and Git choose the format by these headers, without saying so in Vary. The key is a digest, because an address can be secret. */
export function keyOf({ method, url, target, headers, body }: Download): string {
  const { accept, 'accept-encoding': encoding, 'git-protocol': protocol } = headersByName(headers);
  return digestOf(
    JSON.stringify([method, url.origin, target, digestInAddress(url) ?? accept, encoding, protocol]),
    body,
  );
}

export const sourceOf = ({ origin, pathname }: URL): string => digestOf(`${origin}${pathname}`);

/** The key has the method and the body, so a fetch of Git counts as a GET. */
export function policyRequestOf(download: Download): CachePolicy.Request {
  return { method: 'GET', url: keyOf(download), headers: headersByName(download.headers) };
}

/** Returns undefined if the cache must not keep the answer. CI shares the cache, so it keeps nothing that a value of `with` has unlocked. */
export function policyFor(download: Download, head: AnswerHead): CachePolicy | undefined {
  const address = `${download.url.origin}${download.target}`;
  if (!KEPT_STATUSES.includes(head.status) || maskAddress(address) !== address) return undefined;
  const response = { status: 200, headers: headersByName(withoutCookies(head).headers) };
  const policy = new CachePolicy(policyRequestOf(download), response, POLICY_OPTIONS);
  return policy.storable() ? policy : undefined;
}

export function withoutCookies(head: AnswerHead): AnswerHead {
  return { ...head, headers: withoutHeaders(head.headers, /^set-cookie$/) };
}

/** Returns the digest that the content of an answer must have. Such content cannot become outdated. */
export function expectedDigest(
  { method, url }: Download,
  { status, headers }: AnswerHead,
): string | undefined {
  const isPlain = method === 'GET' && status === 200 && !headersByName(headers)['content-encoding'];
  return isPlain ? digestInAddress(url) : undefined;
}

/** A date is the second choice, because it does not show that a site has gone back to an older file. */
export function validatorsOf(download: Download, { head, policy }: CacheEntry): HeaderList {
  if (head.status !== 200) return [];
  const { 'if-none-match': tag, 'if-modified-since': date } = CachePolicy.fromObject(
    policy,
  ).revalidationHeaders(policyRequestOf(download));
  if (typeof tag === 'string') return [['If-None-Match', tag]];
  return typeof date === 'string' ? [['If-Modified-Since', date]] : [];
}

/**
 * @param answer the site's 304 to the validators of the entry
 * @returns the head of the cached file with the site's present headers, or undefined if the site means another file
 */
export function confirmedHead(
  download: Download,
  entry: CacheEntry,
  answer: AnswerHead,
): AnswerHead | undefined {
  const headers = headersByName(answer.headers);
  const { matches } = CachePolicy.fromObject(entry.policy).revalidatedPolicy(policyRequestOf(download), {
    status: answer.status,
    headers,
  });
  // Some sites do not repeat the tag that they have just compared.
  const hasComparedTag = headers['etag'] === undefined && 'etag' in headersByName(entry.head.headers);
  if (!matches && !hasComparedTag) return undefined;
  const present = withoutHeaders(answer.headers, /^content-(length|encoding|range)$/);
  const kept = entry.head.headers.filter(([name]) => !(name.toLowerCase() in headersByName(present)));
  return { ...entry.head, headers: [...kept, ...present] };
}
