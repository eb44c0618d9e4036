// Finds when a hang ended early: after a failed liveness probe, kubelet replaces a paused process, and the new process answers while the
// fault is still active (test/fixtures/runs/cases/hanging-apiserver-restarted.jsonl.gz).
import { findClusterChanges } from '../../record/cluster-changes.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { effectsOfFaults, impactPredictorAt } from './expectations/predictions.ts';
import { eventsOfType, type InjectedFault } from '../timeline/scenario-view.ts';
import type { PromiseContext } from './promise.ts';

/** kubelet may begin to stop a container this long before it reports the replacement. This is a pod's default grace period. */
const CONTAINER_STOP_GRACE_MS = 30_000;

/** Returns until when every request must fail, in a phase for which the loss of the capability is predicted. */
export function mustFailUntilMs({ record, phase, prediction }: PromiseContext): number {
  const predict = impactPredictorAt(record, phase.instances, phase.fromMs);
  const ends = phase.inForce.map((fault) => ({ fault, endMs: earliestHangEndMs(record, fault) }));
  const mayWorkAfter = (atMs: number): boolean =>
    predict(effectsOfFaults(ends.filter(({ endMs }) => endMs > atMs).map(({ fault }) => fault))).some(
      ({ capability, works }) => capability === prediction.capability && works !== false,
    );
  const earlyMs = ends.map(({ endMs }) => endMs).filter((endMs) => endMs < phase.untilMs);
  return Math.min(phase.untilMs, ...earlyMs.filter(mayWorkAfter));
}

/**
 * Returns the earliest time at which kubelet may have replaced a process that the fault paused, or Infinity if none was replaced. If the
 * cluster did not report the restart, it may have happened immediately.
 */
function earliestHangEndMs({ events }: ScenarioRecord, { effect, beganMs }: InjectedFault): number {
  const vitals = eventsOfType(events, 'vitals');
  const endsMs = (effect?.processesDown ?? [])
    .filter(({ how }) => how === 'paused')
    .filter(
      ({ host, process }) => new Set(vitals.flatMap(({ lives }) => lives[host]?.[process] ?? [])).size > 1,
    )
    .map(({ host, process }) => {
      const restart = findClusterChanges(events).find(
        (one) =>
          one.what === 'restarted' && one.host === host && one.program === process && one.atMs > beganMs,
      );
      return restart ? restart.fromMs - CONTAINER_STOP_GRACE_MS : beganMs;
    });
  return Math.min(...endsMs);
}
