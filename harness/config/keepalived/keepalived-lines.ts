// Preprocesses a keepalived.conf into the lines that keepalived parses. It removes comments, inserts included files, selects one host's
// "@ID" lines, and expands variables and repetitions (keepalived.conf(5), from "Conditional configuration" on).
import { UsageError } from '../../util/errors.ts';
import { inputTooLargeError } from '../user-file.ts';

export interface ConfLocation {
  readonly file: string;
  /** The line number, starting at 1. */
  readonly line: number;
}

export interface ConfLine extends ConfLocation {
  readonly text: string;
}

/**
 * Returns the files that an include pattern matches, in order, or nothing if none can be read.
 * @param line the line number of the include, for error messages
 */
export type IncludeReader = (
  pattern: string,
  from: string,
  line: number,
) => Iterable<{ readonly file: string; readonly text: string }>;

export interface ExpandOptions {
  /** The ID against which "@ID" lines are matched. This is keepalived's option --config-id, which defaults to the short host name. */
  readonly configId: string;
  readonly readInclude?: IncludeReader;
}

export interface ExpandedConf {
  readonly lines: readonly ConfLine[];
  /** The includes that matched no file. */
  readonly unread: readonly ConfLine[];
}

/** @throws UsageError for an unclosed quote, and for variables or includes that expand endlessly */
export function expandKeepalivedConf(text: string, file: string, options: ExpandOptions): ExpandedConf {
  const expansion = new KeepalivedConfExpander(options);
  expansion.read(text, file, 0);
  return expansion;
}

const MAX_EXPANDED_LINES = 20_000;
const MAX_LINE_LENGTH = 10_000;
const MAX_EXPANSION_DEPTH = 200;
/** The limit on the total text of all files and repetitions, including comments. */
const MAX_TOTAL_CHARACTERS = 4 * 2 ** 20;

/**
 * Matches a variable reference: "$NAME" before a space, comma, parenthesis or the end of the line, or "${NAME}", which may have parameters.
 */
const VARIABLE_REFERENCE_PATTERN = /\$(?:([A-Za-z_]\w*)(?=[ \t,)]|$)|\{([A-Za-z_]\w*)[ \d]*\})/g;

class KeepalivedConfExpander implements ExpandedConf {
  readonly lines: ConfLine[] = [];
  readonly unread: ConfLine[] = [];
  readonly #options: ExpandOptions;
  readonly #variables: Map<string, readonly string[]>;
  /** The lines so far of a multi-line variable whose definition is still being read. */
  #definition: string[] | undefined;
  #count = 0;
  #characters = 0;
  /** The stack of open files: the top-level file first, and the file that is being read last. */
  readonly #reading: string[] = [];

