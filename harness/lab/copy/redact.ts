// Removes secrets from the files of a cluster, so that the files can be committed and still work in a lab.
import { isMapping } from '../../config/yaml-documents.ts';
import { replaceSecrets, secretArgumentAfter } from '../../util/secrets.ts';

/** A script is left out if it has a doubtful line. A configuration loses only that line. */
export type TextSyntax = 'script' | 'configuration';

export type Redacted =
  | { readonly text: string; readonly replaced: readonly number[]; readonly removed: readonly number[] }
  | { readonly doubtfulLine: number };

const STRONG_NAME = '(?<!by)pass(?:word|wd|phrase)?|secret|token|credentials?|apikey';
/** Matches the name of a variable that holds a secret, such as DB_PASSWORD_2. TOKEN_FILE and TOKEN_TTL are only about one. */
const SECRET_NAME = String.raw`(?:\w{0,40}(?:${STRONG_NAME})|(?:\w{0,40}_)?(?:pw|pwd|auth|key|psk|pin|creds?|community))\d*(?:_(?!(?:file|path|dir|url|ttl|name|user|timeout|type)\b)[a-z\d]+)?`;
/** Matches a word that suggests a secret nearby. */
const SECRET_WORD_PATTERN =
  /passw(?:or)?d|passphrase|secret|token|credential|bearer|authorization|(?:api|access|private|auth)[-_]?key|(?<!\/)\blogin\b|sudo +-S\b|base64 +(?:-d|--decode)/gi;
