// The words of a file, and the list of values that are harmless wherever they stand. A value that is not listed here may be a secret.
import { isIP } from 'node:net';

export interface Span {
  readonly start: number;
  readonly end: number;
}

/** The span includes the word's quotes. The value has no quotes or escapes, and has a reference in the place of each variable. */
export interface Word extends Span {
  readonly value: string;
}

/** Characters for private use enclose a reference, so that it differs from a password with a dollar sign. */
export const REFERENCE_PATTERN = /\uE000([^\uE001]*)\uE001/g;

/** @param name a variable, the path of a file whose content is inserted, or "" for the output of a command */
export function reference(name: string): string {
  return `\uE000${name}\uE001`;
}

export function referencesIn(value: string): readonly string[] {
  return [...value.matchAll(REFERENCE_PATTERN)].map(([, name = '']) => name);
}

export function setOf(text: string): ReadonlySet<string> {
  return new Set(text.trim().split(/\s+/));
}

/** Returns the lines of a text without their line breaks. */
export function linesOf(text: string, pattern = /[^\r\n]+/g): readonly Word[] {
  return [...text.matchAll(pattern)].map(({ 0: value, index: start }) => ({
    value,
    start,
    end: start + value.length,
  }));
}

/** Returns the end of a word whose value equals its text. */
export function tailOf({ value, start, end }: Word, offset: number): Word {
  return { value: value.slice(offset), start: start + offset, end };
}

/** The words of states, programs and status messages. Words that people choose as passwords, such as "admin", must not be added. */
const PLAIN_WORDS = setOf(`
  a active add addr address after alive all already an and any api api-server apiserver are argument at attempt attempts auto available
  backend backup bad balancer be became become been but by can cannot change changed check checking checks close closed code connect
  connection containerd could count critical daemon dead del delete deleted dev did disable disabled does done down empty enable enabled
  endpoint enter entering err error etcd exist exists exit exiting fail failed failing failover failure false fault for found from get
  group ha haproxy has have head health healthy healthz host http https in inactive inet info instance interface invalid ip is is-active
  is-enabled is-failed it json k8s keep-alive keepalived keepalived_script kill kube-apiserver kube-vip kubectl kubelet kubernetes kubernetes.default.svc link listen
  listening livez lo load local localhost lost main manager master missing nginx no nobody node nogroup none not notice notify now null
  of off ok on or out passed pid port primary process reachable ready readyz reload reloading responding response restart restarted
  restarting retry retrying return returned root route running script seconds server service set show start started starting state
  statistics stats status still stop stopped stopping succeeded success successful switch switching tcp the this time timed timeout to
  transition true try try-restart trying udp unable unavailable unexpected unhealthy unknown unreachable up usage version via vip virtual
  vrrp wait waiting warn warning was will with yes`);

const KNOWN_PORT = String.raw`(?:\d{1,3}|\d{1,2}443|644\d|23(?:79|8[01])|102[45]\d|808\d|2112|8404|9345|9000)`;
const PATH_PATTERN =
  /^\/(?:etc|var|run|usr|opt|root|home|srv|tmp|dev|proc|sys|s?bin|lib(?:64)?)(?:\/[\w.*-]*)*$/;
const HEALTH_PATH_PATTERN =
  /^\/(?:(?:healthz?|readyz|livez)(?:\/(?:ping|etcd|shutdown))?|version|metrics|ping|stats|(?:stub_|nginx_)?status|monitor|up|apis?(?:\/v1(?:\/namespaces|\/nodes)?)?)?\/?(?:[?&](?:verbose|exclude=(?:etcd|NOSPACE)|serializable=(?:true|false))|;csv)*$/;
const PLAIN_PATTERNS: readonly RegExp[] = [
  new RegExp(String.raw`^:?${KNOWN_PORT}$`),
  /^(?:[+-]?\d{1,3}(?:\.\d{1,2})?(?:ms|[smhd])?|-[a-zA-Z]|(?:masked|vrrp)\d+(?::masked\d+)?)$/,
  /^(?:(?:eth|ens|eno|bond|br|vlan)\d{1,3}|enp\d{1,2}s\d{1,2}(?:f\d)?)(?:\.\d{1,4})?$/,
  /^(?:VI_\d{1,3}|(?:SIG)?(?:HUP|TERM|KILL|INT|QUIT|USR[12])|(?:application|text)\/(?:json|plain|html))$/,
  /^(?:([^\w\s])\1{0,80}|[^\w\s]{0,2}|\+?(?:%[a-zA-Z][:/-]?|\\n)+)$/,
  PATH_PATTERN,
  HEALTH_PATH_PATTERN,
];

