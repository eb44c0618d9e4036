// Says in one line whether a run is worse than earlier runs, by the same rule as `holdfast trend --gate`.
import { formatNameList } from '../../util/text.ts';
import type { ReportText } from '../reporters/sections/blocks.ts';
import type { TrendRun } from './measures.ts';
import { type AcceptedBaseline, compareRunHistory } from './regressions.ts';
import { type Regression, summariseComparison } from './summary.ts';

const REGRESSION_BADGE = { text: 'Worse than last time', badge: 'fail' } as const;
const MAX_LISTED_REGRESSIONS = 3;

export interface RegressionCheckResult {
  readonly isWorse: boolean;
  readonly texts: readonly ReportText[];
  readonly regressions: readonly Regression[];
}

/**
 * Compares a run with earlier runs and the baseline. The result has no text if nothing is worse and no scenario could be compared.
 * @param earlier the comparable runs, newest first
 */
export function checkRunForRegressions(
  night: TrendRun,
  earlier: readonly TrendRun[] = [],
  baseline?: AcceptedBaseline,
): RegressionCheckResult {
  if (earlier.length === 0 && !baseline) return { isWorse: false, texts: [], regressions: [] };
  const comparison = compareRunHistory([...earlier.toReversed(), night], baseline);
  const { regressions, notCompared, startsAgain } = summariseComparison(comparison, night);
  if (regressions.length > 0) {
    const shown = regressions.slice(0, MAX_LISTED_REGRESSIONS).map(({ text }) => text);
    if (regressions.length > MAX_LISTED_REGRESSIONS)
      shown.push(`holdfast trend lists ${regressions.length - MAX_LISTED_REGRESSIONS} more.`);
    return { isWorse: true, texts: [REGRESSION_BADGE, shown.join(' ')], regressions };
  }
  if (startsAgain) return { isWorse: false, texts: [startsAgain], regressions };
  const isCompared = comparison.outcomes.some(({ last, state }) => last.night === night && state !== 'new');
  const text =
    notCompared.length === 0
      ? `Not worse than ${baseline ? 'the accepted baseline' : 'earlier runs'}.`
      : `Not fully compared: ${formatNameList(notCompared)}. Nothing else is worse.`;
  return { isWorse: false, texts: isCompared ? [text] : [], regressions };
}
