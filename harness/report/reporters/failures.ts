// Summarises each trial of a scenario as one outage for API clients and one for the application.
import type { Cost, Failure } from '../../judge/failure-schema.ts';
import type { ScenarioResult } from '../../judge/result.ts';
import { isUndecided } from '../../judge/verdict.ts';
import type { Violation } from '../../judge/violations/schema.ts';
import { isAccepted } from '../../judge/violations/violations.ts';
import { groupedBy } from '../../util/grouped.ts';
import { readableBounds, readableTime } from '../../util/text.ts';
import { columnOf, partOf, subjectName } from './clients.ts';
import { MUCH_LONGER_MS } from './digest.ts';
import { isSingleFailure, labelOf } from './loss.ts';
import type { Trial } from './trial.ts';
import { type Figure, lastsUntilRepair, type Wait } from './wait.ts';

/** An outage after the repair is shown instead of the failover only if it is longer by at least this time. */
const LONGER_MS = 1000;
/** An outage of at least this length is shown even if it is within its limit. */
const NOTABLE_MS = 10_000;

/**
 * Summarises the trials of a scenario. Returns undefined if the scenario is invalid or has too few samples, because its figures then mean
 * nothing.
 */
export function failuresOf(result: ScenarioResult, trials: readonly Trial[]): Failure[] | undefined {
  const samples = result.checks.find(({ name }) => name === 'enough-samples');
  if (trials.length === 0 || result.verdict === 'invalid' || isUndecided(samples?.verdict)) return undefined;
  // A scenario can pass with an outage over its limit if a stall of the lab excuses the outage. The limit is then hidden, because it did
  // not decide the verdict.
  const shown = (wait: Wait): Cost => {
    const cost = costOf(wait);
    const isExcused = result.verdict === 'pass' && (cost.judged ?? cost).lowerMs > (cost.limitMs ?? Infinity);
    return isExcused ? { ...cost, limitMs: undefined, judged: undefined } : cost;
  };
  return trials.map((trial) => {
    const api = decidingCost(trial, 'api', result) ?? (trial.api && shown(trial.api));
    const others = notableAmong(trial, api, shown);
    const violations = (result.violations ?? []).flatMap((one, index) =>
      trial.deciding?.includes(one) ? index : [],
    );
    return {
      label: labelOf(trial.losses),
      ...(trial.losses.length > 1 && { parts: trial.losses.map((loss) => labelOf([loss])) }),
      failover: trial.failover,
      outcome: outcomeOf(trial),
      because: trial.because,
      api,
      application:
        decidingCost(trial, 'application', result) ?? worstCost((trial.applications ?? []).map(shown)),
      ...(others.length > 0 && { others }),
      ...(violations.length > 0 && { violations }),
    };
  });
}

/** Returns the long outages of other clients, except those that merely follow from the API outage that the row already shows. */
function notableAmong({ others = [] }: Trial, api: Cost | undefined, shown: (wait: Wait) => Cost): Cost[] {
  const costs = others.flatMap((wait) => {
    const cost = { ...shown(wait), of: wait.client };
    const lengthMs = cost.kind === 'until repair' ? wait.lowerMs + cost.lowerMs : cost.lowerMs;
    const isLonger =
      byCost(cost, api && { ...api, upperMs: (api.upperMs ?? api.lowerMs) + NOTABLE_MS / 2 }) < 0;
    // DNS works without the API, so a DNS outage is never just a result of the API outage.
    return lengthMs >= NOTABLE_MS && (isLonger || wait.capability === 'dns') ? cost : [];
  });
  return worstOfEach(costs);
}

/** Returns the worst outage of each kind of client, worst first. */
export function worstOfEach(costs: readonly Cost[]): Cost[] {
  return [...groupedBy(costs, ({ of }) => of).values()]
    .flatMap((same) => worstCost(same) ?? [])
    .toSorted(byCost);
}

