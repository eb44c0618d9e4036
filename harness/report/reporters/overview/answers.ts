// Answers three questions about a run: what the cluster survives, what that cost, and what has changed since the last run.
import type { DrillResult } from '../../../judge/result/drill.ts';
import type { RowResult, Trial } from '../../../judge/account/trials.ts';
import type { TrialLoss } from '../../../judge/account/worst-losses.ts';
import { openFindingsOf } from '../../../judge/verdict/user-files/user-files.ts';
import { isUndecided } from '../../../judge/result/verdict.ts';
import { capitalize, formatNameList, pluralize } from '../../../util/text.ts';
import { summariseChangedFiles } from '../../trend/file-changes.ts';
import { describeBeginning, describeRegression } from '../../trend/regression-words.ts';
import type { Regression } from '../../trend/summary.ts';
import { drillLines } from '../drill-lines.ts';
import { plainLabel } from './failure-names.ts';
import type { Answer, OverviewRow } from './overview.ts';
import { describeTwoHolders, describeViolation, limitOf, trialLabel } from './rows.ts';
import type { RunFacts } from './run-facts.ts';
import { describeLoss, plainLength, plainTime } from './words.ts';

const MAX_EXAMPLES = 2;
const MAX_NAMED_LOSSES = 3;
const MAX_LISTED_REGRESSIONS = 2;

const ANSWER_FOR_ONE_FAILURE: Readonly<Record<RowResult, string>> = {
  fails: 'Not this failure',
  unclear: 'Unknown',
  weak: 'This failure only in part',
  recovers: 'This failure only with a repair',
  survives: 'This failure',
};

const COUNT_PHRASES: readonly (readonly [RowResult, one: string, several: string])[] = [
  ['fails', 'fails', 'fail'],
  ['unclear', 'is unclear', 'are unclear'],
  ['weak', 'is a known weak spot', 'are known weak spots'],
  ['recovers', 'is over only after the repair', 'are over only after the repair'],
];

function labelOf(trial: Trial, { report }: RunFacts): string {
  return `“${trialLabel(trial, report.topology)}”`;
}

/** @param untried the number of weak spots that the design predicts and that no scenario has tried */
export function whatItSurvives(facts: RunFacts, untried: number): Answer {
  const question = 'What it survives';
  const { failures } = facts;
  const [first] = failures;
  if (!first) return { question, lead: 'Unknown', lines: ['No failure was tried.'] };
  const predicted =
    untried > 0 ? [`The design has ${pluralize(untried, 'weak spot')} that this run did not try.`] : [];
  if (failures.length === 1) {
    const isLost = first.result === 'weak' && first.loss?.cost.kind === 'until repair';
    const hasRunbook = first.result === 'recovers' && first.scenario.drill?.commands.length;
    const lead = hasRunbook
      ? 'This failure, with your runbook'
      : ANSWER_FOR_ONE_FAILURE[first.lasting ? 'weak' : isLost ? 'recovers' : first.result];
    return { question, lead, lines: [`The run tried only ${labelOf(first, facts)}.`, ...predicted] };
  }
  const withResult = (wanted: RowResult): Trial[] => failures.filter(({ result }) => result === wanted);
  const counts = COUNT_PHRASES.flatMap(([result, one, several]) => {
    const { length } = withResult(result);
    return length === 0 ? [] : `${length} ${length === 1 ? one : several}`;
  });
  const survived = withResult('survives');
  const examples = survived.filter(({ set }) => set?.faults.length === 1).slice(0, MAX_EXAMPLES);
  const names = formatNameList(examples.map(({ label }) => `“${plainLabel(label, facts.report.topology)}”`));
  return {
    question,
    lead: `${survived.length} of ${failures.length} failures`,
    lines: [
      ...(counts.length > 0
        ? [`${survived.length > 0 ? 'Of the others, ' : ''}${formatNameList(counts)}.`]
        : []),
      ...(examples.length > 0
        ? [`It survives${examples.length < survived.length ? ', for example,' : ''} ${names}.`]
        : []),
      ...predicted,
    ],
  };
}

