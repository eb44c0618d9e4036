// Parses the limits that users set for their clients, such as "api outage 5s" or "logapi availability 99.5%".
import { BYSTANDERS_LIMIT_SUBJECT } from '../record/capabilities.ts';
import { parseDurationMs } from '../util/duration.ts';
import { UsageError } from '../util/errors.ts';
import { unknownNameError } from '../util/suggest.ts';

const LIMIT_EXAMPLES = [
  'api outage 5s',
  'api-write outage 8s',
  'service availability 99.5%',
  'bystanders outage 30s',
];

export interface UserLimit {
  /** The limit as the user wrote it. */
  readonly text: string;
  /** A capability such as "api", or the name of a single series. */
  readonly subject: string;
  readonly kind: 'outage' | 'availability';
  /** The longest accepted outage in milliseconds, or the lowest accepted availability from 0 to 1. */
  readonly value: number;
}

/** @throws UsageError if the text is not a valid limit; the hint gives examples */
export function parseLimit(text: string): UserLimit {
  const [, subject = '', kind = '', amount = ''] =
    /^(\S+) (outage|availability) (\S+)$/.exec(text.trim()) ?? [];
  const value = kind === 'outage' ? parseDurationMs(amount) : parsePercentAsShare(amount);
  if (value !== undefined && (subject !== BYSTANDERS_LIMIT_SUBJECT || kind === 'outage'))
    return { text, subject, kind: kind as UserLimit['kind'], value };
  throw new UsageError(`invalid limit "${text}"`, {
    hint: `use ${LIMIT_EXAMPLES.map((one) => `"${one}"`).join(', ')}; holdfast list shows the probes`,
  });
}

function parsePercentAsShare(text: string): number | undefined {
  const [, number] = /^(\d+(?:\.\d+)?)%$/.exec(text) ?? [];
  return number === undefined || Number(number) > 100 ? undefined : Number(number) / 100;
}

/**
 * @param known the subjects that are measured
 * @throws UsageError if a limit has any other subject
 */
export function requireMeasuredSubjects(limits: readonly string[], known: readonly string[]): void {
  for (const limit of limits) {
    const { subject } = parseLimit(limit);
    if (!known.includes(subject)) throw unknownNameError(`subject of the limit "${limit}":`, subject, known);
  }
}

interface NamedSeries {
  readonly name: string;
  readonly capability?: string | undefined;
  readonly partOf?: string | undefined;
}

/** Whether a limit with this subject applies to the series. */
export function limitAppliesTo(subject: string, { name, capability, partOf }: NamedSeries): boolean {
  return [name, capability, partOf].includes(subject);
}

/** Returns the strictest outage limit that applies to a series, or undefined if none applies. */
export function outageLimitMs(limits: readonly string[], series: NamedSeries): number | undefined {
  const own = limits
    .map(parseLimit)
    .filter(({ subject, kind }) => kind === 'outage' && limitAppliesTo(subject, series));
  return own.length === 0 ? undefined : Math.min(...own.map(({ value }) => value));
}
