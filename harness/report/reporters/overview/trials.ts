// Lists the failures that a run has tried, worst first, each with the one client whose loss stands for it.
import { NOTE_LENGTH } from '../../../judge/check.ts';
import type { DrillResult } from '../../../judge/drill/schema.ts';
import { summaryColumnOf, violationSubjectName } from '../../../judge/impact/clients.ts';
import { clientsOfColumn, costOf, meaningfulImpact, worstImpact } from '../../../judge/impact/failures.ts';
import type { ClientImpact, FailureCost, FaultSetImpact } from '../../../judge/impact/schema.ts';
import { countsTowardsVerdict, type ScenarioResult } from '../../../judge/result.ts';
import { isUndecided } from '../../../judge/verdict.ts';
import { byViolationSeverity, SIGNIFICANT_OUTAGE_DIFF_MS } from '../../../judge/violations/violations.ts';
import { groupBy } from '../../../util/grouped.ts';
import { truncateMiddle, withoutFullStop } from '../../../util/text.ts';
import { scenarioDisplayName } from '../digest.ts';
import type { ViolationWithScenario } from '../worst-news.ts';
import { RESULT_WORDS, type RowResult } from './overview.ts';
import { hasOutage, isEndless, shownLengthMs } from './words.ts';

export interface Loss {
  readonly client: ClientImpact;
  readonly cost: FailureCost;
}

/** One set of faults in one scenario, or a whole scenario that has no figures. */
export interface Trial {
  readonly scenario: ScenarioResult;
  readonly set?: FaultSetImpact;
  readonly label: string;
  readonly result: RowResult;
  readonly because: string | undefined;
  readonly loss?: Loss | undefined;
  /** The most severe first. */
  readonly violations: readonly ViolationWithScenario[];
  /** How often the failure had this result. It is set only if the failure had a better result at other times. */
  readonly share?: { readonly times: number; readonly of: number };
}

const RESULT_BY_OUTCOME: Readonly<Record<FaultSetImpact['outcome'], RowResult>> = {
  fails: 'fails',
  unclear: 'unclear',
  weakness: 'weak',
  impaired: 'weak',
  expected: 'recovers',
  survives: 'survives',
};

const RESULT_BY_OWN_OUTCOME: Readonly<Partial<Record<ClientImpact['outcome'], RowResult>>> = {
  lost: 'weak',
  impaired: 'weak',
};

/** Attempts that were retried are ignored. Every violation belongs to a trial, and a scenario that did not pass always has one. */
export function allTrials(results: readonly ScenarioResult[]): Trial[] {
  return results.filter(countsTowardsVerdict).flatMap(trialsOfScenario).toSorted(byTrialSeverity);
}

function trialsOfScenario(scenario: ScenarioResult): Trial[] {
  const drill = scenario.drill && trialOfDrill(scenario, scenario.drill);
  if (drill) return [drill];
  const { verdict, checks, violations: all = [] } = scenario;
  const violationsAt = (isIncluded: (index: number) => boolean): ViolationWithScenario[] =>
    all.flatMap((one, index) => (isIncluded(index) ? { ...one, scenario } : []));
  const meaningful = meaningfulImpact(scenario);
  // An outage that broke a limit is certain, also with too few samples. A test can measure a change of its own instead of a fault.
  const sets = (scenario.impact ?? []).filter(
    (set) =>
      meaningful.includes(set) ||
      (verdict === 'fail' && set.violations.length > 0) ||
      (verdict === 'pass' && set.clients.some(isOwnProbe)),
  );
  const trials = sets.map((set): Trial => {
    const violations = violationsAt((index) => set.violations.includes(index));
    const { outcome, because } = set;
    const label = set.label || scenarioDisplayName(scenario);
    const own = verdict === 'pass' && violations.length === 0 ? applicationClient(set, scenario) : undefined;
    const client = own ?? mainClient(set, violations, scenario);
    const loss = client && lossOf(client, set);
    if (own)
      return {
        scenario,
        set,
        label,
        result: RESULT_BY_OWN_OUTCOME[own.outcome] ?? 'survives',
        because: undefined,
        loss,
        violations,
      };
    return { scenario, set, label, result: RESULT_BY_OUTCOME[outcome], because, loss, violations };
  });
  const unplaced = violationsAt((index) => !sets.some(({ violations }) => violations.includes(index)));
  if (unplaced.length === 0 && (sets.length > 0 || verdict === 'pass')) return trials;
  const { explanation = '', reason = explanation } = checks.find((check) => check.verdict === verdict) ?? {};
  const whole: Trial = {
    scenario,
    label: scenarioDisplayName(scenario),
    result: verdict === 'fail' ? 'fails' : verdict === 'pass' ? 'weak' : 'unclear',
    // Without figures, the row has only this to say. Later sentences often have the remedy.
    because: truncateMiddle(
      withoutFullStop(explanation.length <= NOTE_LENGTH ? explanation : reason),
      2 * NOTE_LENGTH,
    ),
    violations: unplaced,
  };
  return [...trials, whole];
}

