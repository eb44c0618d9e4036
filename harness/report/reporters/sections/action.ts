// Chooses the "Do first" advice at the top of a report.
import { mergeAndSortFindings } from '../../../domain/finding.ts';
import { shortenExplanation } from '../../../judge/check.ts';
import type { ScenarioResult } from '../../../judge/result.ts';
import { openFindingsOf } from '../../../judge/user-files/user-files.ts';
import { isAccepted, isAboutApplication } from '../../../judge/violations/violations.ts';
import { lintTopology } from '../../../lint/cluster/topology.ts';
import { capitalize } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { scenarioDisplayName, reproduceCommand } from '../digest.ts';
import type { FailureRow } from '../failure-rows.ts';
import { commandToRerunUndecided } from '../repeat-command.ts';
import { violationsBySeverity, type ViolationWithScenario } from '../worst-news.ts';
import type { RecommendedAction } from './blocks.ts';
import { adviceForFinding, adviceForSlowSetting, remedyWithUserFiles } from './user-files.ts';

/** Returns the advice for lost or wrong data, or undefined if no data was harmed. */
export function dataLossAdvice(results: readonly ScenarioResult[]): RecommendedAction | undefined {
  const [gravest] = violationsBySeverity(results);
  if (gravest?.harm !== 'data') return undefined;
  return {
    why: `Data was lost or wrong in ${scenarioDisplayName(gravest.scenario)}. ${shortenExplanation(gravest)}`,
    what: "No outage explains that. Keep etcd's data and logs, and compare its members with etcdctl endpoint hashkv --cluster.",
  };
}

/**
 * Returns the most urgent advice for the reader, or undefined if there is nothing to do.
 * @param rows the rows of the summary table, worst first
 */
export function mostUrgentAdvice(
  { result, topology, plan }: RunReport,
  rows: readonly FailureRow[],
): RecommendedAction | undefined {
  const { verdict, cleanliness, causes = [] } = result;
  const aboutData = dataLossAdvice(result.scenarios);
  if (aboutData) return aboutData;
  if (cleanliness === 'dirty')
    return {
      why: 'The cluster was not fully restored',
      what: 'See what is left with holdfast status, and undo it with holdfast heal.',
    };
  if (result.cleanupFailures) return { why: 'The cleanup failed', what: 'Finish it with the command below.' };
  const gravest = violationsBySeverity(result.scenarios).find((one) => !isAccepted(one));
  if (gravest && isAboutApplication(gravest)) return applicationAdvice(gravest);
  const cause = causes.find(({ name }) => gravest?.causes?.includes(name));
  const [slow] = result.userFiles?.slowSettings ?? [];
  const [found] = openFindingsOf(result.userFiles);
  if (slow && gravest?.check === 'limits-kept') return adviceForSlowSetting(slow);
  if (cause) return { why: cause.title, what: remedyWithUserFiles(cause, result) };
  if (found) return adviceForFinding(found);
  if (slow) return adviceForSlowSetting(slow);
  const failed = gravest?.scenario;
  if (failed?.checks.every(({ name, verdict: own }) => own !== 'fail' || name === 'limits-kept'))
    return {
      why: `${scenarioDisplayName(failed)} kept the promises of the design, but not your limit`,
      what: 'Change the design, or raise the limit. For a failover, holdfast predict shows what other timers would gain.',
    };
  if (failed)
    return {
      why: failed.causes
        ? `No known cause explains the worst violation in ${scenarioDisplayName(failed)}`
        : `${scenarioDisplayName(failed)} failed without a known cause`,
      what: 'Read its timeline in the report.',
    };
  if (result.run.interrupted !== undefined || result.userFiles?.notChecked.length)
    return {
      why: result.run.interrupted ? 'The run is incomplete' : 'A part of the lab could not be checked',
      what: `Read the reason below, and run it again: ${reproduceCommand(result)}`,
    };
  if (verdict !== 'pass')
    return {
      why: 'The run has no clear result',
      what: `Remove the reason that the table names, and run it again: ${commandToRerunUndecided(result, plan)}`,
    };
  return adviceForPassedRun(result.scenarios, topology, rows);
}

function adviceForPassedRun(
  scenarios: readonly ScenarioResult[],
  topology: RunReport['topology'],
  rows: readonly FailureRow[],
): RecommendedAction | undefined {
  // What was measured comes before what is known about the design.
  const [cause] = scenarios.flatMap(({ causesWithinLimits = [] }) => causesWithinLimits);
  if (cause) return { why: cause.title, what: cause.remedy };
  const [finding] = mergeAndSortFindings(lintTopology(topology)).filter(
    ({ severity }) => severity !== 'note',
  );
  if (finding && rows.some(({ outcome, violations }) => outcome === 'weakness' && violations.length === 0))
    return { why: finding.what, what: `${capitalize(finding.remedy)}.` };
  return undefined;
}

function applicationAdvice({ scenario, summary = '', subject }: ViolationWithScenario): RecommendedAction {
  return {
    why: `The cluster recovered from ${scenarioDisplayName(scenario)}, but ${summary}`,
    what: `Read its ${subject === 'application' ? 'events and log' : 'output'}.`,
  };
}
