// Chooses the one thing to do first, and words the remedy of each cause with the lines of the user's files that it concerns.
import { mergeAndSortFindings } from '../../../domain/finding.ts';
import type { ScenarioCause } from '../../../judge/result/causes.ts';
import { shortenExplanation } from '../../../judge/verdict/check.ts';
import type { DrillResult } from '../../../judge/result/drill.ts';
import { isEndless } from '../../../judge/account/losses.ts';
import type { Trial } from '../../../judge/account/trials.ts';
import type { RunResultFile, ScenarioResult } from '../../../judge/result/result.ts';
import type { SlowSetting, UserFinding } from '../../../judge/result/user-files.ts';
import { findSlowSettings } from '../../../judge/verdict/user-files/slow-settings.ts';
import { openFindingsOf } from '../../../judge/verdict/user-files/user-files.ts';
import { isAboutApplication, isAccepted } from '../../../judge/verdict/violations/violations.ts';
import { lintTopology } from '../../../lint/cluster/topology.ts';
import { capitalize } from '../../../util/text.ts';
import { nameOfCopies } from '../../trend/file-changes.ts';
import { commandToRerunUndecided } from '../repeat-command.ts';
import { adviceForSlowSetting } from '../sections/user-files.ts';
import { violationsBySeverity } from '../worst-news.ts';
import { type Advice, type FilePlace, NOTHING_TO_DO } from './overview.ts';
import type { RunFacts } from './run-facts.ts';
import { wordsOf } from './words.ts';

const MAX_PLACES = 2;

type UserFilesOfRun = Pick<RunResultFile, 'userFiles'>;

function placesOf(files: readonly string[], { userFiles }: UserFilesOfRun): FilePlace[] {
  const lineOf = (file = ''): string | undefined => userFiles?.lines?.[file];
  const copies = Map.groupBy([...new Set(files)], (file) => [file.split('/').at(-1), lineOf(file)].join());
  return [...copies.values()]
    .slice(0, MAX_PLACES)
    .map((same) => ({ name: nameOfCopies(same), line: lineOf(same[0]) }));
}

/** The remedies of causes change the cluster, which is of no use if holdfast has designed it. */
export function causesForUser({
  report,
  isAboutApplication: isOurDesign,
}: RunFacts): readonly ScenarioCause[] {
  return isOurDesign ? [] : (report.result.causes ?? []);
}

export function adviceOfCause({ name, title, remedy }: ScenarioCause, result: UserFilesOfRun): Advice {
  return {
    why: title,
    what: remedy,
    places: placesOf(result.userFiles?.causes[name] ?? [], result),
    cause: name,
  };
}

/**
 * Returns advice for each defect in the user's files, except for those on the lines that a cause already names.
 * @param shown the advice that the reader has seen, whose causes are left out too
 */
export function adviceOfFindings(result: RunResultFile, shown: readonly Advice[] = []): Advice[] {
  const named = Object.values(result.userFiles?.causes ?? {}).flat();
  const isNamed = ({ id, files }: UserFinding): boolean =>
    shown.some(({ cause }) => cause === id) ||
    files?.every((file) => /:\d+$/.test(file) && named.includes(file)) === true;
  const open = openFindingsOf(result.userFiles).filter((one) => !isNamed(one));
  return [...Map.groupBy(open, ({ id }) => id).values()].flatMap((same) =>
    same.slice(0, 1).map(({ what, consequence, remedy, files, where }) => ({
      why: files ? what : `${where}: ${what}`,
      what: `${capitalize(consequence)}. ${capitalize(remedy)}.`,
      places: placesOf(
        same.flatMap((one) => one.files ?? []),
        result,
      ),
    })),
  );
}

export function adviceOfSlowSetting(slow: SlowSetting, result: UserFilesOfRun): Advice {
  const isSet = slow.values.length > 0;
  const { why, what } = adviceForSlowSetting({ ...slow, files: [] });
  const change = isSet || slow.files.length === 0 ? what : 'Set a shorter time, or raise your limit.';
  return { why, what: change, places: placesOf(slow.files, result) };
}

