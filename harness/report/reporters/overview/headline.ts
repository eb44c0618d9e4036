// Words the one sentence about the cluster with which every report begins.
import { hasOutage, isEndless, type Loss, neededRepair } from '../../../judge/account/losses.ts';
import { provesNothing, type Trial } from '../../../judge/account/trials.ts';
import { openFindingsOf } from '../../../judge/verdict/user-files/user-files.ts';
import { isAccepted } from '../../../judge/verdict/violations/violations.ts';
import { capitalize, pluralize, withoutFullStop } from '../../../util/text.ts';
import { describeRegression } from '../../trend/regression-words.ts';
import { describeApplying } from '../drill-lines.ts';
import { failureSubject } from './failure-names.ts';
import { describeViolation, limitOf } from './rows.ts';
import type { RunFacts } from './run-facts.ts';
import { describeDuration, describeLoss, plainTime, shareOfRequests, wordsOf } from './words.ts';

export function runHeadline(facts: RunFacts): string {
  const { failures, report } = facts;
  const failed = failures.find(({ result }) => result === 'fails');
  if (failed) return `${describeDrill(failed, facts) ?? capitalize(describeHarm(failed, facts))}.`;
  const problem = problemBesideFailures(facts);
  const drill = failures.length === 1 && failures[0] && describeDrill(failures[0], facts);
  if (drill) return `${drill}${problem ? `, but ${problem}` : ''}.`;
  const unclear = failures.filter((one) => one.result === 'unclear' && !provesNothing(one));
  if (failures.length === 0) {
    const hasPassed = report.result.scenarios.some(({ verdict }) => verdict === 'pass');
    if (!hasPassed && report.result.run.interrupted !== undefined)
      return 'The run ended before it had tried any failure.';
    const start = hasPassed
      ? `${owner(facts)} passed, without a failure being tried`
      : 'No failure was tried';
    return problem === undefined ? `${start}.` : `${start}, ${hasPassed ? 'but' : 'and'} ${problem}.`;
  }
  if (unclear.length > 0 || failures.every(provesNothing))
    return `${describeDoubt(unclear.length > 0 ? unclear : failures, facts)}${problem ? `, and ${problem}` : ''}.`;
  return problem === undefined ? `${describePass(facts)}.` : `${describeSurvival(facts)}, but ${problem}.`;
}

/** Returns undefined unless the trial is a drill with a clear result. */
function describeDrill(trial: Trial, facts: RunFacts): string | undefined {
  const { drill } = trial.scenario;
  if (!drill?.recovery || trial.result === 'unclear') return undefined;
  const {
    recovery: { upperMs },
    loss,
    isWhole,
    commands,
  } = drill;
  const start = `After ${subjectOf(trial, facts)}, ${commands.length > 0 ? 'your runbook' : 'the restore'}`;
  if (upperMs === undefined) return `${start} did not bring the cluster back`;
  const back =
    upperMs === 0
      ? 'kept the API up'
      : `brought the ${isWhole ? 'cluster' : 'API'} back in ${plainTime(upperMs)}`;
  const lost = loss?.writes
    ? `lost ${loss.isOpenEnded ? 'every write of the drill' : `${plainTime(loss.backMs)} of writes`}`
    : 'lost no write';
  if (trial.result !== 'fails') return `${start} ${back}, and ${lost}`;
  if (commands.some(({ end }) => end !== 'succeeded')) return `${start} stopped at a step that failed`;
  if (isWhole === false) return `${start} ${back}, but the cluster is not whole`;
  if (trial.violations.some(({ harm }) => harm === 'data'))
    return `${start} ${back}, but ${loss?.writes ? lost : 'damaged data'}`;
  const { limitMs = Infinity } = drill.recovery;
  if (upperMs > limitMs) return `${start} ${back}; your limit is ${plainTime(limitMs)}`;
  const limit = limitOf(trial);
  if (!limit || !trial.loss) return `${start} ${back}, but the drill failed`;
  const outage = describeLoss(trial.loss.client, trial.loss.cost, limit.ms, 'wasDown');
  return `${start} ${back}, but ${outage}; ${limit.text}`;
}

