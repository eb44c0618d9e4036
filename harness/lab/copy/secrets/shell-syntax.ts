// Splits a shell script into simple commands and their words (POSIX, Shell Command Language). It never fails: text that it misreads ends up
// in words, which are then unverified.
import { isSystemPath, linesOf, reference, type Span, type Word } from './words.ts';

export interface ParsedShell {
  /** Includes the commands of substitutions. */
  readonly commands: readonly (readonly Word[])[];
  /** The targets of redirections, the lines of here-documents, and the operands of expansions. */
  readonly data: readonly Word[];
  /** The value in ${NAME:-value}. */
  readonly defaults: readonly (readonly [name: string, value: Word])[];
  readonly comments: readonly Span[];
}

const MAX_NESTING = 50;

export function parseShell(text: string): ParsedShell {
  const parser = new ShellParser(text);
  parser.readCommands();
  return parser;
}

class ShellParser implements ParsedShell {
  readonly commands: Word[][] = [];
  readonly data: Word[] = [];
  readonly defaults: [string, Word][] = [];
  readonly comments: Span[] = [];
  readonly #text: string;
  /** The delimiters of the here-documents that begin on the next line. */
  readonly #delimiters: string[] = [];
  #offset = 0;
  #depth = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** @param closer the character that ends a substitution */
  readCommands(closer?: string): void {
    let words: Word[] = [];
    let parentheses = 0;
    while (this.#offset < this.#text.length) {
      const start = this.#offset;
      if (this.#text[start] === closer && (closer === '`' || parentheses === 0) && this.#take(/./y)) break;
      if (this.#take(/(?:[^\S\n]|\\\r?\n)+/y)) continue;
      if (this.#take(closer === '`' ? /#[^\n`]*/y : /#[^\n]*/y))
        this.comments.push({ start, end: this.#offset });
      else if (this.#take(/<<(?!<)-?[ \t]*/y)) this.#delimiters.push(this.#readData(closer, /^[A-Z_]+$/));
      else if (this.#take(/(?:\d|&)?(?:<<<|[<>]&|>>|[<>])[ \t]*/y)) this.#readData(closer);
      else if (this.#take(/[\n;&|()]/y)) {
        const operator = this.#text[start];
        parentheses = Math.max(0, parentheses + Number(operator === '(') - Number(operator === ')'));
        if (operator === '\n') this.#readHereDocuments();
        this.commands.push(words);
        words = [];
      } else words.push(this.#readWord(closer));
    }
    this.commands.push(words);
  }

  #take(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#offset;
    const match = pattern.exec(this.#text);
    this.#offset += match?.[0].length ?? 0;
    return match;
  }

  #readData(closer: string | undefined, harmless?: RegExp): string {
    const word = this.#readWord(closer);
    if (!harmless?.test(word.value)) this.data.push(word);
    return word.value;
  }

  #readHereDocuments(): void {
    for (const delimiter of this.#delimiters.splice(0)) {
      while (this.#offset < this.#text.length) {
        const start = this.#offset;
        const line = this.#take(/[^\n]*\n?/y)?.[0] ?? '';
        if (line.trim() === delimiter) break;
        this.data.push(
          ...linesOf(line).map((word) => ({ ...word, start: start + word.start, end: start + word.end })),
        );
      }
    }
  }

  #readWord(closer?: string): Word {
    const start = this.#offset;
    let value = '';
    let isQuoted = false;
    while (this.#offset < this.#text.length) {
      const next = this.#text[this.#offset] ?? '';
      if (!isQuoted && (next === closer || (closer !== '}' && /[\s;&|()<>]/.test(next)))) break;
      if (this.#take(/"/y)) isQuoted = !isQuoted;
      else
        value +=
          (isQuoted ? undefined : this.#readUnquoted()) ?? this.#readExpansion() ?? this.#readCharacter();
    }
    return { value, start, end: this.#offset };
  }

  #readUnquoted(): string | undefined {
    const match = this.#take(/'([^']*)'?|\$'((?:\\.|[^'\\])*)'?|\\([^\n])/sy);
    return match?.[1] ?? match?.[2] ?? match?.[3];
  }

  #readCharacter(): string {
    const match = this.#take(/\\\n|\\(["\\$`])|(.)/sy);
    return match?.[1] ?? match?.[2] ?? '';
  }

  #readExpansion(): string | undefined {
    if (this.#depth >= MAX_NESTING) return undefined;
    const variable = this.#take(/\$(?:([a-z_]\w*|[\d@*#?$!])|\{#?(\w+|[@*])(?:\[[@*\d]\])?\})/iy);
    if (variable) return reference(variable[1] ?? variable[2] ?? '');
    if (this.#take(/\$\(\((?:[\s$+*/%()-]|[a-z_]+\b|\d{1,4}\b){1,200}?\)\)/iy)) return reference('');
    const opened = this.#take(/\$\(|`|\$\{(\w+)(:?[-=])?[:#%/?+^,]{0,2}/y);
    if (!opened) return undefined;
    const [opener, name, assigns] = opened;
    const start = this.#offset;
    this.#depth += 1;
    if (name === undefined) this.readCommands(opener === '`' ? '`' : ')');
    else {
      // The operand of a default may begin with one of the operator's characters.
      if (assigns !== undefined) this.#offset = opened.index + `\${${name}${assigns}`.length;
      const operand = this.#readWord('}');
      if (assigns === undefined) this.data.push(operand);
      else this.defaults.push([name, operand]);
      this.#take(/\}/y);
    }
    this.#depth -= 1;
    const [, path = ''] = /^(?:cat +|< *)(\S+)[)`]$/.exec(this.#text.slice(start, this.#offset)) ?? [];
    return reference(name ?? (isSystemPath(path) ? path : ''));
  }
}
