// Summarises each trial of a scenario as one outage for API clients and one for the application.
import type { FailureCost, FailureResult } from '../../judge/failure-schema.ts';
import type { ScenarioResult } from '../../judge/result.ts';
import { isUndecided } from '../../judge/verdict.ts';
import type { Violation } from '../../judge/violations/schema.ts';
import { isAccepted } from '../../judge/violations/violations.ts';
import { groupBy } from '../../util/grouped.ts';
import { formatRoundedTimeRange, formatRoundedTime } from '../../util/text.ts';
import { summaryColumnOfViolation, partOf, violationSubjectName } from './clients.ts';
import { SIGNIFICANT_OUTAGE_DIFF_MS } from './digest.ts';
import { isSingleFailure, failureLabel } from './failure-label.ts';
import type { FaultTrial } from './trial.ts';
import { type OutageWithLimit, lastsUntilRepair, type ClientImpact } from './client-impact.ts';

/** An outage after the repair is shown instead of the failover only if it is longer by at least this time. */
const OUTAGE_LENGTH_TOLERANCE_MS = 1000;
/** An outage of at least this length is shown even if it is within its limit. */
const NOTABLE_OUTAGE_MS = 10_000;

/**
 * Summarises the trials of a scenario. Returns undefined if the scenario is invalid or has too few samples, because its figures then mean
 * nothing.
 */
export function summariseTrials(
  result: ScenarioResult,
  trials: readonly FaultTrial[],
): FailureResult[] | undefined {
  const samples = result.checks.find(({ name }) => name === 'enough-samples');
  if (trials.length === 0 || result.verdict === 'invalid' || isUndecided(samples?.verdict)) return undefined;
  // A scenario can pass with an outage over its limit if a stall of the lab excuses the outage. The limit is then hidden, because it did
  // not decide the verdict.
  const shown = (wait: ClientImpact): FailureCost => {
    const cost = outageOfClientWait(wait);
    const isExcused = result.verdict === 'pass' && (cost.judged ?? cost).lowerMs > (cost.limitMs ?? Infinity);
    return isExcused ? { ...cost, limitMs: undefined, judged: undefined } : cost;
  };
  return trials.map((trial) => {
    const api = verdictDecidingOutage(trial, 'api', result) ?? (trial.api && shown(trial.api));
    const others = notableOutagesOfOtherClients(trial, api, shown);
    const violations = (result.violations ?? []).flatMap((one, index) =>
      trial.deciding?.includes(one) ? index : [],
    );
    return {
      label: failureLabel(trial.losses),
      ...(trial.losses.length > 1 && { parts: trial.losses.map((loss) => failureLabel([loss])) }),
      failover: trial.failover,
      outcome: failureOutcomeOfTrial(trial),
      because: trial.because,
      api,
      application:
        verdictDecidingOutage(trial, 'application', result) ??
        mostSevereOutage((trial.applications ?? []).map(shown)) ??
        outageByReadyPods(trial, result),
      ...(others.length > 0 && { others }),
      ...(violations.length > 0 && { violations }),
    };
  });
}

/** Without a probe, an application counts as down while one of its workloads has no ready pod. Without the API, that cannot be seen. */
function outageByReadyPods(
  { time, api }: FaultTrial,
  { applicationWorkloads: own, workloads = [] }: ScenarioResult,
): FailureCost | undefined {
  if (!own) return undefined;
  const losses = workloads.filter(({ workload, downMs }) => own.includes(workload) && downMs > 0);
  const worst = losses.find(({ startedAtMs }) => startedAtMs >= time.fromMs && startedAtMs < time.toMs);
  const of = 'by ready pods';
  if (worst?.isBack) return { kind: 'outage', lowerMs: worst.downMs, upperMs: worst.downMs, of };
  if (worst) return { kind: 'outage', lowerMs: worst.downMs, of };
  // The result has only the worst loss of each workload, which can hide a shorter one in this trial.
  return losses.length > 0 || api?.outcome === 'lost'
    ? undefined
    : { kind: 'outage', lowerMs: 0, upperMs: 0, of };
}

