// Adapts a suite to the design of a cluster: replaces each scenario that assumes another design by its substitute, or leaves it out.
import { substitutesOf } from '../../../scenarios/suites.ts';
import type { Description } from '../../domain/description.ts';
import { missingRequirement } from '../../domain/facts.ts';
import { assumedRolesFromTopology } from '../../scenario/assumed-roles.ts';
import { loadScenario } from '../../scenario/files.ts';
import { resolveTargets } from '../../scenario/targets.ts';
import { EnvironmentError } from '../../util/errors.ts';
import { filterAsync } from '../../util/filter-async.ts';
import { pluralize } from '../../util/text.ts';

export interface AdaptedScenarios {
  readonly scenarios: readonly string[];
  /** Tells the user which scenarios do not run, and why. Absent if all of them run. */
  readonly note?: string;
}

interface UnfitScenario {
  readonly name: string;
  readonly why: string;
  readonly substitute: string | undefined;
}

/**
 * Only the design decides. Flags and the state of the cluster do not, because a broken cluster must not get an easier suite.
 * @param fixed the scenarios that stay in any case
 */
export async function adaptScenariosToDesign(
  names: readonly string[],
  topology: Description,
  fixed: readonly string[] = [],
): Promise<AdaptedScenarios> {
  const unfit: UnfitScenario[] = [];
  for (const name of names.filter((one) => !fixed.includes(one))) {
    const why = await whyDesignExcludes(name, topology);
    if (why === undefined) continue;
    const [substitute] = await filterAsync(
      substitutesOf(name),
      async (one) => (await whyDesignExcludes(one, topology)) === undefined,
    );
    unfit.push({ name, why, substitute });
  }
  if (unfit.length === 0) return { scenarios: names };
  const chosen = names.flatMap((name) => {
    const found = unfit.find((one) => one.name === name);
    return found ? (found.substitute ?? []) : name;
  });
  const scenarios = [...new Set(chosen)];
  const reasons = [...Map.groupBy(unfit, ({ why }) => why)].flatMap(([why, group]) => [
    `  ${why}:`,
    ...group.map(
      ({ name, substitute }) => `    ${name} is ${substitute ? `replaced by ${substitute}` : 'left out'}`,
    ),
  ]);
  const heading = `adapted to the design of ${topology.name}: ${pluralize(scenarios.length, 'scenario')} to run`;
  return { scenarios, note: [heading, ...reasons].join('\n') };
}

async function whyDesignExcludes(name: string, topology: Description): Promise<string | undefined> {
  const { needs, faults } = await loadScenario(name);
  const missing = missingRequirement(topology, needs);
  if (missing !== undefined) return missing;
  const context = { cluster: assumedRolesFromTopology(topology), random: () => 0 };
  try {
    // With `oneOf`, the body chooses among the hosts that exist.
    for (const { target = [] } of Object.values(faults)) await resolveTargets(context, target);
    return undefined;
  } catch (thrown) {
    if (thrown instanceof EnvironmentError) return thrown.message;
    throw thrown;
  }
}