function owner({ isAboutApplication }: RunFacts): string {
  return isAboutApplication ? 'Your application' : 'Your cluster';
}

function subjectOf({ set, label, scenario }: Trial, { report }: RunFacts): string {
  const [only, ...others] = set ? [set] : (scenario.impact ?? []);
  const applying = describeApplying(scenario);
  if (applying !== undefined)
    return only?.faults.length
      ? `${applying} after ${failureSubject(only.faults, report.topology)}`
      : applying;
  return only && only.faults.length > 0 && others.length === 0
    ? failureSubject(only.faults, report.topology)
    : scenario.title === undefined
      ? `the scenario ${label}`
      : `the change in “${scenario.title}”`;
}

/** Returns a clause such as "losing HAProxy on the active node takes the API down until someone repairs it". */
function describeHarm(trial: Trial, facts: RunFacts, hasLimit = true): string {
  const { violations, loss } = trial;
  const subject = subjectOf(trial, facts);
  const [gravest] = violations;
  const isInFigure =
    !gravest ||
    gravest.subject === 'takeover' ||
    (gravest.disruption &&
      (gravest.harm === 'recovery' ? loss?.cost.kind === 'no recovery' : !gravest.summary));
  if (loss && hasOutage(loss.cost) && isInFigure) {
    const limit = hasLimit && !isEndless(loss.cost) ? limitOf(trial) : undefined;
    const beside = limit ? `${limit.ms === undefined ? ',' : ';'} ${limit.text}` : '';
    return `${subject} ${describeEffect(loss, trial, limit?.ms)}${beside}`;
  }
  if (!gravest) return `${subject} ${trial.result === 'fails' ? 'fails' : 'needs a repair'}`;
  if (gravest.subject === 'two holders' && gravest.measured)
    return `${subject} leaves two nodes active at once for ${plainTime(gravest.measured.lowerMs)}`;
  const verbs = {
    data: 'damages data',
    recovery: 'does lasting harm',
    outage: 'does harm',
    other: 'goes wrong',
  };
  return `${subject} ${verbs[gravest.harm]}: ${withoutFullStop(describeViolation(gravest, trial))}`;
}

function describeEffect(
  { client, cost }: Loss,
  { set, lasting, violations: [gravest] }: Trial,
  limitMs?: number,
): string {
  const { kind, failedShare } = cost;
  const effect =
    failedShare === undefined ? wordsOf(client).effect : `makes ${shareOfRequests(failedShare, client)} fail`;
  if (kind === 'no recovery' && set?.repairMs !== undefined)
    return `${effect}, and even the repair does not end that`;
  // If only the return was late, the record does not show that the client needed the repair.
  const isLateReturn = (gravest?.moment?.fromMs ?? -Infinity) >= (set?.repairMs ?? Infinity);
  if (kind === 'until repair' && isLateReturn && cost.lowerMs > 0)
    return `${effect} during the fault, and for ${plainTime(cost.lowerMs)} after the repair`;
  if (kind !== 'no recovery' && !lasting && neededRepair({ client, cost }))
    return `${effect} until someone repairs it`;
  return `${effect} ${describeDuration(client, cost, limitMs)}`;
}

/** Returns what keeps the job from passing, although no failure was too much for the cluster. */
function problemBesideFailures(facts: RunFacts): string | undefined {
  const { result } = facts.report;
  const defects = new Set(openFindingsOf(result.userFiles).map(({ id }) => id)).size;
  const [regression] = facts.comparison.regressions;
  if (defects > 0) return `your files have ${defects === 1 ? 'a defect' : `${defects} defects`}`;
  if (result.scenarios.some(({ aborted }) => aborted !== undefined)) return 'a test was aborted';
  if (result.run.interrupted !== undefined) return 'the run ended early';
  if (result.cleanliness === 'dirty') return 'the cluster was not fully restored';
  if (result.cleanupFailures) return 'holdfast could not clean up';
  if (result.userFiles?.notChecked.length) return 'your files were not fully checked';
  if (!regression) return undefined;
  if (regression.run !== result.run.id) return `in an earlier run, ${describeRegression(regression)}`;
  const trial = facts.trials.find(({ scenario }) => scenario.name === regression.scenario);
  const place = trial && facts.failures.length > 1 ? ` from ${subjectOf(trial, facts)}` : '';
  return regression.kind === 'time' && trial
    ? describeRegression(regression, place)
    : describeRegression(regression);
}

