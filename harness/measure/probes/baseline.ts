// Finds the pace (probe interval and timeout) that a cluster can sustain, and applies it to the series.
import type { Host } from '../../hosts/host.ts';
import { FULL_PACE, type Pace, paceInWords, type PaceRequest } from '../../domain/pace.ts';
import type { ProbeDefinition } from '../../record/observations.ts';
import { USER_AGENT } from '../../util/user-agent.ts';
import { RECORDS_PER_CHANGE } from './protocol.ts';
import { writesIn } from './selection.ts';

export type Timing = Pick<Pace, 'roundTripMs' | 'usualMs'>;
/** Sends the given number of requests in parallel, each on a new connection, and returns the timings of the answered requests. */
type Timer = (atOnce: number) => Promise<readonly Timing[]>;

export const BASELINE_TIMEOUT_MS = 15_000;
/** If a cluster answers faster than this, its requests do not queue, so no burst is tested. */
const FAST_MS = 50;
/**
 * In a lab, a request's duration is mostly CPU time. Two cores sustain the full pace if a request takes 6 ms. From 9 ms on, they sustain it
 * only until the cluster recovers from a fault: then requests to healthy apiservers time out.
 */
const SLOW_MS_PER_CORE = 3.5;
const BURST = 8;
const INTERVALS_MS = [100, 200, 500, 1_000, 2_000];
const SLOWEST_MS = 5_000;
/**
 * The interval must be this many times the cost of one new connection. All series together cost about two new connections per interval, and
 * may use half of the cluster's capacity.
 */
const COSTS_PER_INTERVAL = 4;
const LONGEST_MS = 60_000;
/** api-write runs at half the full rate, so there is one write for this many samples. */
const SAMPLES_PER_WRITE = 2;

/**
 * Measures the API's latency and chooses a pace. A burst tells a distant cluster, where parallel requests take no longer than a single
 * request, from a slow cluster, where they queue. Returns undefined if no request was answered.
 * @param sharedCores the number of cores of this machine, if the cluster runs on them too
 * @param isCrowded whether the lab has more hosts than these cores can carry
 */
export async function findPace(
  time: Timer,
  wanted: PaceRequest,
  sharedCores = Infinity,
  isCrowded = false,
): Promise<Pace | undefined> {
  const timings = [...(await time(1)), ...(await time(1)), ...(await time(1))];
  const [best] = timings.toSorted((one, other) => one.usualMs - other.usualMs);
  if (!best) return undefined;
  const burst = best.usualMs > FAST_MS ? await time(BURST) : [];
  const slowestMs = Math.max(best.usualMs, ...burst.map(({ usualMs }) => usualMs));
  const neededMs = Math.max(
    (COSTS_PER_INTERVAL * (slowestMs - best.usualMs)) / (BURST - 1),
    best.usualMs > SLOW_MS_PER_CORE * sharedCores ? (isCrowded ? 5 : 2) * FULL_PACE.intervalMs : 0,
  );
  return {
    roundTripMs: Math.ceil(best.roundTripMs),
    usualMs: Math.ceil(best.usualMs),
    intervalMs: wanted.intervalMs ?? INTERVALS_MS.find((one) => one >= neededMs) ?? SLOWEST_MS,
    timeoutMs: wanted.timeoutMs ?? 1000 * Math.max(1, Math.ceil((2 * slowestMs) / 1000)),
  };
}

const CURL = `for _ in $(seq "$1"); do curl -gsk -A ${USER_AGENT} -m ${BASELINE_TIMEOUT_MS / 1000} -o /dev/null -w '%{http_code} %{time_pretransfer} %{time_total}\\n' "$2" & done; wait`;

/** Returns a function that times requests with curl on the observer. A response with any HTTP status counts as an answer. */
export function timerOn(observer: Host, url: string): Timer {
  return async (atOnce) => {
    const { stdout } = await observer.run(['sh', '-c', CURL, 'sh', String(atOnce), url]);
    return stdout
      .replaceAll(',', '.')
      .split('\n')
      .flatMap((line) => {
        const [status = 0, sentS = 0, totalS = 0] = line.split(' ').map(Number);
        return status > 0 ? { roundTripMs: 1000 * (totalS - sentS), usualMs: 1000 * totalS } : [];
      });
  };
}

export function atPace(series: ProbeDefinition, pace: Pace): ProbeDefinition {
  const { capability, task, slowMs } = series;
  if (capability === 'control') return series;
  // User-defined probes and new-pod have their own interval and timeout, which only a slower pace changes.
  if (capability === 'own' || task === 'new-pod')
    return {
      ...series,
      intervalMs:
        pace.intervalMs > FULL_PACE.intervalMs
          ? Math.max(series.intervalMs, pace.intervalMs)
          : series.intervalMs,
      timeoutMs: series.timeoutMs + Math.max(0, pace.timeoutMs - FULL_PACE.timeoutMs),
    };
  const scaled = (key: keyof typeof FULL_PACE): number =>
    Math.min(LONGEST_MS, (series[key] * pace[key]) / FULL_PACE[key]);
  // Each write waits for the previous write, so the round trip limits how often writes happen.
  const ofWritesMs = Math.max(SAMPLES_PER_WRITE * pace.intervalMs, 2 * pace.roundTripMs);
  // A watch sample first waits for the next write. That wait is not the cluster's fault, so it is added to the timeout.
  const idleMs = task === 'watch' ? Math.max(0, ofWritesMs - SAMPLES_PER_WRITE * FULL_PACE.intervalMs) : 0;
  return {
    ...series,
    intervalMs: Math.max(
      scaled('intervalMs'),
      task === 'append' ? 2 * pace.roundTripMs : 0,
      idleMs && ofWritesMs,
    ),
    timeoutMs: scaled('timeoutMs') + idleMs,
    ...(slowMs !== undefined && { slowMs: pace.timeoutMs }),
    usualMs: pace.usualMs + idleMs,
  };
}

/** Returns two lines for the user: what can be measured, and how many requests per second the probes send to the API. */
export function baselineLines(definitions: readonly ProbeDefinition[], pace: Pace): readonly string[] {
  const ofApi = definitions.filter(
    ({ capability, task }) => capability.startsWith('api') && task !== 'follow' && task !== 'watch',
  );
  // Each change of the consistency check costs one write, one read through the endpoint, and one read from each apiserver.
  const requests = 2 + new Set(ofApi.flatMap(({ host }) => host ?? [])).size;
  const compared = {
    intervalMs: (RECORDS_PER_CHANGE * (writesIn(ofApi)?.intervalMs ?? Infinity)) / requests,
  };
  const perS = (some: readonly Pick<ProbeDefinition, 'intervalMs'>[]): number =>
    Number(some.reduce((sum, { intervalMs }) => sum + 1000 / intervalMs, 0).toPrecision(2));
  const subjects = new Set(
    definitions.map(({ capability, name }) => (capability === 'own' ? name : capability)),
  );
  subjects.delete('control');
  return [
    `can measure: ${[...subjects].join(', ')}`,
    `${paceInWords(pace)}: ${perS([...ofApi, compared])} requests a second to the API, ${perS(ofApi.filter(({ connection }) => connection === 'new'))} of them on new connections`,
  ];
}
