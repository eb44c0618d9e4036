// Parses the servers of an HAProxy backend (HAProxy Configuration Manual, section 5.2).
import type { BackendServer } from '../../domain/balancer.ts';
import type { CfgStatement } from './haproxy-syntax.ts';

type ServerOptionMap = Map<string, string>;

/** The server options that take a value. They are needed so that the value in "cookie check" is not mistaken for an option. */
export const SERVER_OPTIONS_WITH_VALUE: ReadonlySet<string> = new Set(
  (
    'addr agent-addr agent-inter agent-port agent-send alpn ca-file check-alpn check-proto check-sni check-pool-conn-name ciphers ' +
    'ciphersuites client-sigalgs cookie crl-file crt curves downinter error-limit fall fastinter guid hash-key id idle-ping ' +
    'init-addr init-state inter interface log-bufsize log-proto maxconn maxqueue max-reuse minconn namespace npn observe on-error ' +
    'on-marked-down on-marked-up pool-conn-name pool-low-conn pool-max-conn pool-purge-delay port proto proxy-v2-options redir ' +
    'resolve-net resolve-opts resolve-prefer resolvers rise shard sigalgs slowstart sni socks4 source ssl-max-ver ssl-min-ver ' +
    'tcp-ut track usesrc verify verifyhost weight ws'
  ).split(' '),
);
const MS_PER_TIME_UNIT: Readonly<Record<string, number>> = {
  us: 0.001,
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/** Converts an HAProxy duration to milliseconds. A number without a unit is already in milliseconds. */
export function parseHaproxyDurationMs(text: string | undefined): number | undefined {
  const [, number, unit = 'ms'] = /^(\d+)(us|ms|s|m|h|d)?/.exec(text ?? '') ?? [];
  return number === undefined ? undefined : Number(number) * (MS_PER_TIME_UNIT[unit] ?? 1);
}

export interface CheckTimeouts {
  readonly connectMs?: number | undefined;
  readonly checkMs?: number | undefined;
}

/**
 * @param statements the statements of the applicable defaults sections, then those of the backend. A default-server line applies to the
 * servers after it.
 */
export function parseBackendServers(
  statements: readonly CfgStatement[],
  timeouts: CheckTimeouts,
): BackendServer[] {
  const defaults: ServerOptionMap = new Map();
  const servers: BackendServer[] = [];
  for (const { words, line } of statements) {
    const [keyword, name = '', ...rest] = words;
    if (keyword === 'default-server') applyServerOptions(defaults, words.slice(1));
    if (keyword !== 'server' && keyword !== 'server-template') continue;
    const [address = '', ...options] = keyword === 'server' ? rest : rest.slice(1);
    const own = applyServerOptions(new Map(defaults), options);
    const port = /:(\d+)$/.exec(address)?.[1];
    const checkPort = own.get('port') ?? port;
    const tracks = own.get('track');
    servers.push({
      name,
      line,
      address: address.replace(/:\d+$/, ''),
      ...(Number(own.get('maxconn')) > 0 && { maxConnections: Number(own.get('maxconn')) }),
      ...(port !== undefined && { port: Number(port) }),
      ...(tracks !== undefined && { tracks }),
      ...serverCheckTiming(own, timeouts),
      isCheckedElsewhere: own.has('addr') || checkPort !== port,
      isDisabled: own.has('disabled'),
      usesTls: own.has('ssl'),
      hasCertificate: own.has('crt'),
      ...(!own.has('ca-file') && { verifyWithoutCa: own.get('verify') ?? '' }),
      mayBeSeveral: keyword === 'server-template' || /[{$«<]|^(127\.|localhost)/.test(`${address}${name}`),
      sendsProxyHeader: [...own.keys()].some((option) => option.startsWith('send-proxy')),
      endsSessions: own.get('on-marked-down') === 'shutdown-sessions',
    });
  }
  return servers;
}

/** If both an option and its opposite are given, such as check and no-check, the last one wins. */
function applyServerOptions(options: ServerOptionMap, words: readonly string[]): ServerOptionMap {
  for (let at = 0; at < words.length; at += 1) {
    const option = words[at] ?? '';
    options.delete(option.startsWith('no-') ? option.slice(3) : `no-${option}`);
    if (option === 'enabled') options.delete('disabled');
    const hasValue = SERVER_OPTIONS_WITH_VALUE.has(option);
    options.set(option, hasValue ? (words[at + 1] ?? '') : '');
    if (hasValue) at += 1;
  }
  return options;
}

function serverCheckTiming(
  options: ServerOptionMap,
  { connectMs, checkMs }: CheckTimeouts,
): Pick<BackendServer, 'isChecked' | 'checksTls' | 'silentMs' | 'hungMs'> {
  const inheritsTls = !['no-check-ssl', 'port', 'addr'].some((option) => options.has(option));
  const intervalMs = parseHaproxyDurationMs(options.get('inter')) ?? 2_000;
  const fastMs = parseHaproxyDurationMs(options.get('fastinter')) ?? intervalMs;
  const fall = Number(options.get('fall') ?? 3) || 3;
  // HAProxy starts the next check one interval after the previous check has ended.
  const noticeMs = (timeoutMs: number): number => intervalMs + fall * timeoutMs + (fall - 1) * fastMs;
  return {
    isChecked: options.has('check'),
    checksTls: options.has('check-ssl') || (options.has('ssl') && inheritsTls),
    silentMs: noticeMs(checkMs === undefined ? intervalMs : Math.min(intervalMs, connectMs ?? intervalMs)),
    hungMs: noticeMs(checkMs ?? intervalMs),
  };
}
