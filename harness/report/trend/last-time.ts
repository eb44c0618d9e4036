// Whether a run is worse than the ones before, in one line.
import { isUndecided } from '../../judge/verdict.ts';
import { count, minute, readableTime } from '../../util/text.ts';
import type { Text } from '../reporters/sections/blocks.ts';
import { promisesLess } from './design.ts';
import type { Night } from './measures.ts';
import { trendOf } from './trend.ts';

export interface SinceLastTime {
  readonly isWorse: boolean;
  readonly texts: readonly Text[];
}

/** @param earlier comparable runs, the newest first. @returns no text if none had the same scenarios, and the design is no worse */
export function sinceLastTime(night: Night, earlier: readonly Night[] = []): SinceLastTime {
  const [previous] = earlier;
  const design = previous && promisesLess(previous, night);
  const measured = ofScenarios(night, earlier);
  if (design === undefined) return measured;
  return { isWorse: true, texts: measured.isWorse ? [...measured.texts, design] : [WORSE, design] };
}

const WORSE = { text: 'Worse than last time', badge: 'fail' } as const;

function ofScenarios(night: Night, earlier: readonly Night[]): SinceLastTime {
  const names = new Set(night.scenarios.map(({ name }) => name));
  const alike = earlier.filter(({ scenarios }) => scenarios.some(({ name }) => names.has(name)));
  const [last] = alike;
  if (!last) return { isWorse: false, texts: [] };
  const rows = trendOf([...alike, night], { last: alike.length, newest: 1 })?.rows ?? [];
  const slower = rows
    .filter(({ state }) => state === 'worse')
    .map(({ scenario, measure, freshMedian, pastMedian }) => {
      return `${measure} in ${scenario} ${readableTime(freshMedian)}, usually ${readableTime(pastMedian)}`;
    });
  const failures = newFailures(night, alike).map((name) => `${name} failed, but passed before`);
  const worse = [...failures, ...slower];
  if (worse.length > 0) {
    const more = worse.length > SHOWN_MAX ? `; and ${worse.length - SHOWN_MAX} more` : '';
    return { isWorse: true, texts: [WORSE, `${worse.slice(0, SHOWN_MAX).join('; ')}${more}.`] };
  }
  const isKnown = (name: string): boolean =>
    alike.some(({ scenarios }) => scenarios.some((one) => one.name === name && !isUndecided(one.verdict)));
  const strange = failedIn(night).filter((name) => !isKnown(name));
  if (strange.length > 0) {
    return {
      isWorse: false,
      texts: [`Not compared: no earlier run has a result for ${strange.join(', ')}, which failed.`],
    };
  }
  const text = rows.some(({ state }) => state === 'steady')
    ? `Not worse than the last ${count(alike.length, 'run')}.`
    : `No new failures since the last run (${minute(last.startedAt)} UTC); too few runs for a trend.`;
  return { isWorse: false, texts: [text] };
}

const SHOWN_MAX = 3;

function failedIn({ scenarios }: Night): string[] {
  return [...new Set(scenarios.filter(({ verdict }) => verdict === 'fail').map(({ name }) => name))];
}

/** Scenarios that passed in the last run that had a result for them. */
function newFailures(night: Night, earlier: readonly Night[]): string[] {
  return failedIn(night).filter((name) => {
    const before = earlier.map(({ scenarios }) =>
      scenarios.filter((one) => one.name === name && !isUndecided(one.verdict)),
    );
    const last = before.find((own) => own.length > 0);
    return last?.every(({ verdict }) => verdict === 'pass');
  });
}
