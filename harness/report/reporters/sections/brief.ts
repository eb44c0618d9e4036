// Builds the short report that the terminal shows below the verdict: the summary table and the next step.
import { countsTowardsVerdict, type RunResultFile } from '../../../judge/result.ts';
import type { RunReport } from '../../report.ts';
import {
  cleanupFailureLines,
  scenarioDisplayName,
  scenariosNotStarted,
  reproduceCommand,
} from '../digest.ts';
import {
  type ReportBlock,
  codeBlock,
  type OutageTable,
  paragraphBlock,
  sectionBlock,
  type ReportText,
} from './blocks.ts';
import { bystanderFacts } from './bystanders.ts';
import { failedCheckOutput } from './check-output.ts';
import { designChangeSection } from './design-change.ts';
import { caveatFacts, notJudgedSubjects } from './not-judged.ts';
import { withUserFilesSection } from './user-files.ts';

const MAX_LIST_ITEMS = 5;
/** The short report lists at most this many outages, because their lines are long. */
export const MAX_BRIEF_OUTAGE_LINES = 3;

export function briefReportBlocks(report: RunReport, costs: OutageTable): readonly ReportBlock[] {
  const { result, topology } = report;
  const results = result.scenarios.filter(countsTowardsVerdict);
  const open = notJudgedSubjects(results);
  return [
    designChangeSection(result),
    ...withUserFilesSection(result, costs, true),
    ...failedCheckOutput(results, 'brief'),
    paragraphBlock(...(open.length === 0 ? [] : [`Not judged: ${open.join(', ')}.`])),
    caveatFacts(results),
    bystanderFacts(results, result.scenarios.length === 1),
    ...abnormalEndSections(report),
    dirtyOrUnavailableList(result),
    paragraphBlock(...nextStepHint(result, topology.cluster.isLab)),
  ];
}

/** Returns the sections that report an early end of the run or a failed cleanup. They are empty if the run ended as planned. */
export function abnormalEndSections({ result, plan }: RunReport): ReportBlock[] {
  const missing = scenariosNotStarted(plan, result.scenarios);
  const { interrupted, shards } = result.run;
  return [
    sectionBlock(
      shards ? 'The run is incomplete' : 'The run ended early',
      codeBlock(interrupted),
      paragraphBlock(
        ...(missing.length === 0 ? [] : [`${shards ? 'No results' : 'Not started'}: ${missing.join(', ')}.`]),
      ),
    ),
    sectionBlock('Cleanup failed', codeBlock(cleanupFailureLines(result).join('\n'))),
  ];
}

/** Creates a list with only the first few items, followed by the number of omitted items. */
export function truncatedList(items: readonly (readonly ReportText[])[], most = MAX_LIST_ITEMS): ReportBlock {
  const rest = items.length - most;
  return {
    kind: 'list',
    items: rest > 1 ? [...items.slice(0, most), [`… and ${rest} more in the report`]] : items,
  };
}

/** Lists the scenarios that left the cluster dirty or could not run, which the summary table does not show. */
function dirtyOrUnavailableList({ scenarios }: RunResultFile): ReportBlock {
  return truncatedList([
    ...scenarios
      .filter(({ cleanliness }) => cleanliness === 'dirty')
      .map((one): ReportText[] => [
        `${scenarioDisplayName(one)},`,
        { text: 'dirty:', badge: 'dirty' },
        one.dirtyReason ?? '',
      ]),
    ...scenarios.flatMap((one) =>
      one.unavailable === undefined
        ? []
        : [[`${scenarioDisplayName(one)} is unavailable: ${one.unavailable}`]],
    ),
  ]);
}

/** Suggests a command to run next, in addition to the "Do first" advice below the headline. */
function nextStepHint({ verdict, cleanliness, run, userFiles }: RunResultFile, isLab: boolean): string[] {
  if (verdict === 'fail') return [`To run it again: ${reproduceCommand({ run })}`];
  if (verdict !== 'pass' || cleanliness === 'dirty' || userFiles) return [];
  return isLab
    ? ['To check your own cluster: holdfast lint --context <name>']
    : [`To see what else can be tried: holdfast run all --cluster ${run.topology} --dry-run`];
}
