// The hosts of a lab share a few cores, so they can starve each other, which real hosts do not.
import { CAPABILITIES_THROUGH_VIP } from '../../../record/capabilities.ts';
import type { ProbeDefinition, Sample, ScenarioRecord } from '../../../record/events.ts';
import { didEtcdElectLeader } from '../elections.ts';
import { probeSeriesOf } from '../scenario-view.ts';
import { clipSpans, type Span, spanLengthMs, spansOverlap } from '../span.ts';
import { type BusyCpuPeriod, cpuSaturatedPeriods } from './machine.ts';

/** etcd's request timeout. A pause of this length may be a wait for a lost member, and not for a CPU. */
const MAX_API_PAUSE_MS = 7_000;

/** The series that shows whether the service of another one is only slow. */
interface Witness {
  readonly name: string;
  /** An answer that takes longer is late. */
  readonly lateMs: number;
  /** If no answer arrives for this long, the service is not only slow. */
  readonly maxPauseMs: number;
  /** Its requests that waited for more than a CPU. */
  readonly blocked: readonly Sample[];
}

function witnessFor(record: ScenarioRecord, series: ProbeDefinition): Witness | undefined {
  const { name, task, capability, timeoutMs } = series;
  if (task === 'new-pod') return { name, lateMs: timeoutMs / 2, maxPauseMs: 2 * timeoutMs, blocked: [] };
  const patient = probeSeriesOf(record).find(({ definition }) => definition.capability === 'api-latency');
  if (!patient || !CAPABILITIES_THROUGH_VIP.has(capability)) return undefined;
  return {
    name: patient.definition.name,
    // A read on an open connection is the cheapest request. Writes and new connections take a few times as long. Reads that are less late
    // explain no timeout (test/fixtures/runs/cases/standby-takes-over-briefly.jsonl.gz).
    lateMs: timeoutMs / 4,
    maxPauseMs: MAX_API_PAUSE_MS,
    blocked: patient.samples.filter(
      ({ failure, durationMs }) => failure === 'timeout' || durationMs >= MAX_API_PAUSE_MS,
    ),
  };
}

/**
 * Returns the periods without a free core in which the service of a series kept answering, but always late. Requests then time out, and
 * so do health checks, which moves the VIP and resets connections (test/fixtures/runs/cases/starved-after-repair.jsonl.gz and
 * pods-without-free-cores.jsonl.gz). A blocked service looks different: the answer before is quick, and the late ones arrive together.
 */
export function starvedPeriods(record: ScenarioRecord, series: ProbeDefinition): readonly BusyCpuPeriod[] {
  const witness = witnessFor(record, series);
  if (!witness) return [];
  const endMs = ({ atMs, durationMs }: Sample): number => atMs + durationMs;
  const isLate = ({ ok, failure, durationMs }: Sample): boolean =>
    (ok || failure === 'reset') && durationMs > witness.lateMs;
  const answers = probeSeriesOf(record)
    .flatMap(({ definition: { name }, samples }) =>
      samples.filter((one) => {
        // Other failures are not a matter of time, and end a period.
        if (!one.ok && one.failure !== 'timeout' && one.failure !== 'reset')
          return name === witness.name || name === series.name;
        return name === witness.name && (one.ok || isLate(one));
      }),
    )
    .toSorted((one, other) => endMs(one) - endMs(other));
  const saturated = cpuSaturatedPeriods(record);
  return answers.slice(1).flatMap((next, index) => {
    const last = answers[index] ?? next;
    const time = { fromMs: endMs(last), toMs: endMs(next) };
    const isOnlySlow =
      isLate(last) &&
      isLate(next) &&
      spanLengthMs(time) < witness.maxPauseMs &&
      !witness.blocked.some((one) => spansOverlap({ fromMs: one.atMs, toMs: endMs(one) }, time)) &&
      didEtcdElectLeader(record, time) !== true;
    return isOnlySlow ? clipSpans(saturated, time) : [];
  });
}

/** A server that stops or returns still answers at the edge of an outage. */
const EDGE_MS = 3_000;

/**
 * An installer works on all hosts at once. Returns the periods without a free core, if every apiserver and etcd member was slow during the
 * outage of an applied change, and none was down. Otherwise it returns none.
 */
export function starvedByChange(record: ScenarioRecord, { fromMs, toMs }: Span): readonly BusyCpuPeriod[] {
  if (!record.started.applies) return [];
  const servers = probeSeriesOf(record).filter(({ definition }) =>
    ['apiserver', 'etcd'].includes(definition.capability),
  );
  const areOnlySlow = servers.every(({ samples }) => {
    const during = samples.filter(({ atMs }) => atMs > fromMs + EDGE_MS && atMs < toMs - EDGE_MS);
    const failures = new Set(during.map(({ failure }) => failure));
    return during.some(({ ok }) => ok) && failures.has('timeout') && !failures.has('refused');
  });
  const hasEtcd = servers.some(({ definition }) => definition.capability === 'etcd');
  return hasEtcd && areOnlySlow ? cpuSaturatedPeriods(record) : [];
}
