// Answers the requests that the gateway receives in a lab. This runs outside the lab, where the user's commands cannot change it.
import { once } from 'node:events';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import { unzipSync } from 'node:zlib';
import { asError } from '../../util/errors.ts';
import { maskPassedSecrets } from '../../util/passed-secrets.ts';
import { createSecretMasker } from '../../util/secrets.ts';
import type { Answer, Downloader } from './downloader.ts';
import { headersByName, parseAddress } from './headers.ts';
import {
  type AnswerHead,
  decodeHead,
  encodeHead,
  HEAD_HEADER,
  type RequestHead,
  WHOLE_TRAILER,
} from './inside/protocol.ts';
import { isMirrorList, Leads } from './leads.ts';
import type { DownloadRecord } from './record.ts';
import { type Download, downloadFor, type DownloadRules, maskAddress, Refusal } from './requests.ts';

export interface RelayOptions extends Omit<DownloadRules, 'leads'> {
  readonly downloader: Downloader;
  /** What the lab has downloaded before this gateway started. */
  readonly earlier?: readonly DownloadRecord[];
  readonly record: (one: DownloadRecord) => void;
}

const MAX_GIT_REQUEST_BYTES = 16 * 2 ** 20;
const MAX_MIRROR_LIST_BYTES = 4 * 2 ** 20;
/** These programs look for files that a site need not have, and fail by themselves if they needed one. */
const PROBING_CLIENT_PATTERN = /APT-|libdnf|\byum\/|containerd|containers\/|^pip\/|^uv\/|ansible-galaxy/;
/** A client that leaves sooner has not waited for the site. */
const CLIENT_PATIENCE_MS = 4_000;

async function readGitRequest(request: Http2ServerRequest): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > MAX_GIT_REQUEST_BYTES) throw new Refusal('the request is too large for a fetch of Git');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

async function send(
  response: Http2ServerResponse,
  head: AnswerHead,
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
  signal: AbortSignal,
): Promise<void> {
  signal.throwIfAborted();
  response.writeHead(200, { [HEAD_HEADER]: encodeHead(head) });
  for await (const chunk of chunks) {
    signal.throwIfAborted();
    if (!response.write(chunk)) await once(response, 'drain', { signal });
  }
  response.addTrailers({ [WHOLE_TRAILER]: 'yes' });
  response.end();
}

export class Relay {
  readonly #options: RelayOptions;
  readonly #leads: Leads;
  readonly #recorded = new Set<string>();
  readonly #mask = createSecretMasker();

  constructor(options: RelayOptions) {
    this.#options = options;
    this.#leads = new Leads(options.earlier);
  }

  async serve(request: Http2ServerRequest, response: Http2ServerResponse): Promise<void> {
    const asked = decodeHead(request.headers[HEAD_HEADER]) as RequestHead;
    const left = new AbortController();
    const { signal } = left;
    response.on('close', () => left.abort());
    try {
      if (asked.problem !== undefined) throw new Refusal(asked.problem);
      const download = downloadFor(asked, { ...this.#options, leads: this.#leads });
      const body = asked.method === 'POST' ? await readGitRequest(request) : undefined;
      request.resume();
      const answer = await this.#awaitAnswer(asked, { ...download, body }, signal);
      this.#leads.learnFromHead(download.url, answer.head);
      const chunks = isMirrorList(download.url) ? this.#learningMirrors(answer) : answer.chunks;
      await send(response, answer.head, this.#recording(asked, answer, chunks, signal), signal);
    } catch (thrown) {
      // A client may stop reading, which is no failure of the download.
      if (signal.aborted && !(thrown instanceof Refusal)) return;
      this.#recordFailure(asked, asError(thrown));
      request.resume();
      // Without its trailer, an answer counts as cut off.
      if (response.headersSent) response.end();
      else await this.#sendFailure(response, asError(thrown), signal).catch(() => undefined);
    }
  }

  recordOwnError({ message }: Error): void {
    this.#record('', { outcome: 'failed', reason: `the gateway had an error: ${message}` });
  }

  /** The command may end as soon as its client has given up, so the record cannot wait for the gateway's own timeout. */
  async #awaitAnswer(asked: RequestHead, download: Download, signal: AbortSignal): Promise<Answer> {
    const sinceMs = performance.now();
    const onLeaving = (): void => {
      if (performance.now() - sinceMs > CLIENT_PATIENCE_MS)
        this.#recordFailure(asked, new Error('the site does not answer'));
    };
    signal.addEventListener('abort', onLeaving);
    return this.#options.downloader
      .get(download, signal)
      .finally(() => signal.removeEventListener('abort', onLeaving));
  }

  /** The client gets the list only when its mirrors are allowed. */
  async *#learningMirrors({ head, chunks }: Answer): AsyncGenerator<Buffer> {
    const held: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of chunks) {
      held.push(chunk);
      bytes += chunk.length;
      if (bytes > MAX_MIRROR_LIST_BYTES) yield* held.splice(0);
    }
    const list = Buffer.concat(held);
    if (head.status === 200 && bytes > 0 && bytes <= MAX_MIRROR_LIST_BYTES) {
      const isPacked = /gzip|deflate/.test(headersByName(head.headers)['content-encoding'] ?? '');
      const text = isPacked ? unzipSync(list, { maxOutputLength: MAX_MIRROR_LIST_BYTES }) : list;
      this.#leads.learnFromMirrorList(text.toString());
    }
    yield list;
  }

