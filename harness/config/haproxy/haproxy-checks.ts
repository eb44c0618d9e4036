// Parses the health checks of an HAProxy backend (HAProxy Configuration Manual: "option httpchk", "http-check", "tcp-check").
import {
  APISERVER_HEALTH_STATUSES,
  type HealthCheckRequest,
  type BalancerHealthCheck,
} from '../../domain/balancer.ts';
import type { CfgStatement } from './haproxy-syntax.ts';

type RuleWords = readonly string[];

const HEALTH_CHECK_OPTIONS: ReadonlySet<string> = new Set(
  (
    'httpchk tcp-check ssl-hello-chk external-check smtpchk pgsql-check mysql-check redis-check ldap-check spop-check ' +
    'lb-agent-chk'
  ).split(' '),
);
const EXPECT_MATCH_KEYWORDS: ReadonlySet<string> = new Set([
  'status',
  'rstatus',
  'string',
  'rstring',
  'hdr',
  'fhdr',
]);
const isAcceptedByDefault = (status: number): boolean => status >= 200 && status < 400;
const DEFAULT_ACCEPTED_STATUSES = APISERVER_HEALTH_STATUSES.filter(isAcceptedByDefault);

/**
 * @param levels the statements of the applicable defaults sections, then those of the backend. The rules of a later level replace the rules
 * of earlier levels, and the last check option wins.
 */
export function parseHealthCheck(levels: readonly (readonly CfgStatement[])[]): BalancerHealthCheck {
  let option = '';
  let rules: RuleWords[] = [];
  for (const statements of levels) {
    const own: Readonly<Record<string, RuleWords[]>> = { httpchk: [], 'tcp-check': [] };
    for (const { words } of statements) {
      const [keyword = '', action = ''] = words;
      if (keyword === 'option' && HEALTH_CHECK_OPTIONS.has(action)) {
        if (action === 'httpchk') own.httpchk?.push(['option', ...words.slice(2)]);
        // Repeating "option tcp-check" keeps the rules of the defaults section.
        if (action !== 'tcp-check' || option !== action) rules = own[action] ?? [];
        option = action;
      }
      const wanted = keyword === 'http-check' ? 'httpchk' : keyword;
      if (wanted !== 'httpchk' && wanted !== 'tcp-check') continue;
      if (action === 'disable-on-404' || action === 'send-state') continue;
      own[wanted]?.push(words.slice(1));
      if (option === wanted) rules = own[wanted] ?? [];
    }
  }
  if (option === 'httpchk') return parseHttpCheck(rules);
  if (option === 'tcp-check') return parseTcpCheck(rules);
  const kind = option === '' ? 'connection' : option === 'ssl-hello-chk' ? 'hello' : 'other';
  return { kind, accepts: DEFAULT_ACCEPTED_STATUSES };
}

function parseHttpCheck(rules: readonly RuleWords[]): BalancerHealthCheck {
  const expected = rules.find(([action]) => action === 'expect');
  const request = buildCheckRequest(rules);
  const connect = parseConnectRule(rules);
  // Over TLS, HAProxy 2.6 waits for a response even if no rule expects one.
  if (!request && !expected && !connect.connect?.tls)
    return { kind: 'connection', accepts: DEFAULT_ACCEPTED_STATUSES, ...connect };
  return {
    kind: 'http',
    ...(request && { request: { method: 'OPTIONS', path: '/', version: 'HTTP/1.0', ...request } }),
    accepts: expected
      ? APISERVER_HEALTH_STATUSES.filter(parseExpectRule(expected))
      : DEFAULT_ACCEPTED_STATUSES,
    ...connect,
  };
}

/** Builds the check's HTTP request from the last "option httpchk", extended by the first "http-check send" rule. */
function buildCheckRequest(rules: readonly RuleWords[]): PartialCheckRequest | undefined {
  let request: PartialCheckRequest | undefined;
  let hasRule = false;
  for (const [action, ...words] of rules) {
    const isOption = action === 'option';
    if (!isOption && (action !== 'send' || hasRule)) continue;
    const { headers, ...own } = isOption ? parseHttpchkOption(words) : parseSendRule(words);
    const before = isOption && !hasRule ? undefined : request;
    request = { ...before, ...own, headers: [...(before?.headers ?? []), ...headers] };
    hasRule ||= !isOption;
  }
  return request;
}

