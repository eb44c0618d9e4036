// Collects a decision for each word of a text: it is harmless, it is replaced, or it is unverified and must be reviewed.
import { containsSecret } from '../../../util/secrets.ts';
import type { Placeholders, SecretForm } from './placeholders.ts';
import {
  isHealthPath,
  isPlain,
  isSecretName,
  linesOf,
  looksRandom,
  REFERENCE_PATTERN,
  referencesIn,
  type Span,
  type Word,
} from './words.ts';

export interface Syntax {
  readonly inspect: (text: string, inspection: Inspection) => void;
  /** Returns the text of a word with this value. */
  readonly quote: (value: string) => string;
}

export type ValueTest = (value: string) => boolean;

/** The line numbers start at 1, and are those of the new text. */
export interface RedactedText {
  readonly text: string;
  /** The lines with placeholders, in which all other words are harmless. */
  readonly replaced: readonly number[];
  /** The lines with unverified words. */
  readonly unverified: readonly number[];
  /** The unverified lines that mention a secret. Their unverified arguments have placeholders. */
  readonly suspicious: readonly number[];
}

interface Finding extends Span {
  readonly kind: 'comment' | 'secret' | 'unverified' | 'suspicious';
  /** The text that replaces the span. */
  readonly text?: string;
  /** Set if a placeholder may replace the span when its line mentions a secret. */
  readonly argument?: { readonly prefix: string; readonly value: string };
}

const SECRET_WORD_PATTERN =
  /passw(?:or)?d|passphrase|secret|token|credential|bearer|authorization|(?:api|access|private|auth)[-_]?key|(?<!\/)\blogin\b|\bAUTH\\? |sudo +-S\b|base64 +(?:-d|--decode)/i;
const HEADER_NAME_PATTERN =
  /^(?:(?:proxy-)?authorization|cookie|host|accept|connection|content-type|user-agent|(?:x|private|api)-[a-z-]+)$/i;

/** Matches a name, an address or a mail address, but no login. */
const NAME_PATTERN = /^(?:[\w.+-]+@)?[\w.:/*,+!=[\]\uE000\uE001-]+$/;
const NUMBER_PATTERN =
  /^(?:(?:max_\w+|fail_timeout|weight|valid|backlog)=)?-?\d[\d./-]*(?:[mu]?s|[mhdkKMG])?$/;

export function isHeaderName(value: string): boolean {
  return HEADER_NAME_PATTERN.test(value);
}

function mentionsSecret(text: string): boolean {
  const code = text.replaceAll(/\$\{?\w+|(?<![\w/:])\/(?:etc|var|run|usr|opt|root|home)\/[\w./-]*/g, '$A');
  return SECRET_WORD_PATTERN.test(code) || containsSecret(code);
}

export class Inspection {
  readonly placeholders: Placeholders;
  readonly #text: string;
  readonly #syntax: Syntax;
  readonly #findings: Finding[] = [];

  constructor(text: string, syntax: Syntax, placeholders: Placeholders) {
    this.placeholders = placeholders;
    this.#text = text;
    this.#syntax = syntax;
    syntax.inspect(text, this);
  }

  /** A variable that no file sets is harmless only if it looks like one of the environment, such as $HOSTNAME. */
  readonly isPlain: ValueTest = (value) =>
    isPlain(value, this.placeholders.names) &&
    referencesIn(value).every(
      (name) => this.placeholders.variables.has(name) || /^(?:[A-Z_]*|\d|\W.*)$/.test(name),
    );

  /** Removes free text, which no rule can show to be harmless. */
  comment({ start, end }: Span, text = ''): void {
    this.#findings.push({ kind: 'comment', start, end, text });
  }

  /** Lists a keyword or an expression for review. It is never replaced. */
  unverified({ start, end }: Span, isSuspicious = false): void {
    this.#findings.push({ kind: isSuspicious ? 'suspicious' : 'unverified', start, end });
  }