/** Returns the advice for lost or wrong data, or undefined if no data was harmed. */
export function dataLossAdvice(results: readonly ScenarioResult[]): Advice | undefined {
  // In a drill, a mistake of the runbook explains the loss.
  const [gravest] = violationsBySeverity(results.filter(({ drill }) => !drill));
  if (gravest?.harm !== 'data') return undefined;
  return {
    why: 'Data was lost or wrong, and no outage explains that',
    what: `Keep etcd's data and logs, and compare its members with etcdctl endpoint hashkv --cluster. ${shortenExplanation(gravest)}.`,
  };
}

export function mostUrgentAdvice(facts: RunFacts, hasWeakDesign: boolean): Advice {
  const { result } = facts.report;
  if (result.cleanliness === 'dirty' && !dataLossAdvice(result.scenarios))
    return {
      why: 'The cluster was not fully restored',
      what: 'See what is left with holdfast status, and undo it with holdfast heal.',
    };
  return (
    dataLossAdvice(result.scenarios) ??
    (result.cleanupFailures && { why: 'The cleanup failed', what: 'Finish it with the command below.' }) ??
    adviceForFailure(facts) ??
    adviceForUnclearRun(facts) ??
    adviceForRegression(facts) ??
    adviceForPassedRun(facts, hasWeakDesign)
  );
}

/** A finding in the user's files is no advice for a failure, unless it is that failure's proven cause. */
function adviceForFailure(facts: RunFacts): Advice | undefined {
  const { result } = facts.report;
  const slowSettings = result.userFiles?.slowSettings ?? [];
  const failed = facts.failures.find((one) => one.result === 'fails');
  if (!failed)
    return adviceOfFindings(result)[0] ?? (slowSettings[0] && adviceOfSlowSetting(slowSettings[0], result));
  const gravest = failed.violations.find((one) => !isAccepted(one));
  const { drill, causes: [mistake] = [] } = failed.scenario;
  if (drill)
    return mistake ? adviceOfCause(mistake, result) : adviceForDrill(drill, gravest?.harm === 'data');
  if (gravest && isAboutApplication(gravest))
    return {
      why: `The cluster recovered, but ${gravest.summary ?? 'your application did not'}`,
      what: `Read its ${gravest.subject === 'application' ? 'events and log' : 'output'} below.`,
    };
  const cause = causesForUser(facts).find(({ name }) => gravest?.causes?.includes(name));
  const violations = failed.violations.filter(({ subject }) => subject === gravest?.subject);
  const [blamed] = findSlowSettings([{ ...failed.scenario, violations }], {});
  const slow = slowSettings.find(({ setting }) => setting === blamed?.setting);
  if (slow && (!cause || gravest?.check === 'limits-kept')) return adviceOfSlowSetting(slow, result);
  return cause ? adviceOfCause(cause, result) : adviceWithoutCause(failed, facts);
}

function adviceWithoutCause(
  { scenario, loss, violations }: Trial,
  { failures, report, isAboutApplication: isOurDesign }: RunFacts,
): Advice {
  const which = failures.length > 1 ? 'the worst failure' : 'the failure';
  const logs = scenario.applicationLogs
    ? 'Read what your pods logged below'
    : `Read the timeline of ${which} in the report`;
  if (loss?.client.capability === 'own' && violations[0]?.subject === 'own')
    return {
      why: `Find out why ${wordsOf(loss.client).noun} ${isEndless(loss.cost) ? 'does not recover' : 'does not recover within your limit'}`,
      what: `${logs}.${isEndless(loss.cost) ? '' : ' If that time is acceptable, raise your limit.'}`,
    };
  if (isOurDesign)
    return violations[0]?.subject === 'demand'
      ? { why: 'Your test failed', what: `Read its error in the output of your test runner. ${logs}.` }
      : {
          why: 'The failure is in the cluster, not in your application',
          what: `Read the timeline of ${which} in the report.`,
        };
  if (openFindingsOf(report.result.userFiles).length > 0)
    return {
      why: 'There is no known cause',
      what: `Read the timeline of ${which} in the report. The problems in your files may or may not be related.`,
    };
  if (scenario.checks.every(({ name, verdict }) => verdict !== 'fail' || name === 'limits-kept'))
    return {
      why: 'The cluster works as designed, but the design is too slow for your limit',
      what: 'Change the design, or raise the limit. For a failover, holdfast predict shows what other timers would gain.',
    };
  return {
    why: 'There is no known cause',
    what: `In the report, read the timeline and the log lines of ${which}.`,
  };
}

