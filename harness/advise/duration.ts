// The estimated duration of a run, which users need to plan a maintenance window.
import type { ResolvedRunRequest } from '../run/options/complete-request.ts';
import { estimatedScenarioSeconds, tasksOfShard } from '../run/shards/shards.ts';
import { loadScenario, scenarioName } from '../scenario/files.ts';
import { faultLimitMs } from '../scenario/time-limits.ts';

export interface RunDuration {
  readonly aboutMs: number;
  /** An upper bound from the time limits of the scenarios. It is set only if the duration of a user's scenario depends on its code. */
  readonly atMostMs?: number;
}

/** The time to create a lab whose images are already built. */
const LAB_CREATION_MS = 60_000;
/** The time that a scenario spends before its first fault and after its last fault. */
const SCENARIO_OVERHEAD_MS = 20_000;

/**
 * Estimates the duration of a run without retries.
 * @param labs the number of labs that share the scenarios
 */
export async function estimateRunDuration(
  { scenarios, repeat, durationMs }: Pick<ResolvedRunRequest, 'scenarios' | 'repeat' | 'durationMs'>,
  { labs, isRunning }: { readonly labs: number; readonly isRunning: boolean },
): Promise<RunDuration> {
  const each = await Promise.all(
    scenarios.map(async (name) => {
      const definition = await loadScenario(name);
      const plannedMs = definition.plannedMs?.(durationMs);
      const bodyMs = plannedMs ?? (Object.keys(definition.faults).length > 0 ? durationMs : undefined);
      const usualMs =
        bodyMs === undefined ? 1000 * estimatedScenarioSeconds(name) : bodyMs + SCENARIO_OVERHEAD_MS;
      const isKnown = plannedMs !== undefined || scenarioName(name) === name;
      return {
        name,
        aboutMs: usualMs,
        atMostMs: isKnown ? usualMs : faultLimitMs({ definition, durationMs }) + SCENARIO_OVERHEAD_MS,
      };
    }),
  );
  const shares = Array.from({ length: labs }, (_, index) =>
    tasksOfShard(each, ({ name }) => estimatedScenarioSeconds(name), { current: index + 1, total: labs }),
  );
  const totalMs = (key: 'aboutMs' | 'atMostMs'): number =>
    (isRunning ? 0 : LAB_CREATION_MS) +
    repeat * Math.max(...shares.map((own) => own.reduce((sum, one) => sum + one[key], 0)));
  const [aboutMs, atMostMs] = [totalMs('aboutMs'), totalMs('atMostMs')];
  return { aboutMs, ...(atMostMs > aboutMs && { atMostMs }) };
}
