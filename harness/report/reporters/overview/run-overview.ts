// Assembles the overview of a run in which holdfast injected the faults.
import { awaitsProvision } from '../../../domain/topology/provision.ts';
import { describeOwners } from '../../../domain/topology/owners.ts';
import { describeCommandEnd } from '../../../judge/timeline/drill-view.ts';
import { hasOutage } from '../../../judge/account/losses.ts';
import type { Trial } from '../../../judge/account/trials.ts';
import { exitCodeOf } from '../../../judge/result/result.ts';
import { formatIsoToMinute, pluralize } from '../../../util/text.ts';
import { releaseOf, type RunReport } from '../../report.ts';
import {
  adviceOfCause,
  adviceOfFindings,
  adviceOfSlowSetting,
  causesForUser,
  mostUrgentAdvice,
} from './advice.ts';
import { whatChanged, whatItCost, whatItSurvives } from './answers.ts';
import { runHeadline } from './headline.ts';
import type { Advice, FilePlace, JobStatus, Overview, OverviewRow, RowGroup } from './overview.ts';
import { pictureOfTrial } from './picture.ts';
import { rowOfTrial, untriedWeakSpots } from './rows.ts';
import { collectRunFacts, type RunFacts } from './run-facts.ts';

/** If fewer rows than this need attention, the costliest passes fill the table. */
const MIN_VISIBLE_ROWS = 5;
const MAX_FURTHER_FINDINGS = 4;

export function runOverview(report: RunReport): Overview {
  const facts = collectRunFacts(report);
  const { failures, isAboutApplication } = facts;
  const untried =
    isAboutApplication || failures.every(({ scenario }) => scenario.drill) ? [] : untriedWeakSpots(report);
  const hasWeakDesign =
    untried.length > 0 ||
    failures.some(({ set, violations }) => set?.outcome === 'weakness' && violations.length === 0);
  const action = mostUrgentAdvice(facts, hasWeakDesign);
  const rowOf = (trial: Trial): OverviewRow => rowInRun(trial, facts);
  const passes = failures.filter((one) => isPass(one) && !isWorse(one, facts));
  const urgent = failures.filter((one) => !passes.includes(one));
  const room = passes.length === 1 ? 1 : Math.max(0, MIN_VISIBLE_ROWS - urgent.length);
  const filling = passes
    .filter(({ result, lasting }) => result === 'survives' || lasting !== undefined || passes.length <= room)
    .slice(0, room);
  const folded = passes.filter((one) => !filling.includes(one) && passes.length > 1);
  const groups = groupsByCause(
    urgent.filter(({ violations }) => violations.length > 0),
    action,
    facts,
    rowOf,
  );
  const rest = [
    ...urgent
      .filter(({ violations }) => violations.length === 0)
      .map(rowOf)
      .toSorted((one, other) => Number(other.isWorse) - Number(one.isWorse)),
    ...passes.filter((one) => !folded.includes(one)).map(rowOf),
    ...untried,
  ];
  return {
    status: jobStatus(facts),
    headline: runHeadline(facts),
    about: describeRun(report),
    answers: [whatItSurvives(facts, untried.length), whatItCost(facts), whatChanged(facts)],
    action: action.cause === undefined ? action : { ...action, why: `Fix this: ${action.why}` },
    picture: pictureOfWorst(facts),
    rowsAre: failures.some(({ scenario }) => scenario.title) ? 'Test' : 'Failure',
    groups: withoutRepeatedPlaces(
      action,
      [
        ...groups,
        {
          heading: groups.some(({ heading, causes }) => heading ?? causes[0]) ? 'Other failures' : undefined,
          causes: [],
          rows: rest,
        },
        ...furtherAdvice(facts, [action, ...groups.flatMap(({ causes }) => causes)]),
      ].filter(({ rows, causes }) => rows.length + causes.length > 0),
    ),
    folded: {
      title: `All other failures passed (${pluralize(folded.length, 'row')})`,
      rows: folded.map(rowOf),
    },
  };
}

function rowInRun(trial: Trial, facts: RunFacts): OverviewRow {
  // The answer about the cost has the three lines of that drill.
  const isInAnswer = trial.scenario === facts.costliestDrill?.scenario && trial.result !== 'unclear';
  return {
    ...rowOfTrial(trial, facts.report.topology),
    ...(isInAnswer && { notes: whyDrillFails(trial) }),
    isWorse: isWorse(trial, facts),
  };
}

export function describeRun({ result: { run }, topology }: RunReport): string {
  // A lab whose commands have failed has no design to describe.
  const owners = awaitsProvision(topology) ? undefined : describeOwners(topology);
  const configuration = owners === undefined ? '' : ` Configuration: ${owners}.`;
  const version = releaseOf(topology);
  const release = version === undefined ? '' : `Kubernetes ${version}, `;
  return `Cluster “${run.topology}”, ${release}${formatIsoToMinute(run.startedAt)} UTC.${configuration}`;
}

function jobStatus({ report: { result }, comparison }: RunFacts): JobStatus {
  if (result.verdict === 'fail') return 'fail';
  if (comparison.regressions.length > 0) return 'worse';
  return result.verdict === 'pass' && exitCodeOf(result) !== 0 ? 'inconclusive' : result.verdict;
}

