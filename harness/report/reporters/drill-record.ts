// Writes drill.md: one section for each drill of a run, with what an auditor needs to file it.
import { describeCommandEnd } from '../../judge/timeline/drill-view.ts';
import type { DrillResult } from '../../judge/result/drill.ts';
import { countsTowardsVerdict, exitCodeOf, type ScenarioResult } from '../../judge/result/result.ts';
import { escapeMarkdown } from '../../util/escape.ts';
import { capitalize, formatIsoToMinute, formatRoundedTime, markdownTable } from '../../util/text.ts';
import { releaseOf, type RunReport } from '../report.ts';
import { drillLines } from './drill-lines.ts';

const RESULT_WORDS: Readonly<Record<ScenarioResult['verdict'], string>> = {
  pass: 'passed',
  fail: 'failed',
  inconclusive: 'inconclusive',
  invalid: 'not performed as planned',
};

/** A run without a drill gets no file. */
export function renderDrillRecord(report: RunReport): Readonly<Record<string, string>> {
  const sections = report.result.scenarios
    .filter(countsTowardsVerdict)
    .flatMap((one) => (one.drill && !one.drill.applied ? renderDrill(one, one.drill, report) : []));
  return sections.length > 0 ? { 'drill.md': `${sections.join('\n\n')}\n` } : {};
}

function renderDrill(scenario: ScenarioResult, drill: DrillResult, { result, topology }: RunReport): string {
  const { run } = result;
  const { name, hypothesis, startedAt, verdict, faults, limits = [], causes = [] } = scenario;
  const destroyed = faults.map(({ kind, target }) => `${kind} on ${target.replaceAll(',', ', ')}`);
  const facts = [
    ['Date', `${formatIsoToMinute(startedAt)} UTC`],
    [
      'Result',
      verdict === 'pass' && exitCodeOf(result) !== 0
        ? 'passed, in a run that did not pass'
        : RESULT_WORDS[verdict],
    ],
    ...causes.map(({ title }) => ['Cause', title]),
    ['Destroyed', destroyed.join('; ') || 'nothing'],
    ...drillLines(drill).map(({ label, text }) => [label, text]),
    ['Limits', limits.join('; ') || 'none'],
    ['Performed on', `${run.topology} (${run.provider}), Kubernetes ${releaseOf(topology) ?? 'unknown'}`],
    ['Evidence', `journal.jsonl of the run ${run.id}, holdfast ${run.holdfast}`],
  ];
  const faultMs = faults[0]?.injectedAtMs ?? Infinity;
  const steps = drill.commands.map((one) => [
    one.fromMs < faultMs ? 'before the fault' : `${formatRoundedTime(one.fromMs - faultMs)} after the fault`,
    describeCommandEnd(one),
  ]);
  const tried = drill.whole.map(({ holds, text }) => [
    holds === undefined ? 'not checked' : holds ? 'yes' : 'no',
    capitalize(text),
  ]);
  return [
    `# Recovery drill: ${escapeMarkdown(name)}`,
    escapeMarkdown(hypothesis),
    markdownTable(['', ''], facts),
    ...(steps.length > 0 ? ['## Steps', markdownTable(['started', 'step'], steps)] : []),
    ...(tried.length > 0
      ? ['## What was tried afterwards', markdownTable(['as expected', 'observation'], tried)]
      : []),
  ].join('\n\n');
}
