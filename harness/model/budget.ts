import type { Budget } from './schema.ts';
// Time limits, term by term.

export type BudgetTerm = Budget['terms'][number];

/** The named parts of a time limit. */
export type Terms = Budget['terms'];

export function budgetOf(terms: Terms): Budget {
  return { terms, totalMs: sumOf(terms) };
}

/** Empty if it takes no time. */
export function term(name: string, ms: number): Terms {
  return ms > 0 ? [{ name, ms }] : [];
}

export function sumOf(terms: Terms): number {
  return terms.reduce((sum, { ms }) => sum + ms, 0);
}

/** Things that happen at the same time take as long as the slowest of them. */
export function slowest(...alternatives: readonly Terms[]): Terms {
  return alternatives.reduce((longest, terms) => (sumOf(terms) > sumOf(longest) ? terms : longest), []);
}

/** "missed adverts (3 × advert_int) 3 s + takeover allowance 0.25 s" */
export function termsText(terms: Terms): string {
  return terms.map(({ name, ms }) => `${name} ${exactSeconds(ms)}`).join(' + ');
}

/** In one unit and to the millisecond, so that a reader can add terms up. */
export function exactSeconds(ms: number): string {
  return `${Math.round(ms) / 1000} s`;
}
