// Parses the limits that users set for their clients, such as "api-access outage 15s in single-failures" or "logapi availability 99.5%".
import type { Description } from '../../domain/description.ts';
import { hasOwnDesign } from '../../domain/facts.ts';
import {
  API_ACCESS_CAPABILITIES,
  API_ACCESS_SUBJECT,
  type ProbedCapability,
  WATCHED_LIMIT_SUBJECTS,
  DEFAULT_API_OUTAGE_MS,
} from '../../record/capabilities.ts';
import type { ScenarioStarted } from '../../record/events.ts';
import { parseDurationMs } from '../../util/duration.ts';
import { UsageError } from '../../util/errors.ts';
import { nearestName, unknownNameError } from '../../util/suggest.ts';
import { matchesWildcard } from '../../util/text.ts';

const LIMIT_EXAMPLES = [
  'api-access outage 5s',
  'api-write outage 8s in power-off-*',
  'service availability 99.5%',
  'bystanders outage 30s',
  'data loss 60s',
  'recovery 5m',
];

/** In place of a scenario's name, this stands for every scenario that loses one host, program or zone at a time. */
export const SINGLE_FAILURES = 'single-failures';

export interface UserLimit {
  /** The limit as the user wrote it. */
  readonly text: string;
  /** A capability such as "api", or the name of a single series. */
  readonly subject: string;
  readonly kind: 'outage' | 'availability' | 'loss' | 'recovery';
  /** The longest accepted outage, loss of data or time to recover in milliseconds, or the lowest accepted availability from 0 to 1. */
  readonly value: number;
  /** The names of the scenarios to which the limit applies, in which `*` matches any text. Absent if it applies to all. */
  readonly scenarios?: readonly string[] | undefined;
}

/** @throws UsageError if the text is not a valid limit; the hint gives examples */
export function parseLimit(text: string): UserLimit {
  const [, subject = API_ACCESS_SUBJECT, kind = 'recovery', amount = '', names] =
    /^(?:recovery|(\S+) (outage|availability|loss)) (\S+)(?: in ([^\s,]+(?:, ?[^\s,]+)*))?$/.exec(
      text.trim(),
    ) ?? [];
  const value = kind === 'availability' ? parsePercentAsShare(amount) : parseDurationMs(amount);
  const fits =
    kind === 'loss' ? subject === 'data' : !WATCHED_LIMIT_SUBJECTS.includes(subject) || kind === 'outage';
  if (value !== undefined && fits)
    return {
      text,
      subject,
      kind: kind as UserLimit['kind'],
      value,
      ...(names && { scenarios: names.split(/, ?/) }),
    };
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
    const { subject, kind } = parseLimit(limit);
    if (kind !== 'loss' && !known.includes(subject))
      throw unknownNameError(`subject of the limit "${limit}":`, subject, known);
  }
}

/**
 * Returns a warning for each limit that names an unknown scenario, which may be one of the user's that this run does not include.
 * @throws UsageError if the name looks like a misspelling, because the limit would never apply
 */
export function warnOfUnknownScenarios(limits: readonly string[], scenarios: readonly string[]): string[] {
  const known = [SINGLE_FAILURES, ...scenarios];
  return limits.flatMap((limit) =>
    (parseLimit(limit).scenarios ?? []).flatMap((name) => {
      if (known.some((one) => matchesWildcard(one, name))) return [];
      const meant = nearestName(name, known, 2);
      if (meant === undefined)
        return `the limit "${limit}" names ${name}, which matches no scenario of this run`;
      throw new UsageError(`unknown scenario "${name}" in the limit "${limit}"`, {
        hint: `did you mean ${meant}?`,
      });
    }),
  );
}

interface NamedSeries {
  readonly name: string;
  readonly capability?: ProbedCapability | undefined;
  readonly partOf?: string | undefined;
}

/** Whether a limit with this subject applies to the series. */
export function limitAppliesTo(subject: string, { name, capability, partOf }: NamedSeries): boolean {
  return [name, capability, partOf, API_ACCESS_CAPABILITIES.has(capability) && API_ACCESS_SUBJECT].includes(
    subject,
  );
}

/** Returns the strictest outage limit that applies to a series, or undefined if none applies. */
export function outageLimitMs(limits: readonly UserLimit[], series: NamedSeries): number | undefined {
  const own = limits.filter(({ subject, kind }) => kind === 'outage' && limitAppliesTo(subject, series));
  return own.length === 0 ? undefined : Math.min(...own.map(({ value }) => value));
}

export const DEFAULT_LIMIT = `${API_ACCESS_SUBJECT} outage ${DEFAULT_API_OUTAGE_MS / 1000}s in ${SINGLE_FAILURES}`;

/** Returns the default limit, unless only holdfast's own design is tested, or the user has limited the API's outages in this scenario. */
export function defaultLimitFor(
  topology: Description,
  limits: readonly string[],
  { scenario, applies }: Partial<Pick<ScenarioStarted, 'scenario' | 'applies'>> = {},
): string | undefined {
  const isSet = limitsForSingleFailure(limits, scenario).some(limitsApiOutage);
  return isSet || (hasOwnDesign(topology) && !applies) ? undefined : DEFAULT_LIMIT;
}

/** Returns how long a single failure may take the API away, by the user's limits or else the default. */
export function singleFailureLimitMs(limits: readonly string[]): number {
  const own = limitsForSingleFailure(limits);
  return apiWriteLimitMs(own.some(limitsApiOutage) ? own : [...own, parseLimit(DEFAULT_LIMIT)]) ?? Infinity;
}

export function apiWriteLimitMs(limits: readonly UserLimit[]): number | undefined {
  return outageLimitMs(limits, { name: 'api-write', capability: 'api-write' });
}

function limitsForSingleFailure(limits: readonly string[], scenario = ''): readonly UserLimit[] {
  return limits
    .map(parseLimit)
    .filter(({ scenarios = ['*'] }) =>
      scenarios.some((name) => name === SINGLE_FAILURES || matchesWildcard(scenario, name)),
    );
}

function limitsApiOutage({ subject, kind }: UserLimit): boolean {
  return subject === API_ACCESS_SUBJECT && kind === 'outage';
}

/** The checks of a watch that has limits. */
export const WATCH_CHECKS: readonly string[] = ['enough-samples', 'limits-kept', 'outages-ended'];

/** A watch has no scenarios, and only a drill may lose data, or has a time to recover. */
export function appliesToWatch(limit: string): boolean {
  const { scenarios, kind } = parseLimit(limit);
  return scenarios === undefined && kind !== 'loss' && kind !== 'recovery';
}
