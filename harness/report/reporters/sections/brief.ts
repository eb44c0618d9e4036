// One screen of a terminal: what the verdict means, and what to do next.
import { counts, type RunResultFile, type ScenarioResult } from '../../../judge/result.ts';
import { byVerdict } from '../../../judge/verdict.ts';
import type { RunReport } from '../../report.ts';
import { sinceLastTime } from '../../trend/last-time.ts';
import { nightOf } from '../../trend/measures.ts';
import { cleanupFailureLines, firstSentence, nameOf, notStarted, reproduceCommand } from '../digest.ts';
import { survivalOf, untriedOf } from '../survival.ts';
import { type Block, code, paragraph, section, type Text } from './blocks.ts';
import { bystanderFacts } from './bystanders.ts';
import { designChangeSection } from './design-change.ts';
import { survivalLines } from './survival.ts';

const SHOWN_MAX = 5;
/** Of lines that are long. */
export const FEW = 3;

export function briefOf(report: RunReport): readonly Block[] {
  const { result, scenarios, topology } = report;
  const untried = untriedOf(result.design ?? [], topology, scenarios).map(({ loss }) => loss);
  return [
    designChangeSection(result),
    shortList(survivalLines(survivalOf(scenarios)), result.verdict === 'fail' ? FEW : SHOWN_MAX),
    paragraph(
      ...(untried.length > 0 ? [`Known weakness, not tried: no API after ${untried.join(' or ')}.`] : []),
    ),
    bystanderFacts(result.scenarios.filter(counts), result.scenarios.length === 1),
    ...howItEnded(report),
    ...whatWentWrong(result),
    paragraph(...sinceLastTime(nightOf(result), report.earlier).texts),
    paragraph(nextStep(result, topology.cluster.isLab)),
  ];
}

/** If it did not end as planned. */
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

/** The first few lines. */
export function shortList(items: readonly (readonly Text[])[], most = SHOWN_MAX): Block {
  const rest = items.length - most;
  return {
    kind: 'list',
    items: rest > 1 ? [...items.slice(0, most), [`… and ${rest} more in the report`]] : items,
  };
}

/** Causes with their remedies, other reasons against a pass, and what was left behind. */
function whatWentWrong({ causes = [], scenarios }: RunResultFile): Block[] {
  const open = scenarios.filter((one) => counts(one) && one.verdict !== 'pass' && !one.causes);
  const unavailable = scenarios.filter((one) => one.unavailable !== undefined);
  return [
    ...causes.slice(0, FEW).map(({ title, remedy }) => shortList([[`${title}.`], [`→ ${remedy}`]])),
    shortList(
      causes.slice(FEW).map(({ title }) => [`${title}.`]),
      1,
    ),
    shortList([
      ...scenarios
        .filter(({ cleanliness }) => cleanliness === 'dirty')
        .map((one) => line(one, 'dirty', one.findings[0]?.split(': ', 2).join(': '))),
      ...open.sort(byVerdict).map((one) => line(one, one.verdict, reasonAgainst(one, open.length === 1))),
      ...unavailable.map((one) => [`${nameOf(one)} is unavailable: ${one.unavailable ?? ''}`]),
    ]),
  ];
}

function line(
  result: ScenarioResult,
  badge: ScenarioResult['verdict'] | 'dirty',
  reason = '',
): readonly Text[] {
  return [`${nameOf(result)},`, { text: `${badge}:`, badge }, reason];
}

function reasonAgainst({ checks, verdict }: ScenarioResult, isAlone: boolean): string {
  const { explanation = '' } = checks.find((check) => check.verdict === verdict) ?? {};
  return isAlone ? explanation.split(/(?<=\.) /, 2).join(' ') : firstSentence(explanation);
}

function nextStep({ verdict, cleanliness, run, causes }: RunResultFile, isLab: boolean): string {
  if (cleanliness === 'dirty') return `→ see what is left: holdfast status; undo it: holdfast heal`;
  if (verdict === 'pass')
    return isLab
      ? '→ would your own cluster survive? holdfast lint --context <name>'
      : `→ what else can be tried: holdfast run all --cluster ${run.topology} --dry-run`;
  return `→ ${causes ? 'after the change,' : 'see the timeline in the report, then'} run it again: ${reproduceCommand({ run })}`;
}
