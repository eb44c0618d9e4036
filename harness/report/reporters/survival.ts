// What the cluster survives: for each kind of loss, how long API clients waited, and whether the API was back before the repair.
import { counts, type Designed, type ScenarioResult } from '../../judge/result.ts';
import { longestOf } from '../../judge/timelines/series.ts';
import { isUndecided } from '../../judge/verdict.ts';
import type { Description } from '../../model/description.ts';
import { groupedBy } from '../../util/grouped.ts';
import { type Loss, lossInWords, lossOf } from './loss.ts';
import type { Outcome, Trial, Wait } from './trial.ts';

/** One kind of loss, from all scenarios that tried it. The wait is that of the worst outcome. */
export interface Survival extends Wait {
  /** "the loss of either worker" */
  readonly loss: string;
  /** How many hosts were affected at the same time. */
  readonly hosts: number;
  /** Different losses at the same time. */
  readonly isCombination: boolean;
  readonly trials: number;
  /** Trials with this outcome. */
  readonly times: number;
}

/** The worst first. */
const OUTCOMES: readonly Outcome[] = ['lost', 'failed', 'impaired', 'unclear', 'survived'];

/** The worst first: what a single host can cause. Retried, invalid and insufficiently measured scenarios do not count. */
export function survivalOf(
  scenarios: readonly { readonly result: ScenarioResult; readonly trials: readonly Trial[] }[],
): Survival[] {
  const trials = scenarios.flatMap(({ result, trials: own }) => (isMeasured(result) ? own : []));
  const weaknesses = trials.filter(({ outcome, isExpected }) => outcome === 'lost' && isExpected);
  const known = new Set(weaknesses.filter((one) => weaknesses.some((other) => followsFrom(one, other))));
  const alike = groupedBy(
    trials.filter((one) => !known.has(one)),
    ({ losses }) => losses.map(keyOf).join(),
  );
  return [...alike.values()].flatMap((same) => survivalIn(same) ?? []).toSorted(byNews);
}

function keyOf({ event, kind, hosts, zone }: Loss): string {
  return `${event} ${zone ?? hosts.length} ${kind}`;
}

/** Whether a part of its losses was enough, for the same reason. */
function followsFrom({ losses, because }: Trial, part: Trial): boolean {
  return (
    because === part.because &&
    losses.length > part.losses.length &&
    part.losses.every((one) => losses.map(keyOf).includes(keyOf(one)))
  );
}

/** A loss that the design is known not to survive. */
export interface Untried {
  readonly loss: string;
  readonly because: string;
}

/** Those that no scenario of the run tried. */
export function untriedOf(
  design: readonly Designed[],
  topology: Description,
  scenarios: readonly { readonly trials: readonly Trial[] }[],
): Untried[] {
  const tried = scenarios.flatMap(({ trials }) => trials.filter(({ outcome }) => outcome === 'lost'));
  const fatal = design
    .filter(({ withinMs }) => withinMs === undefined)
    .map(({ lost, host, reason }) => {
      const fault =
        lost === 'host'
          ? { kind: 'power-off', params: {} }
          : { kind: 'kill-process', params: { process: 'kube-apiserver', stays: true } };
      return { ...lossOf({ ...fault, target: host }, topology, [host]), reason };
    });
  return [...groupedBy(fatal, keyOf)].flatMap(([key, same]) => {
    const [because = ''] = same[0]?.reason.split(';') ?? [];
    return tried.some(({ losses }) => losses.map(keyOf).join() === key)
      ? []
      : { loss: lossInWords(same), because };
  });
}

function isMeasured(result: ScenarioResult): boolean {
  const samples = result.checks.find(({ name }) => name === 'enough-samples');
  return counts(result) && result.verdict !== 'invalid' && !isUndecided(samples?.verdict);
}

function survivalIn(same: readonly Trial[]): Survival | undefined {
  const longestMs = Math.max(...same.map((one) => (one.outcome === 'survived' ? (one.upperMs ?? 0) : 0)));
  // The API was back in other trials after a longer time, so these say nothing new.
  const telling = same.filter(
    ({ outcome, lowerMs, because }) => outcome !== 'unclear' || because !== undefined || lowerMs > longestMs,
  );
  const [worst] = telling.toSorted(byCost);
  if (!worst) return undefined;
  const alike = telling.filter(({ outcome }) => outcome === worst.outcome);
  const upperMs = Math.max(...alike.map((one) => one.upperMs ?? Infinity));
  const repairs = alike.flatMap(({ repair }) => repair ?? []);
  return {
    ...worst,
    loss: lossesInWords(same.map(({ losses }) => losses)),
    hosts: new Set(worst.losses.flatMap(({ hosts }) => hosts)).size,
    isCombination: worst.losses.length > 1,
    lowerMs: Math.min(...alike.map(({ lowerMs }) => lowerMs)),
    upperMs: upperMs === Infinity ? undefined : upperMs,
    repair: worst.outcome === 'survived' ? longestOf(repairs) : worst.repair,
    isExpected: alike.every(({ isExpected }) => isExpected),
    trials: telling.length,
    times: alike.length,
  };
}

function byNews(one: Survival, other: Survival): number {
  return byOutcome(one, other) || one.hosts - other.hosts || byCost(one, other);
}

function byCost(one: Wait, other: Wait): number {
  const longestMs = ({ outcome, lowerMs, upperMs = lowerMs, stretch }: Wait): number =>
    outcome === 'survived' && stretch ? stretch.lengthMs : upperMs;
  return byOutcome(one, other) || longestMs(other) - longestMs(one);
}

function byOutcome(one: Wait, other: Wait): number {
  return OUTCOMES.indexOf(one.outcome) - OUTCOMES.indexOf(other.outcome);
}

/** @param trials of the same losses, which were active together */
function lossesInWords(trials: readonly (readonly Loss[])[]): string {
  const [first = []] = trials;
  return first.map((_, index) => lossInWords(trials.flatMap((losses) => losses[index] ?? []))).join(' and ');
}
