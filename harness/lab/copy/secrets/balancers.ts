// Inspects the configurations of HAProxy and nginx.
import { SERVER_OPTIONS_WITH_VALUE } from '../../../config/haproxy/haproxy-servers.ts';
import { PROXY_OPTIONS, SERVER_OPTIONS } from '../../../config/haproxy/haproxy-keywords.ts';
import { isSectionKeyword, tokenizeHaproxyLine } from '../../../config/haproxy/haproxy-syntax.ts';
import { NGINX_TOKEN_PATTERN } from '../../../config/nginx/nginx-syntax.ts';
import { doubleQuote, type Inspection, isHeaderName, type Syntax } from './inspection.ts';
import {
  isSecretName,
  linesOf,
  REFERENCE_PATTERN,
  reference,
  referencesIn,
  setOf,
  type Word,
} from './words.ts';

/** The arguments of these directives are names, numbers, addresses and paths. */
const HAPROXY_NAMING_PATTERN =
  /^(?:backlog|balance|bind(?:-process)?|c(?:a|rt)-base|chroot|cpu-map|daemon|default-server|default_backend|disabled|enabled|errorfiles?|external-check|fullconn|g?id|grace|group|hard-stop-after|hash-type|hold|http-reuse|insecure-fork-wanted|log(?:-tag|-send-hostname)?|lua-load|master-worker|max\w*conn\w*|mode|nameserver|nb(?:proc|thread)|node|peer|pidfile|resolve_retries|retries|retry-on|server(?:-template)?|source|spread-checks|ssl-(?:default|server|dh)-[\w-]+|stats (?:socket|timeout|refresh|maxconn)|stick-table|timeout|tune\.[\w.-]+|uid|ulimit-n|user|(?:cli|srv)tcpka-\w+|accepted_payload_size|parse-resolv-conf|\.else|\.endif) /;
/** The keywords of the directives that can also hold free text. */
const HAPROXY_WORDS = new Set([
  ...PROXY_OPTIONS,
  ...setOf(`
    .if .elif accept acl add-header admin allow alpn auth connect content default deny dst dst_port eq except expect ge gt h2 hdr
    hide-version http-check http-request http-response http/1.0 http/1.1 if inspect-delay le lt meth monitor monitor-uri option options
    path path_beg prometheus-exporter realm redirect reject req.ssl_hello_type req_ssl_hello_type rstatus rstring scheme send set-header
    show-legends show-node sni src ssl ssl_fc str string tcp-request unless uri use-service use_backend ver /admin?stats /haproxy?stats /haproxy_stats`),
]);
/** The keywords of the directives that take no free text. */
const HAPROXY_OPTIONS = new Set([
  ...SERVER_OPTIONS,
  ...setOf(`
    accept-proxy admin alert debug defer-accept emerg expire expose-fd format global len level listeners local0 local1 local2 local3 local4
    local5 local6 local7 mode name no-sslv3 operator optional raw rfc3164 rfc5424 short size strict-sni transparent user v4v6 v6only`),
]);
/** These options of a server take free text. */
const FREE_TEXT_OPTION_PATTERN = /^(?:agent-send|cookie|redir|set-proxy-v2-tlv-fmt.*)$/;

export const HAPROXY: Syntax = {
  inspect: (text, inspection) => {
    for (const line of linesOf(text)) {
      const variables = [...line.value.matchAll(/\$\{?(\w+)(?:-([^}]*))?/g)];
      // A variable with [*] expands to one word too, so each word has one span.
      const { words, spans } = tokenizeHaproxyLine(
        line.value,
        new Map(variables.map(([, name = '']) => [name, reference(name)])),
      );
      const statement = spans.map(({ start, end }, index) => ({
        value: words[index] ?? '',
        start: line.start + start,
        end: line.start + end,
      }));
      const rest = { start: statement.at(-1)?.end ?? line.start, end: line.end };
      if (text.slice(rest.start, rest.end).trim() !== '')
        inspection.comment(rest, statement.length === 0 ? '#' : '');
      for (const { 0: match, 1: name = '', 2: value, index } of variables) {
        const end = line.start + index + match.length;
        if (value !== undefined) inspection.assignment(name, { value, start: end - value.length, end });
      }
      inspectHaproxyStatement(statement, inspection);
    }
  },
  quote: doubleQuote,
};

