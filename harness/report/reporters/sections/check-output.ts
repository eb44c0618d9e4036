// Quotes what checks have collected: the events and logs of an application that is not ready, and the output of the user's commands.
import { describeCommandEnd } from '../../../judge/timeline/drill-view.ts';
import type { ScenarioResult } from '../../../judge/result/result.ts';
import { byViolationSeverity } from '../../../judge/verdict/violations/violations.ts';
import { formatScenarioTime, scenarioTitle } from '../digest.ts';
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
      const where = results.length > 1 ? `, in ${scenarioTitle(result)}` : '';
      return result.checks
        .flatMap(({ output = [] }) => output.filter(({ passed }) => !passed))
        .map(({ title, text }) =>
          sectionBlock(title + where, codeBlock(text.split('\n').slice(-lines).join('\n'))),
        );
    })
    .slice(0, sections);
}

/** The section of the runbook has the output of its steps. */
export function allCheckOutput({ checks }: ScenarioResult): SectionBlock[] {
  return checks
    .flatMap(({ name, output = [] }) => (name === 'runbook-completed' ? [] : output))
    .map(({ title, text }) => ({ ...sectionBlock(title, codeBlock(text)), isFolded: true }));
}

/** Lists the commands of a drill at their times on the timeline, each with its last lines. */
export function runbookSection(result: ScenarioResult): SectionBlock {
  return sectionBlock(
    'Your runbook',
    ...(result.drill?.commands ?? []).map((one) => {
      const title = `${formatScenarioTime(one.fromMs, result)}: ${describeCommandEnd(one)}`;
      const section = sectionBlock(title, codeBlock(one.output.join('\n') || '(no output)'));
      return { ...section, isFolded: one.end === 'succeeded' };
    }),
  );
}