function describeDoubt(unclear: readonly Trial[], facts: RunFacts): string {
  const [first] = unclear;
  const who = owner(facts).toLowerCase();
  const survived = facts.failures.filter(({ result }) => result === 'survives').length;
  const what = first && unclear.length === 1 ? subjectOf(first, facts) : `${unclear.length} failures`;
  if (survived === 0 && unclear.every(provesNothing))
    return `${owner(facts)} broke no promise or limit, but this run does not prove that it survives ${what}`;
  if (survived === 0) return `This run cannot tell whether ${who} survives ${what}`;
  const rest = unclear.length === 1 ? what : `${unclear.length} more`;
  return `${owner(facts)} survived ${pluralize(survived, 'failure')}, but this run cannot tell whether it survives ${rest}`;
}

function describeSurvival(facts: RunFacts): string {
  const [first, ...others] = facts.failures;
  const isSurvived = facts.failures.every(({ result }) => result === 'survives');
  const verb = isSurvived ? 'survived' : 'came through';
  if (first && others.length === 0) return `${owner(facts)} ${verb} ${subjectOf(first, facts)}`;
  if (!isSurvived) return `${owner(facts)} failed no test`;
  return `${owner(facts)} survived ${others.length === 1 ? 'both' : `all ${others.length + 1}`} failures`;
}

function describePass(facts: RunFacts): string {
  const { failures } = facts;
  const [first, ...others] = failures;
  const weak = failures.filter(({ result }) => result === 'weak');
  const [gravest] = weak.filter(({ set }) => set?.outcome !== 'impaired' || facts.isAboutApplication);
  if (first?.lasting && first.loss && others.length === 0) {
    const effects = [first.loss, ...(first.lasting.client === first.loss.client ? [] : [first.lasting])].map(
      (one) => describeEffect(one, first),
    );
    return `${capitalize(subjectOf(first, facts))} ${effects.join(', and ')}; that breaks no promise or limit`;
  }
  if (first && others.length === 0 && first.result !== 'survives') {
    const excuse = first.violations.some(isAccepted)
      ? '; this weak spot is accepted'
      : first.result === 'recovers'
        ? ', as expected'
        : first.loss?.client.capability === 'own'
          ? ', which no limit of yours forbids'
          : ', which the design allows';
    return `${capitalize(describeHarm(first, facts, false))}${excuse}`;
  }
  if (gravest)
    return `${describeSurvival(facts)}, but has a known weak spot: ${describeHarm(gravest, facts)}`;
  const survived = failures.filter(({ result }) => result === 'survives').length;
  if (survived === failures.length) return `${describeSurvival(facts)}${describeWorstLoss(facts)}`;
  const rest = failures.length - survived;
  return survived === 0
    ? `${owner(facts)} broke no promise or limit in ${failures.length} failures${describeWorstLoss(facts)}`
    : `${owner(facts)} survived ${survived} of ${failures.length} failures, and the other ${rest === 1 ? 'one' : rest} broke no promise or limit${describeWorstLoss(facts)}`;
}

function describeWorstLoss({ losses: { worst, main, beneath }, failures }: RunFacts): string {
  if (!worst)
    return beneath
      ? `, although ${describeLoss(beneath.client, beneath.cost, undefined, 'wasDown')}`
      : ' without an outage';
  const clauses = [...new Set([main ?? worst, worst])].map(({ client, cost }) =>
    describeLoss(client, cost, undefined, 'wasDown'),
  );
  return `; ${failures.length > 1 ? 'at worst, ' : ''}${clauses.join(', and ')}`;
}
