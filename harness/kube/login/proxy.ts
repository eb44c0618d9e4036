// Connects to the API through a proxy. The tunnel is offered as a local Unix socket, so that the prober needs no proxy support.
import { EventEmitter, once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Duplex, pipeline } from 'node:stream';
import { KubeConfig } from '@kubernetes/client-node';
import { asError, EnvironmentError } from '../../util/errors.ts';
import { withTimeout } from '../../util/wait.ts';
import { hostnameOfUrl } from '../../util/host-of-url.ts';

const PROXY_CONNECT_TIMEOUT_MS = 10_000;

export interface ApiProxyTunnel {
  /** The path of a Unix socket. Each connection to the socket is forwarded to the API. */
  readonly path: string;
  close(): void;
}

/** @throws EnvironmentError if the proxy cannot connect to the server */
export async function openApiProxyTunnel(proxy: string, server: URL): Promise<ApiProxyTunnel> {
  const dial = await createProxyDialer(proxy, server);
  try {
    (await dial()).destroy();
  } catch (thrown) {
    const { host } = new URL(proxy);
    const text = `the proxy ${host} does not connect to ${server.host}: ${asError(thrown).message}`;
    throw new EnvironmentError(text, { cause: thrown });
  }
  // mkdtemp creates a folder that only this user can access, which protects the socket.
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-proxy-'));
  const path = join(folder, 'socket');
  const clients = new Set<Socket>();
  const listener = createServer((client) => {
    clients.add(client.on('error', () => undefined).once('close', () => clients.delete(client)));
    dial().then(
      (upstream) => void pipeline(client, upstream, client, () => undefined),
      () => client.destroy(),
    );
  }).listen(path);
  await once(listener, 'listening');
  return {
    path,
    close: () => {
      listener.close();
      for (const client of clients) client.destroy();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

async function createProxyDialer(proxy: string, server: URL): Promise<() => Promise<Duplex>> {
  const port = Number(server.port || 443);
  const host = hostnameOfUrl(server);
  if (!proxy.startsWith('socks'))
    return () => connectThroughHttpProxy(new URL(proxy), `${server.hostname}:${port}`);
  const config = new KubeConfig();
  // socks5h makes the proxy resolve host names, as Go's client does.
  const cluster = { name: '', server: server.href, proxyUrl: proxy.replace(/^socks5:/, 'socks5h:') };
  config.loadFromClusterAndUser({ ...cluster, skipTLSVerify: false }, { name: '' });
  const options: https.RequestOptions = {};
  await config.applyToHTTPSOptions(options);
  const agent = options.agent as unknown as {
    connect(request: object, to: object): Promise<Duplex>;
  };
  return () => agent.connect(new EventEmitter(), { host, port, secureEndpoint: false });
}

async function connectThroughHttpProxy(proxy: URL, to: string): Promise<Duplex> {
  const { protocol, port, username, password } = proxy;
  const login = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
  const isSecure = protocol === 'https:';
  const request = (isSecure ? https : http).request({
    method: 'CONNECT',
    host: hostnameOfUrl(proxy),
    port: port || (isSecure ? 443 : 80),
    path: to,
    headers: {
      host: to,
      ...(username && { 'proxy-authorization': `Basic ${Buffer.from(login).toString('base64')}` }),
    },
    agent: false,
  });
  request.end();
  const connected = withTimeout('an answer', PROXY_CONNECT_TIMEOUT_MS, once(request, 'connect'));
  connected.catch(() => request.destroy());
  const [response, socket, head] = (await connected) as [IncomingMessage, Duplex, Buffer];
  if (response.statusCode !== 200) {
    socket.destroy();
    throw new Error(`HTTP status ${response.statusCode ?? 'missing'}`);
  }
  if (head.length > 0) socket.unshift(head);
  return socket;
}
