// Gets the answer to a download: from its site, or from the cache if the site confirms that copy or is away.
import { createReadStream } from 'node:fs';
import type CachePolicy from 'http-cache-semantics';
import pRetry from 'p-retry';
import { type CachedFile, CHUNK_BYTES, type Content, type DownloadCache } from './cache.ts';
import {
  confirmedHead,
  expectedDigest,
  keyOf,
  policyFor,
  policyRequestOf,
  sourceOf,
  validatorsOf,
  withoutCookies,
} from './cache-rules.ts';
import { headersByName } from './headers.ts';
import type { AnswerHead } from './inside/protocol.ts';
import { type Download, Refusal } from './requests.ts';
import { Transfer } from './transfer.ts';
import { SiteTimeoutError } from './transport.ts';
import type { FetchOptions, FinalAnswer, Upstream } from './upstream.ts';

export interface Answer {
  readonly head: AnswerHead;
  readonly outcome: 'downloaded' | 'cached' | 'old';
  /** Why the file is an old one. */
  readonly reason?: string;
  readonly chunks: AsyncIterable<Buffer>;
  /** Returns undefined while the content is incomplete. */
  readonly content: () => Content | undefined;
}

/** An answer whose content further clients may be able to follow. */
interface Obtained extends Answer {
  readonly transfer?: Transfer;
}

const WAIT_MS = 60_000;
/** With a cached copy, the gateway must give up before the client does. Ansible waits for 10 s. */
const WAIT_WITH_COPY_MS = 8_000;
/** A site that was away is still asked for each file, but the files must not wait long in turn. */
const WAIT_FOR_ABSENT_SITE_MS = 1_500;
/** Proxies and delivery networks answer with these for a site that they cannot reach. */
const AWAY_STATUSES = [502, 503, 504];
/** These answers are about the request, and say nothing about whether a cached copy is still the site's. */
const PASSING_STATUSES = [206, 304, 408, 412, 416, 429];

/** A site with a bad certificate is not away, and production would not get its file either. */
function isAway(thrown: unknown): boolean {
  const { code = '' } = thrown as NodeJS.ErrnoException;
  return !(thrown instanceof Refusal) && !/CERT|SELF_SIGNED|UNABLE_TO_VERIFY|^HPE_/.test(code);
}

function fromCache(file: CachedFile, how: Pick<Answer, 'outcome' | 'reason'>, head = file.head): Answer {
  async function* read(): AsyncGenerator<Buffer> {
    yield* createReadStream(file.path, { highWaterMark: CHUNK_BYTES });
  }
  return { ...how, head, chunks: read(), content: () => ({ sha256: file.sha256, bytes: file.bytes }) };
}

export class Downloader {
  readonly #upstream: Upstream;
  readonly #cache: DownloadCache;
  /** The requests that are under way. Hosts usually ask for the same file at the same time. */
  readonly #running = new Map<string, Promise<Obtained>>();
  /** What the sites have told this lab about how long a file stays the same. A later lab asks again. */
  readonly #policies = new Map<string, CachePolicy>();
  readonly #absentOrigins = new Set<string>();

  constructor(upstream: Upstream, cache: DownloadCache) {
    this.#upstream = upstream;
    this.#cache = cache;
  }

