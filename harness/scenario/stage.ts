// Implements the operations that the body of a scenario can use, and decides when its faults may be healed.
import { type Cluster, publicCluster } from '../cluster/cluster.ts';
import { hostsAway } from '../model/damage.ts';
import type { LiveState } from '../record/live-state.ts';
import { seededRandom, seedFor } from '../util/random.ts';
import { letTimePass } from '../util/wait.ts';
import type { ExecuteOptions } from './context.ts';
import { declaredInjection } from './declared-faults.ts';
import type { Stage } from './definition.ts';
import { createDemand } from './demands.ts';
import type { Injected, Injections } from './injections.ts';
import { awaitVipMove, type Observed, outlastGracePeriod, outlastOutage } from './observing.ts';
import { awaitReplacements, awaitSteady, logapiOf } from './state.ts';
import type { Survivor } from './survivor.ts';
import { resolveTargets, type Targets } from './targets.ts';
import { faultLimitMs } from './time-limits.ts';

const STEADY_AGAIN_MS = 180_000;
/** `observe` is never cut shorter than this, because a body may call it in a loop that would otherwise spin. */
const SHORTEST_OBSERVATION_MS = 100;

export class Performance {
  readonly #options: ExecuteOptions;
  readonly #cluster: Cluster;
  readonly #injections: Injections;
  readonly #survivor: Survivor;
  /** Set once the body has read `durationMs`. Such a body decides for itself what --for means. */
  #ownsDuration = false;

  constructor(options: ExecuteOptions, cluster: Cluster, injections: Injections, survivor: Survivor) {
    this.#options = options;
    this.#cluster = cluster;
    this.#injections = injections;
    this.#survivor = survivor;
  }

  /** Runs the body, and then waits until the faults that are still active may be healed. */
  async run(): Promise<void> {
    const { definition, durationMs, name } = this.#options;
    const stage = this.#stage();
    for (const step of (await definition.steps?.(stage)) ?? [])
      await this.#injections.requirePerformable(step);
    await definition.body(stage);
    if (durationMs !== undefined && !this.#ownsDuration && !this.#injections.hasInjected)
      stage.note(withoutEffect(name));
    await this.#finish(this.#injections.inForce);
  }

  /** The duration of each fault if --for sets it, and otherwise undefined. */
  get #lengthMs(): number | undefined {
    return this.#ownsDuration ? undefined : this.#options.durationMs;
  }

  /** Returns how much longer --for keeps the newest of these faults active, or undefined if --for does not apply. */
  #leftMs(faults: readonly Injected[]): number | undefined {
    const [newest, lengthMs] = [faults.at(-1), this.#lengthMs];
    return newest && lengthMs && Math.max(0, newest.sinceMs + lengthMs - this.#options.clock.now());
  }

  /**
   * Keeps the faults active for the duration of --for, and at least until their promise has been tested. Then checks that they are still
   * active.
   */
  async #finish(faults: readonly Injected[]): Promise<void> {
    await letTimePass(this.#leftMs(faults) ?? 0, this.#options.signal);
    await this.#outlastOutage();
    await this.#survivor.ask();
    await Promise.all(faults.map((fault) => this.#injections.confirm(fault)));
  }

  #away(): readonly string[] {
    return this.#injections.inForce.flatMap(({ effect }) => hostsAway(effect));
  }

  get #observed(): Observed<keyof LiveState> {
    const { measuring, signal } = this.#options;
    return { live: measuring.live, topology: this.#cluster.topology, signal };
  }

  #outlastOutage(): Promise<void> {
    return outlastOutage(this.#observed, () => this.#options.clock.now());
  }

  #stage(): Stage {
    const [options, cluster, injections] = [this.#options, this.#cluster, this.#injections];
    const { name, iteration, seed, signal, recorder, clock } = options;
    const random = seededRandom(seedFor(seed, `${name} ${iteration}`));
    const note = (text: string): void => recorder.append({ type: 'note', atMs: clock.now(), text });
    const hosts = (target: Targets): Promise<readonly string[]> =>
      resolveTargets({ cluster, random, away: this.#away() }, target);
    const takeDuration = (): number | undefined => {
      this.#ownsDuration = true;
      return options.durationMs;
    };
    return {
      cluster: publicCluster(cluster),
      signal,
      random,
      hosts,
      note,
      inject: (fault, host) => this.#inject({ name: fault, chosen: host }, hosts),
      perform: ({ finish, ...step }) =>
        injections.perform({
          ...step,
          // Like a fault, a maintenance step lasts until clients are served again, because an apiserver reports its new version before it
          // is ready.
          finish: () => finish().then((evidence) => this.#outlastOutage().then(() => evidence)),
        }),
      observe: (wantedMs) => {
        const mostMs = Math.max(this.#leftMs(injections.inForce) ?? Infinity, SHORTEST_OBSERVATION_MS);
        return letTimePass(Math.min(wantedMs, mostMs), signal);
      },
      vipLeaves: async (formerHolders, timeoutMs) => {
        const missing = await awaitVipMove(this.#observed, formerHolders, timeoutMs);
        if (missing !== undefined) note(missing);
      },
      kubernetesReacts: () => this.#awaitKubernetes(note),
      steadyAgain: async (timeoutMs = STEADY_AGAIN_MS) => {
        await injections.settle(signal);
        await awaitSteady(options, cluster, 'between', timeoutMs);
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

  async #awaitKubernetes(note: Stage['note']): Promise<void> {
    const { signal, clock } = this.#options;
    const sinceMs = this.#injections.inForce.at(-1)?.sinceMs;
    if (sinceMs === undefined || this.#lengthMs !== undefined) return;
    await outlastGracePeriod(this.#observed, sinceMs, () => clock.now());
    const missing = await awaitReplacements(this.#cluster, this.#away(), signal);
    if (missing !== undefined) note(missing);
  }

  async #inject(
    which: Parameters<typeof declaredInjection>[1],
    hosts: Stage['hosts'],
  ): ReturnType<Stage['inject']> {
    await this.#survivor.ask();
    const wanted = await declaredInjection(this.#options.definition.faults, which, hosts);
    const injection = await this.#injections.inject({ ...wanted, limitMs: faultLimitMs(this.#options) });
    const own = (): readonly Injected[] =>
      this.#injections.inForce.filter(({ call }) => call.id === injection.id);
    return { ...injection, heal: () => this.#finish(own()).then(() => injection.heal()) };
  }
}

function withoutEffect(scenario: string): string {
  return `--for has no effect on ${scenario}: it injects no fault that lasts`;
}
