// Defines the verdicts and how they combine: the worst verdict wins, and missing data never passes.
/** The verdicts from best to worst. `invalid` means that the experiment did not take place as described. */
export const VERDICTS = ['pass', 'inconclusive', 'invalid', 'fail'] as const;
export type Verdict = (typeof VERDICTS)[number];

/** Whether a retry may give a different verdict. */
export function isUndecided(verdict: Verdict | undefined): boolean {
  return verdict === 'inconclusive' || verdict === 'invalid';
}

/** Whether the cluster was restored after a scenario, which is independent of the verdict. */
export type Cleanliness = 'clean' | 'dirty' | 'unknown';

/** Returns the worst verdict, or `invalid` for an empty list. */
export function worstVerdict(verdicts: readonly Verdict[]): Verdict {
  return VERDICTS.findLast((verdict) => verdicts.includes(verdict)) ?? 'invalid';
}

export function byWorstVerdict(
  one: { readonly verdict: Verdict },
  other: { readonly verdict: Verdict },
): number {
  return VERDICTS.indexOf(other.verdict) - VERDICTS.indexOf(one.verdict);
}

export function worstCleanliness(states: readonly Cleanliness[]): Cleanliness {
  if (states.length === 0) return 'unknown';
  if (states.includes('dirty')) return 'dirty';
  return states.includes('unknown') ? 'unknown' : 'clean';
}

/** The lower and upper bound of a duration that was measured by sampling. */
export interface DurationBounds {
  readonly lowerMs: number;
  /** Undefined if there is no upper bound. */
  readonly upperMs?: number | undefined;
}

/**
 * Compares a duration with a limit. The verdict is `fail` if the lower bound exceeds the limit, `pass` if the upper bound is within it, and
 * otherwise `inconclusive`.
 */
export function judgeAgainstLimit({ lowerMs, upperMs = Infinity }: DurationBounds, limitMs: number): Verdict {
  if (lowerMs > limitMs) return 'fail';
  return upperMs <= limitMs ? 'pass' : 'inconclusive';
}
