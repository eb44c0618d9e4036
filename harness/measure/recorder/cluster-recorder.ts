// Measures a cluster for as long as a run uses it. A scenario is a window in that measurement, and the time since the previous
// window is its baseline.
import { Cluster } from '../../cluster/cluster.ts';
import { endConnectionsFromVip, forgetHalfOpenConnections } from '../../cluster/state/dead-connections.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { clusterMembers } from '../../domain/description.ts';
import { FULL_PACE, type Pace } from '../../domain/pace.ts';
import type { JournalWriter, ProbeDefinition } from '../../record/events.ts';
import { LiveState } from '../../record/live-state.ts';
import type { RunClock } from '../../util/clock.ts';
import { letTimePass } from '../../util/wait.ts';
import type { ProbeSelection } from '../probes/probe.ts';
import { type Processes, startCpuMonitor } from './cpu.ts';
import { type Measurement, startMeasurement } from './through-hosts.ts';
import { Windows } from './windows.ts';

/** How long nothing may fail before a fault, at full pace. */
const BASELINE_MS = 3_000;
/** Of the slowest series: one more than the check baseline-load requires. */
const BASELINE_SAMPLES = 6;
/** If something still fails then, the scenario begins anyway, and its baseline shows it. */
const BASELINES_AT_MOST = 4;
/** Longer than any scenario, unless `--for` prolongs it. */
const LONGEST_MS = 30 * 60_000;

export interface WindowRequest {
  /** Since when the cluster has been in the state in which the scenario finds it. */
  readonly fromMs: number;
  /** Which probes the scenario needs, and how often. */
  readonly probes: ProbeSelection;
  /** Set if the scenario has changed the cluster, so that no other measurement fits. */
  readonly isChanged?: boolean | undefined;
  /** holdfast's other processes, whose CPU use is measured. */
  readonly processes: Processes;
}

/** How a scenario measures. */
export interface Measuring {
  /** What is known of the cluster at this moment, from the events of the window. */
  readonly live: LiveState;
  /** Resolves when the window is open and has a baseline. */
  open(request: WindowRequest): Promise<void>;
  /**
   * Resolves when the last event of the window is in the journal. Does nothing without a window.
   * @param healedMs when the last fault was healed, if pods that were created since may stay pending
   */
  close(healedMs?: number): Promise<void>;
}

export interface ClusterRecorderOptions {
  readonly testbed: Testbed;
  readonly journal: JournalWriter;
  readonly clock: RunClock;
  /** From `--for`. */
  readonly durationMs?: number | undefined;
  /** Added by the user. */
  readonly ownProbes?: readonly ProbeDefinition[];
  /** Default: the full one. */
  readonly pace?: Pace | undefined;
  /** Of the pods that a probe creates. */
  readonly podImage?: string | undefined;
}

interface Running {
  readonly selection: string;
  readonly isChanged: boolean;
  /** When every probe had delivered a sample. */
  readonly startedMs: number;
  readonly windows: Windows;
  readonly measurement: Measurement;
}

export class ClusterRecorder implements Measuring {
  readonly live = new LiveState();
  readonly #options: ClusterRecorderOptions;
  readonly #journal: JournalWriter;
  #cluster: Promise<Cluster> | undefined;
  #running: Promise<Running> | undefined;
  /** Between two windows. */
  #cleaning: Promise<void> | undefined;
  /** Ends the measurements that last as long as the window. */
  #closeWindow: (() => Promise<void>) | undefined;

  constructor(options: ClusterRecorderOptions) {
    this.#options = options;
    this.#journal = {
      append: (event) => {
        options.journal.append(event);
        this.live.see(event);
      },
    };
  }

  /** Starts the probes that the next scenario needs, unless they run already. Errors appear when its window opens. */
  prepare(probes: ProbeSelection = {}): void {
    this.#measuring(probes).catch(() => undefined);
  }

  async open({ fromMs, probes, isChanged, processes }: WindowRequest): Promise<void> {
    const { testbed, clock } = this.#options;
    const { windows, startedMs } = await this.#measuring(probes, isChanged);
    await (this.#cleaning ?? this.#clean());
    this.#cleaning = undefined;
    windows.open(await this.#baseline(windows, Math.max(fromMs, startedMs, windows.endedMs)));
    const all = { ...processes, recorder: process.pid };
    this.#closeWindow = startCpuMonitor({ testbed, journal: this.#journal, clock, processes: all });
  }

  /** @param next the probes of the next scenario, to which the measurement changes if it can */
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
    running.windows.close(clock.now());
    if (switchedMs !== undefined)
      this.#running = Promise.resolve({ ...running, selection, startedMs: switchedMs });
    this.#cleaning = this.#clean();
    this.#cleaning.catch(() => undefined);
    await closed;
  }

  /** Dead connections from earlier faults would cause failures in the next scenario. On attached clusters, only those of the probes go. */
  async #clean(): Promise<void> {
    const { testbed } = this.#options;
    const { topology } = testbed.descriptor;
    if (!topology.cluster.hasWorkload) return;
    const hosts = clusterMembers(topology).map(({ name }) => testbed.host(name));
    if (!topology.cluster.isLab) return forgetHalfOpenConnections(hosts, topology.observer.address);
    await Promise.all([forgetHalfOpenConnections(hosts), endConnectionsFromVip(hosts, topology.vip.address)]);
  }

  /** Ends the measurement. */
  async stop(): Promise<void> {
    await this.close();
    const running = await this.#running?.catch(() => undefined);
    this.#running = undefined;
    await running?.measurement.stop();
  }

  /** The running measurement, or a new one if it does not fit. */
  async #measuring(probes: ProbeSelection, isChanged = false): Promise<Running> {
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

  async #start(selection: ProbeSelection, isChanged: boolean): Promise<Running> {
    const { testbed, clock, durationMs = 0, ownProbes = [], podImage, pace } = this.#options;
    this.#cluster ??= Cluster.attach(testbed);
    const cluster = await this.#cluster;
    const windows = new Windows(this.#journal);
    const maxDurationMs = LONGEST_MS + durationMs;
    const measured = {
      testbed,
      cluster,
      clock,
      windows,
      selection,
      ownProbes,
      podImage,
      pace,
      maxDurationMs,
    };
    const measurement = await startMeasurement(measured);
    const startedMs = clock.now();
    return { selection: JSON.stringify(selection), isChanged, startedMs, windows, measurement };
  }

  /** Waits until nothing has failed for a while. @returns the beginning of that time */
  async #baseline(windows: Windows, fromMs: number): Promise<number> {
    const { clock, pace, ownProbes = [] } = this.#options;
    const ofPace = (BASELINE_MS * (pace?.intervalMs ?? 0)) / FULL_PACE.intervalMs;
    const baselineMs = Math.max(
      BASELINE_MS,
      ofPace,
      ...ownProbes.map(({ intervalMs }) => BASELINE_SAMPLES * intervalMs),
    );
    const latestMs = clock.now() + BASELINES_AT_MOST * baselineMs;
    for (;;) {
      const sinceMs = Math.max(fromMs, windows.calmSinceMs);
      const leftMs = baselineMs - (clock.now() - sinceMs);
      if (leftMs <= 0) return sinceMs;
      if (clock.now() >= latestMs) return clock.now() - baselineMs;
      await letTimePass(Math.min(leftMs, latestMs - clock.now() + 1));
    }
  }
}
