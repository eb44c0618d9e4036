// Reduces the trials of a scenario to one figure each for API clients and the application.
import type { Cost, Failure } from '../../judge/failure-schema.ts';
import type { ScenarioResult } from '../../judge/result.ts';
import { isUndecided } from '../../judge/verdict.ts';
import { readableBounds, readableTime } from '../../util/text.ts';
import { isSingleFailure, labelOf } from './loss.ts';
import type { Trial, Wait } from './trial.ts';

/** An outage after the repair takes the place of the failover only if it is longer by this much. */
const LONGER_MS = 1000;

/** undefined if the scenario is invalid or has too few samples, because its figures then mean nothing. */
export function failuresOf(result: ScenarioResult, trials: readonly Trial[]): Failure[] | undefined {
  const samples = result.checks.find(({ name }) => name === 'enough-samples');
  if (trials.length === 0 || result.verdict === 'invalid' || isUndecided(samples?.verdict)) return undefined;
  // A scenario can pass with an outage over its limit, if a stall of the lab excuses it. That limit did not judge it.
  const shown = (wait: Wait): Cost => {
    const cost = costOf(wait);
    const isExcused = result.verdict === 'pass' && cost.lowerMs > (cost.limitMs ?? Infinity);
    return isExcused ? { ...cost, limitMs: undefined } : cost;
  };
  return trials.map((trial) => ({
    label: labelOf(trial.losses),
    outcome: outcomeOf(trial),
    because: trial.because,
    api: trial.api && shown(trial.api),
    application: worstCost((trial.applications ?? []).map(shown)),
  }));
}

function outcomeOf({ outcome, isExpected, losses }: Trial): Failure['outcome'] {
  if (outcome === 'lost' && isExpected) return isSingleFailure(losses) ? 'weakness' : 'expected';
  if (outcome === 'lost' || outcome === 'failed') return 'fails';
  return outcome === 'survived' ? 'survives' : outcome;
}

function costOf(wait: Wait): Cost {
  const { outcome, client, lowerMs, upperMs, allowed, stretch, repair, isEndless } = wait;
  const of = partOf(client);
  if (isEndless) return { kind: 'no recovery', lowerMs, of };
  if (outcome === 'lost') return { ...afterRepair(repair), kind: 'until repair', of };
  if (stretch) {
    const { lengthMs, failures, samples } = stretch;
    return { kind: 'partial', lowerMs: lengthMs, upperMs: lengthMs, failedShare: failures / samples, of };
  }
  const isOver = repair && repair.lowerMs > (repair.allowed?.ms ?? Infinity);
  if (repair && upperMs !== undefined && (isOver || repair.lowerMs >= upperMs + LONGER_MS))
    return { ...afterRepair(repair), of: repair.client === '' ? of : partOf(repair.client) };
  return { kind: 'outage', lowerMs, upperMs, limitMs: allowed?.ms, of: upperMs === 0 ? undefined : of };
}

function afterRepair(repair: Wait['repair']): Cost {
  const { lowerMs = 0, upperMs, allowed } = repair ?? {};
  return { kind: 'after repair', lowerMs, upperMs, limitMs: allowed?.ms };
}

/** "API reads" → "reads" */
function partOf(client: string): string | undefined {
  return ['API', 'API reads and writes', 'service'].includes(client)
    ? undefined
    : client.replace(/^API /, '');
}

/** For sorting: the worst first. */
export function byCost(one: Cost | undefined, other: Cost | undefined): number {
  const rank = (cost: Cost | undefined): number => ['until repair', 'no recovery'].indexOf(cost?.kind ?? '');
  const lengthMs = (cost: Cost | undefined): number => (cost ? (cost.upperMs ?? cost.lowerMs) : -1);
  return rank(other) - rank(one) || lengthMs(other) - lengthMs(one);
}

export function worstCost(costs: readonly (Cost | undefined)[]): Cost | undefined {
  return costs.toSorted(byCost)[0];
}

/** "2.9–3.1 s", "until repair + 8.0 s", "44 % for 11.6 s (writes)" */
export function costText({ kind, lowerMs, upperMs, failedShare = 0, of }: Cost): string {
  const texts = {
    outage: upperMs === 0 ? 'none' : readableBounds(lowerMs, upperMs),
    'after repair': `${readableTime(upperMs ?? lowerMs)} after repair`,
    partial: `${Math.round(100 * failedShare)} % for ${readableTime(lowerMs)}`,
    'until repair': `until repair${lowerMs === 0 ? '' : ` + ${readableTime(upperMs ?? lowerMs)}`}`,
    'no recovery': 'no recovery',
  };
  return of === undefined ? texts[kind] : `${texts[kind]} (${of})`;
}
