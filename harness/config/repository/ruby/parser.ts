// Parses the Ruby that Vagrantfiles usually have. Anything else is an error with its line.
import { type Block, type Call, NIL, type Node } from './syntax.ts';
import { RubyError, type Token, tokenize } from './tokens.ts';

/** The operators, from the loosest to the tightest. */
const OPERATORS = [
  '.. ...',
  '||',
  '&&',
  '== != =~ !~ <=>',
  '< <= > >=',
  '| &',
  '<<',
  '+ -',
  '* / %',
  '**',
].map((level) => level.split(' '));
const ENDS = ['end', 'else', 'elsif', 'when', 'rescue', 'ensure', '}', ')'];
const NO_ARGUMENTS = [...ENDS, 'do', 'then', 'if', 'unless', 'while', 'until', 'and', 'or', 'in'];
const CONSTANTS = new Map([
  ['nil', null],
  ['true', true],
  ['false', false],
]);

/** @throws RubyError */
export function parseRuby(source: string, firstLine = 1): Node {
  return new Parser(tokenize(source, firstLine)).all();
}

class Parser {
  readonly #tokens: readonly Token[];
  #at = 0;
  /** In `define name do`, the block belongs to `define`, not to `name`. */
  #leavesDo = false;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  all(): Node {
    const body = this.#body();
    if (this.#peek().kind !== 'end') throw this.#unexpected();
    return body;
  }