  secret(word: Word, form?: SecretForm): void {
    this.replace(word, this.placeholders.mask(word.value, form));
  }

  replace({ start, end, value: original }: Word, value: string): void {
    this.#findings.push({
      kind: 'secret',
      start,
      end,
      ...(value !== original && { text: this.#syntax.quote(value) }),
    });
  }

  /** @param prefix the beginning of the word's value that does not belong to the variable's value, such as "NAME=" */
  assignment(name: string, word: Word, prefix = '', isHarmless = this.isPlain): void {
    const masked = this.placeholders.assign(name, word.value.slice(prefix.length));
    if (masked === undefined) {
      if (this.placeholders.unverifiedVariables.has(name)) this.unverified(word);
      this.argument(word, isHarmless, prefix);
    } else this.replace(word, `${prefix}${masked}`);
  }

  /**
   * Inspects the arguments of a directive that takes no free text.
   * @param isName whether the directive expects a name at this index
   * @param keywords the other words that the directive accepts, beside numbers and plain values
   */
  settings(
    words: readonly Word[],
    isName: (index: number, word: Word) => boolean,
    keywords: ReadonlySet<string>,
  ): void {
    for (const [index, word] of words.entries()) {
      const isSetting = (value: string): boolean =>
        keywords.has(value) || NUMBER_PATTERN.test(value) || this.isPlain(value);
      this.argument(word, (value) => (isName(index, word) && NAME_PATTERN.test(value)) || isSetting(value));
    }
  }

  /** Inspects words of which each may name the next, as in "--password x" or "hdr X-Token x". */
  arguments(words: readonly Word[], isHarmless = this.isPlain, isName: ValueTest = isSecretName): void {
    for (const [index, word] of words.entries()) {
      const name = words[index - 1]?.value ?? '';
      const masked = isName(name) ? this.placeholders.maskNamed(name, word.value) : undefined;
      if (masked === undefined) this.argument(word, isHarmless);
      else this.replace(word, masked);
    }
  }

  /** Only the name of a long option or of a header stays beside a placeholder. */
  argument(word: Word, isHarmless = this.isPlain, prefix = ''): void {
    const given = word.value.slice(prefix.length);
    const [, name = '', separator = '', rest = ''] = /^([\w-]+)(=|:\s*)(.*)$/s.exec(given) ?? [];
    const isHeader = separator !== '=' && isHeaderName(name);
    const isNamed = isHeader || (separator === '=' && /^--[a-z][a-zA-Z\d-]*$/.test(name));
    const argument = isNamed
      ? { prefix: `${prefix}${name}${separator}`, value: rest }
      : { prefix, value: given };
    const named = isNamed ? this.placeholders.maskNamed(name, rest) : undefined;
    if (named === undefined && (isHarmless(given) || (isHeader && isHarmless(rest)))) return;
    const { value } = argument;
    const masked =
      named ??
      this.#maskUrl(value) ??
      (looksRandom(value) ? this.placeholders.placeholder(value) : undefined);
    if (masked === undefined)
      this.#findings.push({ kind: 'unverified', start: word.start, end: word.end, argument });
    else this.replace(word, `${argument.prefix}${masked}`);
  }

  /** Inspects a word that holds a text in another syntax, such as the command of "sh -c". */
  nested(word: Word, syntax: Syntax, quote = this.#syntax.quote): void {
    const { start, end, value } = word;
    const { text, unverified, suspicious } = new Inspection(value, syntax, this.placeholders).result();
    this.#findings.push({ kind: 'secret', start, end, ...(text !== value && { text: quote(text) }) });
    if (unverified.length > 0) this.unverified(word, suspicious.length > 0);
  }

