// Builds the opening of a report for `holdfast run`: the outage that each kind of failure caused, and why scenarios failed.
import { FAILOVERS } from '../../../judge/impact/schema.ts';
import { countsTowardsVerdict, type ScenarioResult } from '../../../judge/result.ts';
import { openFindingsOf } from '../../../judge/user-files/user-files.ts';
import { isUndecided, type Verdict } from '../../../judge/verdict.ts';
import type { ProbedCapability } from '../../../record/capabilities.ts';
import { pluralize, formatRoundedTime } from '../../../util/text.ts';
import type { RunReport, ScenarioReport } from '../../report.ts';
import { checkRunForRegressions } from '../../trend/last-time.ts';
import { toTrendRun } from '../../trend/measures.ts';
import { scenarioDisplayName, reproduceCommand, measureVipTakeover } from '../digest.ts';
import type { FailureRow } from '../failure-rows.ts';
import { runGanttDiagram, topologyDiagram } from '../mermaid.ts';
import { TOLERANCE_COLUMNS, toleranceCells } from '../tolerance.ts';
import { criticalViolationHeadlines, describeWorstOutageViolation } from '../worst-news.ts';
import { mostUrgentAdvice } from './action.ts';
import {
  appendixSection,
  type ReportBlock,
  codeBlock,
  type OutageTable,
  factsBlock,
  type ReportOpening,
  paragraphBlock,
  type SectionBlock,
  sectionBlock,
  tableBlock,
  type ReportText,
} from './blocks.ts';
import { briefReportBlocks, abnormalEndSections } from './brief.ts';
import { bystanderFacts } from './bystanders.ts';
import { failureCausesSection } from './causes.ts';
import { failedCheckOutput } from './check-output.ts';
import { designChangeSection } from './design-change.ts';
import { measuredAndUntestedRows, failureTable } from './failure-table.ts';
import { observationsSection } from './findings.ts';
import { leftOutOfLimitsLines, caveatFacts, notJudgedFacts, notJudgedSubjects } from './not-judged.ts';
import { scenarioLink } from './scenario.ts';
import { changedFilesLines, userFilesHeadlines, withUserFilesSection } from './user-files.ts';

const CLEANLINESS_MESSAGES = {
  clean: 'The cluster was restored.',
  dirty: { text: 'dirty: the cluster was not fully restored.', badge: 'dirty' },
  unknown: { text: 'It was not verified whether the cluster was restored.', badge: 'unknown' },
} as const;

/** The headline names these if they were not judged. */
const MAIN_CAPABILITIES: readonly (ProbedCapability | undefined)[] = ['api', 'api-read', 'api-write'];

/** @param shared the observations that all scenarios have in common */
export function runReportOpening(report: RunReport, shared: readonly string[]): ReportOpening {
  const { result, scenarios } = report;
  const { run, verdict, cleanliness } = result;
  const rows = measuredAndUntestedRows(report);
  const costs = failureTable(rows, report);
  const counting = scenarios.filter((scenario) => countsTowardsVerdict(scenario.result));
  const results = counting.map((scenario) => scenario.result);
  return {
    verdict,
    headline: [
      ...criticalViolationHeadlines(results),
      ...userFilesHeadlines(result),
      describeScenarioCount(report),
      ...headlineFacts(rows, results),
    ].join('; '),
    about: [
      CLEANLINESS_MESSAGES[cleanliness],
      ...leftOutOfLimitsLines(results),
      ...comparisonWithEarlierRuns(report, costs),
      ...changedFilesLines(report),
    ],
    action: mostUrgentAdvice(report, rows),
    brief: briefReportBlocks(report, costs),
    summary: [
      designChangeSection(result),
      ...withUserFilesSection(result, costs),
      ...failedCheckOutput(results, 'full'),
      ...abnormalEndSections(report),
      failureCausesSection(result, scenarios),
      notJudgedFacts(results),
      caveatFacts(results),
      unavailableScenarioFacts(result.scenarios),
      bystanderFacts(results),
      ...observationsSection(results, shared),
      ...(counting.length > 1 ? [allScenariosAppendix(counting)] : []),
    ],
    seed: String(run.seed),
    appendices: [
      { ...sectionBlock('Reproduce this run', codeBlock(reproduceCommand(result))), isFolded: true },
      diagramsAppendix(report),
    ],
  };
}

/** Says whether the run is worse than earlier runs, by the same rule as `holdfast trend --gate`. */
function comparisonWithEarlierRuns(
  { result, earlier, baseline, plan }: RunReport,
  { rows }: OutageTable,
): readonly ReportText[] {
  const { isWorse, texts } = checkRunForRegressions(toTrendRun(result), earlier, baseline);
  if (isWorse) return [{ text: 'Worse than last time:', badge: 'fail' }, ...texts.slice(1)];
  // A run that is undecided or has findings must not be described as being as good as the previous run.
  if (isUndecided(result.verdict) || openFindingsOf(result.userFiles).length > 0) return [];
  return texts.length === 0 && plan.length > 1 && rows.length > 0
    ? ['No earlier run to compare with.']
    : texts;
}

