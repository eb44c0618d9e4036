// Measures a cluster for as long as a run uses it. A scenario is a window in that measurement, and the time since the previous
// window is its baseline.
import { Cluster } from '../../cluster/cluster.ts';
import { killConnectionsFromVip, flushHalfOpenConnections } from '../../cluster/state/dead-connections.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { kubernetesNodeHosts } from '../../domain/description.ts';
import { hasOwnDesign } from '../../domain/facts.ts';
import type { ProbePace } from '../../domain/pace.ts';
import type { JournalWriter, ProbeDefinition } from '../../record/events.ts';
import { LiveState } from '../../record/live-state.ts';
import type { RunClock } from '../../util/clock.ts';
import { sleepFor } from '../../util/wait.ts';
import { type FunctionSamples, recordFunctionSamples } from '../functions/function-samples.ts';
import type { FunctionProbes } from '../functions/protocol.ts';
import type { ProbeSelection } from '../probes/probe.ts';
import { baselineLengthMs } from './baseline.ts';
import { type PidsByName, startCpuMonitor } from './cpu.ts';
import { type Measurement, startMeasurement } from './through-hosts.ts';
import { ScenarioWindows } from './windows.ts';

/**
 * The longest wait for a clean baseline, in multiples of its length. If probes still fail then, the scenario begins anyway, and its
 * baseline shows the failures.
 */
const MAX_BASELINE_WAIT_FACTOR = 4;
/** This duration is longer than any scenario. The value of `--for` is added to it. */
const MAX_SCENARIO_DURATION_MS = 30 * 60_000;

export interface WindowRequest {
  /** The time since which the cluster has been in the scenario's starting state. */
  readonly fromMs: number;
  /** Which probes the scenario needs, and how often. */
  readonly probes: ProbeSelection;
  /** Set if the scenario has changed the cluster, so that the running measurement cannot be reused. */
  readonly isChanged?: boolean | undefined;
  /** The probes that run in the process of a test. Their baseline begins now, because the test may have done anything before. */
  readonly functions?: FunctionProbes | undefined;
  /** holdfast's other processes, whose CPU use is measured. */
  readonly processes: PidsByName;
}

/** The interface through which a scenario opens and closes its window in the measurement. */
export interface ScenarioWindowControl {
  /** The current state of the cluster, as far as the events of the window show it. */
  readonly live: LiveState;
  /** Resolves when the window is open and has a baseline. */
  open(request: WindowRequest): Promise<void>;
  /**
   * Resolves when the last event of the window is in the journal. Does nothing if no window is open.
   * @param healedMs when the last fault was healed; if set, pods that were created since then may be left pending
   */
  close(healedMs?: number): Promise<void>;
}

export interface ClusterRecorderOptions {
  readonly testbed: Testbed;
  readonly journal: JournalWriter;
  readonly clock: RunClock;
  /** The value of `--for`. */
  readonly durationMs?: number | undefined;
  /** The probes that the user has defined. */
  readonly ownProbes?: readonly ProbeDefinition[];
  /** The intervals and timeouts that the cluster can sustain. The default is the full pace. */
  readonly pace?: ProbePace | undefined;
  /** The image of the pods that the probe `new-pod` creates. */
  readonly podImage?: string | undefined;
  readonly hasRunbook?: boolean | undefined;
}

interface RunningMeasurement {
  readonly selection: string;
  readonly isChanged: boolean;
  /** The time at which every probe had delivered its first sample. */
  readonly startedMs: number;
  readonly windows: ScenarioWindows;
  readonly measurement: Measurement;
}

export class ClusterRecorder implements ScenarioWindowControl {
  readonly live = new LiveState();
  readonly #options: ClusterRecorderOptions;
  readonly #journal: JournalWriter;
  #cluster: Promise<Cluster> | undefined;
  #running: Promise<RunningMeasurement> | undefined;
  /** The cleanup of dead connections that runs between two windows. */
  #cleaning: Promise<void> | undefined;
  /** Ends the measurements that last as long as the window. */
  #closeWindow: (() => Promise<void>) | undefined;
  #functionSamples: FunctionSamples | undefined;

