// Builds the opening of a report for `holdfast run`: the overview, what it must not hide, and the evidence behind it.
import { countsTowardsVerdict, type ScenarioResult } from '../../../judge/result/result.ts';
import type { RunReport } from '../../report.ts';
import { reproduceCommand } from '../digest.ts';
import { runGanttDiagram, topologyDiagram } from '../mermaid.ts';
import { runOverview } from '../overview/run-overview.ts';
import {
  appendixSection,
  codeBlock,
  factsBlock,
  foldedSection,
  type ReportOpening,
  type SectionBlock,
  type ReportBlock,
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
