// Chooses an HTTP proxy from the environment variables HTTP_PROXY, HTTPS_PROXY and NO_PROXY.
import { BlockList, isIP } from 'node:net';
import { hostnameOfUrl } from './host-of-url.ts';

/** Returns the proxy that Go programs such as kubectl would use for a server (golang.org/x/net/http/httpproxy). */
export function proxyUrlFor(server: URL, env: NodeJS.ProcessEnv): string | undefined {
  const isPlain = server.protocol === 'http:';
  const proxy = isPlain ? env.HTTP_PROXY || env.http_proxy : env.HTTPS_PROXY || env.https_proxy;
  const exceptions = env.NO_PROXY || env.no_proxy || '';
  const host = hostnameOfUrl(server);
  const isLocal = host === 'localhost' || host === '::1' || /^127\./.test(host);
  if (
    !proxy ||
    isLocal ||
    exceptions
      .split(',')
      .some((one) =>
        matchesNoProxyEntry(
          one.trim().toLowerCase().replace(/^\*\./, '.'),
          host,
          server.port || (isPlain ? '80' : '443'),
        ),
      )
  )
    return undefined;
  return proxy.includes('://') ? proxy : `http://${proxy}`;
}

function matchesNoProxyEntry(text: string, host: string, port: string): boolean {
  const [, name = text, onlyPort] = /^([^:]+):(\d+)$/.exec(text) ?? [];
  if (name === '' || (onlyPort !== undefined && onlyPort !== port)) return false;
  if (name === '*') return true;
  const [network = '', prefix] = name.split('/');
  const family = isIP(host) === 6 ? 'ipv6' : 'ipv4';
  if (prefix !== undefined && isIP(network) !== 0 && isIP(network) === isIP(host)) {
    const list = new BlockList();
    list.addSubnet(network, Number(prefix), family);
    return list.check(host, family);
  }
  return name === host || host.endsWith(name.startsWith('.') ? name : `.${name}`);
}

/** Returns the proxy variables for other programs, in both upper and lower case, because apt reads only the lower-case names. */
export function proxyEnvVariables(env = process.env): Readonly<Record<string, string>> {
  const pairs = ['HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY'].flatMap((name) => {
    const value = env[name] || env[name.toLowerCase()];
    return value ? [name, name.toLowerCase()].map((spelling) => [spelling, value] as const) : [];
  });
  return Object.fromEntries(pairs);
}

type ProxiedFetchRequest = Pick<RequestInit, 'method' | 'signal'> & {
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
};

/** Like `fetch`, but honours the proxy environment variables, which the `fetch` of Node.js ignores. */
export async function fetchThroughProxy(
  url: string,
  request: ProxiedFetchRequest,
): Promise<Pick<Response, 'ok' | 'status' | 'statusText' | 'headers' | 'body' | 'text'>> {
  const proxy = proxyUrlFor(new URL(url), process.env);
  if (proxy === undefined) return fetch(url, request);
  const { fetch: through, ProxyAgent } = (await import('undici')).default;
  // Send plain HTTP requests without a tunnel, because proxies commonly allow tunnels only to port 443.
  const dispatcher = new ProxyAgent({ uri: proxy, proxyTunnel: false });
  return through(url, { ...request, dispatcher });
}
