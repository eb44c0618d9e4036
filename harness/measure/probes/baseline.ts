// Finds the pace (probe interval and timeout) that a cluster can sustain, and applies it to the series.
import type { Host } from '../../hosts/host.ts';
import {
  FULL_PROBE_PACE,
  type ProbePace,
  describeProbePace,
  type RequestedProbePace,
} from '../../domain/pace.ts';
import type { ProbeDefinition } from '../../record/observations.ts';
import { USER_AGENT } from '../../util/user-agent.ts';
import { RECORDS_PER_CONSISTENCY_CHECK } from './protocol.ts';
import { findLedgerWriteSeries } from './selection.ts';

export type RequestTiming = Pick<ProbePace, 'roundTripMs' | 'usualMs'>;
/** Sends the given number of requests in parallel, each on a new connection, and returns the timings of the answered requests. */
type TimeRequests = (parallelCount: number) => Promise<readonly RequestTiming[]>;

export const BASELINE_TIMEOUT_MS = 15_000;
/** If a cluster answers faster than this, its requests do not queue, so no burst is tested. */
const FAST_RESPONSE_MS = 50;
/**
 * In a lab, a request's duration is mostly CPU time. Two cores sustain the full pace if a request takes 6 ms. From 9 ms on, they sustain it
 * only until the cluster recovers from a fault: then requests to healthy apiservers time out.
 */
const MAX_REQUEST_MS_PER_CORE = 3.5;
/** Two cores that need 14 ms for a request do not sustain half the pace either (test/fixtures/runs/cases/starved-after-repair.jsonl.gz). */
const MAX_REQUEST_MS_PER_CORE_AT_HALF_PACE = 6;
const BURST_REQUEST_COUNT = 8;
const CANDIDATE_INTERVALS_MS = [100, 200, 500, 1_000, 2_000];
const SLOWEST_INTERVAL_MS = 5_000;
const SLOWEST_DNS_INTERVAL_MS = 400;
/**
 * The interval must be this many times the cost of one new connection. All series together cost about two new connections per interval, and
 * may use half of the cluster's capacity.
 */
const CONNECTION_COSTS_PER_INTERVAL = 4;
const MAX_SCALED_DURATION_MS = 60_000;
/** On a slow cluster, new pods come this many times more rarely, because each would still be starting when the next is due. */
const SLOW_NEW_POD_FACTOR = 2;
/** api-write runs at half the full rate, so there is one write for this many samples. */
const SAMPLES_PER_WRITE = 2;

/**
 * Measures the API's latency and chooses a pace. A burst tells a distant cluster, where parallel requests take no longer than a single
 * request, from a slow cluster, where they queue. Returns undefined if no request was answered.
 * @param sharedCores the number of cores of this machine, if the cluster runs on them too
 * @param isCrowded whether the lab has more hosts than these cores can carry
 */
export async function findSustainablePace(
  time: TimeRequests,
  wanted: RequestedProbePace & { readonly minIntervalMs?: number | undefined },
  sharedCores = Infinity,
  isCrowded = false,
): Promise<ProbePace | undefined> {
  const timings = [...(await time(1)), ...(await time(1)), ...(await time(1))];
  const [best] = timings.toSorted((one, other) => one.usualMs - other.usualMs);
  if (!best) return undefined;
  const burst = best.usualMs > FAST_RESPONSE_MS ? await time(BURST_REQUEST_COUNT) : [];
  const slowestMs = Math.max(best.usualMs, ...burst.map(({ usualMs }) => usualMs));
  const neededMs = Math.max(
    wanted.minIntervalMs ?? 0,
    (CONNECTION_COSTS_PER_INTERVAL * (slowestMs - best.usualMs)) / (BURST_REQUEST_COUNT - 1),
    intervalOnSharedCores(best.usualMs / sharedCores, isCrowded),
  );
  return {
    roundTripMs: Math.ceil(best.roundTripMs),
    usualMs: Math.ceil(best.usualMs),
    intervalMs:
      wanted.intervalMs ?? CANDIDATE_INTERVALS_MS.find((one) => one >= neededMs) ?? SLOWEST_INTERVAL_MS,
    timeoutMs: wanted.timeoutMs ?? 1000 * Math.max(1, Math.ceil((2 * slowestMs) / 1000)),
  };
}

function intervalOnSharedCores(requestMsPerCore: number, isCrowded: boolean): number {
  if (requestMsPerCore <= MAX_REQUEST_MS_PER_CORE) return 0;
  const sustainsHalfPace = !isCrowded && requestMsPerCore <= MAX_REQUEST_MS_PER_CORE_AT_HALF_PACE;
  return (sustainsHalfPace ? 2 : 5) * FULL_PROBE_PACE.intervalMs;
}

const CURL_TIMING_SCRIPT = `for _ in $(seq "$1"); do curl -gsk -A ${USER_AGENT} -m ${BASELINE_TIMEOUT_MS / 1000} -o /dev/null -w '%{http_code} %{time_pretransfer} %{time_total}\\n' "$2" & done; wait`;

