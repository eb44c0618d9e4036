// Formats the preview of one scenario as text.
import { valueIfRead } from '../domain/snapshot.ts';
import { formatNameList } from '../util/text.ts';
import type { ScenarioPreview } from './scenario-preview.ts';
import { faultHeadline, renderFaultPreview, describeStoppedWorkloads } from '../scenario/safety/preview.ts';
import { refusalText } from '../scenario/safety/refusals.ts';

/** Returns one line that says what the scenario would do, such as "kill-process on 10-10-102-91.master". */
export function summarizeScenarioPreview({
  faults,
  refused: own = [],
  undecided,
  unavailable,
  stops,
}: ScenarioPreview): string {
  if (unavailable !== undefined) return `unavailable: ${unavailable}`;
  const lines = faults.map((fault) => {
    if ('unresolved' in fault) return fault.unresolved;
    const { choices, preview, mayBeRefused = [] } = fault;
    const possibleRefusals = mayBeRefused.map((one) => `, may be refused: ${refusalText(one)}`).join('');
    const refused = preview.refused.map((one) => `, REFUSED: ${refusalText(one)}`).join('');
    const targets = choices ? [`one of ${choices.join(', ')}`] : preview.targets;
    return `${faultHeadline(preview.fault, targets, preview.params)}${refused}${possibleRefusals}`;
  });
  const stopped = valueIfRead(stops) ?? [];
  if (stopped.length > 0) lines.push(`may stop ${formatNameList(stopped)}`);
  lines.push(...own.map((one) => `REFUSED: ${refusalText(one)}`));
  return lines.join('; ') || (undecided === undefined ? 'no faults' : `faults unknown: ${undecided}`);
}

export function renderScenarioPreview(preview: ScenarioPreview, showsScripts = false): string {
  const { scenario, hypothesis, faults, otherChanges, lastingChanges = [], refused = [] } = preview;
  const { undecided, unavailable } = preview;
  const head = `== ${scenario}\n${hypothesis}\n\n`;
  if (unavailable !== undefined) return `${head}unavailable: ${unavailable}\n\n`;
  return [
    head,
    ...(preview.unplayed ? [`order unknown: ${preview.unplayed}\n`] : []),
    ...(preview.stops ? [`applications that may stop: ${describeStoppedWorkloads(preview.stops)}\n`] : []),
    ...otherChanges.map((change) => `other change: ${change}\n`),
    ...lastingChanges.map((change) => `cannot be undone: ${change}\n`),
    ...refused.map((one) => `would be REFUSED: ${refusalText(one)}\n`),
    ...(faults.length === 0
      ? [`${undecided === undefined ? 'no declared faults' : `faults unknown: ${undecided}`}\n`]
      : []),
    ...(preview.ignoresDuration ? ['--for has no fault here whose length it could set\n'] : []),
    ...faults.map((fault) => `${renderDeclaredFault(fault, showsScripts)}\n`),
    '\n',
  ].join('');
}

function renderDeclaredFault(fault: ScenarioPreview['faults'][number], showsScripts: boolean): string {
  if ('unresolved' in fault) return `would be REFUSED: ${fault.unresolved}`;
  const { target, choices, preview, during, mayBeRefused } = fault;
  const overlap = during ? `, during ${formatNameList(during)}` : '';
  const example = choices === undefined ? '' : ` (${choices.join(', ')}), for example`;
  return `target ${target}${example}${overlap}: ${renderFaultPreview(preview, { showsScripts, mayBeRefused })}`;
}