  constructor(options: ExpandOptions) {
    this.#options = options;
    this.#variables = new Map([
      ['_INSTANCE', [options.configId]],
      ['_RANDOM', ['0']],
      ['_HASH', ['#']],
      ['_BANG', ['!']],
    ]);
  }

  read(text: string, file: string, depth: number): void {
    this.#reading.push(file);
    const folder = file.slice(0, Math.max(0, file.lastIndexOf('/')));
    for (const [index, raw] of text.split(/\r?\n/).entries()) {
      this.#variables.set('_PWD', [folder]);
      const place = { file, line: index + 1 };
      this.#countCharacters(raw, place);
      const line = withoutComment(raw, place);
      if (raw === '') this.#definition = undefined;
      if (line === '') continue;
      if (this.#definition) this.#continueDefinition(this.#definition, line);
      else this.#expand(line, place, depth);
    }
    this.#reading.pop();
  }

  #countCharacters(text: string, { file, line }: ConfLocation): void {
    this.#characters += text.length + 1;
    if (this.#characters > MAX_TOTAL_CHARACTERS)
      throw inputTooLargeError(
        `${file}:${line}`,
        `more than ${MAX_TOTAL_CHARACTERS / 2 ** 20} MiB of text, with includes and repetitions`,
      );
  }

  #expand(line: string, place: ConfLocation, depth: number): void {
    // Only generated lines are counted here, because `read` has already counted the file's own lines.
    if (depth >= this.#reading.length) this.#countCharacters(line, place);
    this.#count += 1;
    const excess = [
      depth > MAX_EXPANSION_DEPTH &&
        `variables nested more than ${MAX_EXPANSION_DEPTH} levels deep; one may contain itself`,
      this.#count > MAX_EXPANDED_LINES &&
        `more than ${MAX_EXPANDED_LINES} lines, with includes and repetitions`,
      line.length > MAX_LINE_LENGTH && `a line of more than ${MAX_LINE_LENGTH} characters`,
    ].find(Boolean);
    if (excess) throw inputTooLargeError(`${place.file}:${place.line}`, excess);
    if (line.startsWith('@')) {
      const [, not = '', id, rest] = /^@(\^?)(\S*)\s+(.+)$/.exec(line) ?? [];
      const applies = (id === this.#options.configId) === (not === '');
      if (rest !== undefined && applies) this.#expand(rest, place, depth + 1);
      return;
    }
    const [, name, value = ''] = /^\$([A-Za-z_]\w*)=\s*(.*)$/.exec(line) ?? [];
    if (name !== undefined) {
      const lines: string[] = [];
      this.#variables.set(name, lines);
      this.#continueDefinition(lines, value);
    } else if (/^~(SEQ|LST)/.test(line)) this.#repeat(line, place, depth);
    else if (!this.#substitute(line, place, depth)) this.#add(line, place, depth);
  }

  /** A definition continues as long as its lines end with a backslash. */
  #continueDefinition(lines: string[], text: string): void {
    const goesOn = text.endsWith('\\');
    const own = goesOn ? text.slice(0, -1).trim() : text;
    if (own !== '' || !goesOn) lines.push(own);
    this.#definition = goesOn ? lines : undefined;
  }

  /** @returns false if the line contains no known variable */
  #substitute(line: string, place: ConfLocation, depth: number): boolean {
    for (const match of line.matchAll(VARIABLE_REFERENCE_PATTERN)) {
      const [reference, plain, braced = ''] = match;
      const [before, after] = [line.slice(0, match.index), line.slice(match.index + reference.length)];
      const lines = this.#variables.get(plain ?? braced);
      // A multi-line variable must be the last item on its line.
      if (!lines || (lines.length > 1 && after !== '')) continue;
      const [first = '', ...others] = lines;
      for (const text of [before + first + after, ...others]) {
        const expanded = withoutComment(text, place);
        if (expanded !== '') this.#expand(expanded, place, depth + 1);
      }
      return true;
    }
    return false;
  }

  /** Expands the repetitions "~SEQ(name, first, step, last) text" and "~LST({names}, {values}, {values}) text". */
  #repeat(line: string, place: ConfLocation, depth: number): void {
    const [, kind = '', hex, list = '', text = ''] = /^~(SEQ|LST)(x?)\s*\(([^)]*)\)\s*(.*)$/.exec(line) ?? [];
    const sets = kind === 'SEQ' ? this.#sequence(list, hex === 'x') : parseListArguments(list);
    const [names = [], ...values] = sets;
    if (text === '') this.#count += values.length;
    for (const set of values) {
      for (const [index, name] of names.entries()) this.#variables.set(name, [set[index] ?? '']);
      if (text !== '') this.#expand(text, place, depth + 1);
    }
  }

  #sequence(list: string, isHex: boolean): readonly (readonly string[])[] {
    const [name = '', ...parts] = list.split(',').map((part) => part.trim());
    const numbers = parts.map((part) => Number(this.#variables.get(part.replace(/[${}]/g, ''))?.[0] ?? part));
    const last = numbers.at(-1) ?? 0;
    const first = numbers.length > 1 ? (numbers[0] ?? 0) : Math.sign(last) || 1;
    const step = numbers.length > 2 ? (numbers[1] ?? 0) : last < first ? -1 : 1;
    const count = Math.floor((last - first) / step) + 1;
    if (!(count > 0)) return [];
    return [
      [name],
      ...Array.from({ length: Math.min(count, MAX_EXPANDED_LINES) }, (_, index) => [
        (first + index * step).toString(isHex ? 16 : 10),
      ]),
    ];
  }

  #add(text: string, place: ConfLocation, depth: number): void {
    const [, pattern] = /^include[rmwba]?\s+(.+)$/.exec(text) ?? [];
    if (pattern === undefined) {
      this.lines.push({ text, ...place });
      return;
    }
    let isRead = false;
    for (const { file, text: content } of this.#options.readInclude?.(pattern, place.file, place.line) ??
      []) {
      isRead = true;
      if (this.#reading.includes(file)) {
        const loop = [...this.#reading.slice(this.#reading.indexOf(file)), file].join(' → ');
        throw new UsageError(`${place.file}:${place.line}: the includes form a loop: ${loop}`, {
          hint: 'include each file once',
        });
      }
      this.read(content, file, depth + 1);
    }
    if (!isRead) this.unread.push({ text: pattern, ...place });
  }
}

/** Parses the arguments of ~LST: "{a, b}, {1, 2}" becomes [[a, b], [1, 2]], and "a, 1, 2" becomes [[a], [1], [2]]. */
function parseListArguments(list: string): readonly (readonly string[])[] {
  return [...list.matchAll(/\{([^}]*)\}|[^\s,{}]+/g)].map(([whole, several]) =>
    (several ?? whole).split(',').map((value) => value.trim()),
  );
}

function withoutComment(raw: string, { file, line }: ConfLocation): string {
  const { text, isQuoted } = splitKeepalivedComment(raw);
  if (isQuoted) throw new UsageError(`${file}:${line}: expected a closing quote`);
  return text;
}

interface UncommentedLine {
  readonly text: string;
  /** The offset of the comment, or else the length of the line. */
  readonly end: number;
  /** Set if a quote is not closed. */
  readonly isQuoted: boolean;
}

/** Comments start with ! or # outside quotes, unless a backslash precedes them. */
export function splitKeepalivedComment(raw: string): UncommentedLine {
  let text = '';
  let end = 0;
  let isQuoted = false;
  for (const [part] of raw.matchAll(/\\.|[^\\"!#]+|./gs)) {
    if (part === '"') isQuoted = !isQuoted;
    else if (!isQuoted && (part === '!' || part === '#')) break;
    text += !isQuoted && /^\\[!#]$/.test(part) ? part.slice(1) : part;
    end += part.length;
  }
  return { text: text.trim(), end, isQuoted };
}
