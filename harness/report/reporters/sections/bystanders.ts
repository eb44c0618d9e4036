// Reports what workloads lost, which bystanders were harmed, which nodes went unheard, and how long applications kept working without the API.
import type { HeartbeatGap } from '../../../judge/result/heartbeats.ts';
import { applicationText } from '../../../judge/timeline/bystanders/applications.ts';
import { bystanderText, byWorstBystander } from '../../../judge/timeline/bystanders/bystanders.ts';
import { workloadLossText, worstLossFirst } from '../../../judge/timeline/bystanders/losses.ts';
import type { ScenarioResult } from '../../../judge/result/result.ts';
import { describeGap } from '../../../judge/timeline/heartbeats.ts';
import { formatRoundedTime } from '../../../util/text.ts';
import { type ReportBlock, factsBlock } from './blocks.ts';
import { scenarioTitle } from '../digest.ts';

const MAX_LISTED_WORKLOADS = 5;

type SilentNode = HeartbeatGap & { readonly workload: string; readonly graceMs: number };

function describeSilence(gap: SilentNode): string {
  return `${describeGap(gap)}, with a grace period of ${formatRoundedTime(gap.graceMs)}`;
}

/**
 * Lists each workload once, with its worst scenario. result.json has all scenarios.
 * @param detail `brief` leaves out that no bystander was harmed; `harm` also leaves out the workloads and applications that kept serving
 */
export function bystanderFacts(
  results: readonly ScenarioResult[],
  detail: 'full' | 'brief' | 'harm' = 'full',
): ReportBlock {
  const where = (result: ScenarioResult): string =>
    results.length > 1 ? ` in ${scenarioTitle(result)}` : '';
  const worstOfEach = <One extends { readonly workload: string }>(
    of: (result: ScenarioResult) => readonly One[] | undefined,
    order: (one: One, other: One) => number,
    text: (one: One) => string,
  ): string[] => {
    const all = results
      .flatMap((result) => (of(result) ?? []).map((one) => ({ ...one, result })))
      .sort(order);
    const found = [...Map.groupBy(all, ({ workload }) => workload).values()].flatMap(([worst, ...others]) =>
      worst
        ? `${text(worst)}${where(worst.result)}${others.length > 0 ? ` and ${others.length} more` : ''}`
        : [],
    );
    const rest = found.length - MAX_LISTED_WORKLOADS;
    return rest > 0 ? [...found.slice(0, MAX_LISTED_WORKLOADS), `and ${rest} more, in result.json`] : found;
  };
  const lost = worstOfEach(
    ({ workloads, impact = [] }) =>
      workloads?.filter(
        ({ fewestReady }) =>
          detail !== 'harm' || (fewestReady === 0 && impact.every(({ outcome }) => outcome !== 'expected')),
      ),
    worstLossFirst,
    workloadLossText,
  );
  const silentNodesOf = ({ heartbeats }: ScenarioResult): SilentNode[] =>
    (heartbeats?.gaps ?? [])
      .map((gap) => ({ ...gap, workload: gap.node, graceMs: heartbeats?.graceMs ?? 0 }))
      .filter(({ isOwn, lowerMs, graceMs }) => isOwn && (detail !== 'harm' || lowerMs > graceMs));
  const lines = worstOfEach(({ bystanders }) => bystanders, byWorstBystander, bystanderText);
  if (detail === 'full' && lines.length === 0 && results.some(({ bystanders }) => bystanders))
    lines.push('no workload that the faults did not hit was disturbed');
  return factsBlock(
    [
      'Without the API',
      ...results.flatMap((result) =>
        (result.applications ?? [])
          .filter(({ lastedMs }) => detail !== 'harm' || lastedMs !== undefined)
          .map((one) => applicationText(one) + where(result)),
      ),
    ],
    ['Workloads', ...lost],
    ['Side effects', ...lines],
    [
      'Heartbeats',
      ...worstOfEach(silentNodesOf, (one, other) => other.lowerMs - one.lowerMs, describeSilence),
    ],
  );
}
