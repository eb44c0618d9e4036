// Test environment for probes: this machine as the observer, scripted targets, and the recorded events. Everything it starts
// ends with the test.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { expect, onTestFinished } from 'vitest';
import {
  type ProbesOptions,
  type RunningProbes,
  startProbes,
} from '../../../harness/measure/probes/sampler.ts';
import type { JournalEvent, ProbeDefinition, ProberNoise, Sample } from '../../../harness/record/events.ts';
import { clockOriginNow, createRunClock } from '../../../harness/util/clock.ts';
import { CleanupStack } from '../../../harness/util/scope.ts';
import { localHost } from './local-host.ts';
import {
  type Certificate,
  makeCertificate,
  type ScriptedDnsServer,
  type ScriptedServer,
  type ServerOptions,
  startDnsServer,
  startServer,
} from './scripted-servers.ts';
import { sharedClocks } from './shared-clocks.ts';

export const INTERVAL_MS = 50;
export const TIMEOUT_MS = 300;
/** For a series that is meant to time out. The others wait for 5 s, because a busy machine can need more than this for a handshake. */
export const IMPATIENT = { timeoutMs: TIMEOUT_MS } as const;

export class ProbeBench {
  readonly clock = createRunClock(clockOriginNow());
  readonly events: JournalEvent[] = [];
  readonly scope = new CleanupStack();
  readonly folder: string;
  /** Trusted by the series. */
  readonly certificate: Certificate;
  readonly host;
  readonly #delays = monitorEventLoopDelay();

  static async make(): Promise<ProbeBench> {
    const folder = await mkdtemp(join(tmpdir(), 'holdfast-probes-'));
    return new ProbeBench(folder, await makeCertificate(folder, 'server'));
  }

  private constructor(folder: string, certificate: Certificate) {
    this.folder = folder;
    this.certificate = certificate;
    this.host = localHost(folder);
    this.scope.push({ name: 'folder', timeoutMs: 2000, undo: () => rm(folder, { recursive: true }) });
    this.#delays.enable();
    onTestFinished(async () => {
      this.#delays.disable();
      expect(await this.scope.close()).toEqual([]);
    });
  }

  async server(certificate?: Certificate, options: ServerOptions = {}): Promise<ScriptedServer> {
    const server = await startServer(certificate, options);
    this.scope.push({ name: 'server', timeoutMs: 2000, undo: () => server.close() });
    return server;
  }

  async dnsServer(): Promise<ScriptedDnsServer> {
    const server = await startDnsServer();
    this.scope.push({ name: 'DNS server', timeoutMs: 2000, undo: () => server.close() });
    return server;
  }

  async start(
    definitions: readonly ProbeDefinition[],
    more: Partial<ProbesOptions> = {},
  ): Promise<RunningProbes> {
    const probes = await startProbes({
      host: this.host,
      definitions,
      caPem: this.certificate.cert,
      journal: { append: (event) => void this.events.push(event) },
      clock: this.clock,
      clocks: sharedClocks(this.clock),
      maxDurationMs: 20_000,
      ...more,
    });
    this.scope.push({ name: 'probes', timeoutMs: 5000, undo: () => probes.stop() });
    return probes;
  }

  /** Ordered by start. */
  samples(probe?: string): readonly Sample[] {
    return this.events
      .filter((event) => event.type === 'sample')
      .filter((sample) => probe === undefined || sample.probe === probe)
      .sort((a, b) => a.atMs - b.atMs);
  }

  /** Waits until every series has that many samples which began after this call. A busy machine takes longer for them. */
  async sampled(count: number): Promise<void> {
    const fromMs = this.clock.now();
    const names = [...new Set(this.samples().map(({ probe }) => probe))];
    const fewest = (): number =>
      Math.min(...names.map((name) => this.samples(name).filter(({ atMs }) => atMs > fromMs).length));
    await expect.poll(fewest).toBeGreaterThanOrEqual(count);
  }

  /** The longest stall of the prober or of the servers, which run in this process. A limit on a duration must allow for it. */
  stallMs(): number {
    const ownMs = this.#delays.max / 1e6;
    return Math.max(ownMs, ...this.noise().map(({ eventLoopStallMsMax }) => eventLoopStallMsMax));
  }

  /** Stops the probes after the next good sample, which must begin within one timeout. */
  async expectRecovery(probes: RunningProbes): Promise<void> {
    const healedMs = this.clock.now();
    const firstGood = (): Sample | undefined => this.samples().find(({ ok, atMs }) => ok && atMs > healedMs);
    await expect.poll(firstGood).toBeDefined();
    await probes.stop();
    // A stall of half a timeout makes a slow answer too late, which costs another timeout.
    const limitMs = TIMEOUT_MS + 2 * INTERVAL_MS + 3 * this.stallMs();
    expect((firstGood()?.atMs ?? Infinity) - healedMs).toBeLessThan(limitMs);
  }

  /** All outcomes of the series. */
  kinds(probe: string): ReadonlySet<string> {
    return new Set(this.samples(probe).map(({ failure }) => failure ?? 'good'));
  }

  noise(): readonly ProberNoise[] {
    return this.events.filter((event) => event.type === 'noise');
  }
}

export function series(
  name: string,
  { port }: Pick<ScriptedServer, 'port'>,
  more: Partial<ProbeDefinition> = {},
): ProbeDefinition {
  const kind = more.kind ?? 'http';
  return {
    name,
    kind,
    url: `${kind}://127.0.0.1:${port}/readyz`,
    connection: 'new',
    intervalMs: INTERVAL_MS,
    timeoutMs: 5_000,
    capability: 'api',
    ...more,
  };
}