export function whatItCost(facts: RunFacts): Answer {
  const question = 'What that cost';
  const { trials, failures, losses, costliestDrill: drill } = facts;
  const { worst } = losses;
  const damaged = trials.find(
    ({ violations, scenario }) => violations[0]?.harm === 'data' && !scenario.drill,
  );
  if (damaged?.violations[0]) {
    const lead = capitalize(describeViolation(damaged.violations[0], damaged));
    return { question, lead, tone: 'bad', lines: furtherCosts(facts) };
  }
  if (drill?.scenario.drill) return { question, ...costOfDrill(drill, drill.scenario.drill, facts) };
  if (!trials.some(({ loss }) => loss))
    return { question, lead: 'Unknown', lines: ['No outage could be measured.'] };
  const lines = [...furtherCosts(facts, worst), ...keptWrites(facts)];
  const unknown = trials.find(({ loss }) => loss?.client.discarded)?.loss?.client.reason;
  if (!worst && unknown !== undefined) return { question, lead: 'Unknown', lines: [`${unknown}.`, ...lines] };
  const isOwn = facts.isAboutApplication && trials.some(({ loss }) => loss?.client.capability === 'own');
  if (!worst) return { question, lead: isOwn ? 'No outage of your application' : 'No outage', lines };
  const limit = limitBeside(worst);
  const remarks = [
    ...(failures.length > 1 ? [`that is the worst loss, in ${labelOf(worst.trial, facts)}`] : []),
    ...(limit?.ms === undefined ? [] : [limit.text]),
  ];
  const where = remarks.length > 0 ? [`${capitalize(remarks.join('; '))}.`] : [];
  return {
    question,
    lead: capitalize(describeLoss(worst.client, worst.cost, limit?.ms)),
    lines: [...where, ...lines],
  };
}

function limitBeside({ client, trial }: TrialLoss): OverviewRow['limit'] {
  return client === trial.loss?.client ? limitOf(trial) : undefined;
}

/** @param named the loss that the answer has already */
function furtherCosts(facts: RunFacts, named?: TrialLoss): string[] {
  const { worst, ended, main, beneath, others, twoHolders } = facts.losses;
  const also = (text: string, trial: Trial): string =>
    `Also, ${text}${facts.failures.length > 1 ? ` in ${labelOf(trial, facts)}` : ''}.`;
  const shown = [...new Set([worst, main, ended, beneath])].filter((one) => one !== undefined);
  return [
    ...[...shown, ...others.slice(0, Math.max(0, MAX_NAMED_LOSSES - shown.length))]
      .filter((one) => one !== named)
      .map(({ client, cost, trial }) => also(describeLoss(client, cost, undefined, 'wasDown'), trial)),
    ...(twoHolders ? [also(describeTwoHolders(twoHolders.ms), twoHolders.trial)] : []),
  ];
}

/** The three lines of a drill are its cost, whatever its result. Its row has the outage. */
function costOfDrill(trial: Trial, drill: DrillResult, facts: RunFacts): Omit<Answer, 'question'> {
  const all = drillLines(drill).map(({ label, text }) => `${label}: ${spellOut(text)}.`);
  const which = facts.failures.length > 1 ? [`That is the drill ${trial.scenario.name}.`] : [];
  if (!drill.recovery || trial.result === 'unclear') return { lead: 'Unknown', lines: [...all, ...which] };
  const { upperMs, limitMs } = drill.recovery;
  if (upperMs === undefined) return { lead: 'No recovery', lines: [...all, ...which] };
  const limit =
    limitMs === undefined ? 'You have set no limit for that.' : `Your limit is ${plainTime(limitMs)}.`;
  return {
    lead: `Time to recover: ${plainLength({ kind: 'outage', lowerMs: upperMs, upperMs }, limitMs)}`,
    lines: [limit, ...all.slice(1), ...which],
  };
}

