// Parses the health checks of an HAProxy backend (HAProxy Configuration Manual: "option httpchk", "http-check", "tcp-check").
import { API_STATUSES, type CheckRequest, type HealthCheck } from '../../domain/balancer.ts';
import type { CfgStatement } from './haproxy-syntax.ts';

type Words = readonly string[];

const OPTIONS: ReadonlySet<string> = new Set(
  (
    'httpchk tcp-check ssl-hello-chk external-check smtpchk pgsql-check mysql-check redis-check ldap-check spop-check ' +
    'lb-agent-chk'
  ).split(' '),
);
const MATCHES: ReadonlySet<string> = new Set(['status', 'rstatus', 'string', 'rstring', 'hdr', 'fhdr']);
const isOk = (status: number): boolean => status >= 200 && status < 400;
const ONLY_OK = API_STATUSES.filter(isOk);

/**
 * @param levels the statements of the applicable defaults sections, then those of the backend. The rules of a later level replace the rules
 * of earlier levels, and the last check option wins.
 */
export function healthCheckOf(levels: readonly (readonly CfgStatement[])[]): HealthCheck {
  let option = '';
  let rules: Words[] = [];
  for (const statements of levels) {
    const own: Readonly<Record<string, Words[]>> = { httpchk: [], 'tcp-check': [] };
    for (const { words } of statements) {
      const [keyword = '', action = ''] = words;
      if (keyword === 'option' && OPTIONS.has(action)) {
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
  if (option === 'httpchk') return httpCheck(rules);
  if (option === 'tcp-check') return tcpCheck(rules);
  const kind = option === '' ? 'connection' : option === 'ssl-hello-chk' ? 'hello' : 'other';
  return { kind, accepts: ONLY_OK };
}

function httpCheck(rules: readonly Words[]): HealthCheck {
  const expected = rules.find(([action]) => action === 'expect');
  const request = requestOf(rules);
  const connect = connectOf(rules);
  // Over TLS, HAProxy 2.6 waits for a response even if no rule expects one.
  if (!request && !expected && !connect.connect?.tls)
    return { kind: 'connection', accepts: ONLY_OK, ...connect };
  return {
    kind: 'http',
    ...(request && { request: { method: 'OPTIONS', path: '/', version: 'HTTP/1.0', ...request } }),
    accepts: expected ? API_STATUSES.filter(acceptedBy(expected)) : ONLY_OK,
    ...connect,
  };
}

/** Builds the check's HTTP request from the last "option httpchk", extended by the first "http-check send" rule. */
function requestOf(rules: readonly Words[]): Part | undefined {
  let request: Part | undefined;
  let hasRule = false;
  for (const [action, ...words] of rules) {
    const isOption = action === 'option';
    if (!isOption && (action !== 'send' || hasRule)) continue;
    const { headers, ...own } = isOption ? fromOption(words) : fromSend(words);
    const before = isOption && !hasRule ? undefined : request;
    request = { ...before, ...own, headers: [...(before?.headers ?? []), ...headers] };
    hasRule ||= !isOption;
  }
  return request;
}

type Part = Partial<CheckRequest> & Pick<CheckRequest, 'headers'>;

/** Parses "option httpchk [[method] path [version]]". Older configurations append headers to the version. */
function fromOption([first, second, ...rest]: Words): Part {
  if (first === undefined) return { headers: [] };
  if (second === undefined) return { path: first, headers: [] };
  const version = rest.join(' ');
  return {
    method: first,
    path: second,
    ...(version !== '' && { version: version.split('\r\n')[0] }),
    headers: headersAfter(version),
  };
}

/** Returns the lower-case names of the HTTP headers that follow the first line. */
function headersAfter(text: string): readonly string[] {
  const [, ...lines] = text.split('\r\n');
  return lines.flatMap((line) => /^([^:]+):/.exec(line)?.[1]?.toLowerCase() ?? []);
}

function fromSend(words: Words): Part {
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
function acceptedBy(words: Words): (status: number) => boolean {
  const at = words.findIndex((word) => MATCHES.has(word));
  const [match, pattern = ''] = words.slice(at);
  const isNegated = words[at - 1] === '!';
  if (match === 'rstatus') {
    const expression = regularExpression(pattern);
    return (status) => expression.test(String(status)) !== isNegated;
  }
  if (match !== 'status') return isOk;
  const ranges = pattern.split(',').map((range) => range.split('-').map(Number));
  return (status) =>
    ranges.some(([least = 0, most = least]) => status >= least && status <= most) !== isNegated;
}

/** HAProxy uses PCRE, which has more features than JavaScript. A pattern that JavaScript rejects matches no status. */
function regularExpression(pattern: string): RegExp {
  try {
    return new RegExp(pattern);
  } catch {
    return /^$/;
  }
}

function tcpCheck(rules: readonly Words[]): HealthCheck {
  const connect = connectOf(rules);
  const sent = rules.map(([action = '', text = '']) => (/^send(-lf)?$/.test(action) ? text : '')).join('');
  const isAnswerRead = rules.some(([action]) => action === 'expect');
  const [, method, path, version] = /^([A-Z]+) (\S+) (HTTP\/[\d.]+)/.exec(sent) ?? [];
  if (!isAnswerRead) return { kind: 'connection', accepts: ONLY_OK, ...connect };
  if (method === undefined || path === undefined || version === undefined) {
    return { kind: 'other', accepts: ONLY_OK, ...connect };
  }
  const request = { method, path, version, headers: headersAfter(sent) };
  return { kind: 'http', request, accepts: ONLY_OK, ...connect };
}

function connectOf(rules: readonly Words[]): Pick<HealthCheck, 'connect'> {
  const rule = rules.find(([action]) => action === 'connect');
  if (!rule || rule.includes('default')) return {};
  const port = rule.includes('port') ? rule[rule.indexOf('port') + 1] : undefined;
  return { connect: { tls: rule.includes('ssl'), ...(port !== undefined && { port }) } };
}
