// Parses users' YAML, including anchors and merge keys. Size limits prevent a small file from expanding into a huge value.
import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  parseAllDocuments,
  type ParsedNode,
  type YAMLMap,
} from 'yaml';
import { MAX_YAML_DEPTH, findExceededYamlLimit, TOO_DEEP_MESSAGE } from './yaml-size.ts';

interface YamlSizeLimits {
  /** The maximum number of tokens in the source text. */
  readonly tokens: number;
  /** The maximum number of items in one list. */
  readonly items: number;
  /** The maximum number of keys in one mapping. */
  readonly keys: number;
  /** The maximum number of values after all aliases are expanded. */
  readonly values: number;
}

/** The limits for other programs' files, which are enough for 8 MiB of manifests. */
const FOREIGN_FILE_LIMITS: YamlSizeLimits = {
  tokens: 1_000_000,
  items: Infinity,
  keys: Infinity,
  values: 1_000_000,
};
/**
 * The limits for holdfast's own files, which are enough for twice the 5,000 nodes that Kubernetes supports. They are lower because every
 * value is validated and may produce an error.
 */
const HOLDFAST_FILE_LIMITS: YamlSizeLimits = { tokens: 500_000, items: 10_000, keys: 1_000, values: 250_000 };
/** The maximum total length of all strings after all aliases are expanded. */
const MAX_EXPANDED_CHARACTERS = 32 * 2 ** 20;
const MAX_REPORTED_YAML_ERRORS = 10;
const FILE_TOO_LARGE_HINT = 'check the path, or split the file';

export interface YamlDocument {
  readonly value: unknown;
  readonly contents: ParsedNode | null;
  readonly lines: LineCounter;
  /** The text of the whole file. */
  readonly source: string;
}

export interface ParsedYaml {
  /** The documents of the file, except empty ones. */
  readonly documents: readonly YamlDocument[];
  /** Error messages that start with the line and column, such as "3:7: …". */
  readonly mistakes: readonly string[];
}

/** Gives a scalar without quotes or a tag its value. */
export type ScalarReader = (text: string) => unknown;

/**
 * @param isForeign true for another program's file, which may be larger and may repeat keys (the last value wins, as in kubectl)
 * @param readScalar by default, scalars have their values of YAML 1.2
 */
export function parseYaml(text: string, isForeign = false, readScalar?: ScalarReader): ParsedYaml {
  const limits = isForeign ? FOREIGN_FILE_LIMITS : HOLDFAST_FILE_LIMITS;
  const excess = findExceededYamlLimit(text, limits.tokens);
  if (excess) return tooLargeResult(text, excess.offset, excess.what);
  const lines = new LineCounter();
  const parsed = parseUnlessTooDeep(text, lines);
  if (!parsed) return tooLargeResult(text, 0, TOO_DEEP_MESSAGE);
  const mistakes: string[] = [];
  const mistake = (offset: number, what: string): void => {
    const { line, col } = lines.linePos(offset);
    if (mistakes.length < MAX_REPORTED_YAML_ERRORS) mistakes.push(`${line}:${col}: invalid YAML: ${what}`);
  };
  const documents: YamlDocument[] = [];
  const expansion = new YamlAliasExpander(isForeign, limits, readScalar);
  for (const { contents, errors } of parsed) {
    for (const { pos, message, code } of errors)
      mistake(pos[0], code === 'RESOURCE_EXHAUSTION' ? TOO_DEEP_MESSAGE : message);
    try {
      const value = errors.length > 0 ? null : expansion.valueOfDocument(contents);
      if (value !== null) documents.push({ value, contents, lines, source: text });
    } catch (thrown) {
      if (thrown instanceof YamlSizeLimitError) return tooLargeResult(text, thrown.offset, thrown.message);
      if (!(thrown instanceof YamlContentError)) throw thrown;
      mistake(thrown.offset, thrown.message);
    }
  }
  return { documents, mistakes };
}

