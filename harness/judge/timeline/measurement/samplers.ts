// Lists the samplers of a scenario, each with its series and noise reports. One sampler runs on the observer, and others run on nodes.
import type { FaultEffect, ProberNoise, ProbesStopped, ScenarioRecord } from '../../../record/events.ts';
import { damageFromFaults } from '../../../model/damage.ts';
import { podNetworkReadyMs } from '../pod-network.ts';
import {
  eventsOfType,
  injectedFaults,
  recordEndMs,
  type ProbeSeries,
  probeSeriesOf,
  unmeasuredPeriodsOf,
} from '../scenario-view.ts';
import { spansOverlap, type Span } from '../span.ts';

/** The time allowed after a healing for the host to boot and the sampler's pod to start. */
const SAMPLER_RESTART_MS = 60_000;

/** The time allowed for each series to succeed again after a period in which nothing could be measured. */
const SERIES_RESUME_MS = 5_000;

export interface RecordedSampler {
  /** The host on which the sampler ran. Undefined for the observer. */
  readonly from: string | undefined;
  readonly series: readonly ProbeSeries[];
  readonly startedMs: number;
  /** Undefined if the record ends while the sampler was still running. */
  readonly stopped: ProbesStopped | undefined;
  /** When sampling should have ended. For a sampler that exited early, this is when the last sampler stopped. */
  readonly dueUntilMs: number;
  readonly noise: readonly ProberNoise[];
  /**
   * The periods in which a fault stopped the sampler's host, or `holdfast watch` could not measure. Each period includes the time that the
   * sampler may need to resume.
   */
  readonly absences: readonly Span[];
}

export function samplersOf(record: ScenarioRecord): RecordedSampler[] {
  const series = probeSeriesOf(record);
  const stops = eventsOfType(record.events, 'probes.stopped');
  const lastMs = Math.max(record.started.atMs, ...stops.map(({ atMs }) => atMs));
  const away = unmeasuredPeriodsOf(record).map(({ fromMs, toMs }) => ({
    fromMs,
    toMs: toMs + SERIES_RESUME_MS,
  }));
  const places = [...new Set(series.map(({ definition }) => definition.from))];
  return places.map((from) => {
    const stopped = stops.findLast((event) => event.from === from);
    const noise = eventsOfType(record.events, 'noise').filter((event) => event.from === from);
    const absences = from === undefined ? away : samplerDowntimes(record, from);
    const excused = [...away, ...absences];
    const undisturbed = noise.filter(
      (event) => !excused.some((span) => spansOverlap(span, noiseReportSpan(event))),
    );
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

/** Returns "the sampler" for the observer, or else a name such as "the sampler on 10-10-103-96.node". */
export function samplerName({ from }: RecordedSampler): string {
  return from === undefined ? 'the sampler' : `the sampler on ${from}`;
}

function noiseReportSpan({ atMs, windowMs }: ProberNoise): Span {
  return { fromMs: atMs - windowMs, toMs: atMs };
}

function samplerDowntimes(record: ScenarioRecord, host: string): Span[] {
  if (record.started.changedByOthers) return samplerDowntimesInWatch(record, host);
  const faults = injectedFaults(record).map(({ effect, injected, healed }) => ({
    effect,
    fromMs: injected.fromMs,
    toMs: healed?.atMs ?? recordEndMs(record),
  }));
  return faults
    .filter(({ effect }) => mayStopPrograms(effect, host))
    .map(({ fromMs, toMs }) => {
      // kubelet starts the pod only when it has reached the API, which a fault that is still in force can prevent
      // (test/fixtures/runs/cases/node-boots-during-other-faults.jsonl.gz).
      const lastHealedMs = Math.max(...faults.flatMap((other) => (other.fromMs <= toMs ? other.toMs : [])));
      // The pod also needs its network (test/fixtures/runs/cases/sampler-waits-for-the-pod-network.jsonl.gz).
      const startMs = podNetworkReadyMs(record, host, lastHealedMs) ?? lastHealedMs;
      return { fromMs, toMs: startMs + SAMPLER_RESTART_MS };
    });
}

/** A sampler on a node runs in a pod, which needs the runtime, CPU time and memory of its host. */
function mayStopPrograms(effect: FaultEffect | undefined, host: string): boolean {
  const damage = damageFromFaults({ effect });
  return (
    !damage.runsProcess(host, 'containerd') ||
    damage.impairment(host) !== undefined ||
    damage.restartsPods(host)
  );
}

/** Returns the periods in which the sampler on a node was down. During `holdfast watch`, the user may restart or remove nodes. */
function samplerDowntimesInWatch(record: ScenarioRecord, host: string): Span[] {
  const starts = eventsOfType(record.events, 'probes.started').filter(
    ({ probes }) => probes[0]?.from === host,
  );
  return eventsOfType(record.events, 'probes.stopped')
    .filter(({ from, ordered }) => from === host && !ordered)
    .map(({ atMs: fromMs }) => {
      const next = starts.find(({ atMs }) => atMs > fromMs);
      return { fromMs, toMs: (next?.atMs ?? recordEndMs(record)) + SAMPLER_RESTART_MS };
    });
}

/** Whether a gap in the samples that ended at `endMs` falls into a period in which the sampler could not run. */
export function isGapExplained({ absences }: RecordedSampler, endMs: number): boolean {
  return absences.some(({ fromMs, toMs }) => fromMs <= endMs && endMs <= toMs);
}
