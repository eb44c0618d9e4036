// Implements the operations that the body of a scenario can use, and decides when its faults may be healed.
import { type Cluster, asPublicCluster } from '../cluster/cluster.ts';
import type { SnapshotWithDesign } from '../domain/snapshot.ts';
import { hostsDownOrFrozen } from '../model/damage.ts';
import { controlPlaneUnderEffects } from '../model/impact.ts';
import { steadyCluster } from '../model/steady-cluster.ts';
import type { LiveState } from '../record/live-state.ts';
import { seededRandom, deriveSeed } from '../util/random.ts';
import { formatRoundedTime } from '../util/text.ts';
import { sleepFor } from '../util/wait.ts';
import type { ExecuteScenarioOptions } from './context.ts';
import { resolveDeclaredFault } from './declared-faults.ts';
import type { Stage } from './definition.ts';
import { createDemand } from './demands.ts';
import { apiLimitInForceMs, createCertainFailureTest } from './early-end.ts';
import { waitForHeartbeats } from './heartbeats.ts';
import type { TrackedInjection, FaultInjector } from './injections.ts';
import { waitForNodeGracePeriod } from './node-grace.ts';
import { awaitVipMove, type LiveWaitContext, waitForOutageToEnd } from './observing.ts';
import { requireOwnProbesWork, waitForLimitedProbes } from './own-probes.ts';
import { waitForReplacementPods, waitAndRecordSteadyState, logapiOf } from './state.ts';
import type { FailoverTester } from './survivor.ts';
import { resolveTargets, type Targets } from './targets.ts';
import { faultLimitMs } from './time-limits.ts';

const STEADY_AGAIN_TIMEOUT_MS = 180_000;
/** `observe` is never cut shorter than this, because a body may call it in a loop that would otherwise spin. */
const MIN_OBSERVE_MS = 100;
/** The test of a node that has taken over begins this long before the next fault is due, so that it does not delay that fault. */
const FAILOVER_TEST_LEAD_MS = 3_000;
const MAX_UNREPORTED_DELAY_MS = 1_000;

export class ScenarioBodyRunner {
  readonly #options: ExecuteScenarioOptions;
  readonly #cluster: Cluster;
  readonly #injections: FaultInjector;
  readonly #failoverTester: FailoverTester;
  /** Set once the body has read `durationMs`. Such a body decides for itself what --for means. */
  #ownsDuration = false;
  #injectionCount = 0;

  constructor(
    options: ExecuteScenarioOptions,
    cluster: Cluster,
    injections: FaultInjector,
    survivor: FailoverTester,
  ) {
    this.#options = options;
    this.#cluster = cluster;
    this.#injections = injections;
    this.#failoverTester = survivor;
  }

