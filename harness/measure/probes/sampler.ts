// Runs a prober on a host, either on the observer or in a pod, and records its output.
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Host, HostStream } from '../../hosts/host.ts';
import type { ClientIdentity } from '../../kube/client.ts';
import type { JournalEvent, JournalWriter, ProbeDefinition, ProbesStopped } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import { HoldfastError } from '../../util/errors.ts';
import { bundleProgram } from '../../util/processes/bundle.ts';
import { LIGHT_NODE_FLAGS, YOUNG_GENERATION_FLAGS } from '../../util/processes/node-flags.ts';
import { withTimeout } from '../../util/wait.ts';
import type { HostClock, HostClocks } from '../clock/host-clocks.ts';
import { uploadProgram } from '../upload-program.ts';
import { withoutSecrets, resolveProbeSecrets } from './user-probes.ts';
import type { ScenarioBoundaryMark, ProberConfig, ProberLine } from './protocol.ts';

const PROBER_PROGRAM_URL = new URL('../prober/main.ts', import.meta.url);
/** Up to this rate, the prober mostly waits. */
const MAX_LIGHT_SAMPLES_PER_SECOND = 150;
/**
 * This command prefix selects the real-time scheduling policy (sched(7)) if that is permitted. On a busy machine, the default policy can
 * delay a process by tens of milliseconds whatever its nice value, because nice only applies within a cgroup.
 */
const REAL_TIME_SCHEDULING_ARGV = [
  'sh',
  '-c',
  'chrt --rr 1 true 2>/dev/null && exec chrt --rr 1 "$@"; exec "$@"',
  'sh',
];
/** Time for Node to start, in addition to the longest interval and timeout. */
const START_ALLOWANCE_MS = 15_000;
/** Time for the last output lines, in addition to the timeout of the running samples. */
const STOP_ALLOWANCE_MS = 3000;
/** The pause between attempts to restart the prober on a host that went down. */
const RESTART_INTERVAL_MS = 1000;

export interface ProbesOptions extends Omit<ProberConfig, 'probes'> {
  /** The observer, or the host with the probe pod. */
  readonly host: Host;
  /** The folder on the host to which the prober is uploaded. The default folder requires root. */
  readonly programs?: string | undefined;
  /** The series to run. All of them must have the same `from`. */
  readonly definitions: readonly ProbeDefinition[];
  /** Wraps the command, for example to run the prober in a pod on the host. */
  readonly command?: (argv: readonly string[]) => readonly string[];
  readonly journal: JournalWriter;
  readonly clock: RunClock;
  readonly clocks: HostClocks;
  /** Called with the time of each mark, as soon as the prober has confirmed it. */
  readonly onMark?: (atMs: number) => void;
}

export interface RunningProbes {
  /** Resolves when all samples that began before the mark are recorded. Only the observer can change its series. */
  mark(mark: ScenarioBoundaryMark): Promise<void>;
  /** Replaces the credentials of authenticated probes. */
  renew(client: ClientIdentity): void;
  /**
   * Stops all probes after their running samples have finished. The call is idempotent.
   * @throws errors from writing the journal
   */
  stop(): Promise<void>;
}

/**
 * Resolves when every probe except new-pod has delivered a sample, successful or not. A prober in a pod is restarted if it ends by itself,
 * because faults take its host down. Its end and restart are recorded, and there are no samples in between.
 * @throws HoldfastError if the prober ends before the first samples, WaitTimeoutError if a probe delivers no sample
 */
