// Cuts a record into phases, without gaps: the baseline, each fault, and the return from each fault. All else that divides a scenario's
// time is built from these.
import type { ScenarioRecord } from '../../record/events.ts';
import { memoize } from '../../util/memoize.ts';
import {
  baselineEndMs,
  eventsOfType,
  faultLifecycles,
  type InjectedFault,
  injectedFaults,
  probeSeriesOf,
  recordEndMs,
} from './scenario-view.ts';
import type { Span } from './span.ts';

export interface Phase {
  /**
   * `baseline`: the cluster is steady, and a fault follows.
   * `fault`: starts with an injection, or with the first action of a scenario without faults.
   * `return`: starts when a healing begins.
   */
  readonly kind: 'baseline' | 'fault' | 'return';
  readonly fromMs: number;
  readonly untilMs: number;
  readonly endsWith: Phase['kind'] | 'record';
  /** In a fault phase, the span in which the fault took effect. In other phases, the start of the phase. */
  readonly since: Span;
  /** The fault whose injection or healing starts this phase. */
  readonly fault?: InjectedFault | undefined;
  readonly inForce: readonly InjectedFault[];
  /** The faults that are healed, but after which the cluster has not yet been steady. */
  readonly recovering: readonly InjectedFault[];
}

type PhaseStart = Pick<Phase, 'kind' | 'fromMs' | 'fault'> & Partial<Pick<Phase, 'since'>>;

/** Returns the phases in order of time. */
export const phasesOf = memoize(
  (record: ScenarioRecord): readonly Phase[] => {
    const starts = phaseStartsOf(record);
    return starts.map((start, index) => {
      const { fromMs } = start;
      const next = starts[index + 1];
      const begun = (kind: Phase['kind']): readonly InjectedFault[] =>
        starts.slice(0, index + 1).flatMap((one) => (one.kind === kind && one.fault) || []);
      return {
        ...start,
        untilMs: next?.fromMs ?? Math.max(fromMs, recordEndMs(record)),
        endsWith: next?.kind ?? 'record',
        since: start.since ?? { fromMs, toMs: fromMs },
        inForce: begun('fault').filter((fault) => !begun('return').includes(fault)),
        recovering: begun('return').filter(
          (fault) => fault === start.fault || isRecoveringFromFault(record, fault, fromMs),
        ),
      };
    });
  },
  ({ events, healedAfterwards }) => events.length + healedAfterwards.length,
);

/** Returns the phase of each injection that was completed. Its `inForce` has only such faults. */
export function injectionPhasesOf(
  record: ScenarioRecord,
): readonly (Phase & { readonly fault: InjectedFault })[] {
  const certain = injectedFaults(record);
  return phasesOf(record).flatMap(({ fault, inForce, ...phase }) =>
    phase.kind === 'fault' && fault && certain.includes(fault)
      ? { ...phase, fault, inForce: inForce.filter((one) => certain.includes(one)) }
      : [],
  );
}

function phaseStartsOf(record: ScenarioRecord): readonly PhaseStart[] {
  const faults = faultsInOrder(record);
  const firstsMs = probeSeriesOf(record).flatMap(({ samples }) => samples[0]?.atMs ?? []);
  const baselines = [Math.min(record.started.atMs, ...firstsMs), ...steadyTimesBetweenFaults(record, faults)];
  const starts: PhaseStart[] = baselines.map((fromMs) => ({ kind: 'baseline', fromMs }));
  for (const fault of faults) {
    const { fromMs, toMs } = fault.injected;
    starts.push({ kind: 'fault', fromMs: fault.beganMs, since: { fromMs, toMs }, fault });
  }
  for (const fault of faults) {
    if (fault.healingMs !== undefined)
      starts.push({ kind: 'return', fromMs: Math.max(fault.beganMs, fault.healingMs), fault });
  }
  if (faults.length === 0 && record.started.faultless)
    starts.push({ kind: 'fault', fromMs: baselineEndMs(record) ?? record.started.atMs });
  return starts.toSorted((one, other) => one.fromMs - other.fromMs);
}

/**
 * Interrupted injections count too: they may have taken effect at any time since they began, and earlier faults
 * must not be blamed for that.
 */
function faultsInOrder(record: ScenarioRecord): readonly InjectedFault[] {
  const certain = injectedFaults(record);
  if (certain.length === 0) return [];
  const possible = faultLifecycles(record)
    .filter(({ injected }) => injected === undefined)
    .map((course): InjectedFault => {
      const { id, atMs: fromMs } = course.prepared;
      const toMs = Math.max(fromMs, course.healingMs ?? recordEndMs(record));
      return {
        ...course,
        beganMs: fromMs,
        injected: { type: 'fault.injected', id, atMs: toMs, fromMs, toMs },
      };
    });
  return [...certain, ...possible].toSorted((one, other) => one.injected.fromMs - other.injected.fromMs);
}

/** Whether a fault was healed by `atMs`, but the cluster has not been seen in a steady state since. */
function isRecoveringFromFault(record: ScenarioRecord, course: InjectedFault, atMs: number): boolean {
  const { healed, healingMs = Infinity } = course;
  if (!healed || healingMs > atMs) return false;
  // A paused process does not have to restart, so its recovery affects only the next fault.
  const wasPaused = course.effect?.processesDown?.every(({ how }) => how === 'paused') === true;
  const since = injectedFaults(record).filter(
    ({ beganMs, injected }) => beganMs > healed.atMs && injected.toMs < atMs,
  );
  if (wasPaused && since.length > 0) return false;
  return !eventsOfType(record.events, 'steady').some(
    (steady) => steady.ok && steady.when !== 'before' && steady.atMs >= healed.atMs && steady.atMs <= atMs,
  );
}

/** Returns the times at which the cluster was steady between two faults. */
function steadyTimesBetweenFaults(
  { events }: ScenarioRecord,
  faults: readonly InjectedFault[],
): readonly number[] {
  return eventsOfType(events, 'steady')
    .filter(({ when, ok }) => when === 'between' && ok)
    .map(({ atMs }) => atMs)
    .filter((atMs) => faults.some(({ beganMs }) => beganMs > atMs))
    .filter((atMs) =>
      faults.every(({ beganMs, healingMs = Infinity }) => beganMs > atMs || healingMs <= atMs),
    );
}
