// Parses the YAML of users: with anchors and merge keys, and within limits that keep a small file from becoming a huge value.
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  parseAllDocuments,
  type ParsedNode,
  type YAMLMap,
} from 'yaml';

const DEEPEST = 100;
/** With every alias replaced. */
const MOST_VALUES = 1_000_000;

export interface YamlDocument {
  readonly value: unknown;
  readonly contents: ParsedNode | null;
  readonly lines: LineCounter;
}

export interface ParsedYaml {
  /** Without empty ones. */
  readonly documents: readonly YamlDocument[];
  /** "3:7: …" */
  readonly mistakes: readonly string[];
}

/** @param mayRepeatKeys the last one counts, as for kubectl */
export function parseYaml(text: string, mayRepeatKeys = false): ParsedYaml {
  const lines = new LineCounter();
  const mistakes: string[] = [];
  const mistake = (offset: number, what: string): void => {
    const { line, col } = lines.linePos(offset);
    mistakes.push(`${line}:${col}: invalid YAML: ${what}`);
  };
  const options = { lineCounter: lines, prettyErrors: false, uniqueKeys: false, logLevel: 'silent' } as const;
  const documents = parseAllDocuments(text, options).flatMap(({ contents, errors }) => {
    for (const { pos, message, code } of errors.slice(0, 10))
      mistake(pos[0], code === 'RESOURCE_EXHAUSTION' ? `nested more than ${DEEPEST} levels deep` : message);
    try {
      const value = errors.length > 0 ? null : new Expansion(mayRepeatKeys).valueOf(contents, 0);
      return value === null ? [] : [{ value, contents, lines }];
    } catch (thrown) {
      if (!(thrown instanceof Mistake)) throw thrown;
      mistake(thrown.offset, thrown.message);
      return [];
    }
  });
  return { documents, mistakes };
}

export function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

class Mistake extends Error {
  readonly offset: number;

  constructor({ range }: ParsedNode, message: string) {
    super(message);
    this.offset = range[0];
  }
}

/** The library's own conversion reports a wrong alias without its line, accepts circles, and needs quadratic time for aliases. */
class Expansion {
  readonly #mayRepeatKeys: boolean;
  readonly #anchors = new Map<string, ParsedNode>();
  /** An anchor may be set again later, so each alias keeps the node that it found first. */
  readonly #targets = new Map<ParsedNode, ParsedNode>();
  readonly #seen = new Set<ParsedNode>();
  #count = 0;

  constructor(mayRepeatKeys: boolean) {
    this.#mayRepeatKeys = mayRepeatKeys;
  }

  valueOf(node: ParsedNode | null, depth: number): unknown {
    if (!node) return null;
    this.#count += 1;
    if (depth > DEEPEST) throw new Mistake(node, `nested more than ${DEEPEST} levels deep`);
    if (this.#count > MOST_VALUES)
      throw new Mistake(node, 'more than a million values, with all aliases replaced');
    if (isAlias(node)) return this.valueOf(this.#targetOf(node, node.source), depth);
    if (node.anchor !== undefined && !this.#seen.has(node)) {
      this.#seen.add(node);
      this.#anchors.set(node.anchor, node);
    }
    if (isMap(node)) return this.#mapping(node, depth + 1);
    return isSeq(node) ? node.items.map((item) => this.valueOf(item, depth + 1)) : node.value;
  }

  #targetOf(alias: ParsedNode, name: string): ParsedNode {
    const target = this.#targets.get(alias) ?? this.#anchors.get(name);
    if (!target) throw new Mistake(alias, `*${name} needs an anchor &${name} before it`);
    if (alias.range[0] < target.range[1]) throw new Mistake(alias, `*${name} is inside its own anchor`);
    this.#targets.set(alias, target);
    return target;
  }

  #mapping({ items }: YAMLMap.Parsed, depth: number): object {
    const own = new Map<string, unknown>();
    let merged = {};
    for (const { key, value: node } of items) {
      const [name, value] = [this.valueOf(key, depth), this.valueOf(node, depth)];
      const text = typeof name === 'string' ? name : JSON.stringify(name);
      if (text === '<<' && isScalar(key) && key.type === 'PLAIN') {
        for (const source of [value].flat()) {
          if (!isMapping(source)) throw new Mistake(key, '<< needs a mapping, or a list of mappings');
          merged = { ...source, ...merged };
        }
      } else if (own.has(text) && !this.#mayRepeatKeys)
        throw new Mistake(key, `the key ${text} is there twice; keys must be unique`);
      else own.set(text, value);
    }
    return { ...merged, ...Object.fromEntries(own) };
  }
}

/** Anything but a mapping stays as it is. */
export function withoutKeys(value: unknown, keys: readonly string[]): unknown {
  return isMapping(value)
    ? Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key)))
    : value;
}
