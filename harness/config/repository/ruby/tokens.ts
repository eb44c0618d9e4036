// Splits the Ruby of a Vagrantfile into tokens.

export class RubyError extends Error {
  readonly line: number;

  constructor(line: number, message: string) {
    super(message);
    this.line = line;
  }
}

/** Literal text, or the code between `#{` and `}`. */
export type TextPart = string | { readonly code: string };

export interface Token {
  /** An opaque token is a regular expression or a shell command, whose value holdfast does not compute. */
  readonly kind: 'number' | 'text' | 'words' | 'label' | 'name' | 'sign' | 'opaque' | 'end';
  readonly text: string;
  readonly parts?: readonly TextPart[];
  readonly line: number;
  readonly followsSpace: boolean;
}

const SIGN_PATTERN = /^(\.\.\.?|\|\|=?|&&|&\.|::|=>|[=!]~|<=>|[-+*/=!<>]=|<<|\*\*|[-+*/%=<>!&|?:.,;()[\]{}])/;
const CLOSERS: Readonly<Record<string, string>> = { '(': ')', '[': ']', '{': '}', '<': '>' };
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', e: '\x1b', s: ' ', '\n': '' };

export function tokenize(source: string, firstLine = 1): readonly Token[] {
  return new Tokenizer(source, firstLine).all();
}

class Tokenizer {
  readonly #tokens: Token[] = [];
  #rest: string;
  #line: number;
  /** The lines of heredocs that start on the current line, which were cut out of the rest. */
  #cutLines = 0;

  constructor(source: string, firstLine: number) {
    const blank = (text: string): string => text.replaceAll(/[^\n]/g, '');
    this.#rest = source.replaceAll(/^=begin\b.*?^=end\b[^\n]*/gms, blank).replace(/^__END__$.*/ms, '');
    this.#line = firstLine;
  }