/** A drill is one trial, whose figure is its time to recover. */
function trialOfDrill(scenario: ScenarioResult, { recovery }: DrillResult): Trial | undefined {
  const { verdict, impact = [], violations = [] } = scenario;
  const set = impact.findLast(({ faults }) => faults.length > 0);
  const api = set?.clients.find(({ capability }) => capability === 'api');
  if (!set || !api || !recovery || isUndecided(verdict)) return undefined;
  const { upperMs } = recovery;
  const lowerMs = upperMs ?? recovery.lowerMs;
  const startMs = scenario.faults[0]?.injectedAtMs ?? set.fromMs;
  const loss: Loss = {
    client: { ...api, outage: lowerMs > 0 ? { startMs, lowerMs, upperMs } : undefined },
    cost: { kind: upperMs === undefined ? 'no recovery' : 'outage', lowerMs, upperMs },
  };
  return {
    scenario,
    set,
    label: set.label,
    result: verdict === 'pass' ? 'recovers' : 'fails',
    because: undefined,
    loss,
    violations: violations.map((one) => ({ ...one, scenario })),
  };
}

export function lossOf(client: ClientImpact, { repairMs }: FaultSetImpact): Loss {
  const { outage, outcome } = client;
  // The repair comes soon after the user's limit, and holdfast cannot know whether the application would have recovered later.
  if (
    isOwnProbe(client) &&
    outage?.end === 'with the repair' &&
    (outcome === 'fails' || outcome === 'undecided')
  )
    return { client, cost: { kind: 'outage', lowerMs: outage.lowerMs, failedShare: outage.failedShare } };
  return { client, cost: costOf(client, repairMs) };
}

function isOwnProbe({ capability, probe }: ClientImpact): boolean {
  return capability === 'own' && probe !== undefined;
}

export function worstApiClient(set: FaultSetImpact, scenario: ScenarioResult): ClientImpact | undefined {
  return worstImpact(clientsOfColumn('api', set.clients, scenario));
}

/** In a test of an application, what the API lost is a matter of holdfast's design, so the user's own probes stand for the failure. */
function applicationClient({ clients }: FaultSetImpact, { about }: ScenarioResult): ClientImpact | undefined {
  return about === 'application' ? worstOwnClient(clients) : undefined;
}

/** A probe with a limit comes before one without. */
function worstOwnClient(clients: readonly ClientImpact[]): ClientImpact | undefined {
  const own = clients.filter(isOwnProbe);
  return (
    worstImpact(own.filter(({ userLimitMs, outage }) => userLimitMs !== undefined && outage)) ??
    worstImpact(own)
  );
}

