// The table of docs/compatibility.md, from one run for each Kubernetes release.
import { clientOutages } from '../../harness/judge/causes/cause.ts';
import type { RunResultFile, ScenarioResult } from '../../harness/judge/result.ts';
import { longestOf } from '../../harness/judge/timelines/series.ts';
import { readableBounds } from '../../harness/util/text.ts';

export interface Tried {
  readonly version: string;
  readonly result: Pick<RunResultFile, 'verdict' | 'cleanliness' | 'scenarios'>;
}

/** The newest of each minor release. @param versions oldest first */
export function newestOfEachMinor(versions: readonly string[]): readonly string[] {
  return [...new Map(versions.map((version) => [version.split('.')[1], version])).values()];
}

/** The page with a new table in place of its first one. */
export function withTable(page: string, scenarios: readonly string[], tried: readonly Tried[]): string {
  const rows = tried.map(({ version, result }) => [
    version,
    `${result.verdict}, ${result.cleanliness}`,
    ...scenarios.map((name) => cellOf(result.scenarios.findLast((one) => one.name === name))),
  ]);
  const head = ['Kubernetes', 'run', ...scenarios.map((name) => `\`${name}\``)];
  const lines = [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |\n`);
  return page.replace(/(^\|.*\n)+/m, () => lines.join(''));
}

function cellOf(scenario: ScenarioResult | undefined): string {
  if (!scenario) return 'did not run';
  const longest = longestOf(clientOutages(scenario));
  return `${scenario.verdict}, ${longest ? readableBounds(longest.lowerMs, longest.upperMs) : 'no outage'}`;
}