export function isSystemPath(value: string): boolean {
  return PATH_PATTERN.test(value);
}

export function isHealthPath(value: string): boolean {
  return HEALTH_PATH_PATTERN.test(value);
}

/**
 * Returns whether a value consists only of variables, addresses, small numbers, system paths, health URLs and listed words.
 * @param names the names of the cluster's hosts, and those that its files declare
 */
export function isPlain(value: string, names: ReadonlySet<string>): boolean {
  const isPlainPart = (part: string): boolean =>
    PLAIN_WORDS.has(part.toLowerCase().replace(/\.service$/, '')) ||
    names.has(part) ||
    PLAIN_PATTERNS.some((pattern) => pattern.test(part)) ||
    isEndpoint(part, names);
  return value
    .replaceAll(/(?<!\S)\uE000[^\uE001]*\uE001(?=\/[\w./-]+\.(?:sh|conf|cfg|env|log|pid)(?!\S))/g, '/opt')
    .replaceAll(REFERENCE_PATTERN, '0')
    .replace(/(?<=\s\w+)!$/, '')
    .split(/\s+/)
    .every(
      (part) =>
        isPlainPart(part) || isPlainPart(part.replaceAll(/^[(['"^]|[)\]'"]?(?:[,:/]|\.{1,3})?$/g, '')),
    );
}

/** Matches an address, a network or a URL. A DNS name needs the port of an API, because a subdomain can be a token. */
function isEndpoint(value: string, names: ReadonlySet<string>): boolean {
  if (isIP(value.replace(/\/\d{0,3}$/, '')) !== 0) return true;
  const [, host = '', port, path = '/'] =
    /^(?:(?:https?|tcp):\/\/)?(\[[\da-f:]+\]|[\w.*-]+)(?::(\d{1,5}))?(\/.*)?$/.exec(value) ?? [];
  const isKnown =
    isIP(host.replace(/^\[(.*)\]$/, '$1')) !== 0 || /^(?:localhost|0|\*)$/.test(host) || names.has(host);
  return (
    isHealthPath(path) &&
    (isKnown || (/^[a-z][a-z\d.-]*$/.test(host) && /^(?:\d{1,2}443|0|23\d\d)$/.test(port ?? '')))
  );
}

const STRONG_NAME = '(?<!by)pass(?:word|wd|phrase)?|secret|token|credentials?|apikey|authorization|bearer';
const SECRET_NAME_PATTERN = new RegExp(
  String.raw`(?:${STRONG_NAME}|(?:^|_)(?:pw|pwd|auth|key|psk|pin|creds?|community|cookie))\d*(?:_(?!(?:file|path|dir|url|ttl|name|user|timeout|type|modes?|ref|kubeconfig)$)[a-z\d]+)?$`,
  'i',
);

/** Returns whether a variable, option or header holds a secret, such as DB_PASSWORD_2. TOKEN_FILE and TOKEN_TTL are only about one. */
export function isSecretName(name: string): boolean {
  return /^[\w$.-]{1,80}$/.test(name) && SECRET_NAME_PATTERN.test(name.replaceAll(/\W/g, '_'));
}

const UUID_PATTERN = /\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b/i;
const MIN_ALTERNATIONS_OF_RANDOM_WORD = 5;

/** Names and ciphers, such as k8s-master-01 or AES128-GCM-SHA256, have short parts or few changes between letters and digits. */
export function looksRandom(value: string): boolean {
  const isRandom = (part: string): boolean =>
    part.length >= 12 &&
    /\d/.test(part) &&
    (part.match(/\d(?=\D)|\D(?=\d)|[a-z](?=[A-Z])/g) ?? []).length >= MIN_ALTERNATIONS_OF_RANDOM_WORD;
  return UUID_PATTERN.test(value) || value.split(/[\W_]/).some(isRandom);
}
