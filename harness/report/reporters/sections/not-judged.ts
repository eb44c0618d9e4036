// What the verdict of a run does not cover.
import type { NotJudged } from '../../../judge/promises/schema.ts';
import type { ScenarioResult } from '../../../judge/result.ts';
import { groupedBy } from '../../../util/grouped.ts';
import { nameOf, notJudgedText } from '../digest.ts';
import { unjudgedIn } from '../unjudged.ts';
import { type Block, facts } from './blocks.ts';

/** One line for each subject, with the reason in its first scenario. */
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

/** Each subject once: "DNS", "other nodes". */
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
