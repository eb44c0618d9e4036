// Lets the library take durations as YAML files write them: `for: '30s'` in place of `durationMs: 30_000`.
import { inspect } from 'node:util';
import { parseDurationMs } from '../../util/duration.ts';
import { UsageError } from '../../util/errors.ts';

/** The keys of a probe in holdfast.yaml, with the keys that have the same values in milliseconds. */
export const PROBE_DURATION_KEYS = { every: 'intervalMs', timeout: 'timeoutMs' };

/**
 * Replaces each of these keys with its key in milliseconds.
 * @param where begins an error message, as in "during()"
 * @throws UsageError for a value that is no duration, or if both keys are set
 */
export function withDurationsInMs(
  where: string,
  given: object,
  keys: Readonly<Record<string, string>>,
): Readonly<Record<string, unknown>> {
  const entries = Object.entries(given).filter(([, value]) => value !== undefined) as [string, unknown][];
  return Object.fromEntries(
    entries.map(([key, value]) => {
      const inMs = Object.hasOwn(keys, key) ? keys[key] : undefined;
      if (inMs === undefined) return [key, value];
      if (entries.some(([other]) => other === inMs))
        throw new UsageError(`${where}: found both ${key} and ${inMs}, expected one of them`);
      const durationMs = typeof value === 'string' ? parseDurationMs(value) : undefined;
      if (durationMs !== undefined) return [inMs, durationMs];
      throw new UsageError(
        `${where}: ${key} must be a duration such as '500ms' or '30s', not ${inspect(value)}`,
      );
    }),
  );
}
