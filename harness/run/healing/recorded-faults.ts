// Heals faults by using only their journal entries, so it also works after the process that injected them has died.
import type { Testbed } from '../../hosts/provider.ts';
import type { FaultPrepared, JournalEvent, JournalWriter } from '../../record/events.ts';
import { healFault } from '../../scenario/injections.ts';
import type { RunClock } from '../../util/clock.ts';
import { asError, FullDiskError } from '../../util/errors.ts';
import { withTimeout } from '../../util/wait.ts';

const HEAL_TIMEOUT_MS = 90_000;

/** Returns the faults that the journal does not record as healed, newest first. */
export function unhealedFaults(events: readonly JournalEvent[]): readonly FaultPrepared[] {
  return preparedButNotHealed(events).filter(({ changes }) => changes === undefined);
}

/**
 * Returns the maintenance steps that the journal does not record as finished, newest first. Unlike faults, these steps cannot be undone.
 */
export function unfinishedMaintenanceSteps(events: readonly JournalEvent[]): readonly FaultPrepared[] {
  return preparedButNotHealed(events).filter(({ changes }) => changes !== undefined);
}

function preparedButNotHealed(events: readonly JournalEvent[]): readonly FaultPrepared[] {
  const healed = new Set(events.filter((event) => event.type === 'fault.healed').map((event) => event.id));
  return events
    .filter((event) => event.type === 'fault.prepared')
    .filter(({ id }) => !healed.has(id))
    .reverse();
}

/** Tries to heal every fault, even if some attempts fail, and then throws all errors together. */
export async function healRecordedFaults(
  testbed: Testbed,
  faults: readonly FaultPrepared[],
  recorder: JournalWriter,
  clock: RunClock,
): Promise<void> {
  const errors: Error[] = [];
  for (const fault of faults) {
    const what = `healing ${fault.kind} on ${fault.target}`;
    try {
      await withTimeout(what, HEAL_TIMEOUT_MS, healFault(testbed, recorder, clock, fault, 'harness'));
    } catch (thrown) {
      errors.push(new Error(`${what} failed`, { cause: asError(thrown) }));
    }
  }
  // A full disk keeps a healing only from being recorded.
  const [first] = errors;
  if (first && errors.every(({ cause }) => cause instanceof FullDiskError)) throw asError(first.cause);
  if (errors.length > 0) throw new AggregateError(errors, 'some faults could not be healed');
}
