// Parses the syntax of haproxy.cfg: sections of statements, quotes, variables and conditions (HAProxy Configuration Manual, chapter 2).
import { inputTooLargeError } from '../user-file.ts';
import { type HaproxyVariables, evaluateIfCondition } from './haproxy-conditions.ts';

export interface CfgStatement {
  /** The keyword and its arguments, unquoted. */
  readonly words: readonly string[];
  /** The line number, starting at 1. */
  readonly line: number;
}

export interface CfgSection extends CfgStatement {
  readonly statements: readonly CfgStatement[];
}

/** Something that cannot be determined from the file alone, such as the value of an environment variable. */
export interface CfgGap {
  readonly line: number;
  readonly what: string;
}

export interface ParsedHaproxySections {
  readonly sections: readonly CfgSection[];
  readonly gaps: readonly CfgGap[];
}

/** Keywords that start a section, up to HAProxy 3.4. */
const SECTION_KEYWORDS: ReadonlySet<string> = new Set(
  (
    'global defaults frontend backend listen userlist peers resolvers mailers program http-errors ring log-forward ' +
    'log-profile cache fcgi-app namespace_list traces crt-store acme healthcheck'
  ).split(' '),
);

/** HAProxy has the same limit on nested .if blocks. */
const MAX_IF_NESTING = 100;
const MAX_STATEMENTS = 200_000;
const MAX_SECTIONS = 20_000;
/** Statements in defaults sections have a lower limit, because every proxy inherits them. */
const MAX_DEFAULTS_STATEMENTS = 1_000;
/** The maximum length of a line after its variables are expanded. HAProxy itself accepts only 64 words per line. */
const MAX_LINE_LENGTH = 65_536;
const MAX_CONDITION_LENGTH = 1_000;

export function isSectionKeyword(word: string): boolean {
  return SECTION_KEYWORDS.has(word);
}

/**
 * Splits the file into sections. Conditions are evaluated as if only the variables that the file itself sets exist.
 * @throws UsageError if the file exceeds a size limit
 */
export function parseHaproxySections(text: string, file = 'haproxy.cfg'): ParsedHaproxySections {
  const sections: (CfgStatement & { readonly statements: CfgStatement[] })[] = [];
  const gaps: CfgGap[] = [];
  const environment = new Map<string, string>();
  const blocks = new IfBlockStack(environment);
  let [statements, defaults] = [0, 0];
  for (const [index, content] of text.split(/\r\n?|\n/).entries()) {
    const line = index + 1;
    const { words, unknown, isOpen } = tokenizeHaproxyLine(content, environment);
    const [keyword = ''] = words;
    if (keyword === '') continue;
    statements += 1;
    if (sections.at(-1)?.words[0] === 'defaults') defaults += 1;
    const isCondition = /^\.(el)?if$/.test(keyword);
    const lengthMax = isCondition ? MAX_CONDITION_LENGTH : MAX_LINE_LENGTH;
    const excess = [
      words.reduce((sum, word) => sum + word.length + 1, 0) > lengthMax &&
        `a ${isCondition ? 'condition' : 'line'} of more than ${lengthMax} characters`,
      keyword === '.if' &&
        blocks.depth >= MAX_IF_NESTING &&
        `conditions nested more than ${MAX_IF_NESTING} levels deep`,
      statements > MAX_STATEMENTS && `more than ${MAX_STATEMENTS} statements`,
      sections.length > MAX_SECTIONS && `more than ${MAX_SECTIONS} sections`,
      defaults > MAX_DEFAULTS_STATEMENTS &&
        `more than ${MAX_DEFAULTS_STATEMENTS} statements in defaults sections`,
    ].find(Boolean);
    if (excess) throw inputTooLargeError(`${file}:${line}`, excess);
    if (keyword.startsWith('.')) {
      const unclear = blocks.follow(keyword, words.slice(1).join(' '), unknown);
      if (unclear !== undefined) gaps.push({ line, what: unclear });
      continue;
    }
    if (!blocks.isActive()) continue;
    if (isOpen) gaps.push({ line, what: 'a quote is not closed' });
    if (SECTION_KEYWORDS.has(keyword)) sections.push({ words, line, statements: [] });
    else sections.at(-1)?.statements.push({ words, line });
    if (sections.at(-1)?.words[0] === 'global') applyEnvStatement(words, environment);
    else
      for (const name of unknown) gaps.push({ line, what: `the value of the variable ${name} is unknown` });
  }
  return { sections, gaps };
}

function applyEnvStatement(
  [keyword, name = '', value = '']: readonly string[],
  environment: HaproxyVariables,
): void {
  if (keyword === 'setenv' || (keyword === 'presetenv' && !environment.has(name)))
    environment.set(name, value);
  if (keyword === 'unsetenv') environment.delete(name);
}

/** Tracks the nested .if blocks around the current line. */
class IfBlockStack {
  readonly #environment: HaproxyVariables;
  /** `taken` is true once any branch of the block has been selected. */
  readonly #blocks: { isActive: boolean; taken: boolean }[] = [];

  constructor(environment: HaproxyVariables) {
    this.#environment = environment;
  }

