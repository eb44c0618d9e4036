// The line that follows each scenario of a long run: its verdict, what it cost, and how much is left.
import type { ScenarioResult } from '../judge/result.ts';
import { verdictText } from '../report/reporters/digest.ts';
import { costText, worstCost } from '../report/reporters/failures.ts';
import { graveNews } from '../report/reporters/worst-news.ts';
import { secondsOf } from './shards/shards.ts';

/** The usual durations count as much as this much measured time, so that one slow scenario does not double the estimate. */
const TRUSTED_MS = 180_000;

export interface Position {
  readonly plan: readonly string[];
  /** How many scenarios are over. */
  readonly done: number;
  /** Since the first one began. */
  readonly elapsedMs: number;
}

/** "PASS power-off-vip-holder, API outage: 2.9–3.1 s (12 of 35, about 14 min left)" */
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