export async function startProbes(options: ProbesOptions): Promise<RunningProbes> {
  const bundle = await bundleProgram(PROBER_PROGRAM_URL);
  let prober = await ProberProcess.launch(options, bundle);
  prober.announce();
  await prober.waitForFirstSamples();
  const stopping = new AbortController();
  const { signal } = stopping;
  const isStopped = (): boolean => signal.aborted;
  const keepRunning = async (): Promise<void> => {
    while (!isStopped()) {
      await prober.ended;
      await sleep(RESTART_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
      // The host may still be off. The end of its prober is already recorded, so just try again.
      if (!isStopped()) prober = await ProberProcess.launch(options, bundle).catch(() => prober);
    }
    await prober.stop();
  };
  const restarts = probePodHostOf(options) === undefined ? undefined : keepRunning();
  restarts?.catch(() => undefined);
  return {
    mark: (mark) => prober.mark(mark),
    renew: (client) => prober.renew(client),
    stop: async () => {
      stopping.abort();
      await prober.stop();
      await restarts;
    },
  };
}

/** The host on which the probes run in a pod; undefined for the observer. */
function probePodHostOf({ definitions }: ProbesOptions): string | undefined {
  return definitions[0]?.from;
}

function slowestSampleMs(definitions: readonly ProbeDefinition[]): number {
  return Math.max(0, ...definitions.map((one) => one.intervalMs + one.timeoutMs));
}

/** One running prober process, with the stream to it. */
class ProberProcess {
  /** Resolves with the reason why the prober ended, once that is in the journal. Rejects if the journal cannot be written. */
  readonly ended: Promise<string>;
  readonly #options: ProbesOptions;
  readonly #stream: HostStream;
  readonly #hostClock: HostClock;
  /** Emits "settled" and "sampled all". */
  readonly #events = new EventEmitter();
  readonly #probesWithoutSample: Set<string>;
  /** The longest time that a sample can take, from the end of the previous one. It covers all series that have run so far. */
  #slowestMs: number;
  #isAnnounced = false;

  static async launch(options: ProbesOptions, bundle: string): Promise<ProberProcess> {
    const { host, clocks, command, programs } = options;
    // A pod shares the clocks of its host.
    const [hostClock, probes, path] = await Promise.all([
      clocks.of(host),
      Promise.all(options.definitions.map(resolveProbeSecrets)),
      uploadProgram(host, 'prober.mjs', bundle, programs),
    ]);
    const rate = probes.reduce((sum, { intervalMs }) => sum + 1000 / intervalMs, 0);
    const argv = [
      'node',
      ...(rate > MAX_LIGHT_SAMPLES_PER_SECOND ? YOUNG_GENERATION_FLAGS : LIGHT_NODE_FLAGS),
      path,
    ];
    const stream = await host.stream([...REAL_TIME_SCHEDULING_ARGV, ...(command ? command(argv) : argv)]);
    return new ProberProcess(options, probes, stream, hostClock);
  }

  private constructor(
    options: ProbesOptions,
    probes: readonly ProbeDefinition[],
    stream: HostStream,
    hostClock: HostClock,
  ) {
    const {
      definitions,
      caPem,
      client,
      connect,
      etcd,
      servers,
      ledger,
      newPods,
      clusterWatch,
      maxDurationMs,
    } = options;
    this.#options = options;
    this.#stream = stream;
    this.#hostClock = hostClock;
    const quick = definitions.filter(({ task }) => task !== 'new-pod');
    this.#probesWithoutSample = new Set((quick.length > 0 ? quick : definitions).map(({ name }) => name));
    this.#slowestMs = slowestSampleMs(definitions);
    const tls = { caPem, client, connect, etcd, servers };
    const config: ProberConfig = { probes, ...tls, ledger, newPods, clusterWatch, maxDurationMs };
    stream.write(`${JSON.stringify(config)}\n`);
    this.ended = this.#record();
    // Prevents an unhandled rejection until `ended` is awaited.
    this.ended.catch(() => undefined);
  }

  /**
   * Records the start of the prober, only once. A restarted prober calls this at its first output, so that failed restarts are not
   * recorded.
   */
  announce(): void {
    if (!this.#isAnnounced) this.#recordStart(this.#options.definitions);
    this.#isAnnounced = true;
  }

  #recordStart(definitions: readonly ProbeDefinition[]): void {
    const { journal, clock } = this.#options;
    journal.append({ type: 'probes.started', atMs: clock.now(), probes: definitions.map(withoutSecrets) });
  }

  /** Waits for the first sample of each probe. If that fails, it stops the prober and throws. */
  async waitForFirstSamples(): Promise<void> {
    const { host, definitions } = this.#options;
    const endedEarly = this.ended.then((reason) => {
      throw new HoldfastError(
        `the prober on ${host.name} ended before every probe had delivered a sample: ${reason}`,
      );
    });
    endedEarly.catch(() => undefined);
    const what = `first samples of ${definitions.length} probes on ${host.name}`;
    const all = Promise.race([once(this.#events, 'sampled all'), endedEarly]);
    try {
      await withTimeout(what, START_ALLOWANCE_MS + this.#slowestMs, all);
    } catch (thrown) {
      await this.#stream.close();
      await this.ended.catch(() => undefined);
      throw thrown;
    }
  }

  /** Sends a mark, and waits until the earlier samples are recorded or the prober has ended. */
  async mark(mark: ScenarioBoundaryMark): Promise<void> {
    const settled = Promise.race([once(this.#events, 'settled'), this.ended]);
    const probes = mark.probes && (await Promise.all(mark.probes.map(resolveProbeSecrets)));
    this.#stream.write(`mark ${JSON.stringify({ ...mark, probes })}\n`);
    // The prober warms up new series before it switches to them, so their timeouts already count here.
    this.#slowestMs = Math.max(this.#slowestMs, slowestSampleMs(mark.probes ?? []));
    const limitMs = this.#slowestMs + STOP_ALLOWANCE_MS;
    const outcome = await withTimeout('the last samples of a scenario', limitMs, settled).catch(
      () => undefined,
    );
    const hasEnded = typeof outcome === 'string';
    if (mark.probes && !hasEnded) this.#recordStart(mark.probes);
  }

  renew(client: ClientIdentity): void {
    this.#stream.write(`client ${JSON.stringify(client)}\n`);
  }

  async stop(): Promise<void> {
    this.#stream.write('stop\n');
    await withTimeout('prober', this.#slowestMs + STOP_ALLOWANCE_MS, this.ended).catch(() => undefined);
    await this.#stream.close();
    await this.ended;
  }

  async #record(): Promise<string> {
    const { journal, clock } = this.#options;
    let end: Pick<ProbesStopped, 'reason' | 'ordered'> | undefined;
    try {
      for await (const text of this.#stream.lines) {
        this.announce();
        const line = parseProberLine(text);
        if (line?.type === 'probes.stopped') end = { ordered: line.ordered, reason: line.reason };
        else if (line) this.#handleLine(line);
        else {
          const note = `invalid line from the prober: ${text.slice(0, 500)}`;
          journal.append({ type: 'note', atMs: clock.now(), text: note });
        }
      }
      end ??= { ordered: false, reason: await describeProberExit(this.#stream) };
    } finally {
      // Closing the stream also stops the prober if its samples can no longer be recorded.
      await this.#stream.close();
    }
    if (this.#isAnnounced) {
      const place = this.#place();
      const probe = place.from === undefined ? undefined : this.#options.definitions[0]?.name;
      journal.append({
        type: 'probes.stopped',
        atMs: clock.now(),
        ...place,
        ...(probe && { probe }),
        ...end,
      });
    }
    return end.reason;
  }

  #handleLine({ t, type, ...seen }: ProberLine): void {
    const stamp = this.#hostClock.fromMonotonicNs(BigInt(t));
    if (type === 'settled') this.#events.emit('settled');
    else if (type === 'marked') this.#options.onMark?.(stamp.atMs);
    else {
      const place = type === 'noise' && this.#place();
      this.#options.journal.append({ type, ...stamp, ...place, ...seen } as JournalEvent);
    }
    if (
      type === 'sample' &&
      'ok' in seen &&
      this.#probesWithoutSample.delete(seen.probe) &&
      this.#probesWithoutSample.size === 0
    ) {
      this.#events.emit('sampled all');
    }
  }

  #place(): { readonly from?: string } {
    const from = probePodHostOf(this.#options);
    return from === undefined ? {} : { from };
  }
}

/** Returns undefined for a line that does not come from the prober, such as a message of the shell that started it. */
function parseProberLine(text: string): ProberLine | undefined {
  try {
    const line = JSON.parse(text) as ProberLine | null;
    return typeof line?.t === 'string' && typeof line.type === 'string' ? line : undefined;
  } catch {
    return undefined;
  }
}

async function describeProberExit(stream: HostStream): Promise<string> {
  const { reason, exitCode, stderr } = await stream.done;
  const how = reason ?? `exit code ${exitCode ?? 'unknown'}`;
  const errors = stderr.trim().slice(-1000);
  return `prober ended by itself: ${how}${errors === '' ? '' : `: ${errors}`}`;
}
