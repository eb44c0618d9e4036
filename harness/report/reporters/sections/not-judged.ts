// Lists the subjects that the verdict of a run does not cover.
import type { UnjudgedSubject } from '../../../judge/promises/schema.ts';
import type { ScenarioResult } from '../../../judge/result.ts';
import { groupBy } from '../../../util/grouped.ts';
import { scenarioDisplayName, describeNotJudged } from '../digest.ts';
import { subjectsUnjudgedInRun } from '../unjudged.ts';
import { type ReportBlock, factsBlock } from './blocks.ts';

/** Returns one line for each subject that was not judged, with the reason from the first scenario that skipped it. */
export function notJudgedFacts(results: readonly ScenarioResult[]): ReportBlock {
  const all = subjectsUnjudgedInRun(results);
  const lines = [...groupBy(all, ({ what }) => what).values()].flatMap(([first, ...others]) => {
    if (!first) return [];
    const more = others.length === 0 ? '' : ` and ${others.length} more`;
    const where = results.length === 1 ? '' : ` in ${scenarioDisplayName(first.result)}${more}`;
    return describeNotJudged({ ...first, what: `${first.what}${where}` });
  });
  return factsBlock(['Not judged', ...lines]);
}

/** Returns one line for each way in which a fault differed from what its scenario asked for. */
export function caveatFacts(results: readonly ScenarioResult[]): ReportBlock {
  const all = results.flatMap((result) => (result.caveats ?? []).map((text) => ({ result, text })));
  const lines = [...groupBy(all, ({ text }) => text)].map(([text, [first, ...others]]) => {
    const more = others.length === 0 ? '' : ` and ${others.length} more`;
    return first && results.length > 1 ? `${scenarioDisplayName(first.result)}${more}: ${text}` : text;
  });
  return factsBlock(['Not as planned', ...lines]);
}

/** Returns the distinct subjects that were not judged, such as "DNS" or "other nodes". */
export function notJudgedSubjects(
  results: readonly ScenarioResult[],
  isIncluded: (one: UnjudgedSubject) => boolean = () => true,
): string[] {
  return [
    ...new Set(
      subjectsUnjudgedInRun(results)
        .filter(isIncluded)
        .map(({ what }) => what),
    ),
  ];
}
