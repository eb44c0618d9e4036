// Derives three things from a table of options (options.ts): the type of a request, its validation, and the equivalent command line.
import { inspect } from 'node:util';
import { pasteableCommand } from '../../hosts/host.ts';
import { UsageError } from '../../util/errors.ts';
import { unknownNameError } from '../../util/suggest.ts';
import type { OptionValueType } from './values.ts';

export interface OptionSpec<T = unknown> extends OptionValueType<T> {
  /** The flag as --help shows it, such as "--for <duration>". An option without a flag is available only in the library. */
  readonly flag?: string;
  readonly help?: string;
  readonly default?: T;
  readonly isRequired?: boolean;
}

export type OptionTable = Readonly<Record<string, OptionSpec>>;

export type RequestOf<Table extends OptionTable> = {
  readonly [Key in keyof Table]?: (Table[Key] extends OptionValueType<infer T> ? T : never) | undefined;
};

export function defineOption<T>(flag: string, value: OptionValueType<T>, help: string): OptionSpec<T> {
  return { ...value, flag, help };
}

/**
 * Validates a request at run time, because JavaScript callers have no type checks and a misspelt key would be ignored.
 * @param spellings keys that the caller has converted to keys of the table, which a hint may suggest too
 * @throws UsageError for an unknown key or a value of the wrong type
 */
export function requireValidOptions(
  name: string,
  table: OptionTable,
  request: object,
  spellings: object = {},
): void {
  const given = new Map<string, unknown>(Object.entries(request));
  const unknown = [...given.keys()].find((key) => !Object.hasOwn(table, key));
  if (unknown !== undefined)
    throw unknownNameError(`option of ${name}()`, unknown, Object.keys({ ...spellings, ...table }));
  for (const [key, { schema, isRequired }] of Object.entries(table)) {
    const value = given.get(key);
    if (value === undefined && !isRequired) continue;
    const [issue] = schema.safeParse(value).error?.issues ?? [];
    if (issue) throw new UsageError(`${name}(): ${key} must be ${issue.message}, not ${inspect(value)}`);
  }
}

/** Returns only those options of the request that are in the table and are set. */
export function pickOptions<Table extends OptionTable>(
  table: Table,
  request: RequestOf<Table>,
): RequestOf<Table> {
  const entries = Object.entries(request).filter(([key, value]) => key in table && value !== undefined);
  return Object.fromEntries(entries) as RequestOf<Table>;
}

/**
 * Returns the holdfast command line that is equivalent to a request.
 * @param words the name of the command, and its positional arguments
 */
export function equivalentCommandLine(words: readonly string[], table: OptionTable, request: object): string {
  const flags = Object.entries(request).flatMap(([key, value]: [string, unknown]) => {
    const [flag] = table[key]?.flag?.split(' ') ?? [];
    if (flag === undefined || value === undefined || value === false) return [];
    if (value === true) return [flag];
    return (table[key]?.format?.(value) ?? [value].map(String)).flatMap((argument) => [flag, argument]);
  });
  return pasteableCommand(['holdfast', ...words, ...flags]);
}