const COMMENT_WORD_PATTERN = new RegExp(
  String.raw`${SECRET_WORD_PATTERN.source}|(?<![a-z])(?:pass|pwd?|auth|key|user|admin)(?![a-z])`,
  'i',
);
const PLACEHOLDER_PATTERN = /^(?:masked|vrrp)\d+$/;
/** Matches a value that only refers to a secret, or that switches something on or off. */
const HARMLESS_VALUE_PATTERN =
  /^(?:\/(?:etc|var|run|usr|opt|root|home|srv|tmp|dev)\/[\w./-]+|true|false|yes|no|\d;?|\$[\d@*];?|`.*|-?(?:masked|vrrp)\d+)$/i;

const CONFIGURATION_SECRET_PATTERNS: readonly RegExp[] = [
  secretArgumentAfter(String.raw`\bstats[ \t]+auth[ \t]+[^\s:]*:`),
  secretArgumentAfter(String.raw`^[ \t]*user[ \t].*?\b(?:insecure-)?password[ \t]+`),
  secretArgumentAfter(
    String.raw`\b(?:dynamic-cookie-key|cluster-secret|(?:pre)?setenv[ \t]+${SECRET_NAME})[ \t]+`,
  ),
  secretArgumentAfter(String.raw`(?:\bbearer|authorization\W{1,9}(?:basic|token))\\?[ \t]+`),
  secretArgumentAfter(String.raw`[ \t]AUTH\\?[ \t]+|[ \t]-xp[ \t]+`, 'g'),
  secretArgumentAfter(String.raw`(?<![\w$-])\$?${SECRET_NAME}(?:=|[ \t]+=[ \t]+(?=["']))`),
  // A default value is as secret as the variable, as in ${PASSWORD:-value}.
  new RegExp(String.raw`(?<before>\$\{${SECRET_NAME}:?[-=])[^}]+`, 'gi'),
  // A URL can have a token in the place of its user.
  /(?<before>\bhttps?:\/\/)[^\s/:@"']+(?=@)/gi,
];

/** The path of a webhook is its secret. Health endpoints and the paths of Kubernetes are kept, and so are URLs of addresses and variables. */
const URL_PATH_PATTERN =
  /(?<before>\bhttps?:\/\/(?:[^\s/@]+@)?[a-z\d][\w.-]*\.[a-z]{2,}(?::\d+)?\/)(?!(?:healthz?|readyz|livez|version|metrics|ping)\b|apis?\/(?:v1\/(?:namespaces|nodes)\b|[\w.]+\.k8s\.io\/))[^\s"'`)|;\\]+/gi;
const UUID_PATTERN = /\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b/i;
/** Digests of images are no secrets, and neither are generated DNS names such as those of a cloud's load balancers. */
const LONG_WORD_PATTERN = /(?<![\w+-]|sha256:)(?![a-z\d-]+(?:\.[a-z\d-]+)*\.[a-z]{2,}\b)[\w+-]{16,}=*/g;
const MIN_ALTERNATIONS_OF_RANDOM_WORD = 5;

/** These lines of keepalived, HAProxy and nginx name things, such as a backend "token-service", and have no place for a secret. */
const NAMING_LINE_PATTERN =
  /^\s*(?:frontend|backend|listen|(?:use|default)_backend|userlist|server(?:_name|_tokens)?|upstream|location|include\w?|\w+_pass|\w+_log|vrrp_\w+|Description=|Documentation=)(?![\w-]*=)/;
/** Matches what may follow a secret's name without being the secret. */
const HARMLESS_REST_PATTERN =
  /^[\w-]*(?:=(?:""|'')?\s*$|[\s"'\\=:-]+(?:(?:bearer|basic|token)[\s\\]+)?(?:(?:masked|vrrp)\d+|\$\{?\w|(?:\$\(|`)(?:cat|<) *["$/]|\/(?:etc|var|run|usr|opt|root|home)\/|(?:true|false)\b))/i;
/** Matches a variable or a path up to the place of a word in it. */
const IN_REFERENCE_PATTERN = /(?:\$\{?\w*|(?<![\w/:])\/(?:etc|var|run|usr|opt|root|home)\/[\w./-]*)$/;

/** Returns what kind of secret a whole file is, if it is one. */
export function secretFileKind(text: string): string | undefined {
  // The second form is the beginning of a PEM block in base64.
  if (/-----BEGIN [A-Z\d ]+-----|LS0tLS1CRUdJTi/.test(text)) return 'contains a key or a certificate';
  if (/^\W*kind\W+(?:Encryption\w*|Secret)\b/m.test(text)) return 'holds keys';
  return /^\W*clusters\W*:/m.test(text) && /^\W*users\W*:/m.test(text) ? 'is a kubeconfig' : undefined;
}

/**
 * Gives each secret a numbered placeholder. Equal secrets get the same number, so a check that logs in to HAProxy still works, and different
 * VRRP passwords still split the cluster. A number reveals nothing about the secret, unlike a hash.
 */
export class Redactor {
  readonly #placeholders = { masked: new Map<string, string>(), vrrp: new Map<string, string>() };
  readonly #variablePatterns: readonly RegExp[];

  /** @param texts all texts that will be redacted, because one file can set a variable that another file uses as a password */
  constructor(texts: readonly string[]) {
    const names = [...new Set(texts.flatMap(variablesUsedAsSecrets))].join('|');
    const setting = String.raw`(?<![\w$-])\$?(?:${names})[ \t]*=[ \t]*|\b(?:(?:pre)?setenv[ \t]+|set[ \t]+\$)(?:${names})[ \t]+`;
    this.#variablePatterns = names === '' ? [] : [secretArgumentAfter(setting, 'g')];
  }

  /** Line numbers start at 1. */
  redactText(text: string, syntax: TextSyntax): Redacted {
    const [replaced, removed, lines]: [number[], number[], string[]] = [[], [], []];
    let number = 1;
    for (const original of logicalLines(text)) {
      const line = original.replaceAll(/\\\n[ \t]*/g, ' ');
      const [code, comment] = splitComment(line, syntax);
      const redacted = this.#redactLine(code, text);
      const keepsComment = redacted === code && !isDoubtfulComment(comment);
      if (isDoubtful(redacted, syntax)) {
        if (syntax === 'script' || /[{}]\s*$/.test(code)) return { doubtfulLine: number };
        removed.push(number);
        lines.push('# holdfast left out this line, because it may contain a secret.');
      } else if (keepsComment) lines.push(original);
      else {
        if (redacted !== code) replaced.push(number);
        lines.push(code.trim() === '' ? `${code}#` : redacted.trimEnd());
      }
      number += original.split('\n').length;
    }
    return { text: lines.join('\n'), replaced, removed };
  }

  /** Redacts a parsed YAML document. Returns undefined if a command in it is doubtful. */
  redactDocument(document: unknown): unknown {
    const doubts: string[] = [];
    const redactString = (text: string, before = ''): string => {
      const redacted = this.redactText(`${before}${text}`, 'script');
      if ('text' in redacted) return redacted.text.slice(before.length);
      // A single word, such as the resource "secrets" in an audit policy, is a name.
      if (/\s/.test(text)) doubts.push(text);
      return this.#redactLine(`${before}${text}`, text).slice(before.length);
    };
    const redact = (value: unknown, name = '', previous?: unknown): unknown => {
      if (Array.isArray(value)) return value.map((item, index) => redact(item, '', value[index - 1]));
      if (isMapping(value)) {
        const nameOf = (key: string): string => (key === 'value' ? `_${String(value['name'])}` : key);
        return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, redact(one, nameOf(key))]));
      }
      if (typeof value !== 'string' && typeof value !== 'number') return value;
      const flag = typeof previous === 'string' && /^-[\w-]+$/.test(previous) ? `${previous} ` : '';
      // The key "key" belongs to tolerations and selectors.
      if (name !== 'key' && new RegExp(`^${SECRET_NAME}$`, 'i').test(name.replaceAll(/\W/g, '_')))
        return value === '' || HARMLESS_VALUE_PATTERN.test(String(value)) ? value : this.#mask(String(value));
      if (typeof value === 'number') return value;
      const isPeers = /bgp_?peers/i.test(`${name} ${flag} ${value}`);
      return redactString(isPeers ? this.#redactBgpPeers(value) : value, flag);
    };
    const redacted = redact(document);
    return doubts.length > 0 ? undefined : redacted;
  }

  /** kube-vip lists its peers as address:AS:password:multihop. */
  #redactBgpPeers(peers: string): string {
    return peers.replaceAll(
      /((?:^|[,=])(?:\[[^\]]*\]|[^:,=]+):\d+:)([^:,]+)/g,
      (_, before: string, password: string) => `${before}${this.#mask(password)}`,
    );
  }

  #redactLine(line: string, text: string): string {
    const [, before, password] = /^(.*?\bauth_pass[ \t]+)("[^"]*"|'[^']*'|\S+)/.exec(line) ?? [];
    if (before !== undefined && password !== undefined && !/^\$\{?[A-Z_]\w*\}?$/.test(password)) {
      // keepalived uses only the first eight characters.
      const placeholder = this.#mask(password.replace(/^(["'])(.*)\1$/, '$2').slice(0, 8), 'vrrp');
      return `${before}${placeholder}${line.slice(before.length + password.length)}`;
    }
    const replace = (secret: string): string =>
      HARMLESS_VALUE_PATTERN.test(secret) || isVariableOf(text, secret) ? secret : this.#mask(secret);
    return replaceAllSecrets(replaceSecrets(line, replace, this.#variablePatterns), replace);
  }

  #mask(secret: string, kind: 'masked' | 'vrrp' = 'masked'): string {
    if (PLACEHOLDER_PATTERN.test(secret)) return secret;
    // A semicolon ends the statement, in a shell and in nginx.
    if (secret.endsWith(';')) return `${this.#mask(secret.slice(0, -1), kind)};`;
    const known = this.#placeholders[kind];
    const placeholder = known.get(secret) ?? `${kind}${known.size + 1}`;
    known.set(secret, placeholder);
    return placeholder;
  }
}

/** Returns whether a flag or a setting contains something that looks like a secret. */
export function containsSecret(text: string): boolean {
  const replace = (secret: string): string => (HARMLESS_VALUE_PATTERN.test(secret) ? secret : '');
  return replaceSecrets(text, replace) !== text;
}

function replaceNamedSecrets(line: string, replace: (secret: string) => string): string {
  return replaceSecrets(replaceSecrets(line, replace, CONFIGURATION_SECRET_PATTERNS), replace);
}

function replaceAllSecrets(line: string, replace: (secret: string) => string): string {
  const named = replaceNamedSecrets(line, replace);
  const withoutHooks = /^Documentation=/.test(line)
    ? named
    : replaceSecrets(named, replace, [URL_PATH_PATTERN]);
  return withoutHooks.replaceAll(LONG_WORD_PATTERN, (word) => (looksRandom(word) ? replace(word) : word));
}

/** Names and ciphers, such as k8s-master-01 or AES128-GCM-SHA256, have short parts or few changes between letters and digits. */
function looksRandom(word: string): boolean {
  const isRandom = (part: string): boolean =>
    part.length >= 12 &&
    /\d/.test(part) &&
    (part.match(/\d(?=\D)|\D(?=\d)|[a-z](?=[A-Z])/g) ?? []).length >= MIN_ALTERNATIONS_OF_RANDOM_WORD;
  return UUID_PATTERN.test(word) || word.split(/[_+=-]/).some(isRandom);
}

/** Returns the variables that stand where a secret is expected, such as P in `curl -u admin:$P`. */
function variablesUsedAsSecrets(text: string): readonly string[] {
  const names: string[] = [];
  // The variables in a command, as in TOKEN=$(cat $FILE), are not the secret.
  const marked = text
    .replaceAll(/\$\([^)\n]*\)|`[^`\n]*`/g, '$()')
    .replaceAll(/\$\{([a-z_]\w*)\}|\$([a-z_]\w*)/gi, 'variable.$1$2.');
  const collect = (secret: string): string => {
    names.push(...[...secret.matchAll(/variable\.(\w+)\./g)].map(([, name = '']) => name));
    return secret;
  };
  for (const line of marked.split('\n').filter((one) => !/^\s*#/.test(one))) {
    replaceNamedSecrets(line, collect);
    // One variable can hold both the user and the password.
    collect(/\bcurl\b.*?[ \t](?:-[a-z]*u|--user)[ \t=]*["']?(variable\.\w+\.)(?!:)/.exec(line)?.[1] ?? '');
  }
  return names;
}

function isVariableOf(text: string, word: string): boolean {
  const [, name] = /^\$([a-z_]\w*);?$/i.exec(word) ?? [];
  return name !== undefined && new RegExp(String.raw`\b${name}=|\bset \$${name} `).test(text);
}

/** Splits a text into lines, and keeps a line together with its continuations. */
function logicalLines(text: string): readonly string[] {
  const lines: string[] = [];
  for (const line of text.split('\n')) {
    const previous = lines.at(-1) ?? '';
    if (previous.endsWith('\\') && !/^\s*#/.test(previous)) lines[lines.length - 1] = `${previous}\n${line}`;
    else lines.push(line);
  }
  return lines;
}

/** keepalived also starts comments with "!", and systemd with ";". */
function splitComment(line: string, syntax: TextSyntax): readonly [code: string, comment: string] {
  if (line.startsWith('#!/')) return [line, ''];
  const whole = syntax === 'script' ? /^(\s*)(#.*)$/s : /^(\s*)([#!;].*)$/s;
  const marks = syntax === 'script' || !/\bauth_pass\b/.test(line) ? '#' : '#!';
  const trailing = new RegExp(
    String.raw`^((?:[^"'\\]|\\.|"(?:[^"\\]|\\.)*"|'[^']*')*?\s)([${marks}].*)$`,
    's',
  );
  const [, code = line, comment = ''] = whole.exec(line) ?? trailing.exec(line) ?? [];
  return [code, comment];
}

function isDoubtfulComment(comment: string): boolean {
  return COMMENT_WORD_PATTERN.test(comment) || replaceAllSecrets(comment, () => '') !== comment;
}

/** A line is doubtful if it mentions a secret, and neither a placeholder nor a reference follows. */
function isDoubtful(line: string, syntax: TextSyntax): boolean {
  if (syntax === 'configuration' && (NAMING_LINE_PATTERN.test(line) || /^\s*\S+\s*$/.test(line)))
    return false;
  // nginx compares a variable with values, as in "if ($http_x_token = abc)".
  const compares = syntax === 'configuration' && /^\s*(?:if|map)\b/.test(line);
  // The path of a health check, such as /token/health, is only a name.
  const code =
    syntax === 'configuration' ? line.replace(/\b(?:GET|HEAD|OPTIONS|uri)\s+\/[\w./-]*/, '') : line;
  return [...code.matchAll(SECRET_WORD_PATTERN)].some(
    ({ 0: word, index }) =>
      compares ||
      !(
        IN_REFERENCE_PATTERN.test(code.slice(0, index)) ||
        HARMLESS_REST_PATTERN.test(code.slice(index + word.length))
      ),
  );
}
