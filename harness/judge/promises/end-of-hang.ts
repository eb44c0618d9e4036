// Finds when a hang ended early: after a failed liveness probe, kubelet replaces a paused process, and the new process answers while the
// fault is still active (test/fixtures/runs/cases/hanging-apiserver-restarted.jsonl.gz).
import { changesIn } from '../../record/cluster-changes.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { effectsOf, predictorAt } from '../expectations/fault-spans.ts';
import { eventsOfType, type InjectedFault } from '../scenario-view.ts';
import type { Subject } from './promise.ts';

/** kubelet may begin to stop a container this long before it reports the replacement. This is a pod's default grace period. */
const REPLACING_MS = 30_000;

/** Returns until when every request must fail, in a phase for which the loss of the capability is predicted. */
export function lostUntilMs({ record, phase, prediction }: Subject): number {
  const predict = predictorAt(record, phase.instances, phase.fromMs);
  const ends = phase.inForce.map((fault) => ({ fault, endMs: hangsUntilMs(record, fault) }));
  const mayWorkAfter = (atMs: number): boolean =>
    predict(effectsOf(ends.filter(({ endMs }) => endMs > atMs).map(({ fault }) => fault))).some(
      ({ capability, works }) => capability === prediction.capability && works !== false,
    );
  const earlyMs = ends.map(({ endMs }) => endMs).filter((endMs) => endMs < phase.untilMs);
  return Math.min(phase.untilMs, ...earlyMs.filter(mayWorkAfter));
}

/**
 * Returns the earliest time at which kubelet may have replaced a process that the fault paused, or Infinity if none was replaced. If the
 * cluster did not report the restart, it may have happened immediately.
 */
function hangsUntilMs({ events }: ScenarioRecord, { effect, beganMs }: InjectedFault): number {
  const vitals = eventsOfType(events, 'vitals');
  const endsMs = (effect?.processesDown ?? [])
    .filter(({ how }) => how === 'paused')
    .filter(
      ({ host, process }) => new Set(vitals.flatMap(({ lives }) => lives[host]?.[process] ?? [])).size > 1,
    )
    .map(({ host, process }) => {
      const restart = changesIn(events).find(
        (one) =>
          one.what === 'restarted' && one.host === host && one.program === process && one.atMs > beganMs,
      );
      return restart ? restart.fromMs - REPLACING_MS : beganMs;
    });
  return Math.min(...endsMs);
}
