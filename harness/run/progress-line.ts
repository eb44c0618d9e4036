// The progress line that a run prints after each scenario, with the verdict, what it cost and the remaining time.
import type { ScenarioResult } from '../judge/result/result.ts';
import { verdictText } from '../report/reporters/digest.ts';
import { describeWorstNews } from '../report/reporters/overview/text.ts';
import { estimatedScenarioSeconds } from './shards/shards.ts';

/**
 * The estimate acts as if this much time had already passed at the usual speed, so that one slow scenario does not double the remaining
 * time.
 */
const ESTIMATE_SMOOTHING_MS = 180_000;

export interface RunProgress {
  readonly plan: readonly string[];
  /** How many scenarios have finished. */
  readonly done: number;
  /** The time since the first scenario began. */
  readonly elapsedMs: number;
}

/** Returns a text such as "PASS power-off-vip-holder, API down for 2.9 s (12 of 35, about 14 min left)". */
export function progressLine(result: ScenarioResult, position: RunProgress): string {
  const { plan, done } = position;
  const left = done < plan.length ? `, ${describeTimeLeft(position)}` : '';
  const news = [result.name, ...describeWorstNews(result)];
  return `${verdictText(result).toUpperCase()} ${news.join(', ')} (${done} of ${plan.length}${left})`;
}

function describeTimeLeft({ plan, done, elapsedMs }: RunProgress): string {
  const usualMs = (names: readonly string[]): number =>
    names.reduce((sum, name) => sum + 1000 * estimatedScenarioSeconds(name), 0);
  const pace = (elapsedMs + ESTIMATE_SMOOTHING_MS) / (usualMs(plan.slice(0, done)) + ESTIMATE_SMOOTHING_MS);
  return `about ${Math.max(1, Math.round((pace * usualMs(plan.slice(done))) / 60_000))} min left`;
}
