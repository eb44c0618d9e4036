// Builds the short report that the terminal shows below the verdict: the summary table and the next step.
import { counts, type RunResultFile } from '../../../judge/result.ts';
import type { RunReport } from '../../report.ts';
import { cleanupFailureLines, nameOf, notStarted, reproduceCommand } from '../digest.ts';
import { type Block, code, type Costs, paragraph, section, type Text } from './blocks.ts';
import { bystanderFacts } from './bystanders.ts';
import { designChangeSection } from './design-change.ts';
import { notJudgedSubjects } from './not-judged.ts';

const SHOWN_MAX = 5;
/** The short report lists at most this many outages, because their lines are long. */
export const FEW = 3;

export function briefOf(report: RunReport, costs: Costs): readonly Block[] {
  const { result, topology } = report;
  const results = result.scenarios.filter(counts);
  const open = notJudgedSubjects(results);
  return [
    designChangeSection(result),
    costs,
    paragraph(...(open.length === 0 ? [] : [`Not judged: ${open.join(', ')}.`])),
    bystanderFacts(results, result.scenarios.length === 1),
    ...howItEnded(report),
    whatWentWrong(result),
    paragraph(...nextStep(result, topology.cluster.isLab)),
  ];
}

/** Returns the sections that report an early end of the run or a failed cleanup. They are empty if the run ended as planned. */
export function howItEnded({ result, plan }: RunReport): Block[] {
  const missing = notStarted(plan, result.scenarios);
  const { interrupted, shards } = result.run;
  return [
    section(
      shards ? 'The run is incomplete' : 'The run ended early',
      code(interrupted),
      paragraph(
        ...(missing.length === 0 ? [] : [`${shards ? 'No results' : 'Not started'}: ${missing.join(', ')}.`]),
      ),
    ),
    section('Cleanup failed', code(cleanupFailureLines(result).join('\n'))),
  ];
}

/** Creates a list with only the first few items, followed by the number of omitted items. */
export function shortList(items: readonly (readonly Text[])[], most = SHOWN_MAX): Block {
  const rest = items.length - most;
  return {
    kind: 'list',
    items: rest > 1 ? [...items.slice(0, most), [`… and ${rest} more in the report`]] : items,
  };
}

/** Lists the scenarios that left the cluster dirty or could not run, which the summary table does not show. */
function whatWentWrong({ scenarios }: RunResultFile): Block {
  return shortList([
    ...scenarios
      .filter(({ cleanliness }) => cleanliness === 'dirty')
      .map((one): Text[] => [`${nameOf(one)},`, { text: 'dirty:', badge: 'dirty' }, one.dirtyReason ?? '']),
    ...scenarios.flatMap((one) =>
      one.unavailable === undefined ? [] : [[`${nameOf(one)} is unavailable: ${one.unavailable}`]],
    ),
  ]);
}

/** Suggests a command to run next, in addition to the "Do first" advice below the headline. */
function nextStep({ verdict, cleanliness, run }: RunResultFile, isLab: boolean): string[] {
  if (verdict === 'fail') return [`To run it again: ${reproduceCommand({ run })}`];
  if (verdict !== 'pass' || cleanliness === 'dirty') return [];
  return isLab
    ? ['To check your own cluster: holdfast lint --context <name>']
    : [`To see what else can be tried: holdfast run all --cluster ${run.topology} --dry-run`];
}