  /** Runs the body, and then waits until the faults that are still active may be healed. */
  async run(): Promise<void> {
    const { definition, durationMs, name, test } = this.#options;
    requireOwnProbesWork(this.#options);
    const stage = this.#createStage();
    for (const step of (await definition.steps?.(stage)) ?? [])
      await this.#injections.requirePerformable(step);
    await definition.body(stage);
    if (test?.hold) await waitForLimitedProbes(this.#options, test.hold, this.#isQuorumLost());
    if (durationMs !== undefined && !this.#ownsDuration && !this.#injections.hasInjected)
      stage.note(durationIgnoredNote(name));
    await this.#holdUntilHealable(this.#injections.inForce);
  }

  /** The duration of each fault if --for sets it, and otherwise undefined. */
  get #faultDurationMs(): number | undefined {
    return this.#ownsDuration ? undefined : this.#options.durationMs;
  }

  /** Returns how much longer --for keeps the newest of these faults active, or undefined if --for does not apply. */
  #remainingFaultMs(faults: readonly TrackedInjection[]): number | undefined {
    const [newest, lengthMs] = [faults.at(-1), this.#faultDurationMs];
    return newest && lengthMs && Math.max(0, newest.sinceMs + lengthMs - this.#options.clock.now());
  }

  /**
   * Keeps the faults active for the duration of --for, and at least until their promise has been tested. Then checks that they are still
   * active.
   */
  async #holdUntilHealable(faults: readonly TrackedInjection[]): Promise<void> {
    await sleepFor(this.#remainingFaultMs(faults) ?? 0, this.#options.signal);
    // A fault that begins meanwhile needs its time too, because any healing ends the phase in which it is judged.
    for (let known = -1; known < this.#injectionCount;) {
      known = this.#injectionCount;
      await this.#waitForOutageToEnd(createCertainFailureTest(this.#options));
      await this.#failoverTester.ask();
      await waitForHeartbeats(this.#options);
    }
    await Promise.all(faults.map((fault) => this.#injections.confirm(fault)));
  }

  #offOrFrozenHosts(): readonly string[] {
    return this.#injections.inForce.flatMap(({ effect }) => hostsDownOrFrozen(effect));
  }

  get #waitContext(): LiveWaitContext<keyof LiveState> {
    const { measuring, signal } = this.#options;
    return { live: measuring.live, topology: this.#cluster.topology, signal };
  }

  #waitForOutageToEnd(hasFailed?: (injectedMs: number) => boolean): Promise<void> {
    return waitForOutageToEnd(
      this.#waitContext,
      this.#modelInput,
      () => this.#options.clock.now(),
      hasFailed,
      () => apiLimitInForceMs(this.#options),
    );
  }

  #createStage(): Stage {
    const [options, cluster, injections] = [this.#options, this.#cluster, this.#injections];
    const { name, iteration, seed, signal, recorder, clock } = options;
    const random = seededRandom(deriveSeed(seed, `${name} ${iteration}`));
    const note = (text: string): void => recorder.append({ type: 'note', atMs: clock.now(), text });
    const hosts = (target: Targets): Promise<readonly string[]> =>
      resolveTargets({ cluster, random, away: this.#offOrFrozenHosts() }, target);
    const takeDuration = (): number | undefined => {
      this.#ownsDuration = true;
      return options.durationMs;
    };
    return {
      cluster: asPublicCluster(cluster),
      signal,
      random,
      hosts,
      note,
      inject: (fault, host) => this.#inject({ name: fault, chosen: host }, hosts),
      injectAfter: (delayMs, fault, host) => this.#inject({ name: fault, chosen: host }, hosts, delayMs),
      perform: ({ finish, ...step }) =>
        injections.perform({
          ...step,
          // Like a fault, a maintenance step lasts until clients are served again, because an apiserver reports its new version before it
          // is ready.
          finish: () => finish().then((evidence) => this.#waitForOutageToEnd().then(() => evidence)),
        }),
      observe: (wantedMs) => this.#observe(wantedMs),
      vipLeaves: async (formerHolders, timeoutMs) => {
        const missing = await awaitVipMove(this.#waitContext, formerHolders, timeoutMs);
        if (missing !== undefined) note(missing);
      },
      kubernetesReacts: () => this.#awaitKubernetes(note),
      isQuorumLost: () => this.#isQuorumLost(),
      steadyAgain: async (timeoutMs = STEADY_AGAIN_TIMEOUT_MS) => {
        await injections.settle(signal);
        await waitAndRecordSteadyState(options, cluster, 'between', timeoutMs);
      },
      demand: createDemand(recorder, clock, signal),
      logapi: logapiOf(cluster),
      get durationMs() {
        return takeDuration();
      },
      sinceAdvertMs: (host) => {
        const advertisedMs = options.measuring.live.advertisedMs(host);
        return advertisedMs === undefined ? undefined : clock.now() - advertisedMs;
      },
    };
  }

  #observe(wantedMs: number): Promise<void> {
    const mostMs = Math.max(this.#remainingFaultMs(this.#injections.inForce) ?? Infinity, MIN_OBSERVE_MS);
    return sleepFor(Math.min(wantedMs, mostMs), this.#options.signal);
  }

  get #modelInput(): SnapshotWithDesign {
    return steadyCluster(this.#cluster.topology, this.#injections.stateBeforeFaults);
  }

  #isQuorumLost(): boolean {
    const effects = this.#injections.inForce.map(({ effect }) => effect);
    return controlPlaneUnderEffects(this.#modelInput, effects).quorum.state === 'lost';
  }

  async #awaitKubernetes(note: Stage['note']): Promise<void> {
    const { signal, clock } = this.#options;
    const sinceMs = this.#injections.inForce.at(-1)?.sinceMs;
    if (sinceMs === undefined || this.#faultDurationMs !== undefined) return;
    const context = { ...this.#waitContext, readHeartbeats: () => this.#cluster.heartbeatsMs() };
    await waitForNodeGracePeriod(context, sinceMs, () => clock.now());
    const missing = await waitForReplacementPods(this.#cluster, this.#offOrFrozenHosts(), signal);
    if (missing !== undefined) note(missing);
  }

  async #inject(
    which: Parameters<typeof resolveDeclaredFault>[1],
    hosts: Stage['hosts'],
    delayMs?: number,
  ): ReturnType<Stage['inject']> {
    const { clock, recorder } = this.#options;
    const askedMs = clock.now();
    const dueMs = askedMs + (delayMs ?? 0);
    const waitUntil = async (atMs: number): Promise<void> => {
      if (atMs > clock.now()) await this.#observe(atMs - clock.now());
    };
    await waitUntil(dueMs - FAILOVER_TEST_LEAD_MS);
    await this.#failoverTester.ask();
    await waitUntil(dueMs);
    const wanted = await resolveDeclaredFault(this.#options.definition.faults, which, hosts);
    const startedMs = clock.now();
    const injection = await this.#injections.inject({ ...wanted, limitMs: faultLimitMs(this.#options) });
    this.#injectionCount += 1;
    const beganMs = startedMs + injection.leadMs;
    if (delayMs !== undefined && beganMs - dueMs > MAX_UNREPORTED_DELAY_MS) {
      const text = `${wanted.kind} on ${wanted.targets.join(', ')} began ${formatRoundedTime(beganMs - dueMs)} later than the scenario says`;
      recorder.append({ type: 'note', atMs: clock.now(), text, isCaveat: true });
    }
    const own = (): readonly TrackedInjection[] =>
      this.#injections.inForce.filter(({ call }) => call.id === injection.id);
    return {
      ...injection,
      leadMs: beganMs - askedMs,
      heal: () => this.#holdUntilHealable(own()).then(() => injection.heal()),
    };
  }
}

function durationIgnoredNote(scenario: string): string {
  return `--for has no effect on ${scenario}: it injects no fault that lasts`;
}
