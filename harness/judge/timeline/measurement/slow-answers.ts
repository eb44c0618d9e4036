// The one rule about load: it explains a failed request only if the request timed out while no core was free, and its service kept
// answering late. An error, a refusal or a server that is down stays a failure on any machine.
import { isApiServedByVipHolder } from '../../../domain/facts.ts';
import { CAPABILITIES_THROUGH_VIP } from '../../../record/capabilities.ts';
import type { ProbeDefinition, Sample, ScenarioRecord } from '../../../record/events.ts';
import { memoize } from '../../../util/memoize.ts';
import { didEtcdElectLeader } from '../elections.ts';
import { injectedFaults, type ProbeSeries, probeSeriesOf } from '../scenario-view.ts';
import { type Span, spanLengthMs, spansBetween, spansOverlap, waitOf } from '../span.ts';
import { areWindowsOpenThroughout, isInWindow, windowAfter } from '../window.ts';
import { cpuSaturatedPeriods } from './machine.ts';

/** etcd's request timeout. A pause of this length may be a wait for a lost member, and not for a core. */
const MAX_PAUSE_MS = 7_000;
/** Witnesses ask less often than other probes, and the machine's load is a mean over seconds. */
const EVIDENCE_REACH_MS = 3_000;
export const SLOW_ANSWERS_REMARK = 'No core of the machine was free, and answers were slow; use more cores.';

/** These failures show that a server is down, whatever the requests around them were waiting for. */
const REJECTIONS: readonly Sample['failure'][] = ['refused', 'tls'];

/** What the other requests to a service show about it. */
interface Evidence {
  readonly late: readonly Sample[];
  readonly quick: readonly Sample[];
  /** A late answer nearby says nothing about the time of a request that the service has lost. */
  readonly lost: readonly Sample[];
  /** The times in which the service waited for more than a core. */
  readonly blocked: readonly Span[];
}

/** Returns the failed samples of a series that load explains. */
export function slowAnswersOf(record: ScenarioRecord, definition: ProbeDefinition): ReadonlySet<Sample> {
  return slowAnswersBySeries(record).getOrInsertComputed(definition.name, (name) => {
    const series = probeSeriesOf(record).find((one) => one.definition.name === name);
    return new Set(series && findSlowAnswers(record, series));
  });
}

const slowAnswersBySeries = memoize<ScenarioRecord, Map<string, ReadonlySet<Sample>>>(
  () => new Map(),
  ({ events }) => events.length,
);

/** Returns the samples as if load had made none of them fail. */
export function withoutSlowAnswers(record: ScenarioRecord, { definition, samples }: ProbeSeries): Sample[] {
  const slow = slowAnswersOf(record, definition);
  return samples.map((sample) => (slow.has(sample) ? { ...sample, ok: true } : sample));
}

/** Whether the rule holds for the API throughout a time in which one of its clients, such as a kubelet, got no answer. */
export function wasApiSlowThroughout(record: ScenarioRecord, time: Span): boolean {
  const patient = patientSeriesOf(record);
  const client = probeSeriesOf(record).find(({ definition }) => definition.capability === 'api');
  if (!patient || !client) return false;
  const { late, blocked } = evidenceOf(client, [patient]);
  return (
    wereCoresBusy(record, time) &&
    areWindowsOpenThroughout(late.map(waitOf).map(withReach), time) &&
    !blocked.some((one) => spansOverlap(one, time))
  );
}

function findSlowAnswers(record: ScenarioRecord, series: ProbeSeries): readonly Sample[] {
  const timeouts = series.samples.filter(
    (sample) => sample.failure === 'timeout' && !sample.ok && wereCoresBusy(record, waitOf(sample)),
  );
  const servers = serversOfFailures(series);
  return [...Map.groupBy(timeouts, (sample) => servers.get(sample))].flatMap(([server, own]) => {
    const { late, quick, lost, blocked } = evidenceOf(series, witnessesOf(record, series, server));
    const [lateWaits = [], lostWaits = []] = [late, lost].map((some) =>
      some.filter(({ answeredBy = server }) => server === undefined || answeredBy === server).map(waitOf),
    );
    const nearLate = lateWaits.map(withReach);
    return own.filter((sample) => {
      const wait = waitOf(sample);
      const isDuring = (some: readonly Span[]): boolean => some.some((one) => spansOverlap(one, wait));
      return (
        (isDuring(lostWaits) ? lateWaits.some((one) => isInWindow(sample.atMs, one)) : isDuring(nearLate)) &&
        !isDuring(blocked) &&
        !quick.some((answer) =>
          overtakes(record, series.definition, answer, { ...sample, answeredBy: server }),
        ) &&
        didEtcdElectLeader(record, withReach(wait)) !== true
      );
    });
  });
}

/** A request on an open connection can fail with the one before it, and then does not name its server. */
function serversOfFailures({ definition, samples }: ProbeSeries): ReadonlyMap<Sample, string | undefined> {
  const servers = new Map<Sample, string | undefined>();
  let server: string | undefined;
  for (const sample of samples) {
    const before = definition.connection === 'reused' ? server : undefined;
    server = sample.ok ? undefined : (sample.answeredBy ?? before);
    servers.set(sample, server);
  }
  return servers;
}