function inspectHaproxyStatement(statement: readonly Word[], inspection: Inspection): void {
  const [keyword, name, ...rest] = statement;
  if (!keyword) return;
  const { placeholders } = inspection;
  const directive = `${keyword.value} ${name?.value ?? ''} `;
  if (/^(?:acl|backend|listen|userlist) /.test(directive)) placeholders.names.add(name?.value ?? '');
  if (directive === 'stats auth ') secretUpToEnd(rest, 'login', inspection);
  else if (keyword.value === 'user' && name && rest.length > 0) inspectUser(name, rest, inspection);
  else if (/^(?:pre)?setenv /.test(directive) && name) inspection.assignment(name.value, joined(rest, name));
  else if (/^(?:description|stats (?:show-)?desc|(?:error-)?log-format(?:-sd)?) /.test(directive))
    inspectLogFormat(statement, inspection);
  else if (isSectionKeyword(keyword.value) || HAPROXY_NAMING_PATTERN.test(directive)) {
    inspectHaproxySettings(keyword.value, statement.slice(1), inspection);
  } else {
    const isHarmless = (value: string): boolean => isHaproxyWord(value, inspection);
    if (!isHarmless(keyword.value) && !isSecretName(keyword.value)) inspection.unverified(keyword);
    const isName = (value: string): boolean =>
      isSecretName(value) && !placeholders.names.has(value) && value !== 'auth';
    const words = statement.filter((word) => !inspectRequest(word, directive, inspection));
    inspection.arguments(words, (value) => value === keyword.value || isHarmless(value), isName);
  }
}

function inspectHaproxySettings(keyword: string, words: readonly Word[], inspection: Inspection): void {
  const count =
    keyword === 'server-template'
      ? 3
      : /^(?:server|peer|nameserver|stats|stick-table|errorfile|defaults)$/.test(keyword)
        ? 2
        : 1;
  const settings = words.filter((word, index) => {
    const previous = words[index - 1]?.value ?? '';
    if (keyword === 'group' && previous === 'users')
      inspection.replace(
        word,
        word.value.replaceAll(/[^,]+/g, (user) => inspection.placeholders.mask(user)),
      );
    else if (FREE_TEXT_OPTION_PATTERN.test(previous)) inspection.argument(word);
    else return previous !== 'sni' || !/^str\([a-z\d.-]+\)$/.test(word.value);
    return false;
  });
  const values = new Set(
    words.filter((_, index) => SERVER_OPTIONS_WITH_VALUE.has(words[index - 1]?.value ?? '')),
  );
  const hasOnlyNames = keyword.startsWith('ssl-default-');
  const isName = (index: number, word: Word): boolean => index < count || hasOnlyNames || values.has(word);
  inspection.settings(settings, isName, HAPROXY_OPTIONS);
}

function isHaproxyWord(given: string, inspection: Inspection): boolean {
  const value = given.replace(/^!/, '');
  const [, argument = value] = /^(?:nbsrv|http_auth|(?:req\.)?hdr\w*)\(([\w.-]+)\)$/.exec(value) ?? [];
  return (
    HAPROXY_WORDS.has(value.toLowerCase()) ||
    isHeaderName(argument) ||
    /^(?:%\[(?:src|dst|dst_port)\]|[1-5]\d\d(?:[,-][1-5]\d\d)+)$/.test(value) ||
    inspection.isPlain(argument)
  );
}

/** Inspects the old form of a check, which has its headers in one word: HTTP/1.1\r\nHost:\ name. Returns false for other words. */
function inspectRequest(word: Word, directive: string, inspection: Inspection): boolean {
  const [version = '', ...headers] = word.value.split('\r\n');
  if (directive !== 'option httpchk ' || !/^HTTP\/1\.[01]$/.test(version)) return false;
  const kept = headers.map((header) => {
    const [, name = '', value = ''] = /^([\w-]+): *(.*)$/s.exec(header) ?? [];
    const isHost = /^host$/i.test(name) && /^[a-z\d.:-]+$/.test(value);
    const isHarmless = isHost || (!isSecretName(name) && inspection.isPlain(value));
    if (!isHeaderName(name)) return header && `X-Header: ${inspection.placeholders.placeholder(header)}`;
    return isHarmless ? header : `${name}: ${inspection.placeholders.mask(value, 'header')}`;
  });
  inspection.replace(word, [version, ...kept].join('\r\n'));
  return true;
}

/** A format is harmless if it has only variables, punctuation and plain words. */
function inspectLogFormat(statement: readonly Word[], inspection: Inspection): void {
  const words = statement.slice(statement[0]?.value === 'stats' ? 2 : 1);
  for (const word of words)
    inspection.argument(word, (value) =>
      isPlainFormat(
        value.replaceAll(/%(?:\{[+\w,-]+\})?(?:\[[\w.,()-]+\]|[a-zA-Z]{1,4}\b)/g, ' '),
        inspection,
      ),
    );
}