  /** Records the download before the client has all of it, because the command may end right then. */
  #recording(
    asked: RequestHead,
    answer: Answer,
    chunks: AsyncIterable<Buffer>,
    signal: AbortSignal,
  ): AsyncIterable<Buffer> {
    const {
      head: { status },
      outcome,
      reason,
    } = answer;
    const isRoutine =
      status === 404 && PROBING_CLIENT_PATTERN.test(headersByName(asked.headers)['user-agent'] ?? '');
    // A client that resumes a complete file gets 416.
    if (status >= 400 && status !== 416 && !isRoutine) {
      const login = status === 401 || status === 403 ? ', and a lab sends no credentials' : '';
      this.#record(asked.address, {
        outcome: 'failed',
        status,
        reason: reason ?? `the site answers with ${status}${login}`,
      });
      return chunks;
    }
    let isRecorded = false;
    const record = (details: Omit<DownloadRecord, 'url'>): void => {
      if (!isRecorded) this.#record(asked.address, details);
      isRecorded = true;
    };
    const recordIfComplete = (): void => {
      const content = answer.content();
      if (content) record({ outcome, status, ...content, ...(reason !== undefined && { reason }) });
    };
    signal.addEventListener('abort', () => record({ outcome: 'abandoned', status }));
    return (async function* () {
      try {
        for await (const chunk of chunks) {
          recordIfComplete();
          yield chunk;
        }
        recordIfComplete();
      } catch (thrown) {
        isRecorded = true;
        throw thrown;
      }
    })();
  }

  #recordFailure({ method, address }: RequestHead, error: Error): void {
    const refusal = error instanceof Refusal ? error : undefined;
    // The path of a write, such as that of a webhook, is often a secret.
    const isWrite = refusal && !refusal.site && method !== 'GET' && method !== 'HEAD';
    this.#record(isWrite ? `${address.split('/', 3).join('/')}/` : address, {
      outcome: refusal ? 'refused' : 'failed',
      reason: error.message || String((error as NodeJS.ErrnoException).code),
      site: refusal?.site,
    });
  }

  /** A script that is piped into a shell must fail too. */
  #sendFailure(response: Http2ServerResponse, error: Error, signal: AbortSignal): Promise<void> {
    const script = `echo 'holdfast: no download, because ${error.message.replaceAll(/[^\w .,:-]/g, ' ')}' >&2; exit 1\n`;
    const [status, message] = error instanceof Refusal ? [403, 'Forbidden'] : [502, 'Bad Gateway'];
    return send(
      response,
      { status, message, headers: [['Content-Type', 'text/plain']] },
      [Buffer.from(script)],
      signal,
    );
  }

  /** The query is left out, because it may contain a token. */
  #record(address: string, { reason, site, ...details }: Omit<DownloadRecord, 'url'>): void {
    const url = parseAddress(address);
    const shown = url
      ? maskAddress(address)
          .replace(/[?#].*/s, '')
          .replace(/(?<=:\/\/)[^/]*@/, '')
      : 'an unknown address';
    const onMirror = url && this.#leads.pathOnMirror(url);
    const one: DownloadRecord = {
      url: details.sha256 === undefined ? this.#mask(shown) : shown,
      ...details,
      ...(reason !== undefined && { reason: this.#mask(reason) }),
      site: site && maskPassedSecrets(site),
      onMirror: onMirror && maskAddress(onMirror),
    };
    if (this.#recorded.has(JSON.stringify(one))) return;
    this.#recorded.add(JSON.stringify(one));
    this.#options.record(one);
  }
}
