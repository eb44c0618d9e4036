// Parses the parts of an haproxy.cfg that affect clients of the Kubernetes API (HAProxy Configuration Manual, chapters 4 and 5).
import type { BalancerBackend, BalancerFrontend, BackendServer } from '../../domain/balancer.ts';
import { parseHealthCheck } from './haproxy-checks.ts';
import { parseHaproxyDurationMs, parseBackendServers } from './haproxy-servers.ts';
import { type CfgGap, type CfgSection, type CfgStatement, parseHaproxySections } from './haproxy-syntax.ts';

export interface HaproxyCfg {
  /** The backends that have at least one server. */
  readonly backends: readonly BalancerBackend[];
  /** The ports of all frontends. */
  readonly ports: readonly number[];
  readonly proxies: readonly HaproxyProxySection[];
  readonly gaps: readonly CfgGap[];
  /** The global `ssl-server-verify` setting: "none" or "required". */
  readonly verify: string;
}

/** A frontend, backend or listen section with the settings of its defaults sections. */
export interface HaproxyProxySection {
  readonly kind: string;
  readonly name: string;
  /** The addresses in the section header. Before HAProxy 2.3, an address could follow the name, as in "listen api :6443". */
  readonly addresses: readonly string[];
  readonly line: number;
  /** The statements of each defaults section that applies, followed by the section's own statements. */
  readonly levels: readonly (readonly CfgStatement[])[];
}

/** @throws UsageError if the file is too large */
export function parseHaproxyCfg(text: string, { sections, gaps } = parseHaproxySections(text)): HaproxyCfg {
  const defaults: CfgSection[] = [];
  const proxies = sections.flatMap((section): HaproxyProxySection[] => {
    const [kind = '', name = '', ...addresses] = section.words;
    if (kind === 'defaults') defaults.push(section);
    if (!['frontend', 'backend', 'listen'].includes(kind)) return [];
    return [{ kind, name, addresses, line: section.line, levels: statementsWithDefaults(section, defaults) }];
  });
  const listening = proxies
    .filter(({ kind }) => kind !== 'backend')
    .map((proxy) => ({ proxy, uses: new Set(backendNamesUsedBy(proxy)) }));
  const balancing = proxies.filter((proxy) => proxy.kind !== 'frontend' && !isProxyDisabled(proxy));
  const global = sections.flatMap(({ words, statements }) => (words[0] === 'global' ? statements : []));
  const backends = balancing.map((proxy) =>
    parseBackend(
      proxy,
      listening.filter((one) => one.proxy === proxy || one.uses.has(proxy.name)).map((one) => one.proxy),
      Number(global.findLast(({ words }) => words[0] === 'maxconn')?.words[1]) || undefined,
    ),
  );
  const statements = sections.flatMap((section) => section.statements);
  const verify = statements.findLast(({ words }) => words[0] === 'ssl-server-verify')?.words[1] ?? 'required';
  return {
    backends: resolveTrackedServers(backends).filter(({ servers }) => servers.length > 0),
    ports: listening.flatMap(({ proxy }) => parseFrontend(proxy, undefined).ports),
    proxies,
    verify,
    gaps,
  };
}

/** A server with the `track` option counts as checked if the server that it tracks is checked. */
function resolveTrackedServers(backends: readonly BalancerBackend[]): BalancerBackend[] {
  const all = new Map<string, BackendServer>(
    backends.flatMap(({ name, servers }) =>
      servers.map((server) => [`${name}/${server.name}`, server] as const),
    ),
  );
  const isChecked = (server: BackendServer, backend: string): boolean => {
    const seen = new Set<BackendServer>();
    let [current, place]: [BackendServer | undefined, string] = [server, backend];
    while (current?.tracks !== undefined && !seen.has(current)) {
      seen.add(current);
      const tracked: string = current.tracks.includes('/') ? current.tracks : `${place}/${current.tracks}`;
      [current, place] = [all.get(tracked), tracked.split('/')[0] ?? ''];
    }
    return current?.isChecked ?? false;
  };
  return backends.map((backend) => ({
    ...backend,
    servers: backend.servers.map((server) => ({ ...server, isChecked: isChecked(server, backend.name) })),
  }));
}