function isPlainFormat(format: string, { isPlain }: Inspection): boolean {
  return isPlain(format.replaceAll(REFERENCE_PATTERN, ' ').replaceAll(/[[\]"{}]/g, ' '));
}

function joined(words: readonly Word[], previous: Word): Word {
  return {
    value: words.map(({ value }) => value).join(' '),
    start: words[0]?.start ?? previous.end,
    end: words.at(-1)?.end ?? previous.end,
  };
}

/** A password with a space and without quotes continues in the next words. */
function secretUpToEnd(words: readonly Word[], form: 'login' | 'value', inspection: Inspection): void {
  if (words[0]) inspection.secret(joined(words, words[0]), form);
}

/** The name gets the same placeholder as in a login, so that the login still works. */
function inspectUser(name: Word, words: readonly Word[], inspection: Inspection): void {
  inspection.secret(name);
  const isGroups = (index: number): boolean =>
    words[index]?.value === 'groups' && /^[\w,.-]+$/.test(words[index + 1]?.value ?? '');
  const own = words.slice(
    isGroups(0) ? 2 : 0,
    words.length > 3 && isGroups(words.length - 2) ? -2 : undefined,
  );
  secretUpToEnd(own.slice(/^(?:insecure-)?password$/.test(own[0]?.value ?? '') ? 1 : 0), 'value', inspection);
}

const NGINX_NAMING_PATTERN =
  /^(?:access_log|aio\w*|allow|autoindex|reset_timedout_connection|client_max_body_size|daemon|default_type|deny|error_(?:log|page)|events|gzip\w*|hash|http|include|index|keepalive\w*|least_conn|listen|load_module|multi_accept|pid|proxy_(?:\w*timeout|buffer\w*|next_upstream\w*|protocol|socket_keepalive|http_version)|random|resolver\w*|root|sendfile|server(?:_name|_tokens)?|(?:proxy_)?ssl(?:_(?:certificate(?:_key)?|ciphers|dhparam|prefer_server_ciphers|preread|protocols|session_(?:cache|timeout)|verify))?|stream|stub_status|tcp_no\w+|types_hash_\w+|upstream|use|user|worker_\w+|zone)$/;
const NGINX_OPTIONS = setOf(
  'combined consistent crit debug default_server http2 proxy_protocol reuseport ssl',
);
const NGINX_WORDS = setOf('add_header if location map proxy_pass proxy_set_header return set');

export const NGINX: Syntax = {
  inspect: (text, inspection) => {
    const statement: Word[] = [];
    for (const token of linesOf(text, NGINX_TOKEN_PATTERN)) {
      const previous = statement.at(-1);
      if (token.value.startsWith('#')) inspection.comment(token);
      else if (/^[{};]$/.test(token.value)) inspectNginxStatement(statement.splice(0), inspection);
      else if (previous?.end === token.start)
        statement.splice(-1, 1, { ...previous, value: `${previous.value}${token.value}`, end: token.end });
      else if (token.value !== '\n') statement.push(token);
    }
    inspectNginxStatement(statement, inspection);
  },
  quote: doubleQuote,
};

function inspectNginxStatement(tokens: readonly Word[], inspection: Inspection): void {
  const [keyword, ...words] = tokens.map((token) => ({
    ...token,
    value: token.value
      .replace(/^(["'])(.*)\1$/s, '$2')
      .replaceAll(/\\(["'\\])/g, '$1')
      .replaceAll(/\$([a-z_]+)\b/g, (_, name: string) => reference(name)),
  }));
  if (!keyword) return;
  const { names, variables } = inspection.placeholders;
  // nginx does not start with an unknown variable.
  for (const name of words.flatMap(({ value }) => referencesIn(value))) variables.add(name);
  const [first, ...rest] = words;
  const [, variable] = /^\$(\w+)$/.exec(tokens[1]?.value ?? '') ?? [];
  if (/^(?:upstream|log_format)$/.test(keyword.value)) names.add(first?.value ?? '');
  if (keyword.value === 'set' && first && variable !== undefined)
    inspection.assignment(variable, joined(rest, first));
  else if (keyword.value === 'log_format')
    for (const word of rest) inspection.argument(word, (value) => isPlainFormat(value, inspection));
  else if (NGINX_NAMING_PATTERN.test(keyword.value))
    inspection.settings(
      words,
      (index) =>
        index === 0 ||
        /^(?:server_name|user|index|error_page|proxy_next_upstream|\w*ssl_protocols)$/.test(keyword.value),
      NGINX_OPTIONS,
    );
  else {
    const isHarmless = (value: string): boolean => isHeaderName(value) || inspection.isPlain(value);
    if (!NGINX_WORDS.has(keyword.value))
      inspection.argument(keyword, (value) => isHarmless(value) || value === 'default');
    inspection.arguments(words, isHarmless);
  }
}
