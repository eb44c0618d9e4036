// A demand is a state that a scenario expects the cluster to reach. The journal records whether the state was reached.
import { type Logapi, LOGAPI_AS_DEPLOYED, missingOf } from '../measure/workload/logapi.ts';
import type { JournalWriter } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError } from '../util/errors.ts';
import { type Attempt, waitFor } from '../util/wait.ts';
import type { Stage } from './definition.ts';

const INTERVAL_MS = 250;

/** Returns the implementation of `Stage.demand`, which records each result in the journal. */
export function createDemand(recorder: JournalWriter, clock: RunClock, signal: AbortSignal): Stage['demand'] {
  return async (what, timeoutMs, missing) => {
    const fromMs = clock.now();
    let found = 'not checked in time';
    const isKept = async (): Promise<boolean> => {
      const answer = await missing().catch((thrown: unknown) => asError(thrown).message);
      found = answer ?? 'as expected';
      return answer === undefined;
    };
    const limit = { timeoutMs, intervalMs: INTERVAL_MS, signal };
    const attempt = async (): Promise<Attempt<boolean>> =>
      (await isKept()) ? { done: true } : { missing: found };
    const kept = await (timeoutMs === 0 ? isKept() : waitFor(what, limit, attempt)).catch(() => {
      signal.throwIfAborted();
      return false;
    });
    const limited = timeoutMs > 0 && { limitMs: timeoutMs };
    recorder.append({ type: 'demand', atMs: clock.now(), fromMs, what, kept, found, ...limited });
    return kept;
  };
}

/** One attempt for `waitFor`: restores logapi to its deployed state, and returns what is still missing. */
export async function attemptWorkloadAsDeployed(logapi: Logapi): Promise<Attempt<undefined>> {
  await logapi.restore();
  const missing = missingOf(await logapi.state(), LOGAPI_AS_DEPLOYED);
  return missing === undefined ? { done: undefined } : { missing };
}
