import type { Budget } from './schema.ts';
// Time limits that are built as sums of named terms, so that a report can show where each limit comes from.

export type BudgetTerm = Budget['terms'][number];

export type Terms = Budget['terms'];

export function budgetOf(terms: Terms): Budget {
  return { terms, totalMs: sumOf(terms) };
}

/** Returns a list with one term, or an empty list if the term takes no time. */
export function term(name: string, ms: number): Terms {
  return ms > 0 ? [{ name, ms }] : [];
}

export function sumOf(terms: Terms): number {
  return terms.reduce((sum, { ms }) => sum + ms, 0);
}

/** Returns the alternative with the largest sum, because steps that run at the same time take as long as the slowest step. */
export function slowest(...alternatives: readonly Terms[]): Terms {
  return alternatives.reduce((longest, terms) => (sumOf(terms) > sumOf(longest) ? terms : longest), []);
}

/** Returns a text such as "missed adverts (3 × advert_int) 3 s + takeover allowance 0.25 s". */
export function termsText(terms: Terms): string {
  return terms.map(({ name, ms }) => `${name} ${exactSeconds(ms)}`).join(' + ');
}

/** Always formats a time in seconds and to the millisecond, so that a reader can add up the terms. */
export function exactSeconds(ms: number): string {
  return `${Math.round(ms) / 1000} s`;
}
