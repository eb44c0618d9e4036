// Runs the real prober against a reference server on the loopback interface of a host, and collects its output.
import { X509Certificate } from 'node:crypto';
import { type ProbesOptions, startProbes } from '../harness/measure/probes/sampler.ts';
import type { JournalEvent, ProbeDefinition, ProberNoise, Sample } from '../harness/record/events.ts';
import { clockOriginNow, createRunClock, type RunClock } from '../harness/util/clock.ts';
import type { ReferenceScript } from '../test/support/probes/reference-server-program.ts';
import { type ReferenceServer, startReferenceServer } from '../test/support/probes/reference-server.ts';
import { sharedClocks } from '../test/support/probes/shared-clocks.ts';
import type { Place } from './prober-place.ts';

/** A series without a port, which is known only when the listener has started. */
export type WatchedSeries = Omit<ProbeDefinition, 'url' | 'capability'> & { readonly listener: string };

export interface WatchOptions {
  readonly place: Place;
  readonly script: ReferenceScript;
  readonly series: readonly WatchedSeries[];
  readonly signal: AbortSignal;
}

export interface Watch {
  readonly server: ReferenceServer;
  readonly clock: RunClock;
}

export interface Watched {
  readonly samples: readonly Sample[];
  readonly noise: readonly ProberNoise[];
  /** Lines that the sampler could not parse, and unexpected ends of the prober. */
  readonly oddities: readonly string[];
}

/** Starts prober and server, runs `work`, and always stops both. */
export async function watch<T>(
  { place, script, series, signal }: WatchOptions,
  work: (watch: Watch) => Promise<T>,
): Promise<{ readonly watched: Watched; readonly result: T }> {
  signal.throwIfAborted();
  const clock = createRunClock(clockOriginNow());
  const events: JournalEvent[] = [];
  const server = await startReferenceServer(place.host, script);
  try {
    const { certificatePem } = server;
    const probes = await startProbes({
      host: place.host,
      definitions: series.map((one) => definitionOf(one, server)),
      ...(certificatePem !== undefined && trustIn(certificatePem)),
      journal: { append: (event) => void events.push(event) },
      clock,
      clocks: sharedClocks(clock),
      maxDurationMs: script.maxDurationMs,
    });
    let result: T;
    try {
      result = await unlessAborted(work({ server, clock }), signal);
    } finally {
      await probes.stop();
    }
    return { watched: watchedIn(events), result };
  } finally {
    await server.stop();
  }
}

function definitionOf({ listener, ...series }: WatchedSeries, { ports }: ReferenceServer): ProbeDefinition {
  const url = `${series.kind}://127.0.0.1:${ports.get(listener) ?? 0}/readyz`;
  return { ...series, url, capability: listener === CONTROL ? 'control' : 'api' };
}

/** Requests the identity of the server too, as in scenarios, because that takes time at every handshake. */
function trustIn(certificatePem: string): Pick<ProbesOptions, 'caPem' | 'servers'> {
  const fingerprint = new X509Certificate(certificatePem).fingerprint256.replaceAll(':', '').toLowerCase();
  return { caPem: certificatePem, servers: { [fingerprint]: 'reference' } };
}

/** The listener name of series that probe the prober's own server. */
export const CONTROL = 'control';

function watchedIn(events: readonly JournalEvent[]): Watched {
  const stopped = events.findLast((event) => event.type === 'probes.stopped');
  const notes = events.filter((event) => event.type === 'note').map(({ text }) => text);
  return {
    samples: events.filter((event) => event.type === 'sample'),
    noise: events.filter((event) => event.type === 'noise'),
    oddities: [
      ...notes,
      ...(stopped?.ordered ? [] : [stopped?.reason ?? 'no end of the prober in the record']),
    ],
  };
}

async function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  const aborted = new Promise<never>((_, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
  });
  work.catch(() => undefined);
  return Promise.race([work, aborted]);
}

export interface Lateness {
  readonly p99Ms: number;
  readonly maxMs: number;
  readonly stallMaxMs: number;
  readonly lost: number;
}

/** undefined when there is no sample. */
export function latenessOf({ samples, noise }: Watched): Lateness | undefined {
  if (samples.length === 0) return undefined;
  const sorted = samples.map(({ lateMs }) => lateMs).sort((one, other) => one - other);
  return {
    p99Ms: percentile(sorted, 0.99),
    maxMs: percentile(sorted, 1),
    stallMaxMs: Math.max(0, ...noise.map(({ eventLoopStallMsMax }) => eventLoopStallMsMax)),
    lost: noise.reduce((sum, { lost }) => sum + lost, 0),
  };
}

/**
 * Nearest-rank percentile: the smallest value that is not exceeded by at least this share of all values.
 * @param sorted ascending, not empty
 */
export function percentile(sorted: readonly number[], share: number): number {
  return sorted[Math.max(1, Math.ceil(share * sorted.length)) - 1] ?? Number.NaN;
}
