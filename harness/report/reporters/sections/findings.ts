// Collects the observations of all scenarios (`findings` in result.json) for the summary of a report.
import type { ScenarioResult } from '../../../judge/result/result.ts';
import { byWorstVerdict } from '../../../judge/result/verdict.ts';
import { scenarioTitle } from '../digest.ts';
import { type ReportBlock, sectionBlock } from './blocks.ts';

/** Returns the observations that every scenario has in common, such as weaknesses of the design. */
export function sharedObservations([first, ...others]: readonly ScenarioResult[]): readonly string[] {
  if (!first) return [];
  return first.findings.filter((finding) => others.every(({ findings }) => findings.includes(finding)));
}

/** Lists the first observation of each scenario, then the second of each, and so on. Observations that all scenarios share come last. */
export function observationsSection(
  results: readonly ScenarioResult[],
  shared: readonly string[],
): ReportBlock[] {
  const own = results.toSorted(byWorstVerdict).flatMap((result) => {
    const notShared = result.findings.filter((finding) => !shared.includes(finding));
    return notShared.map((finding, rank) => ({ rank, finding, name: scenarioTitle(result) }));
  });
  const equal = Map.groupBy(
    own.toSorted((one, other) => one.rank - other.rank),
    ({ finding }) => finding,
  );
  const ranked = [...equal].map(([finding, [first, ...others]]) => {
    return `${first?.name ?? ''}${others.length === 0 ? '' : ` and ${others.length} more`}: ${finding}`;
  });
  const items = [...ranked, ...shared].map((finding) => [finding]);
  return [{ ...sectionBlock(`Observations (${items.length})`, { kind: 'list', items }), isFolded: true }];
}