  /** Replaces the login of a URL, with or without a scheme, and the path of a webhook. Returns undefined if the value has neither. */
  #maskUrl(value: string): string | undefined {
    const [, scheme = '', login, rest = ''] =
      /^((?:https?|socks5h?|tcp|smtps?|ftps?|redis|amqps?|mysql|postgres(?:ql)?):\/\/)?(?:(.*)@)?([^@]*)$/s.exec(
        value,
      ) ?? [];
    const [, site, path = ''] = /^([a-z\d][\w.-]*\.[a-z]{2,}(?::\d+)?)(\/\S*)?$/.exec(rest) ?? [];
    const hasLogin = login !== undefined && (scheme !== '' || login.includes(':'));
    const isWebhook = scheme !== '' && site !== undefined && path !== '' && !isHealthPath(path);
    if (!hasLogin && !isWebhook) return undefined;
    const { placeholders } = this;
    const before = `${scheme}${hasLogin ? `${placeholders.mask(login, 'login')}@` : ''}`;
    // Any other host may be the end of a password that contains "@", or may have a token in its name.
    return this.isPlain(rest) ? `${before}${rest}` : `${before}${placeholders.placeholder(rest)}`;
  }

  result(): RedactedText {
    const lines = {
      comment: new Set<number>(),
      secret: new Set<number>(),
      unverified: new Set<number>(),
      suspicious: new Set<number>(),
    };
    let [text, offset, line] = ['', 0, 1];
    let replaced: Span | undefined;
    const findings = this.#withSuspicion().sort(
      (one, other) => one.start - other.start || other.end - one.end,
    );
    for (const { kind, start, end, text: replacement } of findings) {
      const isReplaced = replaced?.start === start && replaced.end === end;
      if (start < offset && !isReplaced) continue;
      const before = isReplaced ? '' : this.#text.slice(offset, start);
      const first = line + lineBreaksIn(before);
      const count = isReplaced ? 0 : lineBreaksIn(replacement ?? this.#text.slice(start, end).trimEnd());
      if (kind !== 'secret' || replacement !== undefined)
        for (let more = 0; more <= count; more++) lines[kind].add(first + more);
      if (isReplaced) continue;
      text += `${before}${replacement ?? ''}`;
      [offset, line] = replacement === undefined ? [start, first] : [end, first + count];
      if (replacement !== undefined) replaced = { start, end };
    }
    const unverified = new Set([...lines.unverified, ...lines.suspicious]);
    return {
      text: `${text}${this.#text.slice(offset)}`,
      replaced: [...lines.secret].filter((one) => !unverified.has(one)),
      unverified: [...unverified].sort((one, other) => one - other),
      suspicious: [...lines.suspicious],
    };
  }

  /** Replaces the unverified arguments of each line that mentions a secret outside its placeholders and comments. */
  #withSuspicion(): Finding[] {
    const characters = this.#text.split('');
    for (const { kind, start, end } of this.#findings)
      if (kind === 'comment' || kind === 'secret') characters.fill(' ', start, end);
    const lines = linesOf(characters.join(''), /(?:\\\n|[^\n])+/g).filter(({ value }) =>
      mentionsSecret(value),
    );
    return this.#findings.map((finding) => {
      const { kind, start, end, argument } = finding;
      if (kind !== 'unverified' || !lines.some((line) => line.start < end && start < line.end))
        return finding;
      const text =
        argument && this.#syntax.quote(`${argument.prefix}${this.placeholders.placeholder(argument.value)}`);
      return { kind: 'suspicious', start, end, ...(text !== undefined && { text }) };
    });
  }
}

function lineBreaksIn(text: string): number {
  return text.split('\n').length - 1;
}

/** Returns a value in double quotes, unless it needs none. A shell, HAProxy, nginx and systemd all read this form. */
export function doubleQuote(value: string): string {
  if (/^[\w:@/.=,+-]*$/.test(value)) return value;
  return `"${writeReferences(value.replaceAll(/["\\$`]/g, '\\$&')).replaceAll('\r\n', String.raw`\r\n`)}"`;
}

export function writeReferences(value: string): string {
  return value.replaceAll(REFERENCE_PATTERN, (_, name: string) =>
    name.startsWith('/') ? `$(cat ${name})` : name && `\${${name}}`,
  );
}
