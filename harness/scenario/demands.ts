// A demand is a state that a scenario expects the cluster to reach. The journal records whether the state was reached.
import { type Logapi, LOGAPI_INITIAL_SPEC, describeIncompleteRollout } from '../measure/workload/logapi.ts';
import type { JournalWriter } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { asError } from '../util/errors.ts';
import { type PollResult, waitFor } from '../util/wait.ts';
import type { Stage } from './definition.ts';

const DEMAND_POLL_INTERVAL_MS = 500;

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
    const limit = { timeoutMs, intervalMs: DEMAND_POLL_INTERVAL_MS, signal };
    const attempt = async (): Promise<PollResult<boolean>> =>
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
export async function attemptRestoreLogapi(logapi: Logapi): Promise<PollResult<undefined>> {
  await logapi.restore();
  const missing = describeIncompleteRollout(await logapi.state(), LOGAPI_INITIAL_SPEC);
  return missing === undefined ? { done: undefined } : { missing };
}