function diagramsAppendix({ topology, result }: RunReport): SectionBlock {
  return appendixSection(
    'Diagrams',
    { kind: 'figure', title: 'Topology', diagram: topologyDiagram(topology) },
    { kind: 'figure', title: 'Schedule', diagram: runGanttDiagram(result) },
  );
}

function describeScenarioCount({ scenarios, plan, result: run }: RunReport): string {
  const counting = scenarios.filter(({ result }) => countsTowardsVerdict(result));
  const [only, ...others] = counting;
  if (!only) return 'no scenario ran';
  if (others.length === 0 && plan.length === 1) {
    // The user's files can make a run worse than its only scenario.
    const hasPassed = only.result.verdict === 'pass' && userFilesHeadlines(run).length > 0;
    return `${scenarioDisplayName(only.result)}${hasPassed ? ' passed' : ''}`;
  }
  const total = pluralize(Math.max(plan.length, counting.length), 'scenario');
  const number = (verdict: Verdict): number =>
    counting.filter(({ result }) => result.verdict === verdict).length;
  return number('fail') > 0 ? `${number('fail')} of ${total} failed` : `${number('pass')} of ${total} passed`;
}

/**
 * Returns the key facts for the headline: the longest outage over a limit, or else the failover time; the number of weaknesses; and API
 * subjects that were not judged.
 */
function headlineFacts(rows: readonly FailureRow[], results: readonly ScenarioResult[]): string[] {
  const failovers = FAILOVERS.flatMap((failover) => {
    const { api, outcome } = rows.find((row) => row.failover === failover) ?? {};
    if (outcome !== 'survives' || !api?.upperMs || (api.kind !== 'outage' && api.kind !== 'partial'))
      return [];
    const share =
      api.failedShare === undefined ? '' : ` (${Math.round(100 * api.failedShare)} % of the requests failed)`;
    return `failover in ${formatRoundedTime(api.kind === 'partial' ? api.lowerMs : api.upperMs)}${share}`;
  });
  const weak = rows.filter(({ outcome, scenario }) => outcome === 'weakness' && scenario);
  const accepted = weak.filter(({ violations }) => violations.length > 0).length;
  const weaknesses = (number: number, kind: string): string[] =>
    number === 0 ? [] : [`${number} ${kind} ${number === 1 ? 'weakness' : 'weaknesses'}`];
  const open = notJudgedSubjects(results, ({ capability }) => MAIN_CAPABILITIES.includes(capability));
  return [
    ...[...describeWorstOutageViolation(results), ...failovers].slice(0, 1),
    ...weaknesses(accepted, 'accepted'),
    ...weaknesses(weak.length - accepted, 'known'),
    ...(open.length === 0 ? [] : [`not judged: ${open.join(', ')}`]),
  ];
}

/** Lists the scenarios that cannot run on this cluster. The total in the headline counts them, but no other figure does. */
function unavailableScenarioFacts(results: readonly ScenarioResult[]): ReportBlock {
  const lines = results.flatMap(({ name, unavailable }) =>
    unavailable === undefined ? [] : `${name}: ${unavailable}`,
  );
  return factsBlock(['Unavailable here', ...new Set(lines)]);
}

function allScenariosAppendix(scenarios: readonly ScenarioReport[]): SectionBlock {
  return appendixSection(
    'All scenarios in one table',
    paragraphBlock({
      text: 'Takeover time and longest outages [expected]. API read: reads that need an etcd quorum. Service: the node with the longest outage.',
      tone: 'soft',
    }),
    toleranceTable(scenarios),
  );
}

/** Builds the tolerance matrix, with the verdict and cleanliness of each scenario. */
export function toleranceTable(scenarios: readonly ScenarioReport[]): ReportBlock {
  return tableBlock(
    ['scenario', 'verdict', 'cluster', 'takeover', ...Object.keys(TOLERANCE_COLUMNS)],
    scenarios.map((scenario) => {
      const { verdict, cleanliness } = scenario.result;
      const takeover = measureVipTakeover(scenario.result);
      return [
        scenarioLink(scenario.result),
        { text: verdict, badge: verdict },
        { text: cleanliness, badge: cleanliness },
        takeover
          ? {
              text: formatRoundedTime(takeover.ms),
              note:
                takeover.allowedMs === undefined ? undefined : `≤ ${formatRoundedTime(takeover.allowedMs)}`,
            }
          : '–',
        ...toleranceCells(scenario.result, scenario.isVipMonitored),
      ];
    }),
  );
}
