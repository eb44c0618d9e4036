// Time limits that are built as sums of named terms, so that a report can show where each limit comes from.
import type { FileSettingName } from '../domain/topology/file-settings.ts';
import type { TimeLimit } from './schema.ts';

export type TimeLimitTerm = TimeLimit['terms'][number];

export type TimeLimitTerms = TimeLimit['terms'];

export function timeLimitFromTerms(terms: TimeLimitTerms): TimeLimit {
  return { terms, totalMs: sumOfTermsMs(terms) };
}

/** Returns a list with one term, or an empty list if the term takes no time. */
export function limitTerm(name: string, ms: number, setting?: FileSettingName): TimeLimitTerms {
  return ms > 0 ? [{ name, ms, ...(setting && { setting }) }] : [];
}

export function sumOfTermsMs(terms: TimeLimitTerms): number {
  return terms.reduce((sum, { ms }) => sum + ms, 0);
}

/** Returns the alternative with the largest sum, because steps that run at the same time take as long as the slowest step. */
export function slowestTerms(...alternatives: readonly TimeLimitTerms[]): TimeLimitTerms {
  return alternatives.reduce(
    (longest, terms) => (sumOfTermsMs(terms) > sumOfTermsMs(longest) ? terms : longest),
    [],
  );
}

/** Returns a text such as "missed adverts (3 × advert_int) 3 s + takeover allowance 0.25 s". */
export function describeTerms(terms: TimeLimitTerms): string {
  return terms.map(({ name, ms }) => `${name} ${formatExactSeconds(ms)}`).join(' + ');
}

/** Always formats a time in seconds and to the millisecond, so that a reader can add up the terms. */
export function formatExactSeconds(ms: number): string {
  return `${Math.round(ms) / 1000} s`;
}