  constructor(options: ClusterRecorderOptions) {
    this.#options = options;
    this.#journal = {
      append: (event) => {
        options.journal.append(event);
        this.live.see(event);
      },
    };
  }

  /** Starts the probes that the next scenario needs, unless they are already running. Errors are thrown later, when the window opens. */
  prepare(probes: ProbeSelection = {}): void {
    this.#ensureMeasurement(probes).catch(() => undefined);
  }

  async open({ fromMs, probes, isChanged, functions, processes }: WindowRequest): Promise<void> {
    const { testbed, clock } = this.#options;
    const { windows, startedMs } = await this.#ensureMeasurement(probes, isChanged);
    await (this.#cleaning ?? this.#removeDeadConnections());
    this.#cleaning = undefined;
    this.#functionSamples = functions && (await recordFunctionSamples(functions, windows, clock));
    const earliestMs = Math.max(fromMs, startedMs, windows.endedMs, functions ? clock.now() : 0);
    const atMs = await this.#waitForBaseline(windows, earliestMs, functions?.definitions);
    if (functions) this.#journal.append({ type: 'probes.started', atMs, probes: functions.definitions });
    windows.open(atMs);
    const all = { ...processes, recorder: process.pid };
    this.#closeWindow = startCpuMonitor({ testbed, journal: this.#journal, clock, processes: all });
  }

  /** @param next the probes of the next scenario; the running measurement switches to them if it can */
  async close(healedMs?: number, next?: ProbeSelection): Promise<void> {
    const { clock } = this.#options;
    const [starting, closeWindow] = [this.#running, this.#closeWindow];
    if (!starting || !closeWindow) return;
    this.#closeWindow = undefined;
    const running = await starting;
    const closed = closeWindow();
    const selection = JSON.stringify(next);
    const switchedMs = await running.measurement.mark({
      journal: this.#journal,
      recoveryMs: healedMs === undefined ? undefined : clock.now() - healedMs,
      next: selection === running.selection ? undefined : next,
    });
    await this.#functionSamples?.close();
    running.windows.close(clock.now());
    if (switchedMs !== undefined)
      this.#running = Promise.resolve({ ...running, selection, startedMs: switchedMs });
    this.#cleaning = this.#removeDeadConnections();
    this.#cleaning.catch(() => undefined);
    await closed;
  }

  /**
   * Removes dead connections of earlier faults, which would cause failures in the next scenario. Unless the design is holdfast's own, only
   * the probes' connections are removed, because dead connections of the cluster's programs are a weakness that the run must show.
   */
  async #removeDeadConnections(): Promise<void> {
    const { testbed } = this.#options;
    const { topology } = testbed.descriptor;
    if (!topology.cluster.hasWorkload) return;
    const hosts = kubernetesNodeHosts(topology).map(({ name }) => testbed.host(name));
    if (!topology.cluster.isLab) return flushHalfOpenConnections(hosts, topology.observer.address);
    if (!hasOwnDesign(topology)) return flushHalfOpenConnections(hosts);
    await Promise.all([flushHalfOpenConnections(hosts), killConnectionsFromVip(hosts, topology.vip.address)]);
  }

  /** Ends the measurement. */
  async stop(): Promise<void> {
    await this.close();
    const running = await this.#running?.catch(() => undefined);
    this.#running = undefined;
    await running?.measurement.stop();
  }

  /** Returns the running measurement, or replaces it if it does not fit the requested probes. */
  async #ensureMeasurement(probes: ProbeSelection, isChanged = false): Promise<RunningMeasurement> {
    const before = this.#running;
    const next = (async () => {
      const running = await before?.catch(() => undefined);
      const fits = running?.selection === JSON.stringify(probes) && !running.isChanged && !isChanged;
      if (fits && !running.windows.hasEnded) return running;
      await running?.measurement.stop();
      return this.#start(probes, isChanged);
    })();
    this.#running = next;
    return next;
  }

  async #start(selection: ProbeSelection, isChanged: boolean): Promise<RunningMeasurement> {
    const { testbed, clock, durationMs = 0, ownProbes = [], podImage, hasRunbook, pace } = this.#options;
    this.#cluster ??= Cluster.attach(testbed);
    const cluster = await this.#cluster;
    const windows = new ScenarioWindows(this.#journal);
    const maxDurationMs = MAX_SCENARIO_DURATION_MS + durationMs;
    const measured = {
      testbed,
      cluster,
      clock,
      windows,
      selection,
      ownProbes,
      podImage,
      hasRunbook,
      pace,
      maxDurationMs,
    };
    const measurement = await startMeasurement(measured);
    const startedMs = clock.now();
    return { selection: JSON.stringify(selection), isChanged, startedMs, windows, measurement };
  }

  /**
   * Waits until no probe has failed for the length of a baseline.
   * @returns when that period began
   */
  async #waitForBaseline(
    windows: ScenarioWindows,
    fromMs: number,
    functions: readonly ProbeDefinition[] = [],
  ): Promise<number> {
    const { clock, pace, ownProbes = [] } = this.#options;
    const baselineMs = baselineLengthMs(pace, [...ownProbes, ...functions]);
    const latestMs = clock.now() + MAX_BASELINE_WAIT_FACTOR * baselineMs;
    for (;;) {
      const sinceMs = Math.max(fromMs, windows.quietSinceMs);
      const leftMs = baselineMs - (clock.now() - sinceMs);
      if (leftMs <= 0) return sinceMs;
      if (clock.now() >= latestMs) return clock.now() - baselineMs;
      await sleepFor(Math.min(leftMs, latestMs - clock.now() + 1));
    }
  }
}
