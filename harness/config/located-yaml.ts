// Parses and validates a user's YAML file. Every problem is reported with its line, its column and the expected value.
import { isMap, isNode, isScalar, isSeq, LineCounter, type ParsedNode } from 'yaml';
import { z } from 'zod';
import { formatKeyPath, type TopologyProblem } from '../domain/topology/rules.ts';
import { UsageError } from '../util/errors.ts';
import { nearestName } from '../util/suggest.ts';
import { pluralize, truncateMiddle } from '../util/text.ts';
import { describeUnusualSpace, UNUSUAL_SPACE_HINT } from './user-file.ts';
import { isMapping, parseYaml, type YamlDocument, type ScalarReader } from './yaml-documents.ts';

type YamlKeyPath = TopologyProblem['path'];

/** The maximum number of problems that one error message lists. */
const MAX_PROBLEMS_SHOWN = 50;
const MAX_PROBLEM_LENGTH = 2_000;

interface YamlErrorContext {
  /** The kind of file, as error messages name it, such as "topology". */
  readonly what: string;
  readonly hint: string;
  /** Text that is appended to a problem if the file does not set the key in question. */
  readonly leftOut?: string;
  readonly readScalar?: ScalarReader;
}

export class LocatedYaml {
  readonly value: unknown;
  readonly #fileName: string;
  readonly #source: string;
  readonly #kind: YamlErrorContext;
  readonly #lines: LineCounter;
  readonly #contents: ParsedNode | null;

  /**
   * Parses another program's file, which may contain several documents.
   * @throws UsageError if the text is not valid YAML
   */
  static documents(text: string, fileName: string, kind: YamlErrorContext): readonly LocatedYaml[] {
    return parseDocumentsOrThrow(text, fileName, kind, true).map(
      (one) => new LocatedYaml(one, fileName, kind),
    );
  }

