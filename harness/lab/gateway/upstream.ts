// Sends the gateway's requests to the download sites, through the machine's proxy and with its certificate authorities.
import { promises as dns } from 'node:dns';
import { existsSync, readFileSync } from 'node:fs';
import { isIP, type LookupFunction } from 'node:net';
import { createSecureContext, rootCertificates } from 'node:tls';
import undici, { type Dispatcher } from 'undici';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { proxyUrlFor } from '../../util/proxy.ts';
import { USER_AGENT } from '../../util/user-agent.ts';
import { type Download, isRegistryRequest, Refusal } from './requests.ts';
import { isAmong, isPublicAddress, USUAL_SITES } from './sites.ts';

export type SiteResponse = Pick<Dispatcher.ResponseData, 'statusCode' | 'headers' | 'body'>;

export interface UpstreamOptions {
  /** The key `downloads`. Only these sites may have a private address. */
  readonly listed: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly resolve?: (name: string) => Promise<readonly string[]>;
}

const MAX_REDIRECTS = 10;
/**
 * Each download gets a connection of its own, so that a slow one holds up no other. It is not kept alive either: undici loses the end of a
 * response if the site closes such a connection before the response has been read.
 */
const CONNECTIONS = { allowH2: false, pipelining: 0, headersTimeout: 60_000, bodyTimeout: 120_000 };
const SYSTEM_CA_FILES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/cert.pem',
];

async function resolveWithSystem(name: string): Promise<readonly string[]> {
  return (await dns.lookup(name, { all: true })).map(({ address }) => address);
}