  #peek(ahead = 0): Token {
    return this.#tokens[this.#at + ahead] ?? { kind: 'end', text: '', line: 0, followsSpace: false };
  }

  #is(...texts: readonly string[]): boolean {
    const { kind, text } = this.#peek();
    return (kind === 'sign' || kind === 'name') && texts.includes(text);
  }

  #take(...texts: readonly string[]): string | undefined {
    return this.#is(...texts) ? this.#tokens[this.#at++]?.text : undefined;
  }

  #unexpected(): RubyError {
    const { kind, text, line } = this.#peek();
    return new RubyError(
      line,
      `unexpected ${kind === 'end' ? 'end of the file' : text === ';' ? 'end of the line' : text || kind}`,
    );
  }

  #close<T>(parsed: T, closer: string): T {
    this.#skipLines();
    if (!this.#take(closer)) throw this.#unexpected();
    return parsed;
  }

  #skipLines(): void {
    while (this.#take(';'));
  }

  #name(): string {
    if (this.#peek().kind !== 'name') throw this.#unexpected();
    return this.#tokens[this.#at++]?.text ?? '';
  }

  #call(receiver: Node | undefined, name: string, ...args: readonly Node[]): Call {
    return { type: 'call', ...(receiver && { receiver }), name, args, line: this.#peek(-1).line };
  }

  #with<T>(leavesDo: boolean, parse: () => T): T {
    const before = this.#leavesDo;
    this.#leavesDo = leavesDo;
    const parsed = parse();
    this.#leavesDo = before;
    return parsed;
  }

  #body(): Node {
    const items: Node[] = [];
    const isOver = (): boolean => this.#is(...ENDS) || this.#peek().kind === 'end';
    this.#skipLines();
    while (!isOver()) {
      items.push(this.#with(false, () => this.#statement()));
      if (!this.#is(';') && !isOver()) throw this.#unexpected();
      this.#skipLines();
    }
    return { type: 'sequence', items };
  }

  #statement(): Node {
    let node = this.#condition();
    for (let word; (word = this.#take('if', 'unless', 'while', 'until', 'rescue'));) {
      const condition = this.#condition();
      if (word === 'if') node = { type: 'if', condition, then: node, otherwise: NIL };
      else if (word === 'unless') node = { type: 'if', condition, then: NIL, otherwise: node };
      else if (word !== 'rescue') node = { type: 'opaque', items: [node] };
    }
    return node;
  }

  #condition(): Node {
    const left = this.#take('not') ? this.#call(this.#expression(), '!') : this.#expression();
    const word = this.#take('and', 'or');
    return word ? { type: word === 'or' ? '||' : '&&', left, right: this.#condition() } : left;
  }

  #expression(): Node {
    this.#skipLines();
    const left = this.#operation(0);
    if (this.#take('?')) {
      const then = this.#close(this.#expression(), ':');
      return { type: 'if', condition: left, then, otherwise: this.#expression() };
    }
    if (left.type !== 'call' || !this.#is('=', '+=', '-=', '*=', '||=')) return left;
    const operator = this.#tokens[this.#at++]?.text.slice(0, -1);
    const right = this.#expression();
    const value: Node = !operator
      ? right
      : operator === '||'
        ? { type: '||', left, right }
        : this.#call(left, operator, right);
    return { type: 'assign', target: left, value };
  }

  #operation(level: number): Node {
    const operators = OPERATORS[level];
    if (!operators) {
      const sign = this.#take('!', '-', '*', '**', '&');
      return sign ? this.#call(this.#operation(level), sign === '!' ? sign : `${sign}@`) : this.#chain();
    }
    let left = this.#operation(level + 1);
    for (let type; (type = this.#take(...operators));) {
      this.#skipLines();
      const right = this.#operation(level + 1);
      left = type === '&&' || type === '||' ? { type, left, right } : this.#call(left, type, right);
    }
    return left;
  }

  #chain(): Node {
    for (let node = this.#primary(); ;) {
      if (this.#take('.', '::')) {
        this.#skipLines();
        node = this.#arguments(this.#call(node, this.#name()));
      } else if (this.#take('[')) node = this.#call(node, '[]', ...this.#items(']'));
      else return node;
    }
  }

  #arguments(call: Call): Call {
    const { kind, text, followsSpace } = this.#peek();
    const isBare =
      followsSpace && kind !== 'end' && (kind === 'sign' ? '[('.includes(text) : !this.#is(...NO_ARGUMENTS));
    const args = isBare ? this.#items() : this.#take('(') ? this.#items(')') : [];
    const opener = this.#take('{') ?? (this.#leavesDo ? undefined : this.#take('do'));
    if (!opener) return { ...call, args };
    const parameters = this.#take('|') ? this.#close(this.#parameters(), '|') : [];
    return {
      ...call,
      args,
      block: { parameters, body: this.#close(this.#body(), opener === 'do' ? 'end' : '}') },
    };
  }

  #parameters(): Block['parameters'] {
    const one = this.#take('(') ? this.#close(this.#parameters().flat(), ')') : this.#name();
    return [one, ...(this.#take(',') ? this.#parameters() : [])];
  }

  /** Parses arguments or the items of a list. Pairs of keys and values become one hash at the end. */
  #items(closer?: string): readonly Node[] {
    const [items, pairs]: [Node[], Node[]] = [[], []];
    do {
      this.#skipLines();
      if (closer && this.#is(closer)) break;
      const parse = (): Node => this.#with(closer === undefined, () => this.#expression());
      const { kind, text } = this.#peek();
      if (kind === 'label') this.#at += 1;
      const first: Node = kind === 'label' ? { type: 'value', value: text } : parse();
      if (kind === 'label' || this.#take('=>', ':')) pairs.push(first, parse());
      else items.push(first);
      if (closer) this.#skipLines();
    } while (this.#take(','));
    if (pairs.length > 0) items.push({ type: 'hash', items: pairs });
    return closer ? this.#close(items, closer) : items;
  }

  #primary(): Node {
    if (this.#take('(')) return this.#close(this.#body(), ')');
    if (this.#take('[')) return { type: 'list', items: this.#items(']') };
    if (this.#take('{')) return this.#items('}')[0] ?? { type: 'hash', items: [] };
    const { kind, text, parts = [], line } = this.#peek();
    if (['sign', 'label', 'end'].includes(kind) || this.#is(...ENDS)) throw this.#unexpected();
    this.#at += 1;
    if (kind === 'name') return this.#keyword(text, line) ?? this.#arguments(this.#call(undefined, text));
    if (kind === 'number') return { type: 'value', value: Number(text) };
    if (kind === 'opaque') return { type: 'opaque', items: [] };
    if (kind === 'words')
      return { type: 'list', items: (text.match(/\S+/g) ?? []).map((value) => ({ type: 'value', value })) };
    const items = parts.map((part): Node =>
      typeof part === 'string' ? { type: 'value', value: part } : parseRuby(part.code, line),
    );
    return { type: 'text', items: this.#peek().kind === 'text' ? [...items, this.#primary()] : items };
  }

  #keyword(word: string, line: number): Node | undefined {
    const value = CONSTANTS.get(word);
    if (value !== undefined) return { type: 'value', value };
    if (['return', 'next', 'break'].includes(word))
      return {
        type: 'jump',
        kind: word,
        line,
        value: this.#is(';', ...NO_ARGUMENTS) ? NIL : this.#expression(),
      };
    const compound = this.#compound(word);
    return compound && this.#close(compound, 'end');
  }

  #compound(word: string): Node | undefined {
    const head = (): Node => {
      const node = this.#with(true, () => this.#condition());
      this.#take('do', 'then');
      return node;
    };
    if (word === 'if' || word === 'unless') {
      const condition = word === 'if' ? head() : this.#call(head(), '!');
      const then = this.#body();
      return {
        type: 'if',
        condition,
        then,
        otherwise: (this.#take('elsif') && this.#compound('if')) || this.#otherwise(),
      };
    }
    if (word === 'case') return this.#cases(this.#expression());
    if (['while', 'until', 'class', 'module'].includes(word))
      return { type: 'opaque', items: [head(), this.#body()] };
    if (word === 'for') {
      const parameters = this.#close(this.#parameters(), 'in');
      return {
        ...this.#call(head(), 'each'),
        block: { parameters, body: this.#body(), sharesVariables: true },
      };
    }
    if (word === 'begin') return this.#rescued();
    if (word !== 'def') return undefined;
    const first = this.#name();
    const name = this.#take('.') ? `${first}.${this.#name()}` : first;
    const parameters = this.#take('(') ? this.#items(')') : this.#is(';') ? [] : this.#items();
    return { type: 'def', name, parameters, body: this.#rescued() };
  }

  #otherwise(): Node {
    return this.#take('else') ? this.#body() : NIL;
  }

  #cases(subject: Node): Node {
    this.#skipLines();
    if (!this.#take('when')) return this.#otherwise();
    const condition = this.#call({ type: 'list', items: this.#items() }, 'when', subject);
    this.#take('then');
    return { type: 'if', condition, then: this.#body(), otherwise: this.#cases(subject) };
  }

  /** Nothing raises an exception here, so the handlers are dropped. */
  #rescued(): Node {
    const body = this.#body();
    while (this.#take('rescue', 'ensure')) {
      while (!this.#is(';') && this.#peek().kind !== 'end') this.#at += 1;
      this.#body();
    }
    return body;
  }
}