/** The design promises nothing in a drill, so the advice is about the runbook. */
function adviceForDrill({ whole, recovery, applied }: DrillResult, isDataHarmed: boolean): Advice {
  const read = 'The report has each step, with its time and its output.';
  if (applied)
    return {
      why: 'There is no known cause',
      what: `Compare the steps and the restarts with the outage. ${read}`,
    };
  const lacking = whole.find(({ holds }) => holds === false);
  if (isDataHarmed)
    return { why: 'The recovery lost or damaged data', what: `Check which backup it restores. ${read}` };
  if (recovery?.upperMs === undefined) return { why: 'The recovery did not bring the API back', what: read };
  return lacking
    ? { why: 'The recovery is incomplete', what: `Add a step that repairs this: ${lacking.text}.` }
    : { why: 'The recovery broke a limit', what: `Shorten the slowest step, or raise your limit. ${read}` };
}

function adviceForUnclearRun({
  report: { result, plan },
  isAboutApplication: isTest,
}: RunFacts): Advice | undefined {
  if (result.scenarios.some(({ aborted }) => aborted !== undefined))
    return { why: 'A test was aborted, so it has no result', what: 'Run it again.' };
  if (result.run.interrupted !== undefined || result.userFiles?.notChecked.length)
    return {
      why: result.run.interrupted ? 'The run is incomplete' : 'A part of the lab could not be checked',
      what: `Read the reason below, and run it again: ${commandToRerunUndecided({ ...result, scenarios: [] }, plan)}`,
    };
  if (result.verdict === 'pass') return undefined;
  const command = commandToRerunUndecided(result, plan);
  const again = isTest && command.startsWith('startLab(') ? 'run the test again.' : `run: ${command}`;
  return {
    why: 'Repeat what has no clear result',
    what: `Each row marked Unclear has the reason. Correct that if you can, then ${again}`,
  };
}

function adviceForRegression({ comparison: { regressions }, report }: RunFacts): Advice | undefined {
  if (regressions.length === 0) return undefined;
  const { changed = [], added = [] } = report.changedFiles ?? {};
  const files = [...changed, ...added];
  return {
    why: files.length > 0 ? 'Review what has changed in your files' : 'Find the change that made it worse',
    what: 'Undo that change. If the new state is intended, accept it with holdfast trend --accept.',
    places: placesOf(files, {}),
  };
}

/** What was measured comes before what is known about the design. */
function adviceForPassedRun(
  { report, failures, isAboutApplication: isOurDesign }: RunFacts,
  hasWeakDesign: boolean,
): Advice {
  const { result, topology } = report;
  if (isOurDesign) return NOTHING_TO_DO;
  const [cause] = result.scenarios.flatMap(({ causesWithinLimits = [] }) => causesWithinLimits);
  if (cause) return adviceOfCause(cause, result);
  const [finding] = mergeAndSortFindings(lintTopology(topology)).filter(
    ({ severity }) => severity !== 'note',
  );
  if (finding && hasWeakDesign) return { why: finding.what, what: `${capitalize(finding.remedy)}.` };
  const because = failures.find(({ set }) => set?.isBeyondHosts)?.set?.because;
  return because === undefined
    ? NOTHING_TO_DO
    : {
        why: `There is no known cause why ${because}`,
        what: 'Read the timeline of that failure in the report.',
      };
}
