// Answers the requests that the gateway receives in a lab. This runs outside the lab, where the user's commands cannot change it.
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { asError } from '../../util/errors.ts';
import { createSecretMasker } from '../../util/secrets.ts';
import type { Answer, Downloader } from './downloader.ts';
import { PROBLEM_HEADER, URL_HEADER } from './inside/protocol.ts';
import type { DownloadRecord } from './record.ts';
import { downloadFor, type DownloadRules, Refusal } from './requests.ts';

interface Request extends AsyncIterable<Buffer> {
  readonly method?: string | undefined;
  readonly headers: IncomingHttpHeaders;
}

interface Response extends Writable {
  readonly headersSent: boolean;
  writeHead(status: number, headers: OutgoingHttpHeaders): unknown;
}

export interface RelayOptions extends Omit<DownloadRules, 'redirects'> {
  readonly downloader: Downloader;
  readonly record: (one: DownloadRecord) => void;
}

const MAX_GIT_REQUEST_BYTES = 16 * 2 ** 20;
/** These programs look for files that a site need not have, and fail by themselves if they needed one. */
const PROBING_CLIENT_PATTERN = /APT-|libdnf|containerd|containers\/|^pip\/|ansible-galaxy/;

async function readGitRequest(request: Request): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request) {
    bytes += chunk.length;
    if (bytes > MAX_GIT_REQUEST_BYTES) throw new Refusal('the request is too large for a fetch of Git');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

export class Relay {
  readonly #options: RelayOptions;
  readonly #redirects = new Set<string>();
  readonly #recorded = new Set<string>();
  readonly #mask = createSecretMasker();

  constructor(options: RelayOptions) {
    this.#options = options;
  }

  /** Never rejects. */
  async serve(request: Request, response: Response): Promise<void> {
    const { method = '', headers } = request;
    const url = URL.parse(String(headers[URL_HEADER]));
    try {
      if (!url) throw new Refusal('its address is invalid');
      if (headers[PROBLEM_HEADER]) throw new Refusal(String(headers[PROBLEM_HEADER]));
      const download = downloadFor(
        { method, url, headers },
        { ...this.#options, redirects: this.#redirects },
      );
      // Clients ask this first, to learn whether a registry wants a login.
      if (url.pathname === '/v2/') {
        response.writeHead(200, { 'docker-distribution-api-version': 'registry/2.0' });
        response.end();
        return;
      }
      const body = method === 'POST' ? await readGitRequest(request) : undefined;
      await this.#send(await this.#options.downloader.get({ ...download, body }), url, request, response);
    } catch (thrown) {
      const { message: reason } = asError(thrown);
      const refusal = thrown instanceof Refusal ? thrown : undefined;
      // The path of a write, such as that of a webhook, is often a secret.
      const shown =
        url && (method === 'GET' || method === 'HEAD' || !refusal || refusal.site ? url : new URL('/', url));
      this.#record(shown, { outcome: refusal ? 'refused' : 'failed', reason, site: refusal?.site });
      if (response.headersSent) return void response.destroy();
      response.writeHead(refusal ? 403 : 502, { 'content-type': 'text/plain' });
      // A script that is piped into a shell must fail too.
      response.end(
        `echo 'holdfast: no download, because ${reason.replaceAll(/[^\w .,:-]/g, ' ')}' >&2; exit 1\n`,
      );
    }
  }

  async #send(answer: Answer, url: URL, { method, headers }: Request, response: Response): Promise<void> {
    const { status, from } = answer;
    if (answer.headers['location']) this.#redirects.add(answer.headers['location']);
    const isRoutine = status === 404 && PROBING_CLIENT_PATTERN.test(headers['user-agent'] ?? '');
    if (status >= 400 && !isRoutine) {
      const login = status === 401 || status === 403 ? ', and a lab sends no credentials' : '';
      this.#record(url, { outcome: 'failed', status, reason: `the site answers with ${status}${login}` });
    } else {
      answer.complete.then(
        ({ sha256, bytes }) =>
          this.#record(url, { outcome: from === 'site' ? 'downloaded' : 'cached', status, sha256, bytes }),
        (thrown: unknown) => this.#record(url, { outcome: 'failed', reason: asError(thrown).message }),
      );
    }
    const content = method === 'HEAD' ? [] : answer.read();
    response.writeHead(status, answer.headers);
    // A client may stop reading, which is no failure of the download.
    await pipeline(content, response).catch(() => undefined);
  }

  /** The query is left out, because it may contain a token. */
  #record(url: URL | null, details: Omit<DownloadRecord, 'url'>): void {
    const address = url ? `${url.protocol}//${url.host}${url.pathname}` : 'an unknown address';
    const masked = this.#options.secrets.reduce(
      (text, secret) => text.replaceAll(secret, '***').replaceAll(encodeURIComponent(secret), '***'),
      address,
    );
    const one = { url: details.sha256 === undefined ? this.#mask(masked) : masked, ...details };
    if (this.#recorded.has(JSON.stringify(one))) return;
    this.#recorded.add(JSON.stringify(one));
    this.#options.record(one);
  }
}