/** Returns undefined if the text is nested so deeply that the parser overflows the stack. */
function parseUnlessTooDeep(text: string, lineCounter: LineCounter): readonly Document.Parsed[] | undefined {
  const { stackTraceLimit } = Error;
  // Stack traces are disabled, because every token can produce an error and the traces would take most of the time and memory.
  Error.stackTraceLimit = 0;
  try {
    return parseAllDocuments(text, {
      lineCounter,
      prettyErrors: false,
      uniqueKeys: false,
      logLevel: 'silent',
    });
  } catch (thrown) {
    if (thrown instanceof RangeError) return undefined;
    throw thrown;
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

function tooLargeResult(text: string, offset: number, what: string): ParsedYaml {
  const before = text.slice(0, offset);
  const place = `${before.split('\n').length}:${offset - before.lastIndexOf('\n')}`;
  return { documents: [], mistakes: [`${place}: too large: ${what}; ${FILE_TOO_LARGE_HINT}`] };
}

export function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

class YamlContentError extends Error {
  readonly offset: number;

  constructor({ range }: ParsedNode, message: string) {
    super(message);
    this.offset = range[0];
  }
}

class YamlSizeLimitError extends YamlContentError {}

/**
 * Converts YAML nodes to plain values and expands aliases. The yaml library's own conversion reports a bad alias without its line, accepts
 * cycles, and takes quadratic time for aliases.
 */
class YamlAliasExpander {
  readonly #mayRepeatKeys: boolean;
  readonly #anchors = new Map<string, ParsedNode>();
  /** An anchor may be redefined later, so each alias remembers the node that it resolved to first. */
  readonly #targets = new Map<ParsedNode, ParsedNode>();
  readonly #seen = new Set<ParsedNode>();
  readonly #limits: YamlSizeLimits;
  readonly #readScalar: ScalarReader | undefined;
  /** Values and characters are counted across all documents of the file. */
  #values = 0;
  #characters = 0;

  constructor(mayRepeatKeys: boolean, limits: YamlSizeLimits, readScalar?: ScalarReader) {
    this.#mayRepeatKeys = mayRepeatKeys;
    this.#limits = limits;
    this.#readScalar = readScalar;
  }

  valueOfDocument(contents: ParsedNode | null): unknown {
    this.#anchors.clear();
    return this.valueOf(contents, 0);
  }

  valueOf(node: ParsedNode | null, depth: number): unknown {
    if (!node) return null;
    if (depth > MAX_YAML_DEPTH) throw new YamlSizeLimitError(node, TOO_DEEP_MESSAGE);
    this.#count(node, isScalar(node) && typeof node.value === 'string' ? node.value : '');
    if (isAlias(node)) return this.valueOf(this.#targetOf(node, node.source), depth);
    if (node.anchor !== undefined && !this.#seen.has(node)) {
      this.#seen.add(node);
      this.#anchors.set(node.anchor, node);
    }
    if (isMap(node)) return this.#mapping(node, depth + 1);
    if (isSeq(node)) return node.items.map((item) => this.valueOf(item, depth + 1));
    return this.#readScalar && node.type === 'PLAIN' && !node.tag
      ? this.#readScalar(node.source)
      : node.value;
  }

  #count(node: ParsedNode, text: string): void {
    const { values, items, keys } = this.#limits;
    this.#values += 1;
    this.#characters += text.length;
    if (isSeq(node) && node.items.length > items)
      throw new YamlSizeLimitError(node, `a list of more than ${items} items`);
    if (isMap(node) && node.items.length > keys)
      throw new YamlSizeLimitError(node, `a mapping of more than ${keys} keys`);
    if (this.#values > values)
      throw new YamlSizeLimitError(
        node,
        `more than ${values / 1e6} million values, with all aliases replaced`,
      );
    if (this.#characters > MAX_EXPANDED_CHARACTERS)
      throw new YamlSizeLimitError(
        node,
        `more than ${MAX_EXPANDED_CHARACTERS / 2 ** 20} MiB of text, with all aliases replaced`,
      );
  }

  #targetOf(alias: ParsedNode, name: string): ParsedNode {
    const target = this.#targets.get(alias) ?? this.#anchors.get(name);
    if (!target) throw new YamlContentError(alias, `*${name} needs an anchor &${name} before it`);
    if (alias.range[0] < target.range[1])
      throw new YamlContentError(alias, `*${name} is inside its own anchor`);
    this.#targets.set(alias, target);
    return target;
  }

  #mapping({ items }: YAMLMap.Parsed, depth: number): object {
    const own = new Map<string, unknown>();
    const merged = new Map<string, unknown>();
    for (const { key, value: node } of items) {
      const [name, value] = [this.valueOf(key, depth), this.valueOf(node, depth)];
      const text = typeof name === 'string' ? name : JSON.stringify(name);
      // A key that is itself a mapping or list counts towards the size limit, because its JSON escaping doubles with each level of nesting.
      if (typeof name === 'object' && name !== null) this.#count(key, text);
      if (text === '<<' && isScalar(key) && key.type === 'PLAIN') {
        for (const source of [value].flat()) {
          if (!isMapping(source))
            throw new YamlContentError(key, '<< needs a mapping, or a list of mappings');
          for (const [inner, one] of Object.entries(source)) if (!merged.has(inner)) merged.set(inner, one);
        }
      } else if (own.has(text) && !this.#mayRepeatKeys)
        throw new YamlContentError(key, `the key ${text} is there twice; keys must be unique`);
      else own.set(text, value);
    }
    return Object.fromEntries([...merged, ...own]);
  }
}

/** Returns a mapping without the given keys. Any other value is returned unchanged. */
export function withoutKeys(value: unknown, keys: readonly string[]): unknown {
  return isMapping(value)
    ? Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key)))
    : value;
}
