// Lists the failures that a run has tried, worst first, each with the one client whose loss stands for it.
import { truncateMiddle, withoutFullStop } from '../../util/text.ts';
import { NOTE_LENGTH } from '../verdict/check.ts';
import { countsTowardsVerdict, scenarioDisplayName, type ScenarioResult } from '../result/result.ts';
import { isUndecided } from '../result/verdict.ts';
import type { Violation } from '../result/violations.ts';
import { byViolationSeverity, SIGNIFICANT_OUTAGE_DIFF_MS } from '../verdict/violations/violations.ts';
import { summaryColumnOf, violationSubjectName, HEARTBEATS } from '../timeline/clients.ts';
import { clientsOfColumn, meaningfulImpact, worstImpact } from './failures.ts';
import { byLossSeverity, isLasting, isOwnProbe, type Loss, lossesOf, lossOf } from './losses.ts';
import type { ClientImpact, FaultSetImpact } from '../result/impact.ts';

/** From worst to best. */
const TRIAL_RESULTS = ['fails', 'unclear', 'weak', 'recovers', 'survives'] as const;
export type RowResult = (typeof TRIAL_RESULTS)[number];

export interface ViolationWithScenario extends Violation {
  readonly scenario: ScenarioResult;
}

/** One set of faults in one scenario, or a whole scenario that has no figures. */
export interface Trial {
  readonly scenario: ScenarioResult;
  readonly set?: FaultSetImpact;
  readonly label: string;
  readonly result: RowResult;
  readonly because: string | undefined;
  /** The loss of the client that decided the result. */
  readonly loss?: Loss | undefined;
  /** The worst loss that lasted until the repair, if that alone keeps the failure from being survived. */
  readonly lasting?: Loss | undefined;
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
  const drill = trialOfDrill(scenario);
  if (drill) return [drill];
  const { verdict, violations: all = [] } = scenario;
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
    const losses = own ? [] : lossesOf(set);
    // "No outage" must hold for every client.
    const loss =
      (client?.outage === undefined && violations.length === 0 && losses[0]) ||
      (client && lossOf(client, set));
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
    const lasting = outcome === 'survives' ? losses.find((one) => isLasting(one, set)) : undefined;
    const result = lasting ? 'recovers' : RESULT_BY_OUTCOME[outcome];
    return { scenario, set, label, result, because, loss, lasting, violations };
  });
  const unplaced = violationsAt((index) => !sets.some(({ violations }) => violations.includes(index)));
  if (unplaced.length === 0 && (sets.length > 0 || verdict === 'pass')) return trials;
  // One scenario that failed is one failure.
  const failed = trials.find(({ result }) => result === 'fails');
  if (failed) {
    const violations = [...failed.violations, ...unplaced].toSorted(byViolationSeverity);
    return trials.with(trials.indexOf(failed), { ...failed, violations });
  }
  return [...trials, trialWithoutFigures(scenario, unplaced)];
}

function trialWithoutFigures(scenario: ScenarioResult, violations: readonly ViolationWithScenario[]): Trial {
  const { verdict, checks } = scenario;
  const { explanation = '', reason = explanation } = checks.find((check) => check.verdict === verdict) ?? {};
  return {
    scenario,
    label: scenarioDisplayName(scenario),
    result: verdict === 'fail' ? 'fails' : verdict === 'pass' ? 'weak' : 'unclear',
    // Without figures, the row has only this to say. Later sentences often have the remedy.
    because: truncateMiddle(
      withoutFullStop(explanation.length <= NOTE_LENGTH ? explanation : reason),
      2 * NOTE_LENGTH,
    ),
    violations,
  };
}

/** A drill is one trial, whatever its faults. */
function trialOfDrill(scenario: ScenarioResult): Trial | undefined {
  const { verdict, drill, impact = [] } = scenario;
  const set = impact.findLast(({ faults }) => faults.length > 0 || drill?.applied);
  const violations = (scenario.violations ?? []).map((one) => ({ ...one, scenario }));
  const client = set && mainClient(set, violations, scenario);
  if (!client || !(drill?.recovery ?? drill?.applied) || isUndecided(verdict)) return undefined;
  const passed = violations.length > 0 ? 'weak' : 'survives';
  const result = verdict === 'pass' ? (drill.applied ? passed : 'recovers') : 'fails';
  return {
    scenario,
    set,
    label: set.label,
    result,
    because: undefined,
    loss: lossOf(client, set),
    violations,
  };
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
  const hasSilentNode = clients.some(({ client, outage }) => client === HEARTBEATS && outage);
  const gravest = violations.find((one) => one.disruption ?? (one.subject === 'nodes' && hasSilentNode));
  const decisive = gravest
    ? clients.find(({ client }) => client === violationSubjectName(gravest, scenario))
    : worstImpact(
        clients.filter((one) => one.outcome === 'undecided' && one.outage && outcome === 'unclear'),
      );
  if (decisive) {
    const isAsLong =
      (api?.outage?.lowerMs ?? 0) + SIGNIFICANT_OUTAGE_DIFF_MS > (decisive.outage?.lowerMs ?? 0);
    const isApi =
      summaryColumnOf(decisive.capability, scenario) === 'api' ||
      (decisive.capability === 'api-watch' && isAsLong);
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

/** holdfast's sample app always loses the pods of a lost worker, so its outages come after those of other clients. */
function byTrialSeverity(one: Trial, other: Trial): number {
  const rank = (trial: Trial): number =>
    provesNothing(trial) ? TRIAL_RESULTS.indexOf('weak') + 0.5 : TRIAL_RESULTS.indexOf(trial.result);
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
    ...Map.groupBy(trials, ({ label, scenario: { drill, name, title } }) =>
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
