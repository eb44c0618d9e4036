// Builds the command that reruns only the inconclusive and invalid scenarios.
import { countsTowardsVerdict, type RunResultFile } from '../../judge/result/result.ts';
import { isUndecided } from '../../judge/result/verdict.ts';
import { reproduceCommand } from './digest.ts';

/** Matches one word of a shell command, including its quotes. */
const SHELL_WORD_PATTERN = /(?:'[^']*'|\\.|[^\s'\\])+/g;
/** Matches the flags that select or distribute scenarios, which the rerun must drop. */
const SELECTION_FLAG_PATTERN = /^--(suite|shard|workers)(=|$)/;

/** Returns the command that reruns the undecided scenarios, or the original command if it cannot be narrowed down to them. */
export function commandToRerunUndecided(result: RunResultFile, plan: readonly string[]): string {
  const whole = reproduceCommand(result);
  const names = new Set(
    result.scenarios.flatMap((one) =>
      countsTowardsVerdict(one) && isUndecided(one.verdict) ? one.name : [],
    ),
  );
  const [program, command, ...words] = whole.match(SHELL_WORD_PATTERN) ?? [];
  if (command !== 'run' || whole.includes('\n') || names.size === 0 || names.size === new Set(plan).size)
    return whole;
  const scenarioOf = (word: string): string | undefined => /([^/']+)\.scenario\.\w+'?$/i.exec(word)?.[1];
  const firstFlag = words.findIndex((word) => word.startsWith('-'));
  const flags = words.slice(firstFlag).filter((word, index, all) => {
    const isValue = SELECTION_FLAG_PATTERN.exec(all[index - 1] ?? '')?.[2] === '';
    return !SELECTION_FLAG_PATTERN.test(word) && !isValue && !plan.includes(scenarioOf(word) ?? word);
  });
  const chosen = [...names].map((name) => words.find((word) => scenarioOf(word) === name) ?? name);
  return [program, command, ...chosen, ...flags].join(' ');
}
