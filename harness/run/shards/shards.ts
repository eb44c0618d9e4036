// Divides the selected scenarios into shards of about the same duration.
import { SCENARIO_SECONDS, USUAL_SECONDS } from '../../../scenarios/durations.ts';
import type { Shard } from '../../record/events.ts';
import { scenarioName } from '../../scenario/files.ts';
import { UsageError } from '../../util/errors.ts';
import { pluralize } from '../../util/text.ts';

/**
 * The result depends only on the arguments and on the version of holdfast, so that shards on different machines fit together.
 * @returns the scenarios of one shard, in their original order
 * @throws UsageError if there are more shards than scenarios
 */
export function scenariosOfShard(scenarios: readonly string[], { current, total }: Shard): readonly string[] {
  if (total > scenarios.length) {
    throw new UsageError(
      `--shard ${current}/${total}: only ${pluralize(scenarios.length, 'scenario')} selected`,
      {
        hint: `use at most ${pluralize(scenarios.length, 'shard')}`,
      },
    );
  }
  return tasksOfShard(scenarios, estimatedScenarioSeconds, { current, total });
}

/**
 * Assigns the tasks, longest first, each to the shard with the least work so far.
 * @returns the tasks of one shard, in their original order
 */
export function tasksOfShard<Task>(
  tasks: readonly Task[],
  lengthOf: (task: Task) => number,
  { current, total }: Shard,
): readonly Task[] {
  const lengths = Array.from({ length: total }, () => 0);
  const own = new Set<Task>();
  for (const task of tasks.toSorted((one, other) => lengthOf(other) - lengthOf(one))) {
    const shortest = lengths.indexOf(Math.min(...lengths));
    lengths[shortest] = (lengths[shortest] ?? 0) + lengthOf(task);
    if (shortest === current - 1) own.add(task);
  }
  return tasks.filter((task) => own.has(task));
}

/** Returns about how long a scenario takes, including the time until the next scenario starts. */
export function estimatedScenarioSeconds(scenario: string): number {
  return SCENARIO_SECONDS[scenarioName(scenario)] ?? USUAL_SECONDS;
}