/** Returns the long outages of other clients, except those that merely follow from the API outage that the row already shows. */
function notableOutagesOfOtherClients(
  { others = [] }: FaultTrial,
  api: FailureCost | undefined,
  shown: (wait: ClientImpact) => FailureCost,
): FailureCost[] {
  const costs = others.flatMap((wait) => {
    const cost = { ...shown(wait), of: wait.client };
    const lengthMs = cost.kind === 'until repair' ? wait.lowerMs + cost.lowerMs : cost.lowerMs;
    const isLonger =
      byOutageSeverity(
        cost,
        api && { ...api, upperMs: (api.upperMs ?? api.lowerMs) + NOTABLE_OUTAGE_MS / 2 },
      ) < 0;
    // DNS and Services work without the API, so their outage is never just a result of the API outage.
    return lengthMs >= NOTABLE_OUTAGE_MS &&
      (isLonger || wait.capability === 'dns' || wait.capability === 'service')
      ? cost
      : [];
  });
  return worstOutagePerClient(costs);
}

/** Returns the worst outage of each kind of client, worst first. */
export function worstOutagePerClient(costs: readonly FailureCost[]): FailureCost[] {
  return [...groupBy(costs, ({ of }) => of).values()]
    .flatMap((same) => mostSevereOutage(same) ?? [])
    .toSorted(byOutageSeverity);
}

/**
 * Returns the outage that decided the verdict. For the API, this is the outage of new connections, unless other clients waited much longer.
 */
