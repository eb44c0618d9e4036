// Reads the part of an nginx.conf that proxies TCP connections (ngx_stream_proxy_module and ngx_stream_upstream_module).
import type {
  BalancerBackend,
  BalancerFile,
  BalancerFrontend,
  BackendServer,
} from '../../domain/balancer.ts';
import { API_PORT } from '../../domain/ports.ts';
import { findTemplateControlLine, markPlaceholders } from '../placeholders.ts';
import { refuseByteOrderMark } from '../user-file.ts';
import { validateNginxConf } from './nginx-refusals.ts';
import { type NginxDirective, directivesNamed, parseNginxDirectives } from './nginx-syntax.ts';

const DEFAULT_CONNECT_TIMEOUT_MS = 60_000;
const DEFAULT_PROXY_TIMEOUT_MS = 600_000;
const MS_PER_TIME_UNIT: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

export function isNginxConf(text: string): boolean {
  return /^\s*((events|stream|http|server|upstream \S+)\s*\{|(worker_processes|proxy_pass|include) .*;)/m.test(
    text,
  );
}

/** @throws UsageError if the file is too large */
export function readNginxFile({
  file,
  text,
}: {
  readonly file: string;
  readonly text: string;
}): BalancerFile {
  const templateLine = findTemplateControlLine(text);
  const { directives, refusals } = parseNginxDirectives(
    markPlaceholders(text).replaceAll(/^\s*?(\{%|\{\{).*$/gm, ''),
    file,
  );
  // A file without a top-level stream, http or events block is assumed to be included by a main nginx.conf.
  const isFragment = ['stream', 'http', 'events'].every(
    (name) => directivesNamed(directives, name).length === 0,
  );
  const stream = isFragment
    ? directives
    : directivesNamed(directives, 'stream').flatMap(({ inside }) => inside);
  const review = validateNginxConf(directives, isFragment);
  const servers = directivesNamed(stream, 'server').filter(
    ({ inside }) => directivesNamed(inside, 'proxy_pass').length > 0,
  );
  if (!isFragment) refusals.push(...servers.flatMap((server) => refuseMissingUpstream(server, stream)));
  const backends = servers.flatMap((server) => readBackend(server, stream, templateLine !== undefined));
  const httpProxies = findHttpProxiesToApi(
    isFragment ? directives : directivesNamed(directives, 'http').flatMap(({ inside }) => inside),
  );
  return {
    file,
    program: 'nginx',
    backends,
    ...(httpProxies.length > 0 && { httpProxies }),
    ports: backends.flatMap(({ frontends }) => frontends.flatMap(({ ports }) => ports)),
    verify: 'none',
    gaps: [],
    unjudged: [
      ...listUncheckedDirectives(directives, stream),
      ...(templateLine === undefined ? review.unjudged : []),
    ],
    ...(templateLine !== undefined && { templateLine }),
    refusals: [
      ...refuseByteOrderMark(text),
      ...(templateLine !== undefined ? [] : refusals.length > 0 ? refusals : review.refusals),
    ],
  };
}

function findHttpProxiesToApi(http: readonly NginxDirective[]): NonNullable<BalancerFile['httpProxies']> {
  return directivesNamed(http, 'server')
    .flatMap(({ inside }) => directivesNamed(inside, 'location'))
    .flatMap(({ inside }) => directivesNamed(inside, 'proxy_pass'))
    .flatMap(({ words: [, url = ''], line }) => {
      const [, name = ''] = /^https:\/\/([^/]+)/.exec(url) ?? [];
      const upstream = directivesNamed(http, 'upstream').find(({ words }) => words[1] === name);
      const targets = upstream
        ? directivesNamed(upstream.inside, 'server').map(({ words }) => words[1])
        : [name];
      return targets.some((target) => target?.endsWith(`:${API_PORT}`)) ? { name, line } : [];
    });
}

/** Returns the value of a directive in a server block, or else in the enclosing stream block. */
function inheritedValue(
  { inside }: NginxDirective,
  stream: readonly NginxDirective[],
  name: string,
): string | undefined {
  return (directivesNamed(inside, name).at(-1) ?? directivesNamed(stream, name).at(-1))?.words[1];
}

function resolveProxyPass(
  server: NginxDirective,
  stream: readonly NginxDirective[],
): { readonly target: string; readonly upstream: NginxDirective | undefined } {
  const target = inheritedValue(server, stream, 'proxy_pass') ?? '';
  return { target, upstream: directivesNamed(stream, 'upstream').find(({ words }) => words[1] === target) };
}

function refuseMissingUpstream(
  server: NginxDirective,
  stream: readonly NginxDirective[],
): BalancerFile['refusals'] {
  const { target, upstream } = resolveProxyPass(server, stream);
  if (upstream || /[:$«]/.test(target) || directivesNamed(stream, 'include').length > 0) return [];
  return [
    {
      line: server.line,
      what: `proxy_pass names the upstream ${target}, which does not exist`,
      remedy: 'add that upstream, or correct its name',
    },
  ];
}

/** Returns the backend of a server block, or an empty list if the backend has no servers. */
function readBackend(
  server: NginxDirective,
  stream: readonly NginxDirective[],
  isTemplate: boolean,
): BalancerBackend[] {
  const { target, upstream } = resolveProxyPass(server, stream);
  const lines = upstream
    ? directivesNamed(upstream.inside, 'server')
    : target.includes(':')
      ? [{ ...server, words: ['server', target] }]
      : [];
  const connectMs =
    parseNginxDurationMs(inheritedValue(server, stream, 'proxy_connect_timeout')) ??
    DEFAULT_CONNECT_TIMEOUT_MS;
  const sendsProxyHeader = inheritedValue(server, stream, 'proxy_protocol') === 'on';
  const backend: BalancerBackend = {
    name: target,
    line: (upstream ?? server).line,
    mode: 'tcp',
    servers: lines
      .filter(({ words }) => !words.includes('down'))
      .map((one) => ({
        ...parseUpstreamServer(one, connectMs, isTemplate),
        sendsProxyHeader,
      })),
    check: { kind: 'passive', accepts: [] },
    frontends: [frontendFromListens(target, directivesNamed(server.inside, 'listen'))],
    idleMs: parseNginxDurationMs(inheritedValue(server, stream, 'proxy_timeout')) ?? DEFAULT_PROXY_TIMEOUT_MS,
  };
  return backend.servers.length > 0 ? [backend] : [];
}

function listUncheckedDirectives(
  directives: readonly NginxDirective[],
  stream: readonly NginxDirective[],
): BalancerFile['unjudged'] {
  return [
    ...directivesNamed(stream, 'include').map(({ line, words }) => ({
      line,
      what: `the files of "${words.join(' ')}"; pass them too`,
    })),
    ...directivesNamed(directives, 'http').map(({ line }) => ({
      line,
      what: 'the block http; holdfast judges the block stream',
    })),
  ];
}

function parseUpstreamServer(
  { words: [, target = '', ...options], line }: Pick<NginxDirective, 'words' | 'line'>,
  connectMs: number,
  isTemplate: boolean,
): Omit<BackendServer, 'sendsProxyHeader'> {
  const [, address = target, port] = /^(.*):(\d+)$/.exec(target) ?? [];
  const maxConnections = Number(
    options.find((one) => one.startsWith('max_conns='))?.slice('max_conns='.length),
  );
  return {
    name: `${target} in line ${line}`,
    line,
    address,
    ...(port !== undefined && { port: Number(port) }),
    ...(maxConnections > 0 && { maxConnections }),
    isChecked: false,
    isDisabled: false,
    usesTls: false,
    checksTls: false,
    isCheckedElsewhere: false,
    hasCertificate: false,
    mayBeSeveral: isTemplate || /[$«<]|^(127\.|localhost)/.test(target),
    endsSessions: false,
    silentMs: connectMs,
    hungMs: connectMs,
  };
}

function frontendFromListens(name: string, listens: readonly NginxDirective[]): BalancerFrontend {
  const binds = listens.flatMap(({ words: [, text = ''] }) => {
    const [, address = '', port] = /^(?:(.*):)?(\d+)$/.exec(text) ?? [];
    return port === undefined
      ? []
      : { address: address.replace(/^(\*|0\.0\.0\.0|\[::\])$/, ''), port: Number(port) };
  });
  const isOnLoopback =
    listens.length > 0 &&
    listens.every(({ words: [, text = ''] }) => /^(127\.|localhost:|\[::1\])/.test(text));
  return {
    name,
    ports: binds.map(({ port }) => port),
    binds,
    ...(isOnLoopback && binds.length === 0 && { isOnLoopback }),
  };
}

/** Converts an nginx duration to milliseconds. A number without a unit means seconds, and units may be combined, as in 1h30m. */
function parseNginxDurationMs(text: string | undefined): number | undefined {
  const parts = /^(\d+(ms|s|m|h|d)?)+$/.test(text?.slice(0, 20) ?? '')
    ? [...(text ?? '').matchAll(/(\d+)(ms|s|m|h|d)?/g)]
    : [];
  if (parts.length === 0) return undefined;
  return parts.reduce(
    (sum, [, number, unit = 's']) => sum + Number(number) * (MS_PER_TIME_UNIT[unit] ?? 1),
    0,
  );
}
