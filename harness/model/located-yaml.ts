// A YAML file written by the user. Every problem is reported with its line, column and what was expected.
import { isMap, isNode, isScalar, isSeq, LineCounter, type ParsedNode, parseDocument } from 'yaml';
import { z } from 'zod';
import { UsageError } from '../util/errors.ts';
import { nearestName } from '../util/suggest.ts';
import { count } from '../util/text.ts';
import { formatPath, type Problem } from './topology/rules.ts';

type Path = Problem['path'];

interface YamlKind {
  /** "topology" */
  readonly what: string;
  readonly hint: string;
  /** Appended to a problem with a key that the file does not set. */
  readonly leftOut?: string;
}

export class LocatedYaml {
  readonly value: unknown;
  readonly #fileName: string;
  readonly #kind: YamlKind;
  readonly #lines = new LineCounter();
  readonly #contents: ParsedNode | null;

  /** @throws UsageError when the text is not valid YAML */
  constructor(text: string, fileName: string, kind: YamlKind) {
    this.#fileName = fileName;
    this.#kind = kind;
    const document = parseDocument(text, { lineCounter: this.#lines, prettyErrors: false });
    if (document.errors.length > 0) {
      throw this.#unusable(
        document.errors.map(({ pos, message }) => `${this.#place(pos[0])}: invalid YAML: ${message}`),
      );
    }
    this.#contents = document.contents;
    this.value = (document.toJS() as unknown) ?? {};
  }

  /** @param value the file's, completed with defaults. @throws UsageError with all problems */
  parse<T>(schema: z.ZodType<T>, value = this.value): T {
    const read = schema.safeParse(value);
    if (read.success) return read.data;
    throw this.unusable(this.problems(schema, value));
  }

  /** Where the file differs from the schema. */
  problems(schema: z.ZodType, value = this.value): readonly Problem[] {
    const { error } = schema.safeParse(value);
    return (error?.issues ?? []).flatMap((issue) => describeIssue(issue, schema, this.value));
  }

  /** One error with all problems in the file's order. A missing key is reported at the mapping that should contain it. */
  unusable(problems: readonly Problem[]): UsageError {
    const placed = problems
      .map((problem) => ({ ...problem, offset: offsetOf(this.#contents, problem.path) }))
      .sort((a, b) => a.offset - b.offset);
    return this.#unusable(
      placed.map(({ path, text, offset }) => {
        const subject = path.length === 0 ? '' : `${formatPath(path)}: `;
        const isLeftOut = path.length > 0 && valueAt(this.value, path.slice(0, 1)) === undefined;
        return `${this.#place(offset)}: ${subject}${text}${isLeftOut ? (this.#kind.leftOut ?? '') : ''}`;
      }),
    );
  }

  #place(offset: number): string {
    const { line, col } = this.#lines.linePos(offset);
    return `${this.#fileName}:${line}:${col}`;
  }

  #unusable(problems: readonly string[]): UsageError {
    const { what, hint } = this.#kind;
    const head = `invalid ${what} ${this.#fileName}, ${count(problems.length, 'problem')}`;
    return new UsageError(`${head}:\n${problems.join('\n')}`, { hint });
  }
}

function describeIssue(issue: z.core.$ZodIssue, schema: z.ZodType, file: unknown): Problem[] {
  const path = issue.path.map((part) => (typeof part === 'number' ? part : String(part)));
  if (issue.code !== 'unrecognized_keys') {
    return [{ path, text: `found ${describeValue(valueAt(file, path))}, expected ${issue.message}` }];
  }
  const known = keysAt(schema, path);
  return issue.keys.map((key) => {
    const meant = nearestName(key, known);
    const advice = meant ? `did you mean ${meant}?` : 'remove it.';
    return { path: [...path, key], text: `unknown key; ${advice} Valid keys: ${known.join(', ')}` };
  });
}

/** The keys that the schema allows in the mapping at a path. */
function keysAt(schema: unknown, path: Path): string[] {
  const [part, ...rest] = path;
  if (schema instanceof z.ZodExactOptional) return keysAt(schema.unwrap(), path);
  if (schema instanceof z.ZodUnion) return schema.options.flatMap((option) => keysAt(option, path));
  if (schema instanceof z.ZodArray) return keysAt(schema.element, rest);
  if (schema instanceof z.ZodRecord) return keysAt(schema.valueType, rest);
  if (!(schema instanceof z.ZodObject)) return [];
  return part === undefined ? Object.keys(schema.shape) : keysAt(schema.shape[part], rest);
}

function valueAt(file: unknown, path: Path): unknown {
  return path.reduce<unknown>(
    (container, key) =>
      typeof container === 'object' && container !== null
        ? (container as Record<string | number, unknown>)[key]
        : undefined,
    file,
  );
}

function describeValue(value: unknown): string {
  if (value === undefined || value === null) return 'nothing';
  if (Array.isArray(value)) return value.length === 0 ? 'an empty list' : 'a list';
  return typeof value === 'object' ? 'a mapping' : JSON.stringify(value);
}

function offsetOf(contents: ParsedNode | null, path: Path): number {
  let node: unknown = contents;
  let offset = contents?.range[0] ?? 0;
  for (const part of path) {
    if (isMap(node)) {
      const pair = node.items.find(({ key }) => isScalar(key) && key.value === part);
      if (!pair || !isScalar(pair.key)) return offset;
      offset = pair.key.range?.[0] ?? offset;
      node = pair.value;
    } else if (isSeq(node)) {
      node = node.items[Number(part)];
      offset = isNode(node) ? (node.range?.[0] ?? offset) : offset;
    } else return offset;
  }
  return offset;
}