/**
 * Returns the series that ask the same service. The first one shows whether that service is blocked: for the API, it is the probe with the
 * long timeout.
 * @param server the apiserver to which the failed requests went, if that is known
 */
function witnessesOf(
  record: ScenarioRecord,
  series: ProbeSeries,
  server: string | undefined,
): readonly ProbeSeries[] {
  const { capability } = series.definition;
  if (CAPABILITIES_THROUGH_VIP.has(capability)) {
    const patient = patientSeriesOf(record);
    const direct = probeSeriesOf(record).filter(
      ({ definition }) => definition.capability === 'apiserver' && definition.host === server,
    );
    return patient ? [patient, series, ...direct] : [];
  }
  const isShared = capability === 'dns' || capability === 'service';
  const others = probeSeriesOf(record).filter(
    (one) => isShared && one !== series && one.definition.capability === capability,
  );
  return [series, ...others];
}

function evidenceOf({ definition, samples }: ProbeSeries, witnesses: readonly ProbeSeries[]): Evidence {
  const { name, timeoutMs } = definition;
  const [main] = witnesses;
  if (!main) return { late: [], quick: [], lost: [], blocked: [] };
  const patient = main.definition.name === name ? [] : main.samples;
  const rejected = samples.filter(({ ok, failure }) => !ok && REJECTIONS.includes(failure));
  return {
    late: witnesses.flatMap((witness) => lateAnswersOf(witness, timeoutMs)),
    quick: [...samples, ...patient].filter(({ ok, durationMs }) => ok && durationMs < timeoutMs / 4),
    lost: patient.filter(({ ok }) => !ok),
    blocked: [...blockedTimesOf(main, definition), ...rejected.map(waitOf).map(withReach)],
  };
}

function lateAnswersOf(
  { definition: { capability }, samples }: ProbeSeries,
  timeoutMs: number,
): readonly Sample[] {
  // A read on an open connection is the cheapest request, and writes and new connections take a few times as long. Reads that are less late
  // explain no timeout (test/fixtures/runs/cases/standby-takes-over-briefly.jsonl.gz).
  const lateMs = timeoutMs / (capability === 'api-latency' ? 3 : 2);
  // The failures of a direct probe do not show whether its server was slow or down.
  const doubtful =
    capability === 'apiserver'
      ? samples
          .filter(({ ok }) => !ok)
          .map(waitOf)
          .map(withReach)
      : [];
  return samples.filter(
    ({ ok, atMs, durationMs }) =>
      ok && durationMs > lateMs && !doubtful.some((time) => isInWindow(atMs, time)),
  );
}

/** Returns the long pauses between the answers of the main witness. The probe with the long timeout must also get each answer in time. */
function blockedTimesOf(main: ProbeSeries, { name, task, timeoutMs }: ProbeDefinition): readonly Span[] {
  const maxPauseMs = task === 'new-pod' ? 4 * timeoutMs : Math.max(MAX_PAUSE_MS, timeoutMs);
  const answeredMs = main.samples.filter(({ ok }) => ok).map((sample) => waitOf(sample).toMs);
  const pauses = spansBetween([-Infinity, ...answeredMs, Infinity]).filter(
    (pause) => spanLengthMs(pause) >= maxPauseMs + main.definition.intervalMs,
  );
  const stuck = main.samples.filter(
    ({ probe, failure, durationMs }) => probe !== name && (failure === 'timeout' || durationMs >= maxPauseMs),
  );
  return [...pauses, ...stuck.map(waitOf)];
}

/**
 * Whether a quick answer shows that a request was lost, and not slow. Behind a balancer or a Service, the answer may come from another
 * server (test/fixtures/runs/cases/stall-behind-a-balancer.jsonl.gz). That is assumed unless a fault may have taken a server down.
 */
function overtakes(
  record: ScenarioRecord,
  { name, capability, intervalMs, timeoutMs }: ProbeDefinition,
  answer: Sample,
  { atMs, answeredBy }: Sample,
): boolean {
  const reachMs = answer.probe === name ? Math.max(timeoutMs / 2, 1.5 * intervalMs) : timeoutMs;
  if (!isInWindow(answer.atMs, windowAfter(atMs, reachMs))) return false;
  if (answeredBy !== undefined && answer.answeredBy !== undefined) return answer.answeredBy === answeredBy;
  if (CAPABILITIES_THROUGH_VIP.has(capability) && isApiServedByVipHolder(record.run.topology)) return true;
  return injectedFaults(record).some(({ beganMs, healed }) =>
    isInWindow(atMs, { fromMs: beganMs, toMs: healed?.atMs ?? Infinity }),
  );
}

function patientSeriesOf(record: ScenarioRecord): ProbeSeries | undefined {
  return probeSeriesOf(record).find(({ definition }) => definition.capability === 'api-latency');
}

function wereCoresBusy(record: ScenarioRecord, time: Span): boolean {
  return areWindowsOpenThroughout(cpuSaturatedPeriods(record).map(withReach), time);
}

function withReach(time: Span): Span {
  return windowAfter(time, EVIDENCE_REACH_MS, EVIDENCE_REACH_MS);
}
