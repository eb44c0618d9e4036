// Reads the part of an nginx.conf that proxies TCP connections (ngx_stream_proxy_module and ngx_stream_upstream_module).
import type { Backend, BalancerFile, Frontend, Server } from '../../domain/balancer.ts';
import { controlLineIn, withMarkedPlaceholders } from '../placeholders.ts';
import { reviewNginx } from './nginx-refusals.ts';
import { type Directive, named, parse } from './nginx-syntax.ts';

const DEFAULT_CONNECT_MS = 60_000;
const DEFAULT_IDLE_MS = 600_000;
const UNITS_MS: Readonly<Record<string, number>> = {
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
  const templateLine = controlLineIn(text);
  const { directives, refusals } = parse(
    withMarkedPlaceholders(text).replaceAll(/^\s*?(\{%|\{\{).*$/gm, ''),
    file,
  );
  // A file without a top-level stream, http or events block is assumed to be included by a main nginx.conf.
  const isFragment = ['stream', 'http', 'events'].every((name) => named(directives, name).length === 0);
  const stream = isFragment ? directives : named(directives, 'stream').flatMap(({ inside }) => inside);
  const review = reviewNginx(directives, isFragment);
  const upstreams = named(stream, 'upstream');
  const servers = named(stream, 'server').filter(({ inside }) => named(inside, 'proxy_pass').length > 0);
  const valueIn = ({ inside }: Directive, name: string): string | undefined =>
    (named(inside, name).at(-1) ?? named(stream, name).at(-1))?.words[1];
  const backends = servers.flatMap((server): Backend[] => {
    const target = valueIn(server, 'proxy_pass') ?? '';
    const upstream = upstreams.find(({ words }) => words[1] === target);
    if (!upstream && !/[:$«]/.test(target) && named(stream, 'include').length === 0 && !isFragment)
      refusals.push({
        line: server.line,
        what: `proxy_pass names the upstream ${target}, which does not exist`,
        remedy: 'add that upstream, or correct its name',
      });
    const lines = upstream
      ? named(upstream.inside, 'server')
      : target.includes(':')
        ? [{ ...server, words: ['server', target] }]
        : [];
    const connectMs = milliseconds(valueIn(server, 'proxy_connect_timeout')) ?? DEFAULT_CONNECT_MS;
    const sendsProxyHeader = valueIn(server, 'proxy_protocol') === 'on';
    const backend: Backend = {
      name: target,
      line: (upstream ?? server).line,
      mode: 'tcp',
      servers: lines
        .filter(({ words }) => !words.includes('down'))
        .map((one) => ({ ...serverIn(one, connectMs, templateLine !== undefined), sendsProxyHeader })),
      check: { kind: 'passive', accepts: [] },
      frontends: [frontendOf(target, named(server.inside, 'listen'))],
      idleMs: milliseconds(valueIn(server, 'proxy_timeout')) ?? DEFAULT_IDLE_MS,
    };
    return backend.servers.length > 0 ? [backend] : [];
  });
  return {
    file,
    program: 'nginx',
    backends,
    ports: backends.flatMap(({ frontends }) => frontends.flatMap(({ ports }) => ports)),
    verify: 'none',
    gaps: [],
    unjudged: [...unjudgedIn(directives, stream), ...(templateLine === undefined ? review.unjudged : [])],
    ...(templateLine !== undefined && { templateLine }),
    refusals: templateLine !== undefined ? [] : refusals.length > 0 ? refusals : review.refusals,
  };
}

function unjudgedIn(
  directives: readonly Directive[],
  stream: readonly Directive[],
): BalancerFile['unjudged'] {
  return [
    ...named(stream, 'include').map(({ line, words }) => ({
      line,
      what: `the files of "${words.join(' ')}"; pass them too`,
    })),
    ...named(directives, 'http').map(({ line }) => ({
      line,
      what: 'the block http; holdfast judges the block stream',
    })),
  ];
}

function serverIn(
  { words: [, target = '', ...options], line }: Pick<Directive, 'words' | 'line'>,
  connectMs: number,
  isTemplate: boolean,
): Omit<Server, 'sendsProxyHeader'> {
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

function frontendOf(name: string, listens: readonly Directive[]): Frontend {
  const binds = listens.flatMap(({ words: [, text = ''] }) => {
    const [, address = '', port] = /^(?:(.*):)?(\d+)$/.exec(text) ?? [];
    return port === undefined
      ? []
      : { address: address.replace(/^(\*|0\.0\.0\.0|\[::\])$/, ''), port: Number(port) };
  });
  return { name, ports: binds.map(({ port }) => port), binds };
}

/** Converts an nginx duration to milliseconds. A number without a unit means seconds, and units may be combined, as in 1h30m. */
function milliseconds(text: string | undefined): number | undefined {
  const parts = /^(\d+(ms|s|m|h|d)?)+$/.test(text?.slice(0, 20) ?? '')
    ? [...(text ?? '').matchAll(/(\d+)(ms|s|m|h|d)?/g)]
    : [];
  if (parts.length === 0) return undefined;
  return parts.reduce((sum, [, number, unit = 's']) => sum + Number(number) * (UNITS_MS[unit] ?? 1), 0);
}
