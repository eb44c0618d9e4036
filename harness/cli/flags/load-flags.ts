// Flags for what a run does to a cluster beside its faults.
import type { Command } from 'commander';
import { loadFrom, MOST_OBJECTS } from '../../load/levels.ts';
import { DEFAULT_LOAD_LIMIT } from '../../scenario/safety/policy.ts';
import { collected, countUpTo, integerFrom } from './options.ts';

export function addLoadFlags(command: Command): Command {
  return command
    .option(
      '--load <level>',
      'clients that use the API beside the scenarios, as kubelets and controllers do: light, busy, heavy, or a rate such as 200/s',
      checkedLoad,
    )
    .option(
      '--objects <n>',
      'with --load: number of objects in the cluster meanwhile, such as 50k',
      countUpTo(MOST_OBJECTS),
    )
    .option(
      '--allow-load <n>',
      `maximum requests per second of --load (default: ${DEFAULT_LOAD_LIMIT} on attached clusters)`,
      integerFrom(1),
    )
    .option(
      '--probe-image <image>',
      'image of the small pods that show whether new pods start (default: the pause image of the nodes)',
    );
}

/** @throws InvalidArgumentError, which commander reports with the name of the flag */
function checkedLoad(text: string): string {
  return collected((load) => loadFrom(load).name)(text)[0] ?? text;
}
