// Gets each file once for all hosts of a lab: from its site, or from the cache if that is current or the site is away.
import { createHash } from 'node:crypto';
import pRetry from 'p-retry';
import { asError } from '../../util/errors.ts';
import type { CacheEntry, DownloadCache } from './cache.ts';
import { digestInAddress, type Download, isImmutable, Refusal } from './requests.ts';
import type { SiteResponse, Upstream } from './upstream.ts';

export interface Answer extends Pick<CacheEntry, 'status' | 'headers'> {
  readonly from: 'site' | 'cache';
  /** Opens the content, also while it is being downloaded. */
  readonly read: () => AsyncIterable<Buffer>;
  readonly complete: Promise<CacheEntry>;
}

const RELAYED_HEADERS =
  'content-type content-length content-encoding content-disposition docker-content-digest etag last-modified location link'.split(
    ' ',
  );
const RETRIES = { retries: 2, minTimeout: 200 };
/** For so long after a failure, the cache answers for a site at once. Otherwise each file would wait for its own timeout. */
const SITE_AWAY_MS = 60_000;

/** A "not found" is kept too, because clients try addresses in turn. Any other error may be the site's or a proxy's. */
const isLasting = (status: number): boolean => status < 400 || status === 404 || status === 410;

function keyOf({ url, headers, body = Buffer.alloc(0) }: Download): string {
  const request = JSON.stringify([url.href, digestInAddress(url) ?? headers]);
  return createHash('sha256').update(request).update(body).digest('hex');
}

function validatorsOf({ status, headers }: CacheEntry): Readonly<Record<string, string>> {
  const { etag, 'last-modified': modified } = status === 200 ? headers : ({} as typeof headers);
  return etag ? { 'if-none-match': etag } : modified ? { 'if-modified-since': modified } : {};
}

export class Downloader {
  readonly #upstream: Upstream;
  readonly #cache: DownloadCache;
  /** All hosts get the same answer, so they see the same version of an index. */
  readonly #answers = new Map<string, Promise<Answer>>();
  readonly #failedAtMs = new Map<string, number>();

  constructor(upstream: Upstream, cache: DownloadCache) {
    this.#upstream = upstream;
    this.#cache = cache;
  }

  /** @throws Refusal, or the error of a site that is away */
  async get(download: Download): Promise<Answer> {
    const key = keyOf(download);
    const known = this.#answers.get(key);
    if (known) {
      const answer = await known;
      // The cache may have dropped the file since.
      const isDropped = this.#answers.get(key) === known && (await this.#isDropped(key, answer));
      if (!isDropped) return answer;
      if (this.#answers.get(key) === known) this.#answers.delete(key);
      return this.get(download);
    }
    const obtained = this.#obtain(key, download);
    this.#answers.set(key, obtained);
    const forget = (): unknown => this.#answers.delete(key);
    obtained.then(({ complete }) => complete).then(({ status }) => isLasting(status) || forget(), forget);
    return obtained;
  }

  async #isDropped(key: string, { complete }: Answer): Promise<boolean> {
    const isComplete = await Promise.race([complete, Promise.resolve(undefined)]);
    return isComplete !== undefined && (await this.#cache.find(key)) === undefined;
  }

  async #obtain(key: string, download: Download): Promise<Answer> {
    const { url } = download;
    const cached = await this.#cache.find(key);
    if (!cached) {
      const shouldRetry = ({ error }: { readonly error: Error }): boolean => !(error instanceof Refusal);
      return this.#store(
        key,
        download,
        await pRetry(() => this.#fetch(download), { ...RETRIES, shouldRetry }),
      );
    }
    const isAway = performance.now() - (this.#failedAtMs.get(url.origin) ?? -Infinity) < SITE_AWAY_MS;
    const response =
      isAway || (cached.status === 200 && isImmutable(url))
        ? undefined
        : await this.#fetch(download, validatorsOf(cached)).catch((thrown: unknown) => {
            if (thrown instanceof Refusal) throw thrown;
            this.#failedAtMs.set(url.origin, performance.now());
          });
    if (response && response.statusCode !== 304 && isLasting(response.statusCode))
      return this.#store(key, download, response);
    await response?.body.dump();
    const headers = { ...cached.headers, 'content-length': String(cached.bytes) };
    const read = (): AsyncIterable<Buffer> => this.#cache.read(cached);
    return { status: cached.status, headers, from: 'cache', read, complete: Promise.resolve(cached) };
  }

  async #fetch(download: Download, validators?: Readonly<Record<string, string>>): Promise<SiteResponse> {
    const response = await this.#upstream.fetch(download, validators);
    if (response.statusCode < 500 && response.statusCode !== 429) return response;
    await response.body.dump();
    throw new Error(`the site answers with ${response.statusCode}`);
  }

  async #store(key: string, { url }: Download, response: SiteResponse): Promise<Answer> {
    const { statusCode: status, body } = response;
    const relayed = RELAYED_HEADERS.flatMap((name) => {
      const value = response.headers[name];
      return typeof value === 'string' ? [[name, value] as const] : [];
    });
    const head = { status, headers: Object.fromEntries(relayed) };
    const expected = status === 200 ? digestInAddress(url) : undefined;
    const { file, stored } = await this.#cache.store(
      isLasting(status) ? key : undefined,
      head,
      body,
      expected,
    );
    stored
      .then(
        ({ bytes }) => {
          file.end('complete');
          return this.#cache.makeRoom(bytes);
        },
        (thrown: unknown) => file.end(asError(thrown)),
      )
      .catch(() => undefined);
    return { ...head, from: 'site', read: () => file.read(), complete: stored };
  }
}
