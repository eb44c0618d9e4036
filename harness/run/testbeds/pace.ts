// Chooses the interval and timeout of a run's probes: when the cluster is at rest, and again between scenarios.
import { availableParallelism } from 'node:os';
import { endpointUrl, releaseFactsOf } from '../../domain/facts.ts';
import { FULL_PROBE_PACE, isFullProbePace, type ProbePace } from '../../domain/pace.ts';
import type { Testbed } from '../../hosts/provider.ts';
import {
  curlRequestTimer,
  describeProbeLoad,
  findSustainablePace,
  scaleSeriesToPace,
} from '../../measure/probes/baseline.ts';
import { selectProbes } from '../../measure/probes/selection.ts';
import { sleepFor } from '../../util/wait.ts';
import type { ExperimentFrame } from '../experiment.ts';
import { coresNeededFor } from '../labs/capacity.ts';
import type { ResolvedRunRequest } from '../options/complete-request.ts';

const EMULATED_PROBE_TIMING = { intervalMs: 250, timeoutMs: 1000 };
/** A recovery takes far longer than a failover, and faster probes would take CPU time from the runbook. */
const DRILL_PROBE_INTERVAL_MS = 200;
/** A lab is at rest if it uses at most this share of the cores for a second. One that has just booted needs all of them. */
const RESTING_CPU_SHARE = 0.6;
const MAX_WAIT_FOR_REST_S = 20;

type PaceFrame = Pick<ExperimentFrame, 'journal' | 'clock' | 'note'>;

export class RunPace {
  readonly #frame: PaceFrame;
  readonly #testbed: Testbed;
  readonly #request: ResolvedRunRequest;
  #inForce: ProbePace | undefined;
  #lastMeasured: ProbePace | undefined;

  constructor(frame: PaceFrame, testbed: Testbed, request: ResolvedRunRequest) {
    this.#frame = frame;
    this.#testbed = testbed;
    this.#request = request;
  }

  /** Returns undefined at the full pace. */
  get current(): ProbePace | undefined {
    return this.#inForce && isFullProbePace(this.#inForce) ? undefined : this.#inForce;
  }

  /** If the API is down, the first scenario reports that. */
  async measureAtRest(signal: AbortSignal): Promise<void> {
    const { intervalMs = FULL_PROBE_PACE.intervalMs, timeoutMs = FULL_PROBE_PACE.timeoutMs } = this.#wanted();
    const { slowness } = this.#testbed.descriptor.topology;
    if (this.#request.intervalMs === undefined && !slowness) await waitForRest(this.#testbed, signal);
    const found = await this.#measure(this.#testbed);
    if (found ?? !isFullProbePace({ intervalMs, timeoutMs }))
      this.#adopt(found ?? { intervalMs, timeoutMs, roundTripMs: 0, usualMs: 0, slowness });
  }

  /**
   * A single measurement can be off by chance, so the pace changes only if two in a row agree.
   * @returns whether the pace has changed
   */
  async measureAgain(testbed: Testbed): Promise<boolean> {
    const [before, found] = [this.#lastMeasured, await this.#measure(testbed).catch(() => undefined)];
    this.#lastMeasured = found;
    if (!before || !found || !isSamePace(before, found)) return false;
    if (isSamePace(found, this.#inForce ?? FULL_PROBE_PACE)) return false;
    this.#adopt(found);
    return true;
  }

  /** Emulated machines get a slower fixed pace, because they respond much faster at rest than while programs are starting. */
  #wanted(): Parameters<typeof findSustainablePace>[1] {
    const { intervalMs, timeoutMs, drills } = this.#request;
    const { slowness } = this.#testbed.descriptor.topology;
    return {
      intervalMs: intervalMs ?? (slowness && slowness * EMULATED_PROBE_TIMING.intervalMs),
      minIntervalMs: drills?.areAll ? DRILL_PROBE_INTERVAL_MS : undefined,
      timeoutMs: timeoutMs ?? (slowness && slowness * EMULATED_PROBE_TIMING.timeoutMs),
    };
  }

  async #measure(testbed: Testbed): Promise<ProbePace | undefined> {
    const { topology } = testbed.descriptor;
    const url = `${endpointUrl(topology)}${releaseFactsOf(topology).readyPath}`;
    const cores = await coresOf(testbed);
    const found = await findSustainablePace(
      curlRequestTimer(testbed.observer, url),
      this.#wanted(),
      testbed.cpuSeconds && cores,
      coresNeededFor(topology.hosts.length) > cores,
    );
    return found && { ...found, slowness: topology.slowness };
  }

  #adopt(pace: ProbePace): void {
    const { journal, clock, note } = this.#frame;
    const { topology } = this.#testbed.descriptor;
    this.#inForce = pace;
    journal.append({ type: 'baseline', atMs: clock.now(), pace });
    const series = [...selectProbes({ topology }), ...this.#request.ownProbes].map((one) =>
      scaleSeriesToPace(one, pace),
    );
    for (const line of describeProbeLoad(series, pace)) note(line);
  }
}

function isSamePace(one: ProbePace, other: Pick<ProbePace, 'intervalMs' | 'timeoutMs'>): boolean {
  return one.intervalMs === other.intervalMs && one.timeoutMs === other.timeoutMs;
}

async function coresOf(testbed: Testbed): Promise<number> {
  return testbed.cpuSeconds ? Number((await testbed.observer.run(['nproc'])).stdout) : availableParallelism();
}

async function waitForRest(testbed: Testbed, signal: AbortSignal): Promise<void> {
  if (!testbed.cpuSeconds) return;
  const readUsedS = async (): Promise<number> =>
    [...((await testbed.cpuSeconds?.())?.values() ?? [])].reduce((sum, seconds) => sum + seconds, 0);
  const cores = await coresOf(testbed);
  let usedS = await readUsedS();
  for (let waitedS = 0; waitedS < MAX_WAIT_FOR_REST_S; waitedS += 1) {
    const beforeS = usedS;
    await sleepFor(1_000, signal);
    usedS = await readUsedS();
    if (usedS - beforeS <= RESTING_CPU_SHARE * cores) return;
  }
}