/** Returns the client that decided the result. If none did, the user's own probes come before the API, and the API before the others. */
function mainClient(
  set: FaultSetImpact,
  violations: readonly ViolationWithScenario[],
  scenario: ScenarioResult,
): ClientImpact | undefined {
  const { clients, outcome } = set;
  const api = worstApiClient(set, scenario);
  const gravest = violations.find(({ disruption }) => disruption);
  const decisive = gravest
    ? clients.find(({ client }) => client === violationSubjectName(gravest, scenario))
    : worstImpact(
        clients.filter((one) => one.outcome === 'undecided' && one.outage && outcome === 'unclear'),
      );
  if (decisive) {
    const isApi = summaryColumnOf(decisive.capability, scenario) === 'api';
    return isApi && api?.outcome === decisive.outcome ? api : decisive;
  }
  const own = worstOwnClient(clients);
  const application = own ?? worstImpact(clientsOfColumn('application', clients, scenario));
  const lost =
    outcome === 'survives' || violations.length > 0 ? [] : clients.filter((one) => one.outcome === 'lost');
  const candidates = [
    ...(lost.length > 0
      ? [api, ...lost].filter((one) => one?.outcome === 'lost' || one?.outcome === 'impaired')
      : []),
    ...(own ? [application, api] : [api, application]),
  ];
  return candidates.find((one) => one?.outage) ?? candidates.find((one) => one !== undefined);
}

/** Whether the scenario passed but proved nothing about this failure. */
export function provesNothing({ result, scenario }: Trial): boolean {
  return result === 'unclear' && scenario.verdict === 'pass';
}

/** Sorts losses from worst to mildest. A share of requests that failed until the repair comes last, unless that broke a limit. */
export function byLossSeverity(one: Loss | undefined, other: Loss | undefined): number {
  const rank = (loss: Loss | undefined): number => {
    if (!loss || !hasOutage(loss.cost)) return 0;
    if (!isEndless(loss.cost) || (loss.cost.lastsUntilRepair && loss.client.outcome === 'fails')) return 2;
    return loss.cost.lastsUntilRepair ? 1 : loss.cost.kind === 'no recovery' ? 4 : 3;
  };
  const lengthMs = (loss: Loss | undefined): number => (loss ? shownLengthMs(loss.cost) : 0);
  return rank(other) - rank(one) || lengthMs(other) - lengthMs(one);
}

/** holdfast's sample app always loses the pods of a lost worker, so its outages come after those of other clients. */
function byTrialSeverity(one: Trial, other: Trial): number {
  const results = Object.keys(RESULT_WORDS);
  const rank = (trial: Trial): number =>
    provesNothing(trial) ? results.indexOf('weak') + 0.5 : results.indexOf(trial.result);
  const mainLoss = ({ loss }: Trial): Loss | undefined =>
    loss?.client.capability === 'service' ? undefined : loss;
  return (
    rank(one) - rank(other) ||
    byViolationSeverity(one.violations[0], other.violations[0]) ||
    byLossSeverity(mainLoss(one), mainLoss(other)) ||
    byLossSeverity(one.loss, other.loss)
  );
}

/**
 * Keeps the worst trial of each kind of failure. An accepted weakness stays beside a failure, and a trial that proves nothing stays only if
 * its outage was much longer than those that were survived.
 * @param trials worst first
 */
export function worstOfEachFailure(trials: readonly Trial[]): Trial[] {
  return [
    ...groupBy(trials, ({ label, scenario: { drill, name, title } }) =>
      [label, drill && name, title].join(),
    ).values(),
  ]
    .flatMap((same) => {
      const conclusive = same.filter((one) => !provesNothing(one));
      const [worst] = conclusive;
      const times = conclusive.filter(({ result }) => result === worst?.result).length;
      const share = times < conclusive.length && { share: { times, of: conclusive.length } };
      return [
        worst && (share ? { ...worst, ...share } : worst),
        conclusive.find((one) => one.result !== worst?.result && one.violations.length > 0),
        same.find((one) => provesNothing(one) && conclusive.every((other) => isMuchLonger(one, other))),
      ].filter((one) => one !== undefined);
    })
    .toSorted(byTrialSeverity);
}

function isMuchLonger({ loss }: Trial, other: Trial): boolean {
  return (
    other.result === 'survives' &&
    (loss?.cost.lowerMs ?? 0) > (other.loss?.cost.upperMs ?? 0) + SIGNIFICANT_OUTAGE_DIFF_MS
  );
}