type PartialCheckRequest = Partial<HealthCheckRequest> & Pick<HealthCheckRequest, 'headers'>;

/** Parses "option httpchk [[method] path [version]]". Older configurations append headers to the version. */
function parseHttpchkOption([first, second, ...rest]: RuleWords): PartialCheckRequest {
  if (first === undefined) return { headers: [] };
  if (second === undefined) return { path: first, headers: [] };
  const version = rest.join(' ');
  return {
    method: first,
    path: second,
    ...(version !== '' && { version: version.split('\r\n')[0] }),
    headers: parseHeaderNames(version),
  };
}

/** Returns the lower-case names of the HTTP headers that follow the first line. */
function parseHeaderNames(text: string): readonly string[] {
  const [, ...lines] = text.split('\r\n');
  return lines.flatMap((line) => /^([^:]+):/.exec(line)?.[1]?.toLowerCase() ?? []);
}

function parseSendRule(words: RuleWords): PartialCheckRequest {
  const part: { method?: string; path?: string; version?: string } = {};
  const headers: string[] = [];
  for (let at = 0; at < words.length; at += 2) {
    const [keyword = '', value = ''] = words.slice(at);
    if (keyword === 'meth') part.method = value;
    if (keyword === 'uri' || keyword === 'uri-lf') part.path = value;
    if (keyword === 'ver') part.version = value;
    if (keyword === 'hdr') {
      headers.push(value.toLowerCase());
      at += 1;
    }
  }
  return { ...part, headers };
}

/** Turns a rule "expect [options] [!] <match> <pattern>" into a test for HTTP status codes. */
function parseExpectRule(words: RuleWords): (status: number) => boolean {
  const at = words.findIndex((word) => EXPECT_MATCH_KEYWORDS.has(word));
  const [match, pattern = ''] = words.slice(at);
  const isNegated = words[at - 1] === '!';
  if (match === 'rstatus') {
    const expression = compilePatternLeniently(pattern);
    return (status) => expression.test(String(status)) !== isNegated;
  }
  if (match !== 'status') return isAcceptedByDefault;
  const ranges = pattern.split(',').map((range) => range.split('-').map(Number));
  return (status) =>
    ranges.some(([least = 0, most = least]) => status >= least && status <= most) !== isNegated;
}

/** HAProxy uses PCRE, which has more features than JavaScript. A pattern that JavaScript rejects matches no status. */
function compilePatternLeniently(pattern: string): RegExp {
  try {
    return new RegExp(pattern);
  } catch {
    return /^$/;
  }
}

function parseTcpCheck(rules: readonly RuleWords[]): BalancerHealthCheck {
  const connect = parseConnectRule(rules);
  const sent = rules.map(([action = '', text = '']) => (/^send(-lf)?$/.test(action) ? text : '')).join('');
  const isAnswerRead = rules.some(([action]) => action === 'expect');
  const [, method, path, version] = /^([A-Z]+) (\S+) (HTTP\/[\d.]+)/.exec(sent) ?? [];
  if (!isAnswerRead) return { kind: 'connection', accepts: DEFAULT_ACCEPTED_STATUSES, ...connect };
  if (method === undefined || path === undefined || version === undefined) {
    return { kind: 'other', accepts: DEFAULT_ACCEPTED_STATUSES, ...connect };
  }
  const request = { method, path, version, headers: parseHeaderNames(sent) };
  return { kind: 'http', request, accepts: DEFAULT_ACCEPTED_STATUSES, ...connect };
}

function parseConnectRule(rules: readonly RuleWords[]): Pick<BalancerHealthCheck, 'connect'> {
  const rule = rules.find(([action]) => action === 'connect');
  if (!rule || rule.includes('default')) return {};
  const port = rule.includes('port') ? rule[rule.indexOf('port') + 1] : undefined;
  return { connect: { tls: rule.includes('ssl'), ...(port !== undefined && { port }) } };
}
