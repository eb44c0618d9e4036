// Lists the subjects that the verdict of a run does not cover.
import type { NotJudged } from '../../../judge/promises/schema.ts';
import type { ScenarioResult } from '../../../judge/result.ts';
import { groupedBy } from '../../../util/grouped.ts';
import { nameOf, notJudgedText } from '../digest.ts';
import { unjudgedIn } from '../unjudged.ts';
import { type Block, facts } from './blocks.ts';

/** Returns one line for each subject that was not judged, with the reason from the first scenario that skipped it. */
export function notJudgedFacts(results: readonly ScenarioResult[]): Block {
  const all = unjudgedIn(results);
  const lines = [...groupedBy(all, ({ what }) => what).values()].flatMap(([first, ...others]) => {
    if (!first) return [];
    const more = others.length === 0 ? '' : ` and ${others.length} more`;
    const where = results.length === 1 ? '' : ` in ${nameOf(first.result)}${more}`;
    return notJudgedText({ ...first, what: `${first.what}${where}` });
  });
  return facts(['Not judged', ...lines]);
}

/** Returns the distinct subjects that were not judged, such as "DNS" or "other nodes". */
export function notJudgedSubjects(
  results: readonly ScenarioResult[],
  isIncluded: (one: NotJudged) => boolean = () => true,
): string[] {
  return [
    ...new Set(
      unjudgedIn(results)
        .filter(isIncluded)
        .map(({ what }) => what),
    ),
  ];
}
