// Masks secrets in a text before holdfast records it. A secret is recognised by its format, by the name next to it, or as the value of a
// secret environment variable, or because `with` passes it.
import { maskPassedSecrets } from './passed-secrets.ts';

const SECRET_PLACEHOLDER = '***';

/**
 * Matches the end of a name that suggests a secret, as in K3S_TOKEN, --certificate-key or "dbPassword". A bare "key" is not matched,
 * because it usually means a path or an etcd key.
 */
const SECRET_NAME_PATTERN = String.raw`(?:pass(?:word|wd|phrase)|[-_.]pass|authpass|(?<![a-z])pw|_pwd|token|[-_]secret|credentials?|(?:secret|private|api|access|account|certificate|encryption|master|auth)[-_]?key|key-data)`;
/**
 * Matches a reference to a secret, such as $TOKEN, ${TOKEN} or $(cat file). A reference does not contain the secret, so it is not masked.
 */
const SECRET_REFERENCE_PATTERN = /^\$(?:[({]|[A-Z_][A-Z\d_]*$)/;
/** Matches a quoted value. The quotes may be escaped, or belong to a nested command, and they are not masked. */
const QUOTED_VALUE_PATTERN = String.raw`(?<open>'\\''|\\?["'])(?:(?!\k<open>)(?:\\.|[^\\\n])){1,4096}(?:\\(?='))??(?=\k<open>)`;
const UNCLOSED_QUOTE_PATTERN = String.raw`(?<unclosed>(?:\\?["'])?)`;
/** A quote that is followed by one of these characters ends a value. */
const AFTER_VALUE_PATTERN = String.raw`[\s,;:)\]}"'\\]|$`;
/** Matches the next part of a word, which continues after an escape or a quote, as in a\#b or a'b c'd. */
const WORD_PART_PATTERN = String.raw`(?:[^\s"'\\]|\\[^\n"']|\\["'](?=(?:\\\W){1,50}\w)|(?:'[^\s'][^'\n]{0,200}'|\\?["'])(?!${AFTER_VALUE_PATTERN})|(?<=[:=])(?:'[^'\n]{1,200}'|"(?:\\.|[^"\\\n]){1,200}"))`;
/** Matches a word that begins with a quoted part and continues after it, as in 'a'"b c". */
const JOINED_QUOTES_PATTERN = String.raw`(?!'\\'')(?='[^'\n]{1,200}'\\'|(?:'[^'\n]{1,200}'|"[^"\\\n]{1,200}")["'\\]{0,3}(?![|&<>.]|${AFTER_VALUE_PATTERN}))(?:'[^'\n]{0,200}'|"(?:\\.|[^"\\\n]){0,200}"|\\.|[^\s"'\\]){1,4096}`;
const ARGUMENT_VALUE_PATTERN = String.raw`(?:${JOINED_QUOTES_PATTERN}|${QUOTED_VALUE_PATTERN}|${UNCLOSED_QUOTE_PATTERN}${WORD_PART_PATTERN}{1,4096})`;
/** Matches a value up to the next JSON field or the next URL parameter. */
const FIELD_VALUE_PATTERN = String.raw`(?:${JOINED_QUOTES_PATTERN}|${QUOTED_VALUE_PATTERN}|${UNCLOSED_QUOTE_PATTERN}(?:(?![,;}](?:["\s]|$)|&\w+=)${WORD_PART_PATTERN}){1,4096})`;
/** Matches the rest of a value whose opening quote, the group "quote", stands before its name or user. */
const REST_OF_QUOTED_PATTERN = String.raw`(?:(?=\k<quote>\\)'\\''|(?!\k<quote>)(?:\\.|[^\\\n])){1,4096}(?:\\(?='))??(?=\k<quote>)`;
const LOGIN_OPTION_PATTERN = String.raw`(?:(?<![\w-])(?:-[a-z]{0,6}u[ \t]*|--(?:proxy-)?user[ \t=]+)|ETCDCTL_USER=)`;
const USER_PATTERN = String.raw`(?:[\w$][^\s:"']{0,200})?:`;

/** For each short option, the programs in which that option takes a password or a user with a password. */
const PROGRAMS_BY_PASSWORD_OPTION = {
  P: 'ipmitool|ipmiutil|mosquitto_(?:pub|sub)',
  p: String.raw`sshpass|racadm|ipmipower|ilorest|redfishtool|fence_\w+|mysql\w*|(?:docker|podman|nerdctl|helm|oc|az)(?: registry)? login`,
  a: 'redis-cli',
  c: 'snmp(?:set|get|walk)',
  '[AX]': 'snmp(?:set|get|walk)',
  t: 'k3s|rke2',
};

/** Builds a pattern for a secret that follows `before`. The text that `before` matches, and an opening quote, are not masked. */
function secretAfterPrefix(before: string, secret: string, flags = 'gi'): RegExp {
  return new RegExp(`(?<before>${before})${secret}`, flags);
}

const SECRET_PATTERNS: readonly RegExp[] = [
  secretAfterPrefix('-----BEGIN [A-Z ]*PRIVATE KEY-----', '.*?(?=-----END|$)', 'gm'),
  // This pattern matches the tokens of k3s and RKE2.
  /\bK10[\da-f]{64}::[^\s"'\\]+/g,
  // The next two patterns match the base64 lines of a private key, including its shorter last line. Container IDs are equally long, but
  // have no capital letters.
  /(?<![A-Za-z\d+/])(?=[a-z\d+/]*[A-Z])(?=[A-Za-z+/]*\d)[A-Za-z\d+/]{60,}=*/g,
  /(?<!\S)[A-Za-z\d+/=]+(?=\n.{0,100}-----END [A-Z ]*PRIVATE KEY)/g,
  // The next two patterns match JSON web tokens, and kubeadm's bootstrap tokens (abcdef.0123456789abcdef).
  /(?<![\w-])eyJ[\w-]+\.[\w-]+\.[\w-]*/g,
  /(?<![\w.-])[a-z\d]{6}\.[a-z\d]{16}\b(?!\.\w)/g,
  secretAfterPrefix(
    String.raw`\b(?:bearer|authorization\W{1,9}(?:basic|token))\s+`,
    String.raw`[\w.~+/=-]{8,}`,
  ),
  secretAfterPrefix(
    String.raw`(?<quote>["'])authorization:[ \t]*(?:bearer|basic|token)[ \t]+`,
    REST_OF_QUOTED_PATTERN,
  ),
  secretAfterPrefix(
    String.raw`\b(?:hdr|(?:set|add)[-_]header|proxy_set_header)[ \t]+(?:[\w-]{0,40}${SECRET_NAME_PATTERN}|authorization)[ \t]+`,
    ARGUMENT_VALUE_PATTERN,
  ),
  // The next two patterns match the password in a URL such as postgres://user:password@host, with and without the scheme.
  secretAfterPrefix(String.raw`://[^\s/:@]*:`, String.raw`(?:[^\s/]+|(?!\d+/)[^\s"]{1,200})(?=@)`),
  secretAfterPrefix(
    String.raw`(?<![^\s"'=])[\w.%-]{1,64}:(?!//)`,
    String.raw`[^\s"]{1,200}(?=@(?!sha256:|v\d)[\w[$])`,
  ),
  // In HAProxy's and keepalived's files, a password extends to the end of its line.
  secretAfterPrefix(String.raw`\bstats[ \t]+auth[ \t]+(?<quote>["'])[^\s:]{0,200}:`, REST_OF_QUOTED_PATTERN),
  secretAfterPrefix(
    String.raw`\bstats[ \t]+auth[ \t]+[^\s:"']{0,200}:|\buser[ \t]+\S+[ \t]+(?:groups[ \t]+\S+[ \t]+)?insecure-password[ \t]+|^[ \t]*(?:auth_pass|user[ \t]+\S+[ \t]+password|(?:pre)?setenv[ \t]+\w+)[ \t]+`,
    String.raw`\S.*`,
    'gm',
  ),
  secretAfterPrefix(
    String.raw`(?:\bEnvironment=.{0,400}?|[ \t](?:-H|-e|--header|--env)[ \t]+)(?<quote>["'])[\w-]{0,40}${SECRET_NAME_PATTERN}(?:=|:[ \t]*)`,
    REST_OF_QUOTED_PATTERN,
  ),
  secretAfterPrefix(String.raw`[?&](?:key|sig|signature|secret|auth|x-amz-signature)=`, FIELD_VALUE_PATTERN),
  // kubelet logs whole container specs, including the values of their environment variables.
  secretAfterPrefix(String.raw`EnvVar\{Name:[\w.-]+,Value:`, '(?!,ValueFrom).+?(?=,ValueFrom|$)', 'gm'),
  secretAfterPrefix(String.raw`${SECRET_NAME_PATTERN}\\?",\s?\\?"value\\?":\s?`, QUOTED_VALUE_PATTERN),
  // In a sentence such as "failed to fetch token: …", the word after "token:" is not a secret and is not masked.
  secretAfterPrefix(
    String.raw`${SECRET_NAME_PATTERN}(?:\\?["']?[ \t]*=[ \t]*|\\?["']:[ \t]*|:(?!(?<= token:) [a-z]+:? [a-z"])[ \t]*)`,
    FIELD_VALUE_PATTERN,
  ),
  secretAfterPrefix(String.raw`(?:SECRET|_KEY|PASS)=`, ARGUMENT_VALUE_PATTERN, 'g'),
  secretAfterPrefix(
    String.raw`(?:\bauth_pass|(?<![\w-])--?[a-z\d-]{0,40}?(?:${SECRET_NAME_PATTERN}|secret|pass))[ \t]+(?!-)`,
    ARGUMENT_VALUE_PATTERN,
  ),
  // The next two patterns match user:password for curl and etcdctl. Outside curl, a numeric pair is the user and group of a container.
  secretAfterPrefix(
    String.raw`${LOGIN_OPTION_PATTERN}(?<quote>'\\''|\\?["'])${USER_PATTERN}`,
    REST_OF_QUOTED_PATTERN,
  ),
  secretAfterPrefix(
    String.raw`${LOGIN_OPTION_PATTERN}(?:(?<=\bcurl\b.{0,300})|(?!\d+:\d+(?!\S)))(?:[\\"']*${USER_PATTERN}|["'][^\s:"']{1,200}["']:)`,
    ARGUMENT_VALUE_PATTERN,
  ),
  ...Object.entries(PROGRAMS_BY_PASSWORD_OPTION).map(([option, programs]) =>
    secretAfterPrefix(
      String.raw`\b(?:${programs})[ \t](?:[^\n;|&]{0,300}?[ \t])??-${option}[ \t]*`,
      ARGUMENT_VALUE_PATTERN,
      'g',
    ),
  ),
];

const SECRET_ENV_NAME_PATTERN = new RegExp(`(?:${SECRET_NAME_PATTERN}|secret|_key)$`, 'i');
/** Shorter values of secret variables are not masked, because they also occur in unrelated text. */
const MIN_SECRET_LENGTH = 8;

/**
 * Returns a function that masks the secrets in a text. The environment is read only once, when the function is created.
 * @param variables the names of additional environment variables that hold secrets
 */
export function createSecretMasker(variables: readonly string[] = []): (text: string) => string {
  const values = Object.entries(process.env)
    .filter(([name]) => SECRET_ENV_NAME_PATTERN.test(name) || variables.includes(name))
    .map(([, value = '']) => value)
    // A value such as SSH_KEY=~/.ssh/lab is only the path of a secret, so it is not masked.
    .filter((value) => value.length >= MIN_SECRET_LENGTH && !/^[~.]?\/[\w./-]+$/.test(value))
    .sort((one, other) => other.length - one.length);
  return (text) =>
    maskPatterns(
      values.reduce((masked, value) => masked.replaceAll(value, SECRET_PLACEHOLDER), maskPassedSecrets(text)),
    );
}

/** Returns whether the format of a text, or a name in it, reveals a secret. A path, a switch and a single digit are no secrets. */
export function containsSecret(text: string): boolean {
  const isHarmless = (secret: string): boolean =>
    /^(?:\/(?:etc|var|run|usr|opt|root|home|srv)\/[\w./-]+|true|false|\d)$/.test(secret);
  return (
    replaceSecrets(text, SECRET_PATTERNS, (secret) =>
      isHarmless(secret) || SECRET_REFERENCE_PATTERN.test(secret) ? secret : '',
    ) !== text
  );
}

/** Also masks the value of each variable that stands in the place of a secret, such as P in "P=word; curl -u ann:$P". */
function maskPatterns(text: string): string {
  const names = new Set<string>();
  const mask = (secret: string): string => {
    const [, name] = /^"?\$\{?([a-z_]\w*)\}?"?$/i.exec(secret) ?? [];
    if (name !== undefined) names.add(name);
    return SECRET_REFERENCE_PATTERN.test(secret) ? secret : SECRET_PLACEHOLDER;
  };
  const masked = replaceSecrets(text, SECRET_PATTERNS, mask);
  if (names.size === 0) return masked;
  const assignment = secretAfterPrefix(
    String.raw`(?<![\w-])(?:${[...names].join('|')})=`,
    ARGUMENT_VALUE_PATTERN,
    'g',
  );
  return replaceSecrets(masked, [assignment], mask);
}

/** @param replace may be called again with a text that it returned, because several patterns can match the same place */
function replaceSecrets(
  text: string,
  patterns: readonly RegExp[],
  replace: (secret: string) => string,
): string {
  const replaceMatch = (match: string, ...rest: readonly unknown[]): string => {
    const groups = rest.at(-1);
    if (typeof groups !== 'object') return replace(match);
    const { before = '', open = '', unclosed = '' } = groups as Readonly<Record<string, string | undefined>>;
    const kept = `${before}${open}${unclosed}`;
    return `${kept}${replace(match.slice(kept.length))}`;
  };
  return patterns.reduce((masked, pattern) => masked.replace(pattern, replaceMatch), text);
}
