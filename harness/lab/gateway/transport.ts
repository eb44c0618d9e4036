// Sends one request to a site, directly or through the machine's proxy. Node's own client keeps the spelling of addresses and headers.
import { existsSync, readFileSync } from 'node:fs';
import * as http from 'node:http';
import * as https from 'node:https';
import type { LookupFunction } from 'node:net';
import { unescape } from 'node:querystring';
import type { Readable } from 'node:stream';
import { createSecureContext, rootCertificates, type SecureContext } from 'node:tls';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { type AnswerHead, endToEndHeaders } from './inside/protocol.ts';
import type { Download } from './requests.ts';

export interface SiteAnswer {
  readonly head: AnswerHead;
  /** It fails if the content is cut off. */
  readonly body: Readable;
}

export class SiteTimeoutError extends Error {}

const BODY_TIMEOUT_MS = 120_000;
const MAX_HEADER_BYTES = 32 * 1024;
const SYSTEM_CA_FILES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/cert.pem',
];

/** Node.js alone would ignore the authorities that an administrator has added to the system. */
export function authoritiesOf(env: NodeJS.ProcessEnv): string[] {
  const files = [
    env.SSL_CERT_FILE,
    env.NODE_EXTRA_CA_CERTS,
    SYSTEM_CA_FILES.find((file) => existsSync(file)),
  ];
  const present = [...new Set(files)].filter(
    (file): file is string => file !== undefined && existsSync(file),
  );
  return [...rootCertificates, ...present.map((file) => readFileSync(file, 'utf8'))];
}

function proxyLogin({ username, password }: URL): readonly string[] {
  const login = Buffer.from(`${unescape(username)}:${unescape(password)}`).toString('base64');
  return username === '' ? [] : ['Proxy-Authorization', `Basic ${login}`];
}

function answerOf(request: http.ClientRequest, waitMs: number): Promise<SiteAnswer> {
  return new Promise((done, fail) => {
    const giveUp = (error: Error): void => {
      clearTimeout(timer);
      fail(error);
      request.destroy();
    };
    const timer = setTimeout(() => giveUp(new SiteTimeoutError('the site does not answer')), waitMs);
    request.on('upgrade', (_, socket) => {
      socket.destroy();
      giveUp(new Error('the site switches to another protocol'));
    });
    request.on('error', giveUp).on('response', (body) => {
      const { statusCode: status = 0, statusMessage = '', rawHeaders } = body.on('error', () => undefined);
      if (status < 200) {
        giveUp(new Error(`the site answers with the invalid status ${status}`));
        return;
      }
      clearTimeout(timer);
      // Without a length, Node.js would take a reset for the end of the content.
      request.off('error', giveUp).on('error', (error) => body.complete || body.destroy(error));
      request.setTimeout(BODY_TIMEOUT_MS, () => body.destroy(new Error('the site has stopped sending')));
      const message = statusMessage.replaceAll(/[^\t -~\u0080-\u00ff]/g, '');
      done({ head: { status, message, headers: endToEndHeaders(rawHeaders) }, body });
    });
  });
}

export class Transport {
  readonly #secureContext: SecureContext;
  readonly #lookup: LookupFunction;
  readonly #agents = new Map<string, http.Agent>();

  /** @param lookup resolves the names of the sites that are reached without a proxy */
  constructor(env: NodeJS.ProcessEnv, lookup: LookupFunction) {
    this.#secureContext = createSecureContext({ ca: authoritiesOf(env) });
    this.#lookup = lookup;
  }

  /** @param waitMs the time in which the head of the answer must arrive */
  send(
    { method, url, target, headers, body }: Download,
    proxy: string | undefined,
    waitMs: number,
  ): Promise<SiteAnswer> {
    // Plain HTTP goes without a tunnel, because proxies commonly allow tunnels only to port 443.
    const forwarder = proxy !== undefined && url.protocol === 'http:' ? new URL(proxy) : undefined;
    const peer = forwarder ?? url;
    const request = (peer.protocol === 'https:' ? https : http).request({
      method,
      host: hostnameOfUrl(peer),
      port: peer.port,
      path: forwarder ? `${url.origin}${target}` : target,
      headers: [
        ...['Host', url.host],
        ...headers.flat(),
        ...(body ? ['Content-Length', String(body.length)] : []),
        ...(forwarder ? proxyLogin(forwarder) : []),
      ],
      agent: this.#agentFor(url, peer, proxy),
      maxHeaderSize: MAX_HEADER_BYTES,
    });
    return answerOf(request.end(body), waitMs);
  }

  close(): void {
    for (const agent of this.#agents.values()) agent.destroy();
  }

  /** An agent opens another connection for each download that is under way, so a slow one holds up no other. */
  #agentFor(url: URL, peer: URL, proxy: string | undefined): http.Agent {
    const options = {
      keepAlive: true,
      timeout: BODY_TIMEOUT_MS,
      secureContext: this.#secureContext,
      ...(proxy === undefined && { lookup: this.#lookup, autoSelectFamily: true }),
      ...(proxy !== undefined && url.protocol === 'https:' && { proxyEnv: { HTTPS_PROXY: proxy } }),
    };
    return this.#agents.getOrInsertComputed(`${url.protocol} ${proxy}`, () =>
      peer.protocol === 'https:' ? new https.Agent(options) : new http.Agent(options),
    );
  }
}
