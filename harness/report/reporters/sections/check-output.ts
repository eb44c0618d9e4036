// Quotes what checks have collected: the events and logs of an application that is not ready, and the output of the user's commands.
import type { ScenarioResult } from '../../../judge/result.ts';
import { byViolationSeverity } from '../../../judge/violations/violations.ts';
import { scenarioDisplayName } from '../digest.ts';
import { codeBlock, sectionBlock, type SectionBlock } from './blocks.ts';

/** The top of a report must fit a screen or a pull-request comment. Each scenario's own section has the rest. */
const EXCERPT_LIMITS = { brief: { sections: 2, lines: 6 }, full: { sections: 6, lines: 20 } };

/** Returns the output that explains why scenarios did not pass. */
export function failedCheckOutput(
  results: readonly ScenarioResult[],
  size: keyof typeof EXCERPT_LIMITS,
): SectionBlock[] {
  const { sections, lines } = EXCERPT_LIMITS[size];
  return results
    .toSorted((one, other) => byViolationSeverity(one.violations?.[0], other.violations?.[0]))
    .flatMap((result) => {
      const where = results.length > 1 ? `, in ${scenarioDisplayName(result)}` : '';
      return result.checks
        .flatMap(({ output = [] }) => output.filter(({ passed }) => !passed))
        .map(({ title, text }) =>
          sectionBlock(title + where, codeBlock(text.split('\n').slice(-lines).join('\n'))),
        );
    })
    .slice(0, sections);
}

export function allCheckOutput({ checks }: ScenarioResult): SectionBlock[] {
  return checks
    .flatMap(({ output = [] }) => output)
    .map(({ title, text }) => ({ ...sectionBlock(title, codeBlock(text)), isFolded: true }));
}