  all(): readonly Token[] {
    while (this.#rest !== '') {
      const followsSpace = this.#take(/^(?:[ \t]|\\\n|#[^\n]*|\n(?=\s*\.[a-z]))+/) !== undefined;
      const line = this.#line;
      if (this.#rest !== '') this.#tokens.push({ ...this.#next(followsSpace), line, followsSpace });
    }
    return [...this.#tokens, { kind: 'end', text: '', line: this.#line, followsSpace: false }];
  }

  #take(pattern: RegExp): RegExpExecArray | undefined {
    const found = pattern.exec(this.#rest) ?? undefined;
    if (found) this.#skip(found[0].length);
    return found;
  }

  #skip(length: number): void {
    const lines = this.#rest.slice(0, length).split('\n').length - 1;
    if (lines > 0) [this.#line, this.#cutLines] = [this.#line + lines + this.#cutLines, 0];
    this.#rest = this.#rest.slice(length);
  }

  #next(followsSpace: boolean): Pick<Token, 'kind' | 'text' | 'parts'> {
    const { kind, text = '' } = this.#tokens.at(-1) ?? {};
    const isAfterValue = kind !== undefined && kind !== 'label' && (kind !== 'sign' || ')]}'.includes(text));
    // After the name of a method, "puts /a/" has an argument, and "a / b" divides.
    const startsValue = !isAfterValue || (kind === 'name' && followsSpace && /^.\S/.test(this.#rest));
    if (this.#take(/^\n/)) return { kind: 'sign', text: ';' };
    const heredoc = this.#take(/^<<([-~]?)(['"]?)([A-Za-z_]\w*)\2/);
    if (heredoc) return { kind: 'text', text: '', parts: this.#heredoc(heredoc) };
    const opening = this.#take(startsValue ? /^(?::?(["'])|([`/])|%([wWiqQrx]?)([^\w\s=]))/ : /^(["'])/);
    if (opening) return this.#quoted(opening);
    const number = this.#take(/^\d[\d_]*(\.\d+)?/);
    if (number) return { kind: 'number', text: number[0].replaceAll('_', '') };
    const symbol = this.#take(/^:([A-Za-z_]\w*[?!]?)/);
    if (symbol) return { kind: 'text', text: '', parts: [symbol[1] ?? ''] };
    const label = text === '?' || text === '.' ? undefined : this.#take(/^([A-Za-z_]\w*):(?!:)/);
    if (label) return { kind: 'label', text: label[1] ?? '' };
    const name = this.#take(/^[$@]*[A-Za-z_]\w*(?:[?!](?!=))?|^\$\S/);
    if (name) return { kind: 'name', text: name[0] };
    const sign = this.#take(SIGN_PATTERN);
    if (!sign) throw new RubyError(this.#line, `unexpected ${this.#rest[0] ?? ''}`);
    return { kind: 'sign', text: sign[0] === '&.' ? '.' : sign[0] };
  }

  #quoted([, quote, other, letter, delimiter]: RegExpExecArray): Pick<Token, 'kind' | 'text' | 'parts'> {
    const opener = quote ?? other ?? delimiter ?? '';
    const isPlain = quote === "'" || ['q', 'w', 'i'].includes(letter ?? '');
    const end = endOfQuote(this.#rest, 0, opener, !isPlain);
    if (end < 0) throw new RubyError(this.#line, `no end of the text that starts with ${opener}`);
    const body = this.#rest.slice(0, end);
    this.#skip(end + 1);
    if (other !== undefined || letter === 'r' || letter === 'x') {
      this.#take(/^[imx]+/);
      return { kind: 'opaque', text: '' };
    }
    if (/[wi]/i.test(letter ?? '')) return { kind: 'words', text: body };
    return { kind: 'text', text: '', parts: isPlain ? [body.replaceAll(/\\([\\'])/g, '$1')] : partsOf(body) };
  }

  #heredoc([, style, quote, name = '']: RegExpExecArray): readonly TextPart[] {
    const [ownLine = '', ...lines] = this.#rest.split('\n');
    const end = lines.findIndex((line) => (style === '' ? line : line.trim()) === name);
    if (end < 0) throw new RubyError(this.#line, `no line ${name} that ends the text`);
    this.#rest = [ownLine, ...lines.slice(end + 1)].join('\n');
    this.#cutLines += end + 1;
    const own = lines.slice(0, end);
    const indent =
      style === '~' ? Math.min(...own.map((line) => line.search(/\S/)).filter((at) => at >= 0)) : 0;
    const body = own.map((line) => `${line.slice(indent)}\n`).join('');
    return quote === "'" ? [body] : partsOf(body);
  }
}

/** Returns the position of the character that closes `opener`, or -1. */
function endOfQuote(text: string, from: number, opener: string, hasCode: boolean): number {
  const closer = CLOSERS[opener] ?? opener;
  let depth = 0;
  for (let at = from; at >= 0 && at < text.length; at += 1) {
    if (text[at] === '\\') at += 1;
    else if (hasCode && text.startsWith('#{', at)) at = endOfQuote(text, at + 2, '{', true);
    else if (text[at] === closer && depth === 0) return at;
    else if (text[at] === closer) depth -= 1;
    else if (text[at] === opener) depth += 1;
    if (at < 0) break;
  }
  return -1;
}

function partsOf(body: string): readonly TextPart[] {
  const parts: TextPart[] = [];
  const pattern = /\\([0-7]{1,3}|[^])|#\{|#([$@][A-Za-z_]\w*)|[^\\#]+|[^]/y;
  for (let found = pattern.exec(body); found; found = pattern.exec(body)) {
    const [text, escaped, variable] = found;
    const end = text === '#{' ? endOfQuote(body, pattern.lastIndex, '{', true) : -1;
    if (end >= 0) {
      parts.push({ code: body.slice(pattern.lastIndex, end) });
      pattern.lastIndex = end + 1;
    } else if (escaped === undefined) parts.push(variable === undefined ? text : { code: variable });
    else
      parts.push(
        /^[0-7]/.test(escaped) ? String.fromCodePoint(parseInt(escaped, 8)) : (ESCAPES[escaped] ?? escaped),
      );
  }
  return parts;
}
