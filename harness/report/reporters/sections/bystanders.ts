// Who else got hurt, and how long applications lasted without the API.
import { applicationText } from '../../../judge/bystanders/applications.ts';
import { bystanderText, worstFirst } from '../../../judge/bystanders/bystanders.ts';
import type { ScenarioResult } from '../../../judge/result.ts';
import { groupedBy } from '../../../util/grouped.ts';
import { type Block, facts } from './blocks.ts';
import { nameOf } from '../digest.ts';

const SHOWN_MAX = 5;

/** Each workload once, with its worst scenario. result.json has all. */
export function bystanderFacts(results: readonly ScenarioResult[]): Block {
  const where = (result: ScenarioResult): string => (results.length > 1 ? ` in ${nameOf(result)}` : '');
  const all = results
    .flatMap((result) => (result.bystanders ?? []).map((one) => ({ ...one, result })))
    .sort(worstFirst);
  const lines = [...groupedBy(all, ({ workload }) => workload).values()].flatMap(([worst, ...others]) =>
    worst
      ? `${bystanderText(worst)}${where(worst.result)}${others.length > 0 ? ` and ${others.length} more` : ''}`
      : [],
  );
  if (lines.length > SHOWN_MAX)
    lines.splice(SHOWN_MAX, Infinity, `and ${lines.length - SHOWN_MAX} more, in result.json`);
  if (lines.length === 0 && results.some(({ bystanders }) => bystanders)) lines.push('none got hurt');
  return facts(
    [
      'Without the API',
      ...results.flatMap((result) =>
        (result.applications ?? []).map((one) => applicationText(one) + where(result)),
      ),
    ],
    ['Bystanders', ...lines],
  );
}
