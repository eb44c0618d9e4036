// The value types of options. Each type validates a value in the library, and parses and formats it on the command line.
import { z } from 'zod';
import type { AcceptedFinding } from '../../domain/finding.ts';
import type { AcceptedWeakness } from '../../domain/weakness.ts';
import type { FaultParams } from '../../faults/fault.ts';
import type { Shard } from '../../record/events.ts';
import { parseDurationMs } from '../../util/duration.ts';
import { UsageError } from '../../util/errors.ts';

export interface OptionValueType<T = unknown> {
  /** Validates a value from the library. The schema's error message names the expected value. */
  readonly schema: z.ZodType<T>;
  readonly choices?: readonly string[];
  /**
   * Parses the argument of a flag. Without this method, the argument is used unchanged.
   * @param before the value so far, if the flag is repeated
   * @throws UsageError for an invalid argument
   */
  parse?(argument: string, before?: T): T;
  /** Converts a value back to arguments, one for each repetition of the flag. */
  format?(value: T): readonly string[];
}

export const TEXT_VALUE: OptionValueType<string> = { schema: z.string('a text') };
export const BOOLEAN_VALUE: OptionValueType<boolean> = { schema: z.boolean('true or false') };
export const NON_NEGATIVE_NUMBER: OptionValueType<number> = {
  schema: z.number('a number of at least 0').min(0),
};
export const TEXT_LIST_VALUE = listOf((argument) => argument);

export function oneOf<const T extends string>(choices: readonly T[]): OptionValueType<T> {
  return { schema: z.enum(choices, choices.join(' or ')), choices };
}

export function integerValueInRange(lowest: number, highest = Infinity): OptionValueType<number> {
  const expected = `a whole number ${highest === Infinity ? `of at least ${lowest}` : `from ${lowest} to ${highest}`}`;
  const schema = z.int(expected).min(lowest).max(highest);
  return {
    schema,
    parse: (argument) => schema.safeParse(Number(argument)).data ?? throwInvalidArgument(expected),
  };
}

/** Accepts a positive count such as "1200" or "50k". */
export function countUpTo(most: number): OptionValueType<number> {
  const parse = (argument: string): number => {
    const [, number = '', thousands] = /^(\d+(?:\.\d+)?)(k)?$/.exec(argument) ?? [];
    const value = Number(number) * (thousands ? 1_000 : 1);
    if (Number.isInteger(value) && value >= 1 && value <= most) return value;
    return throwInvalidArgument(`a number such as 1200 or 50k (maximum: ${most / 1_000}k)`);
  };
  return { ...integerValueInRange(1), parse };
}

/**
 * Accepts a duration, whose parsed value is in milliseconds.
 * @param longest the maximum on the command line, as a text such as "1h"
 */
export function durationUpTo(longest: string, shortest?: string): OptionValueType<number> {
  const [leastMs = 0, mostMs = Infinity] = [shortest ?? '', longest].map((text) => parseDurationMs(text));
  const parse = (argument: string): number => {
    const durationMs = parseDurationMs(argument) ?? 0;
    if (durationMs > 0 && durationMs >= leastMs && durationMs <= mostMs) return durationMs;
    return throwInvalidArgument(
      shortest
        ? `a duration from ${shortest} to ${longest}`
        : `a duration such as 500ms, 30s or 2m (maximum: ${longest})`,
    );
  };
  const range = `a number from ${leastMs} to ${mostMs}`;
  const schema = shortest
    ? z.number(range).min(leastMs, range).max(mostMs, range)
    : NON_NEGATIVE_NUMBER.schema;
  return { schema, parse, format: (ms) => [`${ms}ms`] };
}

/** The schema checks only that the value is a list. Each entry is validated by the code that uses it. */
export function listOf<T>(
  parse: (argument: string) => T,
  format: (one: T) => string = String,
): OptionValueType<readonly T[]> {
  return {
    schema: z.array(z.custom<T>(), 'a list'),
    parse: (argument, before = []) => [...before, parse(argument)],
    format: (values) => values.map(format),
  };
}

export const NAME_VALUE_PAIRS: OptionValueType<FaultParams> = {
  schema: z.record(z.string(), z.custom<FaultParams[string]>(), 'an object'),
  parse: (argument, before) => {
    const at = argument.indexOf('=');
    return at > 0
      ? { ...before, [argument.slice(0, at)]: argument.slice(at + 1) }
      : throwInvalidArgument('name=value');
  },
  format: (values) => Object.entries(values).map(([name, value]) => `${name}=${String(value)}`),
};

const SHARD_ERROR = 'an object such as { current: 3, total: 8 }';

export const SHARD_VALUE: OptionValueType<Shard> = {
  schema: z.object({ current: z.int(SHARD_ERROR), total: z.int(SHARD_ERROR) }, SHARD_ERROR),
  parse: (argument) => {
    const [, current, total] = (/^(\d+)\/(\d+)$/.exec(argument) ?? []).map(Number);
    if (current && total && current <= total) return { current, total };
    return throwInvalidArgument('a part and the number of parts, such as 1/4 to 4/4');
  },
  format: ({ current, total }) => [`${current}/${total}`],
};

const LAB_COUNT_ERROR = 'a whole number of at least 1, or "auto"';

export const LAB_COUNT_VALUE: OptionValueType<number | 'auto'> = {
  schema: z.union([z.int(LAB_COUNT_ERROR).min(1), z.literal('auto')], LAB_COUNT_ERROR),
  parse: (argument) => {
    if (argument === 'auto') return argument;
    return /^[1-9]\d*$/.test(argument)
      ? Number(argument)
      : throwInvalidArgument('a number of clusters, or auto');
  },
};

function throwInvalidArgument(expected: string): never {
  throw new UsageError(`expected ${expected}.`);
}

const WEAKNESS_LIST_ERROR = 'a list of { scenario, cause, upToMs, reason }';
const WEAKNESS_TEXT_SCHEMA = z.string(WEAKNESS_LIST_ERROR).min(1);

export const WEAKNESS_LIST_VALUE: OptionValueType<readonly AcceptedWeakness[]> = {
  schema: z.array(
    z.strictObject(
      {
        scenario: WEAKNESS_TEXT_SCHEMA,
        cause: WEAKNESS_TEXT_SCHEMA,
        upToMs: z.number(WEAKNESS_LIST_ERROR).nonnegative(),
        untilRepair: z.boolean(WEAKNESS_LIST_ERROR).exactOptional(),
        overLimits: z.boolean(WEAKNESS_LIST_ERROR).exactOptional(),
        reason: WEAKNESS_TEXT_SCHEMA,
      },
      WEAKNESS_LIST_ERROR,
    ),
    WEAKNESS_LIST_ERROR,
  ),
};

const FINDING_LIST_ERROR = 'a list of { id, where, reason }';
const FINDING_TEXT_SCHEMA = z.string(FINDING_LIST_ERROR).min(1);

export const FINDING_LIST_VALUE: OptionValueType<readonly AcceptedFinding[]> = {
  schema: z.array(
    z.strictObject(
      { id: FINDING_TEXT_SCHEMA, where: FINDING_TEXT_SCHEMA, reason: FINDING_TEXT_SCHEMA },
      FINDING_LIST_ERROR,
    ),
    FINDING_LIST_ERROR,
  ),
};
