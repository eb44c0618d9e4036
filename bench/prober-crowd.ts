// Compares the lateness of samples without and with a watch on a cluster with thousands of pods, whose apiserver ends the watch every
// second. Both are measured alternately, so that other work on the machine affects them equally.
import { startProbes } from '../harness/measure/probes/sampler.ts';
import type { JournalEvent } from '../harness/record/events.ts';
import { clockOriginNow, createRunClock } from '../harness/util/clock.ts';
import { bundleProgram } from '../harness/util/processes/bundle.ts';
import { sleepFor } from '../harness/util/wait.ts';
import type { CrowdedApi } from '../test/support/probes/crowded-api-program.ts';
import { REFERENCE_SERVER_PATH } from '../test/support/probes/reference-server.ts';
import { sharedClocks } from '../test/support/probes/shared-clocks.ts';
import type { Place } from './prober-place.ts';
import { percentile } from './prober-watch.ts';

export const PODS = 5000;
const ROUNDS = 2;
/** On a busy machine, reading all pods takes several seconds. */
const ROUND_MS = 20_000;
const SERIES = 8;
const CADENCE = { intervalMs: 10, timeoutMs: 1000 } as const;
const PEAK_MIB = `for pid in $(pgrep -f 'node .*[p]rober.mjs'); do cat /proc/$pid/status; done | awk '/^VmHWM/ { sum += $2 } END { print sum / 1024 }'`;
const PROGRAM = new URL('../test/support/probes/crowded-api-program.ts', import.meta.url);

export interface Crowd {
  /** Of all samples, ascending. */
  readonly alone: readonly number[];
  readonly watching: readonly number[];
  /** The longest time between two samples of a series beside the watch. */
  readonly longestGapMs: number;
  /** How often the watch was opened. */
  readonly watches: number;
  /** The prober's largest resident memory. */
  readonly residentMiB: number;
  /** Peak of the prober and its watch together, if the pods can be bystanders, and if they cannot. */
  readonly peakMiB: { readonly workloads: number; readonly jobs: number };
}

export interface CrowdOptions {
  readonly place: Place;
  readonly note: (text: string) => void;
  readonly signal: AbortSignal;
}

export async function measureCrowd({ place, note, signal }: CrowdOptions): Promise<Crowd> {
  const { host } = place;
  await host.upload(REFERENCE_SERVER_PATH, await bundleProgram(PROGRAM));
  const server = await host.stream(['node', REFERENCE_SERVER_PATH]);
  try {
    server.write(`${PODS}\n`);
    const first = await server.lines[Symbol.asyncIterator]().next();
    const api = JSON.parse(String(first.value)) as CrowdedApi;
    const events = { alone: [] as JournalEvent[], watching: [] as JournalEvent[] };
    const peakMiB = { workloads: 0, jobs: 0 };
    for (let round = 1; round <= ROUNDS; round += 1) {
      note(`a watch on ${PODS} pods, round ${round} of ${ROUNDS}`);
      await sample(place, undefined, events.alone, signal);
      peakMiB.workloads +=
        (await sample(place, { ...api, pods: '/workloads' }, events.watching, signal)) / ROUNDS;
      peakMiB.jobs += (await sample(place, { ...api, pods: '/jobs' }, [], signal)) / ROUNDS;
    }
    const { alone, watching } = events;
    const memory = watching.flatMap((one) => (one.type === 'noise' ? [one.residentMiB ?? 0] : []));
    return {
      alone: latenessIn(alone),
      watching: latenessIn(watching),
      longestGapMs: longestGapIn(watching),
      watches: watching.filter((one) => one.type === 'cluster.watch' && one.change === 'opened').length,
      peakMiB,
      residentMiB: Math.max(...memory),
    };
  } finally {
    await server.close();
  }
}

/** The series ask the prober's own server, so that only the prober can be late. @returns its peak memory in MiB */
async function sample(
  { host }: Place,
  api: (CrowdedApi & { readonly pods: string }) | undefined,
  events: JournalEvent[],
  signal: AbortSignal,
): Promise<number> {
  const clock = createRunClock(clockOriginNow());
  const probes = await startProbes({
    host,
    definitions: Array.from({ length: SERIES }, (_, index) => ({
      ...{ name: `control ${index}`, kind: 'http', url: 'http://127.0.0.1/', connection: 'reused' },
      ...CADENCE,
      capability: 'control',
    })),
    ...(api && {
      caPem: api.cert,
      client: { certPem: api.cert, keyPem: api.key },
      clusterWatch: { servers: [{ host: 'apiserver', url: api.url }], elections: '/leases', pods: api.pods },
    }),
    journal: { append: (event) => void events.push(event) },
    clock,
    clocks: sharedClocks(clock),
    maxDurationMs: 10 * ROUND_MS,
  });
  try {
    await sleepFor(ROUND_MS, signal);
    const peak = await host.stream(['sh', '-c', PEAK_MIB]);
    const first = await peak.lines[Symbol.asyncIterator]().next();
    await peak.close();
    return Number(first.value);
  } finally {
    await probes.stop();
  }
}

function latenessIn(events: readonly JournalEvent[]): readonly number[] {
  return events
    .flatMap((one) => (one.type === 'sample' ? [one.lateMs] : []))
    .sort((one, other) => one - other);
}

/** Lateness cannot show a stall: the prober skips the samples that it has missed. */
function longestGapIn(events: readonly JournalEvent[]): number {
  const latestMs = new Map<string, number>();
  let longestMs = 0;
  for (const event of events) {
    if (event.type === 'probes.stopped') latestMs.clear();
    if (event.type !== 'sample') continue;
    const beforeMs = latestMs.get(event.probe) ?? event.atMs;
    longestMs = Math.max(longestMs, event.atMs - beforeMs);
    latestMs.set(event.probe, Math.max(beforeMs, event.atMs));
  }
  return longestMs;
}

/** Lateness of this share of the samples with the watch, as a multiple of that without. */
export function ratioAt(share: number, { alone, watching }: Pick<Crowd, 'alone' | 'watching'>): number {
  return percentile(watching, share) / percentile(alone, share);
}