/** Names what the figure of a failed drill does not show. */
function whyDrillFails({ scenario: { drill }, violations }: Trial): string[] {
  return [
    ...(drill?.commands ?? []).flatMap((one) =>
      one.end === 'succeeded' ? [] : `The step ${describeCommandEnd(one)}`,
    ),
    ...(violations.some(({ harm }) => harm === 'data') ? ['Data was lost or wrong'] : []),
    ...(drill?.isWhole === false ? ['The cluster is not whole'] : []),
  ];
}

/** A drill never folds away, because its figures are the reason for running it. */
function isPass({ result, scenario }: Trial): boolean {
  return (result === 'survives' || result === 'recovers') && !scenario.drill;
}

function isWorse({ label }: Trial, { comparison, trials, report }: RunFacts): boolean {
  return comparison.regressions.some(
    ({ scenario, run }) =>
      run === report.result.run.id && trials.find((one) => one.scenario.name === scenario)?.label === label,
  );
}

/** Groups the rows with violations by the cause of their gravest violation. The cause of `action` has been named already. */
function groupsByCause(
  trials: readonly Trial[],
  action: Advice,
  facts: RunFacts,
  rowOf: (trial: Trial) => OverviewRow,
): RowGroup[] {
  const {
    report: { result },
    failures,
  } = facts;
  if (facts.isAboutApplication) return [{ causes: [], rows: trials.map(rowOf) }];
  const named = new Set([action.cause]);
  const groups = [...Map.groupBy(trials, ({ violations }) => String(violations[0]?.causes)).values()];
  return groups.map((same) => {
    const ids = same[0]?.violations[0]?.causes ?? [];
    const causes = (result.causes ?? []).filter(({ name }) => ids.includes(name) && !named.has(name));
    for (const id of ids) named.add(id);
    const problem = ids.some((id) => id === action.cause)
      ? 'the problem under “Do first”'
      : 'a problem above';
    const heading = ids.length > 0 ? `Caused by ${problem}` : 'Without a known cause';
    const needsHeading =
      causes.length === 0 && (ids.length > 0 ? same.length < failures.length : groups.length > 1);
    return {
      heading: needsHeading ? heading : undefined,
      causes: causes.map((cause) => adviceOfCause(cause, result)),
      rows: same.map(rowOf),
    };
  });
}

/**
 * Returns the causes, slow settings and findings that neither the action nor a group of rows has named. Without their headings, they would
 * read as remedies for the last row.
 */
function furtherAdvice(facts: RunFacts, named: readonly Advice[]): RowGroup[] {
  const { result } = facts.report;
  const isNew = ({ why }: Advice): boolean => !named.some((one) => one.why === why);
  const causes = causesForUser(facts)
    .map((cause) => adviceOfCause(cause, result))
    .filter(({ cause }) => !named.some((one) => one.cause === cause));
  const slow = (result.userFiles?.slowSettings ?? []).map((one) => adviceOfSlowSetting(one, result));
  const findings = adviceOfFindings(result, [...named, ...causes]).filter(isNew);
  const more = findings.length - MAX_FURTHER_FINDINGS;
  const rest = {
    why: `Your files have ${pluralize(more, 'more defect')}`,
    what: 'See “Your files” in the report.',
  };
  return [
    { heading: 'Other causes in this run', causes: [...causes, ...slow.filter(isNew)], rows: [] },
    {
      heading: 'Other problems in your files',
      causes: [...findings.slice(0, MAX_FURTHER_FINDINGS), ...(more > 0 ? [rest] : [])],
      rows: [],
    },
  ];
}

/** Several causes can concern the same lines, which are quoted only once. */
function withoutRepeatedPlaces(action: Advice, groups: readonly RowGroup[]): RowGroup[] {
  const all = [action, ...groups.flatMap(({ causes }) => causes)].flatMap(({ places = [] }) => places);
  const once = (place: FilePlace): FilePlace =>
    all.find(({ name }) => name === place.name) === place ? place : { name: place.name };
  return groups.map((group) => ({
    ...group,
    causes: group.causes.map((cause) => ({ ...cause, places: cause.places?.map(once) ?? [] })),
  }));
}

/** The picture shows what the headline is about: the worst failure, or else what has become worse, or else the worst outage. */
function pictureOfWorst(facts: RunFacts): Overview['picture'] {
  const { failures, losses, report } = facts;
  const measured = failures.filter(({ loss }) => loss);
  const candidates: readonly (readonly [string, Trial | undefined])[] = [
    ['The worst failure', measured.find(({ scenario }) => scenario.verdict !== 'pass')],
    ['What has become worse', measured.find((one) => isWorse(one, facts))],
    ['The weak spot', measured.find(({ set, result }) => set?.outcome === 'weakness' && result === 'weak')],
    ['The failure with the worst loss', losses.worst?.trial],
    ['One of the failures', measured[0]],
  ];
  const [caption = '', trial] = candidates.find(([, one]) => one) ?? [];
  const loss =
    trial?.loss && (hasOutage(trial.loss.cost) || trial !== losses.worst?.trial) ? trial.loss : losses.worst;
  return (
    trial && loss && pictureOfTrial(failures.length > 1 ? caption : 'What happened', trial, loss, report)
  );
}
