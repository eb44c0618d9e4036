// The findings of all scenarios, for the summary of a report.
import type { ScenarioResult } from '../../../judge/result.ts';
import { byVerdict } from '../../../judge/verdict.ts';
import { groupedBy } from '../../../util/grouped.ts';
import { nameOf } from '../digest.ts';
import { appendix, type Block, facts, paragraph, table } from './blocks.ts';

/** Such as weaknesses of the design. */
export function findingsOfAll([first, ...others]: readonly ScenarioResult[]): readonly string[] {
  if (!first) return [];
  return first.findings.filter((finding) => others.every(({ findings }) => findings.includes(finding)));
}

/** The summary shows this many findings. */
const FINDINGS_MAX = 3;

/** First what single scenarios measured: the first finding of each, then their second ones. */
export function findings(results: readonly ScenarioResult[], shared: readonly string[]): Block[] {
  const own = results.toSorted(byVerdict).flatMap((result) => {
    const notShared = result.findings.filter((finding) => !shared.includes(finding));
    return notShared.map((finding, rank) => ({ rank, finding, name: nameOf(result) }));
  });
  const equal = groupedBy(
    own.toSorted((one, other) => one.rank - other.rank),
    ({ finding }) => finding,
  );
  const ranked = [...equal].map(([finding, [first, ...others]]) => {
    return `${first?.name ?? ''}${others.length === 0 ? '' : ` and ${others.length} more`}: ${finding}`;
  });
  const all = [...ranked, ...shared];
  const rest = all.slice(FINDINGS_MAX).map((finding) => [finding]);
  const share = rest.length === 0 ? '' : ` (${FINDINGS_MAX} of ${all.length})`;
  return [
    facts([`Findings${share}`, ...all.slice(0, FINDINGS_MAX)]),
    appendix('More findings', table(['finding'], rest)),
  ];
}

export const PROBE_NAMES = paragraph({
  text: 'Probe names: "new" opens a connection for each request, "reused" keeps one open, "h2" uses HTTP/2.',
  tone: 'soft',
});