/**
 * Returns the outage that decided the verdict. For the API, this is the outage of new connections, unless other clients waited much longer.
 */
function decidingCost(
  { deciding = [], healedMs, api }: Trial,
  column: 'api' | 'application',
  result: ScenarioResult,
): Cost | undefined {
  const violation = representative(
    deciding.filter((one) => columnOf(one) === column),
    result,
  );
  const found = violation && costOfViolation(violation, healedMs);
  if (!found) return undefined;
  const series = result.probes.find(({ name }) => name === violation.probe);
  const cost = { ...found, of: partOf(subjectName(violation, result), series ?? {}) };
  // The outage ended only because holdfast repaired the cluster.
  if (column === 'api' && api?.isEndless) return { ...cost, kind: 'no recovery' };
  const { lowerMs = Infinity, upperMs, limitMs = 0 } = violation.measured ?? {};
  const isCutShort = upperMs === undefined && lowerMs <= limitMs && cost.kind !== 'partial';
  return isCutShort ? { ...cost, kind: 'outage', lowerMs, upperMs, judged: undefined } : cost;
}

/**
 * Picks the violation to display. Among those that are about as severe as the worst, it prefers the first probe, and then the strictest
 * limit.
 * @param violations violations about one subject, the most severe first
 */
export function representative(
  violations: readonly Violation[],
  { probes }: ScenarioResult,
): Violation | undefined {
  const [gravest] = violations;
  if (!gravest?.disruption) return gravest;
  const leastMs = gravest.disruption.lowerMs - MUCH_LONGER_MS;
  const place = ({ probe }: Violation): number => probes.findIndex(({ name }) => name === probe);
  const excessMs = ({ measured }: Violation): number =>
    measured ? measured.lowerMs - measured.limitMs : -Number.MAX_VALUE;
  return violations
    .filter(
      (one) =>
        one.harm === gravest.harm &&
        isAccepted(one) === isAccepted(gravest) &&
        (one.disruption?.lowerMs ?? 0) >= leastMs,
    )
    .toSorted((one, other) => place(one) - place(other) || excessMs(other) - excessMs(one))[0];
}

/**
 * Converts a violation to the outage that the table shows. Returns undefined if the violation has no measured time.
 * @param healedMs the time at which the repair began
 */
export function costOfViolation(
  { harm, disruption, measured }: Violation,
  healedMs = Infinity,
): Cost | undefined {
  const { limitMs } = measured ?? {};
  if (!disruption)
    return measured && { kind: 'outage', lowerMs: measured.lowerMs, upperMs: measured.upperMs, limitMs };
  const { startMs, lowerMs, upperMs, failedShare } = disruption;
  const reading = measured && { of: measured.of, lowerMs: measured.lowerMs };
  if (harm === 'recovery') return { kind: 'no recovery', lowerMs, failedShare, limitMs, judged: reading };
  // The judged time need not be shown separately if the length of the outage is nearly equal to it and on the same side of the limit.
  const isAlike =
    reading?.of !== 'sum' &&
    Math.abs(lowerMs - (reading?.lowerMs ?? 0)) <= LONGER_MS &&
    (reading?.of === 'length' || lowerMs > (limitMs ?? 0));
  const figure = { lowerMs, upperMs, limitMs, judged: isAlike ? undefined : reading };
  const endMs = startMs + (upperMs ?? lowerMs);
  const isUntilRepair = lastsUntilRepair({ startMs, endMs }, healedMs);
  if (failedShare !== undefined)
    return { ...figure, kind: 'partial', failedShare, ...(isUntilRepair && { lastsUntilRepair: true }) };
  if (!isUntilRepair || endMs < healedMs)
    return { ...figure, kind: startMs < healedMs ? 'outage' : 'after repair' };
  const afterMs = Math.max(0, startMs + lowerMs - healedMs);
  return {
    kind: 'until repair',
    lowerMs: afterMs,
    upperMs: endMs - healedMs,
    limitMs,
    judged: reading?.of === 'healing' ? undefined : reading,
  };
}

