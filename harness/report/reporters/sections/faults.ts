// Builds the opening of a report for `holdfast run`: the overview, what it must not hide, and the evidence behind it.
import { countsTowardsVerdict, type ScenarioResult } from '../../../judge/result.ts';
import { formatRoundedTime } from '../../../util/text.ts';
import type { RunReport, ScenarioReport } from '../../report.ts';
import { measureVipTakeover, reproduceCommand } from '../digest.ts';
import { runGanttDiagram, topologyDiagram } from '../mermaid.ts';
import { runOverview } from '../overview/run-overview.ts';
import { TOLERANCE_COLUMNS, toleranceCells } from '../tolerance.ts';
import {
  appendixSection,
  codeBlock,
  factsBlock,
  foldedSection,
  paragraphBlock,
  type ReportBlock,
  type ReportOpening,
  type SectionBlock,
  tableBlock,
} from './blocks.ts';
import { briefReportBlocks, runWarnings } from './brief.ts';
import { bystanderFacts } from './bystanders.ts';
import { failureEvidenceSection } from './causes.ts';
import { failedCheckOutput } from './check-output.ts';
import { designChangeSection } from './design-change.ts';
import { observationsSection } from './findings.ts';
import { lastRunSection } from './last-run.ts';
import { applicationLogExcerpt } from './logs.ts';
import { caveatFacts, notJudgedFacts } from './not-judged.ts';
import { scenarioLink } from './scenario.ts';
import { userFilesSection } from './user-files.ts';

const LOG_LINES = 12;

/** @param shared the observations that all scenarios have in common */
export function runReportOpening(report: RunReport, shared: readonly string[]): ReportOpening {
  const { result, scenarios } = report;
  const counting = scenarios.filter((scenario) => countsTowardsVerdict(scenario.result));
  const results = counting.map((scenario) => scenario.result);
  return {
    overview: runOverview(report),
    brief: briefReportBlocks(report),
    summary: [
      designChangeSection(result),
      ...failedCheckOutput(results, 'full'),
      applicationLogExcerpt(results, LOG_LINES),
      ...runWarnings(report),
      failureEvidenceSection(result, scenarios),
      userFilesSection(result),
      foldedSection(
        'What this run does not show',
        notJudgedFacts(results),
        caveatFacts(results),
        unavailableScenarioFacts(result.scenarios),
      ),
      foldedSection('What workloads lost', bystanderFacts(results)),
      lastRunSection(report),
      ...observationsSection(results, shared),
      ...(counting.length > 1 ? [allScenariosAppendix(counting)] : []),
    ],
    seed: String(result.run.seed),
    appendices: [
      foldedSection('Reproduce this run', codeBlock(reproduceCommand(result))),
      diagramsAppendix(report),
    ],
  };
}

function diagramsAppendix({ topology, result }: RunReport): SectionBlock {
  return appendixSection(
    'Diagrams',
    { kind: 'figure', title: 'Topology', diagram: topologyDiagram(topology) },
    { kind: 'figure', title: 'Schedule', diagram: runGanttDiagram(result) },
  );
}

/** Lists the scenarios that cannot run on this cluster. */
function unavailableScenarioFacts(results: readonly ScenarioResult[]): ReportBlock {
  const lines = results.flatMap(({ name, title = name, unavailable }) =>
    unavailable === undefined ? [] : `${title}: ${unavailable}`,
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