/** Returns a function that times requests with curl on the observer. A response with any HTTP status counts as an answer. */
export function curlRequestTimer(observer: Host, url: string): TimeRequests {
  return async (parallelCount) => {
    const { stdout } = await observer.run(['sh', '-c', CURL_TIMING_SCRIPT, 'sh', String(parallelCount), url]);
    return stdout
      .replaceAll(',', '.')
      .split('\n')
      .flatMap((line) => {
        const [status = 0, sentS = 0, totalS = 0] = line.split(' ').map(Number);
        return status > 0 ? { roundTripMs: 1000 * (totalS - sentS), usualMs: 1000 * totalS } : [];
      });
  };
}

export function scaleSeriesToPace(series: ProbeDefinition, pace: ProbePace): ProbeDefinition {
  const { capability, task, slowMs } = series;
  if (capability === 'control') return scaleControlSeries(series, pace);
  // User-defined probes and new-pod have their own interval and timeout, which only a slower pace changes.
  if (capability === 'own' || task === 'new-pod')
    return {
      ...series,
      intervalMs:
        pace.intervalMs > FULL_PROBE_PACE.intervalMs
          ? Math.max((task === 'new-pod' ? SLOW_NEW_POD_FACTOR : 1) * series.intervalMs, pace.intervalMs)
          : series.intervalMs,
      timeoutMs: series.timeoutMs + Math.max(0, pace.timeoutMs - FULL_PROBE_PACE.timeoutMs),
    };
  const scaled = (key: keyof typeof FULL_PROBE_PACE): number =>
    Math.min(MAX_SCALED_DURATION_MS, (series[key] * pace[key]) / FULL_PROBE_PACE[key]);
  // Each write waits for the previous write, so the round trip limits how often writes happen.
  const writeIntervalMs = Math.max(SAMPLES_PER_WRITE * pace.intervalMs, 2 * pace.roundTripMs);
  // A watch sample first waits for the next write. That wait is not the cluster's fault, so it is added to the timeout.
  const idleMs =
    task === 'watch' ? Math.max(0, writeIntervalMs - SAMPLES_PER_WRITE * FULL_PROBE_PACE.intervalMs) : 0;
  return {
    ...series,
    intervalMs: Math.max(
      Math.min(scaled('intervalMs'), longestIntervalMs(series, pace)),
      task === 'append' ? 2 * pace.roundTripMs : 0,
      idleMs && writeIntervalMs,
    ),
    timeoutMs: scaled('timeoutMs') + idleMs,
    ...(slowMs !== undefined && { slowMs: pace.timeoutMs }),
    usualMs: pace.usualMs + idleMs,
  };
}

/**
 * Each new DNS query goes to a pod at random. With one query a second, the loss of one pod of three now and then looks like five seconds
 * without DNS. These queries cost the API nothing, so only a longer timeout slows them further.
 */
function longestIntervalMs({ capability, connection }: ProbeDefinition, pace: ProbePace): number {
  if (capability !== 'dns' || connection !== 'new') return Infinity;
  return SLOWEST_DNS_INTERVAL_MS * slowdownOf(pace, 'timeoutMs');
}

function slowdownOf(pace: ProbePace, key: keyof typeof FULL_PROBE_PACE): number {
  return Math.max(1, pace[key] / FULL_PROBE_PACE[key]);
}

/**
 * The control series looks for pauses of the machine that could fake a timeout. With a longer timeout, only longer pauses can
 * (test/fixtures/runs/cases/pause-of-an-emulated-machine.jsonl.gz).
 */
function scaleControlSeries(series: ProbeDefinition, pace: ProbePace): ProbeDefinition {
  const timeoutFactor = slowdownOf(pace, 'timeoutMs');
  const intervalFactor = slowdownOf(pace, 'intervalMs');
  return {
    ...series,
    intervalMs: series.intervalMs * Math.min(timeoutFactor, intervalFactor),
    timeoutMs: series.timeoutMs * timeoutFactor,
  };
}

/** Returns two lines for the user: what can be measured, and how many requests per second the probes send to the API. */
export function describeProbeLoad(
  definitions: readonly ProbeDefinition[],
  pace: ProbePace,
): readonly string[] {
  const apiSeries = definitions.filter(
    ({ capability, task }) => capability.startsWith('api') && task !== 'follow' && task !== 'watch',
  );
  // Each change of the consistency check costs one write, one read through the endpoint, and one read from each apiserver.
  const requests = 2 + new Set(apiSeries.flatMap(({ host }) => host ?? [])).size;
  const compared = {
    intervalMs:
      (RECORDS_PER_CONSISTENCY_CHECK * (findLedgerWriteSeries(apiSeries)?.intervalMs ?? Infinity)) / requests,
  };
  const perS = (some: readonly Pick<ProbeDefinition, 'intervalMs'>[]): number =>
    Number(some.reduce((sum, { intervalMs }) => sum + 1000 / intervalMs, 0).toPrecision(2));
  const subjects = new Set(
    definitions.map(({ capability, name }) => (capability === 'own' ? name : capability)),
  );
  subjects.delete('control');
  return [
    `can measure: ${[...subjects].join(', ')}`,
    `${describeProbePace(pace)}: ${perS([...apiSeries, compared])} requests a second to the API, ${perS(apiSeries.filter(({ connection }) => connection === 'new'))} of them on new connections`,
  ];
}