function outcomeOf({ outcome, isExpected, losses, deciding = [] }: Trial): Failure['outcome'] {
  if (outcome !== 'unclear' && deciding.length > 0 && deciding.every(isAccepted)) return 'weakness';
  if (outcome === 'lost' && isExpected) return isSingleFailure(losses) ? 'weakness' : 'expected';
  if (outcome === 'lost' || outcome === 'failed') return 'fails';
  return outcome === 'survived' ? 'survives' : outcome;
}

function costOf(wait: Wait): Cost {
  const { outcome, part: of, lowerMs, upperMs, repair, isEndless } = wait;
  if (isEndless) return { kind: 'no recovery', lowerMs, of };
  if (outcome === 'lost') return { ...afterRepair(repair), kind: 'until repair', of };
  if (repair && upperMs !== undefined && repair.lowerMs >= upperMs + LONGER_MS)
    return { ...afterRepair(repair), of: (repair.of ?? wait).part };
  const figure = { ...timesOf(wait), of: upperMs === 0 ? undefined : of };
  if (!wait.stretch) return { kind: 'outage', ...figure };
  return {
    kind: 'partial',
    ...figure,
    ...(outcome === 'impaired' && { lastsUntilRepair: true }),
  };
}

function afterRepair(repair: Wait['repair']): Cost {
  return { kind: 'after repair', lowerMs: 0, ...(repair && timesOf(repair)) };
}

function timesOf({ lowerMs, upperMs, allowed, judged, stretch }: Figure): Omit<Cost, 'kind'> {
  return {
    lowerMs,
    upperMs,
    limitMs: allowed?.ms,
    judged,
    failedShare: stretch && stretch.failures / stretch.samples,
  };
}

/** Sorts outages from the worst to the mildest. */
export function byCost(one: Cost | undefined, other: Cost | undefined): number {
  const rank = (cost: Cost | undefined): number => ['until repair', 'no recovery'].indexOf(cost?.kind ?? '');
  const lengthMs = (cost: Cost | undefined): number => (cost ? (cost.upperMs ?? cost.lowerMs) : -1);
  return rank(other) - rank(one) || lengthMs(other) - lengthMs(one);
}

export function worstCost(costs: readonly (Cost | undefined)[]): Cost | undefined {
  return costs.toSorted(byCost)[0];
}

/** Returns a text such as "2.9–3.1 s", "until repair + 8.0 s" or "44 % for 11.6 s (writes)". */
export function costText(cost: Cost): string {
  const { kind, lowerMs, upperMs, failedShare, judged, of } = cost;
  const share = failedShare === undefined ? '' : `${Math.round(100 * failedShare)} % for `;
  const texts = {
    outage: upperMs === 0 ? 'none' : readableBounds(lowerMs, upperMs),
    'after repair': `${share}${readableTime(upperMs ?? lowerMs)} after repair`,
    partial: `${share}${readableTime(lowerMs)}${cost.lastsUntilRepair ? ', until repair' : ''}`,
    'until repair': `until repair${lowerMs === 0 ? '' : ` + ${readableTime(upperMs ?? lowerMs)}`}`,
    'no recovery': 'no recovery',
  };
  const compared = judged ? `; ${readableTime(judged.lowerMs)} ${READINGS[judged.of]}` : '';
  return `${texts[kind]}${of === undefined ? '' : ` (${of})`}${compared}`;
}

const READINGS = {
  length: 'at a stretch',
  sum: 'summed',
  fault: 'since the fault',
  healing: 'since the repair',
};

/** Returns a text such as "DNS: 51.8–52.6 s, limit 1 min 26 s". */
export function costWithLimit(name: string, cost: Cost): string {
  const limit = cost.limitMs === undefined ? '' : `, limit ${readableTime(cost.limitMs)}`;
  return `${name}: ${costText({ ...cost, of: undefined })}${limit}`;
}