/** Node.js alone would ignore the authorities that an administrator has added to the system. */
function authoritiesOf(env: NodeJS.ProcessEnv): string[] {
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

export class Upstream {
  readonly #options: Required<UpstreamOptions>;
  readonly #tls: { readonly secureContext: ReturnType<typeof createSecureContext> };
  readonly #direct: Dispatcher;
  readonly #proxies = new Map<string, Dispatcher>();
  /** The anonymous token of each repository of a registry. */
  readonly #tokens = new Map<string, string>();

  constructor({ resolve = resolveWithSystem, ...options }: UpstreamOptions) {
    this.#options = { ...options, resolve };
    this.#tls = { secureContext: createSecureContext({ ca: authoritiesOf(options.env) }) };
    // The connection uses the very addresses that were checked, so a name cannot change its answer in between.
    const lookup: LookupFunction = (name, _, done) =>
      void this.#allowedAddresses(name).then(
        (found) =>
          done(
            null,
            found.map((address) => ({ address, family: isIP(address) })),
          ),
        (thrown: unknown) => done(thrown as Error, []),
      );
    this.#direct = new undici.Agent({
      ...CONNECTIONS,
      connect: { ...this.#tls, lookup, autoSelectFamily: true },
    });
  }

  /**
   * Installers read some redirects, such as that from "latest" to a version, so those are returned. The others are followed.
   * @param validators the headers that ask whether a cached copy is still good
   * @throws Refusal if a site has a private address
   */
  async fetch(download: Download, validators: Readonly<Record<string, string>> = {}): Promise<SiteResponse> {
    let { url } = download;
    for (let count = 0; count <= MAX_REDIRECTS; count += 1) {
      const response = await this.#sendWithToken({
        ...download,
        url,
        headers: { ...download.headers, ...validators },
      });
      const { location } = response.headers;
      if (typeof location !== 'string' || ![301, 302, 303, 307, 308].includes(response.statusCode))
        return response;
      url = new URL(location, url);
      url.hash = '';
      // An address with a query is signed and expires, so the cache could not use it again.
      const isForClient = url.search === '' && url.port === '' && !isIP(hostnameOfUrl(url));
      if (isForClient && !download.body && !isRegistryRequest(download.url))
        return { ...response, headers: { location: url.href } };
      await response.body.dump();
    }
    throw new Error(`more than ${MAX_REDIRECTS} redirects`);
  }

  async close(): Promise<void> {
    await Promise.all([this.#direct, ...this.#proxies.values()].map((one) => one.destroy()));
  }

  /** Registries want a token even for public images. The gateway gets it, so that no client sends a login. */
  async #sendWithToken(download: Download): Promise<SiteResponse> {
    const { url, headers } = download;
    if (!isRegistryRequest(url)) return this.#send(download);
    const repository = `${url.origin}${url.pathname.replace(/(\/[^/]+){2}$/, '')}`;
    const send = (token = this.#tokens.get(repository)): Promise<SiteResponse> =>
      this.#send({
        ...download,
        headers: { ...headers, ...(token && { authorization: `Bearer ${token}` }) },
      });
    const response = await send();
    const challenge = String(response.headers['www-authenticate']);
    if (response.statusCode !== 401 || !/^Bearer /i.test(challenge)) return response;
    await response.body.dump();
    this.#tokens.set(repository, await this.#fetchToken(challenge));
    return send();
  }

  async #fetchToken(challenge: string): Promise<string> {
    const valueOf = (name: string): string | undefined =>
      new RegExp(`\\b${name}="([^"]*)"`).exec(challenge)?.[1];
    const url = new URL(valueOf('realm') ?? '');
    for (const name of ['service', 'scope']) {
      const value = valueOf(name);
      if (value !== undefined) url.searchParams.set(name, value);
    }
    const { statusCode, body } = await this.#send({ url, headers: {} });
    if (statusCode === 200) {
      const answer = (await body.json()) as Partial<Record<'token' | 'access_token', string>>;
      return answer.token ?? answer.access_token ?? '';
    }
    await body.dump();
    if (statusCode >= 500 || statusCode === 429) throw new Error(`${url.host} answers with ${statusCode}`);
    return '';
  }

  async #send({ url, headers, body }: Download): Promise<SiteResponse> {
    if (!/^https?:$/.test(url.protocol)) throw new Refusal(`it leads to the scheme ${url.protocol}`);
    // Some servers speak Git's smart protocol only to Git.
    const isGit = /git-upload-pack$/.test(url.href);
    return undici.request(url, {
      method: body ? 'POST' : 'GET',
      headers: { ...headers, 'user-agent': isGit ? `git/2 (${USER_AGENT})` : USER_AGENT },
      body: body ?? null,
      dispatcher: await this.#dispatcherFor(url),
    });
  }

  async #dispatcherFor(url: URL): Promise<Dispatcher> {
    const site = hostnameOfUrl(url);
    const proxy = proxyUrlFor(url, this.#options.env);
    if (isIP(site)) await this.#allowedAddresses(site);
    if (proxy === undefined) return this.#direct;
    // The proxy resolves the name. The target of a redirect is checked here too, unless this machine has no DNS for the internet.
    if (!isAmong([...USUAL_SITES, ...this.#options.listed], site))
      await this.#allowedAddresses(site).catch((thrown: unknown) => {
        if (thrown instanceof Refusal) throw thrown;
        if (!site.includes('.') || /\.(internal|local|localhost|lan|corp|home\.arpa)$/.test(site))
          throw new Refusal(`${site} is a private name`, site);
      });
    // Plain HTTP goes without a tunnel, because proxies commonly allow tunnels only to port 443.
    const settings = {
      ...CONNECTIONS,
      uri: proxy,
      proxyTunnel: false,
      requestTls: this.#tls,
      proxyTls: this.#tls,
    };
    const dispatcher = this.#proxies.get(proxy) ?? new undici.ProxyAgent(settings);
    this.#proxies.set(proxy, dispatcher);
    return dispatcher;
  }

  async #allowedAddresses(site: string): Promise<readonly string[]> {
    const { listed, resolve } = this.#options;
    const addresses = isIP(site) ? [site] : await resolve(site);
    const hidden = isAmong(listed, site) ? undefined : addresses.find((address) => !isPublicAddress(address));
    if (hidden !== undefined) throw new Refusal(`it leads to the private address ${hidden}`, site);
    return addresses;
  }
}