/**
 * Returns the statements of a section and of the defaults that it inherits. Without "from", a proxy inherits from the last preceding
 * defaults section, and a defaults section inherits nothing.
 */
function statementsWithDefaults(
  { words, statements }: CfgSection,
  before: readonly CfgSection[],
): readonly (readonly CfgStatement[])[] {
  const from = words.includes('from') ? words[words.indexOf('from') + 1] : undefined;
  if (words[0] === 'defaults' && from === undefined) return [statements];
  const index = before.findLastIndex(
    ({ words: [kind, name] }) => kind === 'defaults' && (from === undefined || name === from),
  );
  const defaults = before[index];
  return defaults ? [...statementsWithDefaults(defaults, before.slice(0, index)), statements] : [statements];
}

/** @param maxConnections the global `maxconn` of the HAProxy process */
function parseBackend(
  proxy: HaproxyProxySection,
  frontends: readonly HaproxyProxySection[],
  maxConnections: number | undefined,
): BalancerBackend {
  const { name, line, levels } = proxy;
  const timeouts = { connectMs: proxyTimeoutMs(proxy, 'connect'), checkMs: proxyTimeoutMs(proxy, 'check') };
  const mode = findProxySetting(proxy, 'mode')?.[1] ?? 'tcp';
  const tunnelMs = mode === 'tcp' ? proxyTimeoutMs(proxy, 'tunnel') : undefined;
  const clientMs = frontends.map((one) => proxyTimeoutMs(one, 'client') ?? Infinity);
  return {
    name,
    line,
    mode,
    servers: parseBackendServers(levels.flat(), timeouts).filter((server) => !server.isDisabled),
    check: parseHealthCheck(levels),
    frontends: frontends.map((one) => parseFrontend(one, maxConnections)),
    idleMs: tunnelMs ?? Math.min(proxyTimeoutMs(proxy, 'server') ?? Infinity, ...clientMs),
  };
}

/** Returns the proxy's last statement that starts with these words. */
export function findProxySetting(
  { levels }: HaproxyProxySection,
  ...start: readonly string[]
): readonly string[] | undefined {
  return levels.flat().findLast(({ words }) => start.every((word, at) => words[at] === word))?.words;
}

/** Returns undefined if the timeout is not set or is 0, which HAProxy treats as no timeout. */
function proxyTimeoutMs(proxy: HaproxyProxySection, name: string): number | undefined {
  return parseHaproxyDurationMs(findProxySetting(proxy, 'timeout', name)?.[2]) || undefined;
}

export function isProxyDisabled(proxy: HaproxyProxySection): boolean {
  const last = proxy.levels.flat().findLast(({ words: [word = ''] }) => /^(dis|en)abled$/.test(word));
  return last?.words[0] === 'disabled';
}

function backendNamesUsedBy({ levels }: HaproxyProxySection): readonly string[] {
  const uses = levels.flat().filter(({ words: [word = ''] }) => /^(default|use)_backend$/.test(word));
  return uses.map(({ words }) => words[1] ?? '');
}

/** Reads the statements of the form "bind <address>:<port>[-<port>][, …]". */
function parseFrontend(
  proxy: HaproxyProxySection,
  globalMaxConnections: number | undefined,
): BalancerFrontend {
  const lines = proxy.levels.flat().filter(({ words: [word] }) => word === 'bind');
  const binds = [...proxy.addresses, ...lines.map(({ words }) => words[1] ?? '')]
    .flatMap((one) => one.split(','))
    .flatMap((text) => {
      const [, address = '', port] = /^(.*):(\d+)(?:-\d+)?$/.exec(text) ?? [];
      return port === undefined
        ? []
        : { address: address.replace(/^(\*|0\.0\.0\.0|\[?::\]?)$/, ''), port: Number(port) };
    });
  const maxConnections = Math.min(
    Number(findProxySetting(proxy, 'maxconn')?.[1]) || Infinity,
    globalMaxConnections ?? Infinity,
  );
  return {
    name: proxy.name,
    ports: binds.map(({ port }) => port),
    binds,
    ...(maxConnections < Infinity && { maxConnections }),
  };
}
