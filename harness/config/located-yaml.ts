// Parses and validates a user's YAML file. Every problem is reported with its line, its column and the expected value.
import { isMap, isNode, isScalar, isSeq, LineCounter, type ParsedNode } from 'yaml';
import { z } from 'zod';
import { formatPath, type Problem } from '../domain/topology/rules.ts';
import { UsageError } from '../util/errors.ts';
import { nearestName } from '../util/suggest.ts';
import { count, shortened } from '../util/text.ts';
import { isMapping, parseYaml, type YamlDocument } from './yaml-documents.ts';

type Path = Problem['path'];

/** The maximum number of problems that one error message lists. */
const PROBLEMS_SHOWN = 50;
const PROBLEM_LENGTH_MAX = 2_000;

interface YamlKind {
  /** The kind of file, as error messages name it, such as "topology". */
  readonly what: string;
  readonly hint: string;
  /** Text that is appended to a problem if the file does not set the key in question. */
  readonly leftOut?: string;
}

export class LocatedYaml {
  readonly value: unknown;
  readonly #fileName: string;
  readonly #kind: YamlKind;
  readonly #lines: LineCounter;
  readonly #contents: ParsedNode | null;

  /**
   * Parses another program's file, which may contain several documents.
   * @throws UsageError if the text is not valid YAML
   */
  static documents(text: string, fileName: string, kind: YamlKind): readonly LocatedYaml[] {
    return validDocuments(text, fileName, kind, true).map((one) => new LocatedYaml(one, fileName, kind));
  }

  /** @throws UsageError if the text is not a single valid YAML document */
  constructor(text: string | YamlDocument, fileName: string, kind: YamlKind) {
    this.#fileName = fileName;
    this.#kind = kind;
    const [first, second] = typeof text === 'string' ? validDocuments(text, fileName, kind, false) : [text];
    this.#lines = first?.lines ?? new LineCounter();
    this.#contents = first?.contents ?? null;
    this.value = first?.value ?? {};
    if (second)
      throw unusable(fileName, kind, [
        `${this.#place(second.contents?.range[0] ?? 0)}: found a second document, expected one`,
      ]);
  }

  lineOf(path: Path): number {
    return this.#lines.linePos(offsetOf(this.#contents, path)).line;
  }

  /**
   * @param value the data to validate, such as the file's content merged with defaults
   * @throws UsageError that lists all problems
   */
  parse<T>(schema: z.ZodType<T>, value = this.value): T {
    const read = schema.safeParse(value);
    if (read.success) return read.data;
    throw this.unusable(this.problems(schema, value));
  }

  /** Returns the places where the file violates the schema. */
  problems(schema: z.ZodType, value = this.value): readonly Problem[] {
    const { error } = schema.safeParse(value, { error: expectedByDefault });
    return (error?.issues ?? []).flatMap((issue) => describeIssue(issue, schema, this.value));
  }

  /** Builds one error that lists all problems in file order. A missing key is reported at the mapping that should contain it. */
  unusable(problems: readonly Problem[]): UsageError {
    const placed = problems
      .map((problem) => ({ ...problem, offset: offsetOf(this.#contents, problem.path) }))
      .sort((a, b) => a.offset - b.offset);
    return unusable(
      this.#fileName,
      this.#kind,
      placed.map(({ path, text, offset }) => {
        const subject = path.length === 0 ? '' : `${formatPath(path)}: `;
        const isLeftOut = path.length > 0 && valueAt(this.value, path.slice(0, 1)) === undefined;
        return `${this.#place(offset)}: ${subject}${text}${isLeftOut ? (this.#kind.leftOut ?? '') : ''}`;
      }),
    );
  }

  #place(offset: number): string {
    const { line, col } = this.#lines.linePos(offset);
    return `${this.#fileName}:${line || 1}:${col || 1}`;
  }
}

function validDocuments(
  text: string,
  fileName: string,
  kind: YamlKind,
  isForeign: boolean,
): readonly YamlDocument[] {
  const { documents, mistakes } = parseYaml(text, isForeign);
  if (mistakes.length > 0)
    throw unusable(
      fileName,
      kind,
      mistakes.map((one) => `${fileName}:${one}`),
    );
  return documents;
}

function unusable(fileName: string, { what, hint }: YamlKind, problems: readonly string[]): UsageError {
  const shown = problems.slice(0, PROBLEMS_SHOWN).map((problem) => shortened(problem, PROBLEM_LENGTH_MAX));
  if (problems.length > shown.length) shown.push(`and ${problems.length - shown.length} more`);
  return new UsageError(
    `invalid ${what} ${fileName}, ${count(problems.length, 'problem')}:\n${shown.join('\n')}`,
    { hint },
  );
}

/** Describes the expected value for schemas that have no error message of their own. */
function expectedByDefault(issue: z.core.$ZodRawIssue): string {
  const names: Readonly<Record<string, string>> = {
    string: 'a text',
    number: 'a number',
    boolean: 'true or false',
    array: 'a list',
    object: 'a mapping',
    record: 'a mapping',
  };
  return (issue.code === 'invalid_type' ? names[issue.expected] : undefined) ?? 'another value';
}

function describeIssue(issue: z.core.$ZodIssue, schema: z.ZodType, file: unknown): Problem[] {
  const path = issue.path.map((part) => (typeof part === 'number' ? part : String(part)));
  const closest =
    issue.code === 'invalid_union' && isMapping(valueAt(file, path))
      ? closestMapping(issue.errors)
      : undefined;
  if (closest)
    return closest.flatMap((inner) =>
      describeIssue({ ...inner, path: [...path, ...inner.path] }, schema, file),
    );
  if (issue.code !== 'unrecognized_keys') {
    return [{ path, text: `found ${describeValue(valueAt(file, path))}, expected ${issue.message}` }];
  }
  const known = [...new Set(keysAt(schema, path))].filter((key) => !issue.keys.includes(key));
  return issue.keys.map((key) => {
    const meant = nearestName(key, known);
    const advice = meant ? `; did you mean ${meant}?` : '.';
    return { path: [...path, key], text: `unknown key${advice} Valid keys: ${known.join(', ')}` };
  });
}

/** For a union of mappings, returns the issues of the variant with the fewest unknown keys, or undefined if there is no clear winner. */
function closestMapping(
  kinds: readonly (readonly z.core.$ZodIssue[])[],
): readonly z.core.$ZodIssue[] | undefined {
  const unknownKeys = (issues: readonly z.core.$ZodIssue[]): number =>
    issues.flatMap((one) => (one.code === 'unrecognized_keys' ? one.keys : [])).length;
  const [first, second] = kinds
    .filter((issues) => issues.every(({ code, path }) => code === 'unrecognized_keys' || path.length > 0))
    .toSorted((one, other) => unknownKeys(one) - unknownKeys(other));
  return first && second && unknownKeys(first) < unknownKeys(second) ? first : undefined;
}

/** Returns the keys that the schema allows in the mapping at this path. */
function keysAt(schema: unknown, path: Path): string[] {
  const [part, ...rest] = path;
  if (schema instanceof z.ZodExactOptional) return keysAt(schema.unwrap(), path);
  if (schema instanceof z.ZodUnion) return schema.options.flatMap((option) => keysAt(option, path));
  if (schema instanceof z.ZodArray) return keysAt(schema.element, rest);
  if (schema instanceof z.ZodRecord) return keysAt(schema.valueType, rest);
  if (!(schema instanceof z.ZodObject)) return [];
  return part === undefined ? Object.keys(schema.shape) : keysAt(schema.shape[part], rest);
}

export function valueAt(file: unknown, path: Path): unknown {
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