function verdictDecidingOutage(
  { deciding = [], healedMs, api }: FaultTrial,
  column: 'api' | 'application',
  result: ScenarioResult,
): FailureCost | undefined {
  const violation = representativeViolation(
    deciding.filter((one) => summaryColumnOfViolation({ ...one, scenario: result }) === column),
    result,
  );
  const found = violation && outageOfViolation(violation, healedMs);
  if (!found) return undefined;
  const series = result.probes.find(({ name }) => name === violation.probe);
  const cost = { ...found, of: partOf(violationSubjectName(violation, result), series ?? {}) };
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
export function representativeViolation(
  violations: readonly Violation[],
  { probes }: ScenarioResult,
): Violation | undefined {
  const [gravest] = violations;
  if (!gravest?.disruption) return gravest;
  const leastMs = gravest.disruption.lowerMs - SIGNIFICANT_OUTAGE_DIFF_MS;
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
export function outageOfViolation(
  { harm, disruption, measured }: Violation,
  healedMs = Infinity,
): FailureCost | undefined {
  const { limitMs } = measured ?? {};
  if (!disruption)
    return measured && { kind: 'outage', lowerMs: measured.lowerMs, upperMs: measured.upperMs, limitMs };
  const { startMs, lowerMs, upperMs, failedShare } = disruption;
  const reading = measured && { of: measured.of, lowerMs: measured.lowerMs };
  if (harm === 'recovery') return { kind: 'no recovery', lowerMs, failedShare, limitMs, judged: reading };
  // The judged time need not be shown separately if the length of the outage is nearly equal to it and on the same side of the limit.
  const isAlike =
    reading?.of !== 'sum' &&
    Math.abs(lowerMs - (reading?.lowerMs ?? 0)) <= OUTAGE_LENGTH_TOLERANCE_MS &&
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

function failureOutcomeOfTrial({
  outcome,
  isExpected,
  losses,
  deciding = [],
}: FaultTrial): FailureResult['outcome'] {
  if (outcome !== 'unclear' && deciding.length > 0 && deciding.every(isAccepted)) return 'weakness';
  if (outcome === 'lost' && isExpected) return isSingleFailure(losses) ? 'weakness' : 'expected';
  if (outcome === 'lost' || outcome === 'failed') return 'fails';
  return outcome === 'survived' ? 'survives' : outcome;
}

function outageOfClientWait(wait: ClientImpact): FailureCost {
  const { outcome, part: of, lowerMs, upperMs, repair, isEndless } = wait;
  if (isEndless) return { kind: 'no recovery', lowerMs, of };
  if (outcome === 'lost') return { ...outageAfterRepair(repair), kind: 'until repair', of };
  if (repair && upperMs !== undefined && repair.lowerMs >= upperMs + OUTAGE_LENGTH_TOLERANCE_MS)
    return { ...outageAfterRepair(repair), of: (repair.client === '' ? wait : repair).part };
  const figure = { ...outageTimesAndLimit(wait), of: upperMs === 0 ? undefined : of };
  if (!wait.stretch) return { kind: 'outage', ...figure };
  return {
    kind: 'partial',
    ...figure,
    ...(outcome === 'impaired' && { lastsUntilRepair: true }),
  };
}

function outageAfterRepair(repair: ClientImpact['repair']): FailureCost {
  return { kind: 'after repair', lowerMs: 0, ...(repair && outageTimesAndLimit(repair)) };
}

function outageTimesAndLimit({
  lowerMs,
  upperMs,
  allowed,
  judged,
  stretch,
}: OutageWithLimit): Omit<FailureCost, 'kind'> {
  return {
    lowerMs,
    upperMs,
    limitMs: allowed?.ms,
    judged,
    failedShare: stretch && stretch.failures / stretch.samples,
  };
}

/** Sorts outages from the worst to the mildest. */
export function byOutageSeverity(one: FailureCost | undefined, other: FailureCost | undefined): number {
  const rank = (cost: FailureCost | undefined): number =>
    ['until repair', 'no recovery'].indexOf(cost?.kind ?? '');
  const lengthMs = (cost: FailureCost | undefined): number => (cost ? (cost.upperMs ?? cost.lowerMs) : -1);
  return rank(other) - rank(one) || lengthMs(other) - lengthMs(one);
}

export function mostSevereOutage(costs: readonly (FailureCost | undefined)[]): FailureCost | undefined {
  return costs.toSorted(byOutageSeverity)[0];
}

/** Returns a text such as "2.9–3.1 s", "until repair + 8.0 s" or "44 % for 11.6 s (writes)". */
export function describeClientOutage(cost: FailureCost): string {
  const { kind, lowerMs, upperMs, failedShare, judged, of } = cost;
  const share = failedShare === undefined ? '' : `${Math.round(100 * failedShare)} % for `;
  const texts = {
    outage: upperMs === 0 ? 'none' : formatRoundedTimeRange(lowerMs, upperMs),
    'after repair': `${share}${formatRoundedTime(upperMs ?? lowerMs)} after repair`,
    partial: `${share}${formatRoundedTime(lowerMs)}${cost.lastsUntilRepair ? ', until repair' : ''}`,
    'until repair': `until repair${lowerMs === 0 ? '' : ` + ${formatRoundedTime(upperMs ?? lowerMs)}`}`,
    'no recovery': 'no recovery',
  };
  const compared = judged ? `; ${formatRoundedTime(judged.lowerMs)} ${JUDGED_TIME_LABELS[judged.of]}` : '';
  return `${texts[kind]}${of === undefined ? '' : ` (${of})`}${compared}`;
}

const JUDGED_TIME_LABELS = {
  length: 'at a stretch',
  sum: 'summed',
  fault: 'since the fault',
  healing: 'since the repair',
};

/** Returns a text such as "DNS: 51.8–52.6 s, limit 1 min 26 s". */
export function describeOutageWithLimit(name: string, cost: FailureCost): string {
  const limit = cost.limitMs === undefined ? '' : `, limit ${formatRoundedTime(cost.limitMs)}`;
  return `${name}: ${describeClientOutage({ ...cost, of: undefined })}${limit}`;
}
