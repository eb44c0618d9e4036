// Decides whether a run is worse than earlier runs, by the same rule as `holdfast trend --gate`.
import type { TrendRun } from './measures.ts';
import { type AcceptedBaseline, compareRunHistory } from './regressions.ts';
import { type RegressionSummary, summariseComparison } from './summary.ts';

export interface RegressionCheckResult extends RegressionSummary {
  /** Whether any scenario of the run had a reference. */
  readonly isCompared: boolean;
}

/** @param earlier the comparable runs, newest first */
export function checkRunForRegressions(
  night: TrendRun,
  earlier: readonly TrendRun[] = [],
  baseline?: AcceptedBaseline,
): RegressionCheckResult {
  const hasReference = earlier.length > 0 || baseline !== undefined;
  const comparison = compareRunHistory(hasReference ? [...earlier.toReversed(), night] : [], baseline);
  const isCompared = comparison.outcomes.some(({ last, state }) => last.night === night && state !== 'new');
  return { ...summariseComparison(comparison, night), isCompared };
}
