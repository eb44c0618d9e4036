// Builds the warnings that follow the overview, and the rest of the short report in the terminal.
import { describeUntested } from '../../../domain/topology/owners.ts';
import { countsTowardsVerdict, type RunResultFile } from '../../../judge/result/result.ts';
import type { RunReport } from '../../report.ts';
import { cleanupFailureLines, scenarioTitle, scenariosNotStarted, reproduceCommand } from '../digest.ts';
import {
  type ReportBlock,
  codeBlock,
  factsBlock,
  paragraphBlock,
  sectionBlock,
  type ReportText,
} from './blocks.ts';
import { bystanderFacts } from './bystanders.ts';
import { failedCheckOutput } from './check-output.ts';
import { designChangeSection } from './design-change.ts';
import { applicationLogExcerpt } from './logs.ts';
import { caveatFacts, leftOutOfLimitsLines, notJudgedSubjects } from './not-judged.ts';

const MAX_LIST_ITEMS = 5;
const BRIEF_LOG_LINES = 5;

export function briefReportBlocks(report: RunReport): readonly ReportBlock[] {
  const { result, topology } = report;
  const results = result.scenarios.filter(countsTowardsVerdict);
  return [
    designChangeSection(result),
    ...failedCheckOutput(results, 'brief'),
    applicationLogExcerpt(results, BRIEF_LOG_LINES),
    ...runWarnings(report),
    caveatFacts(results),
    // A drill harms every workload.
    bystanderFacts(
      results.filter(({ drill }) => !drill),
      result.scenarios.length === 1 ? 'brief' : 'harm',
    ),
    truncatedList(
      result.scenarios.flatMap((one) =>
        one.unavailable === undefined ? [] : [[`${scenarioTitle(one)} is unavailable: ${one.unavailable}`]],
      ),
    ),
    paragraphBlock(...nextStepHint(result, topology.cluster.isLab)),
  ];
}

/** Returns what limits the meaning of the overview, or needs action beside it. No medium folds these away. */
export function runWarnings(report: RunReport): ReportBlock[] {
  const { scenarios, userFiles } = report.result;
  const results = scenarios.filter(countsTowardsVerdict);
  const open = notJudgedSubjects(results);
  const dirty = scenarios.filter(({ cleanliness }) => cleanliness === 'dirty');
  const isUnverified =
    report.result.cleanliness === 'unknown' && results.length > 0 && !hasRunbook(report.result);
  return [
    ...abnormalEndSections(report),
    truncatedList(
      dirty.map((one) => [
        { text: 'Not restored', badge: 'dirty' },
        `after ${scenarioTitle(one)}: ${one.dirtyReason?.replace(/^Not restored: /, '') ?? ''}`,
      ]),
    ),
    factsBlock(['Not checked', ...(userFiles?.notChecked ?? [])]),
    paragraphBlock(...[describeUntested(report.topology, report.untested) ?? []].flat()),
    paragraphBlock(
      ...(results.some(({ drill }) => drill && !drill.applied)
        ? [{ text: 'The record of the drill, for filing, is drill.md.', href: 'drill.md' }]
        : []),
      ...leftOutOfLimitsLines(results),
      ...(open.length === 0 ? [] : [`Not judged: ${open.join(', ')}.`]),
      ...(isUnverified ? ['It was not verified whether the cluster was restored.'] : []),
    ),
  ];
}

export function hasRunbook({ scenarios }: RunResultFile): boolean {
  return scenarios.some(({ drill }) => drill?.commands.length);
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

/** Suggests a command to run next, in addition to the "Do first" advice below the headline. */
function nextStepHint(
  { verdict, cleanliness, run, userFiles, scenarios }: RunResultFile,
  isLab: boolean,
): string[] {
  if (verdict === 'fail') return [`To run it again: ${reproduceCommand({ run })}`];
  if (
    verdict !== 'pass' ||
    cleanliness === 'dirty' ||
    userFiles ||
    scenarios.some((one) => one.about ?? one.drill)
  )
    return [];
  return isLab
    ? ['To check your own cluster: holdfast lint --context <name>']
    : [`To see what else can be tried: holdfast run all --cluster ${run.topology} --dry-run`];
}
