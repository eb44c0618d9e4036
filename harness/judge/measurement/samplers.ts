// The samplers of a scenario: one on the observer, others on nodes, each with its series and noise reports.
import type { FaultEffect, ProberNoise, ProbesStopped, ScenarioRecord } from '../../record/events.ts';
import { damageBy } from '../../model/damage.ts';
import {
  eventsOfType,
  injectedFaults,
  recordEndMs,
  type Series,
  seriesOf,
  unmeasuredTimesOf,
} from '../scenario-view.ts';
import { overlap, type Span } from '../timelines/span.ts';

/** Time after healing for the host to boot and the sampler's pod to start. */
const RETURN_MS = 60_000;

/** Time after such an absence for each series to succeed again. */
const BACK_MS = 5_000;

export interface Sampler {
  /** The host on which it ran; undefined: the observer. */
  readonly from: string | undefined;
  readonly series: readonly Series[];
  readonly startedMs: number;
  /** undefined: the record ends while it was running. */
  readonly stopped: ProbesStopped | undefined;
  /** When sampling should have ended. For a sampler that exited early, this is the end of the last one. */
  readonly dueUntilMs: number;
  readonly noise: readonly ProberNoise[];
  /**
   * Times in which a fault kept its host from running, or `holdfast watch` could not measure, each to the latest time at which it must be
   * back.
   */
  readonly absences: readonly Span[];
}

export function samplersOf(record: ScenarioRecord): Sampler[] {
  const series = seriesOf(record);
  const stops = eventsOfType(record.events, 'probes.stopped');
  const lastMs = Math.max(record.started.atMs, ...stops.map(({ atMs }) => atMs));
  const away = unmeasuredTimesOf(record).map(({ fromMs, toMs }) => ({ fromMs, toMs: toMs + BACK_MS }));
  const places = [...new Set(series.map(({ definition }) => definition.from))];
  return places.map((from) => {
    const stopped = stops.findLast((event) => event.from === from);
    const noise = eventsOfType(record.events, 'noise').filter((event) => event.from === from);
    const absences = from === undefined ? away : absencesOf(record, from);
    const excused = [...away, ...absences];
    const undisturbed = noise.filter((event) => !excused.some((span) => overlap(span, windowOf(event))));
    const starts = eventsOfType(record.events, 'probes.started').filter(({ probes }) =>
      probes.some((definition) => definition.from === from),
    );
    return {
      from,
      series: series.filter(({ definition }) => definition.from === from),
      startedMs: Math.min(...starts.map(({ atMs }) => atMs)),
      stopped,
      dueUntilMs: stopped?.ordered ? stopped.atMs : lastMs,
      noise: undisturbed.length > 0 ? undisturbed : noise,
      absences,
    };
  });
}

/** "the sampler", "the sampler on 10-10-103-96.node". */
export function samplerName({ from }: Sampler): string {
  return from === undefined ? 'the sampler' : `the sampler on ${from}`;
}

function windowOf({ atMs, windowMs }: ProberNoise): Span {
  return { fromMs: atMs - windowMs, toMs: atMs };
}

function absencesOf(record: ScenarioRecord, host: string): Span[] {
  if (record.started.changedByOthers) return restartsOf(record, host);
  return injectedFaults(record)
    .filter(({ effect }) => mayStopPrograms(effect, host))
    .map(({ injected, healed }) => ({
      fromMs: injected.fromMs,
      toMs: (healed?.atMs ?? recordEndMs(record)) + RETURN_MS,
    }));
}

/** A sampler on a node runs in a pod, which needs the runtime, CPU time and memory of its host. */
function mayStopPrograms(effect: FaultEffect | undefined, host: string): boolean {
  const damage = damageBy({ effect });
  return (
    !damage.runsProcess(host, 'containerd') ||
    damage.impairment(host) !== undefined ||
    damage.restartsPods(host)
  );
}

/** Others may restart or remove the nodes of a cluster that holdfast only watches. */
function restartsOf(record: ScenarioRecord, host: string): Span[] {
  const starts = eventsOfType(record.events, 'probes.started').filter(
    ({ probes }) => probes[0]?.from === host,
  );
  return eventsOfType(record.events, 'probes.stopped')
    .filter(({ from, ordered }) => from === host && !ordered)
    .map(({ atMs: fromMs }) => {
      const next = starts.find(({ atMs }) => atMs > fromMs);
      return { fromMs, toMs: (next?.atMs ?? recordEndMs(record)) + RETURN_MS };
    });
}

/** Whether a fault on the sampler's host, or others, explain a gap that ended at this time. */
export function isExcused({ absences }: Sampler, endMs: number): boolean {
  return absences.some(({ fromMs, toMs }) => fromMs <= endMs && endMs <= toMs);
}