  get depth(): number {
    return this.#blocks.length;
  }

  isActive(): boolean {
    return this.#blocks.every((block) => block.isActive);
  }

  /**
   * Processes a directive such as .if or .else.
   * @returns a message if the condition depends on something unknown
   */
  follow(directive: string, condition: string, unknown: readonly string[]): string | undefined {
    const block = this.#blocks.at(-1);
    if (directive === '.endif') this.#blocks.pop();
    if (directive === '.else' && block) block.isActive = !block.taken;
    if (directive !== '.if' && directive !== '.elif') return undefined;
    const { holds, unclear = unknown[0] } = evaluateIfCondition(condition, this.#environment);
    if (directive === '.if') this.#blocks.push({ isActive: holds, taken: holds });
    else if (block) {
      block.isActive = holds && !block.taken;
      block.taken ||= holds;
    }
    return unclear === undefined ? undefined : `the condition depends on ${unclear}, which is unknown`;
  }
}

interface TokenizedLine {
  readonly words: readonly string[];
  /** The variables that have no value. Their references are left in the words. */
  readonly unknown: readonly string[];
  readonly isOpen: boolean;
  /** The offsets of each word as it is written, with its quotes. A variable that expands to several words has one span. */
  readonly spans: readonly { readonly start: number; readonly end: number }[];
}

/** Matches the next token of a line: an escape, a variable, a quote, a comment sign, whitespace, or a run of other characters. */
const LINE_TOKEN_PATTERN =
  /^(?:\\(?:x[\da-f]{2}|.?)|\$(?:\{(?<braced>\.?\w+)(?<list>\[\*\])?(?:-(?<fallback>[^}]*))?\}|(?<plain>\.?[a-z_]\w*))|["'#$]|\s+|[^\\$"'#\s]+)/i;
/** No character has a special meaning between single quotes. */
const SINGLE_QUOTED_TOKEN_PATTERN = /^(?:'|[^']+)/;
const ESCAPE_SEQUENCES = new Map([
  ['n', '\n'],
  ['r', '\r'],
  ['t', '\t'],
]);

/** Splits a line into words, and stops once the line is too long to be valid. Variables are expanded only between double quotes. */
export function tokenizeHaproxyLine(line: string, environment: HaproxyVariables = new Map()): TokenizedLine {
  const words: string[] = [];
  const unknown: string[] = [];
  const spans: { start: number; end: number }[] = [];
  let word: string | undefined;
  let quote = '';
  let rest = line;
  let length = 0;
  const add = (complete: string): void => {
    words.push(complete);
    length += complete.length + 1;
  };
  while (rest !== '' && length + (word?.length ?? 0) <= MAX_LINE_LENGTH) {
    const found = (quote === "'" ? SINGLE_QUOTED_TOKEN_PATTERN : LINE_TOKEN_PATTERN).exec(rest);
    const [token, groups = {}] = [found?.[0] ?? rest, found?.groups];
    const start = line.length - rest.length;
    if (quote !== '' || (token !== '#' && token.trim() !== ''))
      spans.push({ start, ...(word !== undefined && spans.pop()), end: start + token.length });
    rest = rest.slice(token.length);
    if (token === quote) quote = '';
    else if (quote === '' && /^["']$/.test(token)) {
      quote = token;
      word ??= '';
    } else if (quote === '' && token === '#') break;
    else if (quote === '' && token.trim() === '') {
      if (word !== undefined) add(word);
      word = undefined;
    } else if (quote === '"' && (groups.braced ?? groups.plain) !== undefined) {
      const { value, name } = resolveVariable(groups, environment);
      if (value === undefined) unknown.push(name);
      // An unknown variable becomes empty in a condition. Elsewhere its reference is kept, which makes reports clearer.
      const shown = value ?? (words[0]?.startsWith('.') ? '' : token);
      const [first = '', ...others] = groups.list === undefined ? [shown] : shown.split(/\s+/);
      word = (word ?? '') + first;
      for (const other of others) {
        add(word);
        word = other;
      }
    } else word = (word ?? '') + (quote === "'" ? token : unescapeToken(token, quote));
  }
  if (word !== undefined) words.push(word);
  return { words, unknown, isOpen: quote !== '', spans };
}

function resolveVariable(
  { braced, plain = '', fallback }: Readonly<Record<string, string | undefined>>,
  environment: HaproxyVariables,
): { readonly name: string; readonly value: string | undefined } {
  const name = braced ?? plain;
  // HAProxy itself sets the names that start with a dot: .FILE, .LINE and .SECTION.
  return { name, value: environment.get(name) ?? fallback ?? (name.startsWith('.') ? name : undefined) };
}

function unescapeToken(token: string, quote: string): string {
  if (!token.startsWith('\\')) return token;
  const character = token.slice(1);
  if (character.length > 1) return String.fromCodePoint(Number.parseInt(character.slice(1), 16));
  const isSpecial = [' ', '\\', '#', "'", '"'].includes(character) || (character === '$' && quote === '"');
  return ESCAPE_SEQUENCES.get(character) ?? (isSpecial ? character : token);
}