  /**
   * @param signal must abort when the client has left, also after the end
   * @throws Refusal, or the error of a site that cannot be reached
   */
  async get(download: Download, signal: AbortSignal): Promise<Answer> {
    const id = JSON.stringify([keyOf(download), download.headers]);
    const { transfer, ...other } = (await this.#running.get(id)?.catch(() => undefined)) ?? {};
    if (transfer?.canBeJoined) return { ...(other as Answer), chunks: transfer.join(signal) };
    if (transfer?.content) await transfer.settled;
    const obtained = this.#obtain(download, signal);
    this.#running.set(id, obtained);
    const forget = (): unknown => this.#running.get(id) === obtained && this.#running.delete(id);
    obtained.then((one) => one.transfer?.settled).then(forget, forget);
    return obtained;
  }

  async #obtain(download: Download, signal: AbortSignal): Promise<Obtained> {
    const key = keyOf(download);
    const names = Object.keys(headersByName(download.headers));
    // Only the site can answer a question about a part of a file.
    const cached = names.includes('range') ? undefined : await this.#cache.find(key).catch(() => undefined);
    if (!cached) return this.#receive(download, await this.#fetch(download, { waitMs: WAIT_MS }), signal);
    const hasOwnCondition = names.some((name) => name.startsWith('if-'));
    const isCurrent =
      expectedDigest(download, cached.head) !== undefined ||
      this.#policies.get(key)?.satisfiesWithoutRevalidation(policyRequestOf(download));
    if (isCurrent && !hasOwnCondition) return fromCache(cached, { outcome: 'cached' });

    const answer = await this.#askAbout(download, cached, hasOwnCondition);
    if (typeof answer === 'string') return fromCache(cached, { outcome: 'old', reason: answer });
    if (answer.head.status !== 304 || hasOwnCondition) return this.#receive(download, answer, signal);
    answer.body.resume();
    const head = confirmedHead(download, cached, answer.head);
    if (!head) return this.#receive(download, await this.#fetch(download, { waitMs: WAIT_MS }), signal);
    this.#rememberPolicy(download, answer, policyFor(download, head));
    return fromCache(cached, { outcome: 'cached' }, head);
  }

  /** Asks the site whether the cached copy is still good. Returns the reason instead if the site is away. */
  async #askAbout(
    download: Download,
    cached: CachedFile,
    hasOwnCondition: boolean,
  ): Promise<FinalAnswer | string> {
    const { origin } = download.url;
    const answer = await this.#fetch(download, {
      waitMs: this.#absentOrigins.has(origin) ? WAIT_FOR_ABSENT_SITE_MS : WAIT_WITH_COPY_MS,
      validatorsFor: (url) =>
        hasOwnCondition || sourceOf(url) !== cached.source ? [] : validatorsOf(download, cached),
    }).catch((thrown: unknown) => {
      if (!isAway(thrown)) throw thrown;
      if (thrown instanceof SiteTimeoutError) this.#absentOrigins.add(origin);
      return 'the site does not answer';
    });
    if (typeof answer === 'string' || !AWAY_STATUSES.includes(answer.head.status)) return answer;
    answer.body.destroy();
    return `the site answers with ${answer.head.status}`;
  }

  /** A site may have closed the connection that the gateway has kept, so a request that fails quickly is sent again. */
  async #fetch(download: Download, options: FetchOptions): Promise<FinalAnswer> {
    const answer = await pRetry(() => this.#upstream.fetch(download, options), {
      retries: 2,
      minTimeout: 50,
      shouldRetry: ({ error }) => isAway(error) && !(error instanceof SiteTimeoutError),
    });
    this.#absentOrigins.delete(download.url.origin);
    return answer;
  }

  async #receive(download: Download, answer: FinalAnswer, signal: AbortSignal): Promise<Obtained> {
    const { head, body, url } = answer;
    const key = keyOf(download);
    const policy = policyFor(download, head);
    const announced = download.method === 'HEAD' ? '0' : headersByName(head.headers)['content-length'];
    const length = announced === undefined ? undefined : Number(announced);
    const isReplaced = head.status < 500 && !PASSING_STATUSES.includes(head.status);
    // A cache that cannot be written, for example on a full disk, stops no download.
    if (isReplaced) await this.#cache.remove(key).catch(() => undefined);
    const transfer = new Transfer({
      body,
      length,
      expected: expectedDigest(download, head),
      cache: this.#cache,
      part: policy && (await this.#cache.beginPart(length).catch(() => undefined)),
      store: async (part, content) => {
        if (!policy) return;
        const entry = {
          ...content,
          head: withoutCookies(head),
          policy: policy.toObject(),
          source: sourceOf(url),
        };
        await this.#cache.store(key, part, entry);
        this.#rememberPolicy(download, answer, policy);
      },
    });
    return {
      head,
      outcome: 'downloaded',
      chunks: transfer.join(signal),
      content: () => transfer.content,
      transfer,
    };
  }

  /** The file behind a redirect may never change, although the redirect does. */
  #rememberPolicy(download: Download, { url }: FinalAnswer, policy: CachePolicy | undefined): void {
    if (policy && url === download.url) this.#policies.set(keyOf(download), policy);
    else this.#policies.delete(keyOf(download));
  }
}
