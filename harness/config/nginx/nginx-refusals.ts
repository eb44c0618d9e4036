// Finds the directives that nginx would reject. An unknown directive may come from a module, so it is listed as not checked, unless it
// looks like a typo.
import type { BalancerFile, RejectedConfigLine } from '../../domain/balancer.ts';
import { nearestName } from '../../util/suggest.ts';
import { type NginxDirective, directivesNamed } from './nginx-syntax.ts';

/** A problem with one directive. A problem without a remedy is reported as "not checked" instead of as an error. */
type NginxDirectiveProblem = Omit<RejectedConfigLine, 'remedy'> & { readonly remedy?: string };
type NginxBlockKind = 'main' | 'stream' | 'server' | 'upstream';

/** Directives that take a value and may appear only once per block. */
const NON_REPEATABLE_DIRECTIVES =
  'proxy_pass proxy_timeout proxy_connect_timeout proxy_protocol proxy_next_upstream proxy_next_upstream_tries ' +
  'proxy_next_upstream_timeout proxy_socket_keepalive proxy_buffer_size proxy_half_close proxy_bind proxy_responses ' +
  'tcp_nodelay ssl_preread resolver resolver_timeout';
const COMMON_STREAM_DIRECTIVES = `${NON_REPEATABLE_DIRECTIVES} include access_log error_log allow deny set`;
const DIRECTIVES_BY_BLOCK: Readonly<Record<NginxBlockKind, string>> = {
  main:
    'events stream http mail include load_module user pid env daemon error_log pcre_jit worker_processes ' +
    'worker_cpu_affinity worker_priority worker_rlimit_nofile worker_shutdown_timeout',
  stream: `${COMMON_STREAM_DIRECTIVES} server upstream map geo log_format`,
  server: `${COMMON_STREAM_DIRECTIVES} listen server_name return pass`,
  upstream: 'server include zone hash least_conn random',
};
const DIRECTIVES_WITHOUT_VALUE = ['events', 'stream', 'http', 'mail', 'least_conn', 'random'];
const PLACEHOLDER_PATTERN = /[$«<]/;
const MAX_REPORTED_PROBLEMS = 50;

/** @param isFragment true if another file includes this file, so that the enclosing block is unknown */
export function validateNginxConf(
  directives: readonly NginxDirective[],
  isFragment: boolean,
): Pick<BalancerFile, 'refusals' | 'unjudged'> {
  const isStreamBlock = (block: NginxDirective): boolean =>
    block.words[0] === 'upstream' || directivesNamed(block.inside, 'proxy_pass').length > 0;
  const remarks = (
    isFragment
      ? directives.filter(isStreamBlock).flatMap((block) => checkBlockDirectives('stream', [block]))
      : checkBlockDirectives('main', directives)
  ).slice(0, MAX_REPORTED_PROBLEMS);
  return {
    refusals: remarks.flatMap(({ remedy, ...rest }) => (remedy === undefined ? [] : { ...rest, remedy })),
    unjudged: remarks.filter(({ remedy }) => remedy === undefined),
  };
}

function checkBlockDirectives(
  context: NginxBlockKind,
  directives: readonly NginxDirective[],
): NginxDirectiveProblem[] {
  const seen = new Set<string>();
  const known = DIRECTIVES_BY_BLOCK[context].split(' ');
  const single = `${NON_REPEATABLE_DIRECTIVES} events stream http`.split(' ');
  return directives.flatMap((directive): NginxDirectiveProblem[] => {
    const { words, line, inside } = directive;
    const [name = '', value] = words;
    if (PLACEHOLDER_PATTERN.test(name)) return [];
    if (!known.includes(name)) return [{ line, ...describeUnknownDirective(name, known) }];
    const key = name === 'listen' ? words.join(' ') : name;
    if (seen.has(key)) return [{ line, what: `${key} stands twice in its block`, remedy: 'remove one' }];
    if (name === 'listen' || single.includes(name)) seen.add(key);
    if (context === 'stream' && name === 'server') return checkServerBlock(directive);
    if (value === undefined && !DIRECTIVES_WITHOUT_VALUE.includes(name))
      return [{ line, what: `${name} has no value`, remedy: 'complete or remove the line' }];
    return name === 'stream' || name === 'upstream' ? checkBlockDirectives(name, inside) : [];
  });
}

function checkServerBlock({ line, inside }: NginxDirective): NginxDirectiveProblem[] {
  const remarks = checkBlockDirectives('server', inside);
  const has = (...names: readonly string[]): boolean =>
    [...names, 'include'].some((name) => directivesNamed(inside, name).length > 0);
  const missing = !has('listen') ? 'listen' : !has('proxy_pass', 'return', 'pass') ? 'proxy_pass' : undefined;
  return remarks.length > 0 || missing === undefined
    ? remarks
    : [{ line, what: `a server has no ${missing}`, remedy: `add ${missing}` }];
}

function describeUnknownDirective(
  name: string,
  known: readonly string[],
): Omit<NginxDirectiveProblem, 'line'> {
  if (!/^[a-z]\w*$/.test(name))
    return { what: 'a line does not begin with a directive', remedy: 'complete or remove the line' };
  // Only a distance of one character counts as a typo, because valid directives have similar names, such as proxy_responses and
  // proxy_requests.
  const meant = nearestName(name, known, 1);
  return meant !== undefined
    ? { what: `nginx has no directive ${name}`, remedy: `write ${meant}` }
    : { what: `the directive ${name}, which holdfast does not know; nginx -t checks it` };
}