  /** @throws UsageError if the text is not a single valid YAML document */
  constructor(text: string | YamlDocument, fileName: string, kind: YamlErrorContext) {
    this.#fileName = fileName;
    this.#kind = kind;
    const [first, second] =
      typeof text === 'string' ? parseDocumentsOrThrow(text, fileName, kind, false) : [text];
    this.#source = first?.source ?? '';
    this.#lines = first?.lines ?? new LineCounter();
    this.#contents = first?.contents ?? null;
    this.value = first?.value ?? {};
    if (second)
      throw invalidFileError(fileName, this.#source, kind, [
        `${this.#place(second.contents?.range[0] ?? 0)}: found a second document, expected one`,
      ]);
  }

  lineOf(path: YamlKeyPath): number {
    return this.#lines.linePos(sourceOffsetOfPath(this.#contents, path)).line;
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

  /** Like `parse`, for a value that comes from a part of the file. */
  parseAt<T>(path: YamlKeyPath, schema: z.ZodType<T>, value: unknown): T {
    const read = schema.safeParse(value, { error: describeExpectedType });
    if (read.success) return read.data;
    const problems = read.error.issues.flatMap((issue) => describeIssue(issue, schema, value));
    throw this.unusable(problems.map((problem) => ({ ...problem, path: [...path, ...problem.path] })));
  }

  /** Returns the places where the file violates the schema. */
  problems(schema: z.ZodType, value = this.value): readonly TopologyProblem[] {
    const { error } = schema.safeParse(value, { error: describeExpectedType });
    return (error?.issues ?? []).flatMap((issue) => describeIssue(issue, schema, this.value));
  }

  /** Builds one error that lists all problems in file order. A missing key is reported at the mapping that should contain it. */
  unusable(problems: readonly TopologyProblem[]): UsageError {
    const placed = problems
      .map((problem) => ({ ...problem, offset: sourceOffsetOfPath(this.#contents, problem.path) }))
      .sort((a, b) => a.offset - b.offset);
    return invalidFileError(
      this.#fileName,
      this.#source,
      this.#kind,
      placed.map(({ path, text, offset }) => {
        const subject = path.length === 0 ? '' : `${formatKeyPath(path)}: `;
        const isLeftOut = path.length > 0 && valueAtPath(this.value, path.slice(0, 1)) === undefined;
        return `${this.#place(offset)}: ${subject}${text}${isLeftOut ? (this.#kind.leftOut ?? '') : ''}`;
      }),
    );
  }

  #place(offset: number): string {
    const { line, col } = this.#lines.linePos(offset);
    return `${this.#fileName}:${line || 1}:${col || 1}`;
  }
}

function parseDocumentsOrThrow(
  text: string,
  fileName: string,
  kind: YamlErrorContext,
  isForeign: boolean,
): readonly YamlDocument[] {
  const { documents, mistakes } = parseYaml(text, isForeign, kind.readScalar);
  if (mistakes.length > 0)
    throw invalidFileError(
      fileName,
      text,
      kind,
      mistakes.map((one) => `${fileName}:${one}`),
    );
  return documents;
}

function invalidFileError(
  fileName: string,
  source: string,
  { what, hint }: YamlErrorContext,
  problems: readonly string[],
): UsageError {
  const shown = problems
    .slice(0, MAX_PROBLEMS_SHOWN)
    .map((problem) => truncateMiddle(problem, MAX_PROBLEM_LENGTH));
  if (problems.length > shown.length) shown.push(`and ${problems.length - shown.length} more`);
  const unusualSpace = describeUnusualSpace(source, fileName);
  if (unusualSpace !== undefined) shown.push(`${unusualSpace}; ${UNUSUAL_SPACE_HINT}`);
  return new UsageError(
    `invalid ${what} ${fileName}, ${pluralize(problems.length, 'problem')}:\n${shown.join('\n')}`,
    { hint },
  );
}

/** Describes the expected value for schemas that have no error message of their own. */
function describeExpectedType(issue: z.core.$ZodRawIssue): string {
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

function describeIssue(issue: z.core.$ZodIssue, schema: z.ZodType, file: unknown): TopologyProblem[] {
  const path = issue.path.map((part) => (typeof part === 'number' ? part : String(part)));
  const closest =
    issue.code === 'invalid_union' && isMapping(valueAtPath(file, path))
      ? closestUnionVariantIssues(issue.errors)
      : undefined;
  if (closest)
    return closest.flatMap((inner) =>
      describeIssue({ ...inner, path: [...path, ...inner.path] }, schema, file),
    );
  if (issue.code !== 'unrecognized_keys') {
    return [{ path, text: `found ${describeValue(valueAtPath(file, path))}, expected ${issue.message}` }];
  }
  const known = [...new Set(allowedKeysAt(schema, path))].filter((key) => !issue.keys.includes(key));
  return issue.keys.map((key) => {
    const meant = nearestName(key, known);
    const advice = meant ? `; did you mean ${meant}?` : '.';
    return { path: [...path, key], text: `unknown key${advice} Valid keys: ${known.join(', ')}` };
  });
}

/** For a union of mappings, returns the issues of the variant with the fewest unknown keys, or undefined if there is no clear winner. */
function closestUnionVariantIssues(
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
function allowedKeysAt(schema: unknown, path: YamlKeyPath): string[] {
  const [part, ...rest] = path;
  if (schema instanceof z.ZodExactOptional) return allowedKeysAt(schema.unwrap(), path);
  if (schema instanceof z.ZodUnion) return schema.options.flatMap((option) => allowedKeysAt(option, path));
  if (schema instanceof z.ZodArray) return allowedKeysAt(schema.element, rest);
  if (schema instanceof z.ZodRecord) return allowedKeysAt(schema.valueType, rest);
  if (!(schema instanceof z.ZodObject)) return [];
  return part === undefined ? Object.keys(schema.shape) : allowedKeysAt(schema.shape[part], rest);
}

export function valueAtPath(file: unknown, path: YamlKeyPath): unknown {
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

function sourceOffsetOfPath(contents: ParsedNode | null, path: YamlKeyPath): number {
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
