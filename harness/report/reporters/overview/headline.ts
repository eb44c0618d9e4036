// Words the one sentence about the cluster with which every report begins.
import { openFindingsOf } from '../../../judge/user-files/user-files.ts';
import { isAccepted } from '../../../judge/violations/violations.ts';
import { capitalize, pluralize, withoutFullStop } from '../../../util/text.ts';
import { describeRegression } from '../../trend/regression-words.ts';
import { failureSubject } from './failure-names.ts';
import { describeViolation, limitOf } from './rows.ts';
import type { RunFacts } from './run-facts.ts';
import { byLossSeverity, type Loss, provesNothing, type Trial } from './trials.ts';
import {
  describeDuration,
  describeLoss,
  hasOutage,
  isCutShort,
  isEndless,
  plainLength,
  plainTime,
  shareOfRequests,
  shownLengthMs,
  wordsOf,
} from './words.ts';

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
  return `${start} ${back}${limitOf(trial) ? `; ${limitOf(trial)?.text ?? ''}` : ', but the drill failed'}`;
}

function owner({ isAboutApplication }: RunFacts): string {
  return isAboutApplication ? 'Your application' : 'Your cluster';
}

function subjectOf({ set, label, scenario }: Trial, { report }: RunFacts): string {
  const [only, ...others] = set ? [set] : (scenario.impact ?? []);
  return only && only.faults.length > 0 && others.length === 0
    ? failureSubject(only.faults, report.topology)
    : scenario.title === undefined
      ? `the scenario ${label}`
      : `the change in “${scenario.title}”`;
}

/** Returns a clause such as "losing HAProxy on the active node takes the API down until someone repairs it". */
function describeHarm(trial: Trial, facts: RunFacts): string {
  const { violations, loss } = trial;
  const subject = subjectOf(trial, facts);
  const [gravest] = violations;
  const isInFigure =
    !gravest ||
    gravest.subject === 'takeover' ||
    (gravest.disruption &&
      (gravest.harm === 'recovery' ? loss?.cost.kind === 'no recovery' : !gravest.summary));
  if (loss && hasOutage(loss.cost) && isInFigure) {
    const limit = isEndless(loss.cost) ? undefined : limitOf(trial);
    const beside = limit ? `${limit.ms === undefined ? ',' : ';'} ${limit.text}` : '';
    return `${subject} ${describeEffect(loss, limit?.ms)}${beside}`;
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

function describeEffect({ client, cost }: Loss, limitMs?: number): string {
  const { kind, failedShare } = cost;
  const effect =
    failedShare === undefined ? wordsOf(client).effect : `makes ${shareOfRequests(failedShare, client)} fail`;
  if (kind === 'no recovery') return `${effect}, and even the repair does not end that`;
  if (isEndless(cost) && !isCutShort(client, cost)) return `${effect} until someone repairs it`;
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
  const { failures, losses } = facts;
  const [first, ...others] = failures;
  const weak = failures.filter(({ result }) => result === 'weak');
  const [gravest] = weak.filter(({ set }) => set?.outcome !== 'impaired' || facts.isAboutApplication);
  if (first && others.length === 0 && first.result !== 'survives') {
    const excuse = first.violations.some(isAccepted)
      ? '; this weak spot is accepted'
      : first.result === 'recovers'
        ? ', as expected'
        : first.loss?.client.capability === 'own'
          ? ', which no limit of yours forbids'
          : ', which the design allows';
    return `${capitalize(describeHarm(first, facts)).replace(/[;,] (your limit|(\w+ than )?the design).*/, '')}${excuse}`;
  }
  if (gravest)
    return `${describeSurvival(facts)}, but has a known weak spot: ${describeHarm(gravest, facts)}`;
  const survived = failures.filter(({ result }) => result === 'survives').length;
  if (survived === failures.length) return `${describeSurvival(facts)}${describeLongestOutage(facts)}`;
  if (survived === 0) return `${owner(facts)} broke no promise or limit in ${failures.length} failures`;
  const longest = losses.find(({ trial, cost }) => trial.result === 'survives' && !isEndless(cost));
  const cost = longest
    ? `, with at most ${plainTime(shownLengthMs(longest.cost))} of ${outageName(longest)}`
    : '';
  const rest = failures.length - survived;
  return `${owner(facts)} survived ${survived} of ${failures.length} failures${cost}; the other ${rest === 1 ? 'one' : rest} broke no promise or limit`;
}

function outageName({ client }: Loss): string {
  return client.capability === 'own' ? `outage of ${wordsOf(client).noun}` : 'API outage';
}

function describeLongestOutage(facts: RunFacts): string {
  const shown = facts.failures.flatMap(({ loss }) => (loss && hasOutage(loss.cost) ? loss : []));
  const longest = facts.losses.find(({ cost }) => !isEndless(cost));
  if (!longest) {
    const [other] = shown.toSorted(byLossSeverity);
    return other ? `; ${describeLoss(other.client, other.cost, undefined, 'wasDown')}` : ' without an outage';
  }
  const { client, cost } = longest;
  const isLongestOfAll =
    client.capability !== 'own' && shown.every((one) => byLossSeverity(longest, one) <= 0);
  const clause = describeLoss(client, cost, undefined, 'wasDown');
  if (facts.failures.length === 1)
    return `; ${facts.isAboutApplication ? clause.replace(/^your application/, 'it') : clause}`;
  if (cost.failedShare !== undefined && isLongestOfAll) return `; at worst, ${clause}`;
  return `; the longest ${isLongestOfAll ? 'outage' : outageName(longest)} was ${plainLength(cost)}`;
}
