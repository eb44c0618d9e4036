// Says in one line whether a run is worse than earlier runs, by the same rule as `holdfast trend --gate`.
import { named } from '../../util/text.ts';
import type { Text } from '../reporters/sections/blocks.ts';
import type { Night } from './measures.ts';
import { type Baseline, compareNights } from './regressions.ts';
import { type Regression, summaryOf } from './summary.ts';

const WORSE = { text: 'Worse than last time', badge: 'fail' } as const;
const SHOWN_MAX = 3;

export interface SinceLastTime {
  readonly isWorse: boolean;
  readonly texts: readonly Text[];
  readonly regressions: readonly Regression[];
}

/**
 * Compares a run with earlier runs and the baseline. The result has no text if nothing is worse and no scenario could be compared.
 * @param earlier the comparable runs, newest first
 */
export function sinceLastTime(
  night: Night,
  earlier: readonly Night[] = [],
  baseline?: Baseline,
): SinceLastTime {
  if (earlier.length === 0 && !baseline) return { isWorse: false, texts: [], regressions: [] };
  const comparison = compareNights([...earlier.toReversed(), night], baseline);
  const { regressions, notCompared } = summaryOf(comparison, night);
  if (regressions.length > 0) {
    const shown = regressions.slice(0, SHOWN_MAX).map(({ text }) => text);
    if (regressions.length > SHOWN_MAX)
      shown.push(`holdfast trend lists ${regressions.length - SHOWN_MAX} more.`);
    return { isWorse: true, texts: [WORSE, shown.join(' ')], regressions };
  }
  const isCompared = comparison.outcomes.some(({ last, state }) => last.night === night && state !== 'new');
  const text =
    notCompared.length === 0
      ? `Not worse than ${baseline ? 'the accepted baseline' : 'earlier runs'}.`
      : `Not fully compared: ${named(notCompared)}. Nothing else is worse.`;
  return { isWorse: false, texts: isCompared ? [text] : [], regressions };
}
