// A liveness probe replaces a paused process, and the new one answers while the fault is still in force
// (test/fixtures/runs/cases/hanging-apiserver-restarted.jsonl.gz).
import { changesIn } from '../../record/cluster-changes.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { effectsOf, predictorAt } from '../expectations/fault-spans.ts';
import { eventsOfType, type InjectedFault } from '../scenario-view.ts';
import type { Subject } from './promise.ts';

/** kubelet may have begun to stop the container this long before it reports the new one: a pod's default grace period. */
const REPLACING_MS = 30_000;

/** Until when no request can succeed, in a phase for which that was predicted. */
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

/** Infinity if the fault paused nothing that was replaced. If the cluster did not report when, it may have been immediately. */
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
