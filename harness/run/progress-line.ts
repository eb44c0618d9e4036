// The progress line that a run prints after each scenario, with the verdict, the API outage and the remaining time.
import type { ScenarioResult } from '../judge/result.ts';
import { verdictText } from '../report/reporters/digest.ts';
import { costText, worstCost } from '../report/reporters/failures.ts';
import { graveNews } from '../report/reporters/worst-news.ts';
import { secondsOf } from './shards/shards.ts';

/**
 * The estimate acts as if this much time had already passed at the usual speed, so that one slow scenario does not double the remaining
 * time.
 */
const TRUSTED_MS = 180_000;

export interface Position {
  readonly plan: readonly string[];
  /** How many scenarios have finished. */
  readonly done: number;
  /** The time since the first scenario began. */
  readonly elapsedMs: number;
}

/** Returns a text such as "PASS power-off-vip-holder, API outage: 2.9–3.1 s (12 of 35, about 14 min left)". */
export function progressLine(result: ScenarioResult, position: Position): string {
  const { name, failures = [] } = result;
  const { plan, done } = position;
  const cost = worstCost(failures.map(({ api }) => api));
  const left = done < plan.length ? `, ${timeLeft(position)}` : '';
  const news = [name, ...graveNews([result]), ...(cost ? [`API outage: ${costText(cost)}`] : [])];
  return `${verdictText(result).toUpperCase()} ${news.join(', ')} (${done} of ${plan.length}${left})`;
}

function timeLeft({ plan, done, elapsedMs }: Position): string {
  const usualMs = (names: readonly string[]): number =>
    names.reduce((sum, name) => sum + 1000 * secondsOf(name), 0);
  const pace = (elapsedMs + TRUSTED_MS) / (usualMs(plan.slice(0, done)) + TRUSTED_MS);
  return `about ${Math.max(1, Math.round((pace * usualMs(plan.slice(done))) / 60_000))} min left`;
}