/** The record of a drill is for a reader who knows its terms. The first screen is not. */
function spellOut(text: string): string {
  return text
    .replace(/ lost, ([^;]+) back(?=;)/, ', made within $1')
    .replace(/^whole$/, 'whole again; etcd, Secrets, watches and new pods work');
}

/** holdfast's own writes say nothing about the data of an application. */
function keptWrites({ report, isAboutApplication }: RunFacts): string[] {
  const checks = report.result.scenarios.flatMap(({ checks: all, writes }) =>
    writes?.acknowledged ? all.filter(({ name }) => name === 'acknowledged-writes-kept') : [],
  );
  const isProven =
    checks.length > 0 &&
    !report.result.scenarios.some(({ drill }) => drill) &&
    checks.every(({ verdict }) => verdict === 'pass');
  return isProven && !isAboutApplication ? ["None of holdfast's test writes was lost."] : [];
}

export function whatChanged(facts: RunFacts): Answer {
  const question = 'Since the last run';
  const { report, comparison } = facts;
  const { result, earlier = [], baseline, changedFiles } = report;
  const { regressions, isCompared, notCompared, startsAgain } = comparison;
  const isGood = result.verdict === 'pass' && regressions.length === 0;
  const list = changedFiles && !isGood ? summariseChangedFiles(changedFiles) : undefined;
  const files =
    list === undefined ? [] : [list === '' ? 'None of your files has changed.' : `Changed: ${list}.`];
  const [first] = regressions;
  if (first) {
    const rest = regressions.length - MAX_LISTED_REGRESSIONS;
    const isNew = regressions.some(({ began }) => began.run === result.run.id);
    const lines = [
      ...regressions.slice(0, MAX_LISTED_REGRESSIONS).map((one) => regressionLine(one, facts)),
      ...(rest > 0 ? [`The trend lists ${rest} more.`] : []),
      ...(first.began.run !== result.run.id || first.began.commit
        ? [describeBeginning(first.began, first.began.run === result.run.id)]
        : []),
    ];
    return { question, lead: isNew ? 'Worse' : 'Still worse', tone: 'bad', lines: [...lines, ...files] };
  }
  const findings = openFindingsOf(result.userFiles).length;
  if (findings > 0 && earlier[0]?.findings?.length === 0)
    return {
      question,
      lead: 'Worse',
      tone: 'bad',
      lines: ['Your files had no defect in the last run.', ...files],
    };
  if (!isCompared || isUndecided(result.verdict) || findings > 0) {
    const why =
      earlier.length > 0 || baseline
        ? 'This run cannot be compared with the earlier ones.'
        : 'There is no earlier run of this cluster.';
    return { question, lead: 'Nothing to compare', lines: [startsAgain ?? why, ...files] };
  }
  const repaired = facts.failures.filter(
    ({ scenario }) =>
      scenario.verdict === 'pass' &&
      earlier[0]?.scenarios.some(({ name, verdict }) => name === scenario.name && verdict === 'fail'),
  );
  const lines = [
    repaired.length > 0
      ? `No longer failing: ${formatNameList(repaired.map((one) => labelOf(one, facts)))}.`
      : `Compared with ${baseline ? 'the accepted baseline' : 'earlier runs'}, ${result.verdict === 'fail' ? 'the same failures fail' : 'nothing new fails'}, and no outage has grown.`,
    ...(notCompared.length > 0 ? [`Not fully compared: ${formatNameList(notCompared)}.`] : []),
    ...files,
  ];
  return { question, lead: repaired.length > 0 ? 'Better' : 'No worse', lines };
}

function regressionLine(regression: Regression, facts: RunFacts): string {
  const trial = facts.trials.find(({ scenario }) => scenario.name === regression.scenario);
  const name = trial && labelOf(trial, facts);
  if (!trial && regression.run !== facts.report.result.run.id)
    return `Not tried again since the run ${regression.run}: ${describeRegression(regression)}.`;
  return `${capitalize(describeRegression(regression, name && ` in ${name}`, name))}.`;
}
