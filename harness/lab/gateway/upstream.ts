// Asks the download sites. It keeps to public addresses, gets the anonymous tokens of registries, and follows signed redirects.
import { promises as dns } from 'node:dns';
import { isIP } from 'node:net';
import { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { proxyUrlFor } from '../../util/proxy.ts';
import { USER_AGENT } from '../../util/user-agent.ts';
import { headersByName, parseAddress, REDIRECT_STATUSES } from './headers.ts';
import type { HeaderList } from './inside/protocol.ts';
import { type Download, isRegistryRequest, Refusal } from './requests.ts';
import { isAmong, isPublicAddress, USUAL_SITES } from './sites.ts';
import { type SiteAnswer, Transport } from './transport.ts';

export interface UpstreamOptions {
  /** The key `downloads`. Only these sites may have a private address. */
  readonly listed: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly resolve?: (name: string) => Promise<readonly string[]>;
}

export interface FetchOptions {
  readonly waitMs: number;
  /** Returns the headers that ask this address whether a cached copy is still good. */
  readonly validatorsFor?: ((url: URL) => HeaderList) | undefined;
}

export interface FinalAnswer extends SiteAnswer {
  /** The address that has answered, after the redirects that the gateway has followed. */
  readonly url: URL;
}

const MAX_REDIRECTS = 10;
const SIGNED_QUERY_PATTERN = /[?&][^=&]*(sig|expir|token|jwt|verify|policy|hmac|x-amz-|x-goog-)[^=&]*=/i;
const OPEN_REGISTRY: HeaderList = [
  ['Docker-Distribution-Api-Version', 'registry/2.0'],
  ['Content-Length', '0'],
];

async function resolveWithSystem(name: string): Promise<readonly string[]> {
  return (await dns.lookup(name, { all: true })).map(({ address }) => address);
}

const at = (url: URL): Pick<Download, 'url' | 'target'> => ({ url, target: `${url.pathname}${url.search}` });

/**
 * A client gets a redirect as it is, with three exceptions. A signed address changes each time, so the cache could never use it. A registry's
 * files are known by their first address. And a lab reaches no site by its IP address.
 */
function redirectToFollow(asked: URL, from: URL, { head }: SiteAnswer): URL | undefined {
  const { location } = headersByName(head.headers);
  const target =
    location !== undefined && REDIRECT_STATUSES.includes(head.status) && parseAddress(location, from);
  if (!target) return undefined;
  const isFollowed =
    SIGNED_QUERY_PATTERN.test(target.search) || isRegistryRequest(asked) || isIP(hostnameOfUrl(target)) !== 0;
  // A client would look for a relative address at the site that it has asked.
  return isFollowed || from !== asked ? target : undefined;
}

export class Upstream {
  readonly #options: Required<UpstreamOptions>;
  readonly #transport: Transport;
  /** The anonymous token of each repository of a registry. */
  readonly #tokens = new Map<string, string>();

  constructor({ resolve = resolveWithSystem, ...options }: UpstreamOptions) {
    this.#options = { ...options, resolve };
    // The connection uses the very addresses that were checked, so a name cannot change its answer in between.
    this.#transport = new Transport(options.env, (name, _, done) => {
      this.#allowedAddresses(name).then(
        (found) =>
          done(
            null,
            found.map((address) => ({ address, family: isIP(address) })),
          ),
        (thrown: unknown) => done(thrown as Error, []),
      );
    });
  }

  /** @throws Refusal if a site has a private address */
  async fetch(download: Download, { waitMs, validatorsFor }: FetchOptions): Promise<FinalAnswer> {
    let next = download;
    for (let count = 0; count <= MAX_REDIRECTS; count += 1) {
      const { url } = next;
      const headers = [...download.headers, ...(validatorsFor?.(url) ?? [])];
      const answer = await this.#sendWithToken({ ...next, headers }, waitMs);
      const target = download.body ? undefined : redirectToFollow(download.url, url, answer);
      if (!target) return { ...answer, url };
      answer.body.destroy();
      next = { ...download, ...at(target) };
    }
    throw new Error(`more than ${MAX_REDIRECTS} redirects`);
  }

  close(): void {
    this.#transport.close();
  }

  /** Registries want a token even for public images. The gateway gets it, because it passes on no credentials of a client. */
  async #sendWithToken(download: Download, waitMs: number): Promise<SiteAnswer> {
    const { url, headers } = download;
    // Clients ask this address first, to learn whether they need a token.
    const isGreeting = url.pathname === '/v2/';
    if (!isGreeting && !isRegistryRequest(url)) return this.#send(download, waitMs);
    const repository = `${url.origin}${url.pathname.replace(/(\/[^/]+){2}$/, '')}`;
    const send = (token = this.#tokens.get(repository)): Promise<SiteAnswer> => {
      const login: HeaderList = token ? [['Authorization', `Bearer ${token}`]] : [];
      return this.#send({ ...download, headers: [...headers, ...login] }, waitMs);
    };
    const answer = await send();
    const { 'www-authenticate': challenge = '' } = headersByName(answer.head.headers);
    if (answer.head.status !== 401 || !/^Bearer /i.test(challenge)) return answer;
    answer.body.destroy();
    if (isGreeting)
      return { head: { status: 200, message: 'OK', headers: OPEN_REGISTRY }, body: Readable.from([]) };
    this.#tokens.set(repository, await this.#fetchToken(challenge, waitMs));
    return send();
  }

  async #fetchToken(challenge: string, waitMs: number): Promise<string> {
    const valueOf = (name: string): string | undefined =>
      new RegExp(`\\b${name}="([^"]*)"`).exec(challenge)?.[1];
    const url = URL.parse(valueOf('realm') ?? '');
    if (!url) return '';
    for (const name of ['service', 'scope']) {
      const value = valueOf(name);
      if (value !== undefined) url.searchParams.set(name, value);
    }
    const { head, body } = await this.#send(
      { method: 'GET', ...at(url), headers: [['User-Agent', USER_AGENT]] },
      waitMs,
    );
    if (head.status === 200) {
      const answer = (await json(body)) as Partial<Record<'token' | 'access_token', string>>;
      return answer.token ?? answer.access_token ?? '';
    }
    body.destroy();
    if (head.status >= 500 || head.status === 429) throw new Error(`${url.host} answers with ${head.status}`);
    return '';
  }

  async #send(download: Download, waitMs: number): Promise<SiteAnswer> {
    const { url } = download;
    if (!/^https?:$/.test(url.protocol)) throw new Refusal(`it leads to the scheme ${url.protocol}`);
    const site = hostnameOfUrl(url);
    const proxy = proxyUrlFor(url, this.#options.env);
    if (isIP(site)) await this.#allowedAddresses(site);
    // The proxy resolves the name. The target of a redirect is checked here too, unless this machine has no DNS for the internet.
    if (proxy !== undefined && !isAmong([...USUAL_SITES, ...this.#options.listed], site))
      await this.#allowedAddresses(site).catch((thrown: unknown) => {
        if (thrown instanceof Refusal) throw thrown;
        if (!site.includes('.') || /\.(internal|local|localhost|lan|corp|home\.arpa)$/.test(site))
          throw new Refusal(`${site} is a private name`, site);
      });
    return this.#transport.send(download, proxy, waitMs);
  }

  async #allowedAddresses(site: string): Promise<readonly string[]> {
    const { listed, resolve } = this.#options;
    const addresses = isIP(site) ? [site] : await resolve(site);
    const hidden = isAmong(listed, site) ? undefined : addresses.find((address) => !isPublicAddress(address));
    if (hidden !== undefined) throw new Refusal(`it leads to the private address ${hidden}`, site);
    return addresses;
  }
}
