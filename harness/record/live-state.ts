// The current state of a running scenario, updated from its events as they are written.
import type { VrrpInstance } from '../domain/vrrp.ts';
import { CAPABILITIES_THROUGH_VIP } from './capabilities.ts';
import type {
  ProbedCapability,
  FaultPrepared,
  JournalEvent,
  LeaderLeaseEvent,
  ProbeDefinition,
  Sample,
} from './events.ts';
import { isApiserverDraining } from './failures.ts';
import type { PodStateEvent } from './observations.ts';
import { RecentSamples } from './recent-samples.ts';

/** The fields that describe a series' requests. Both probe definitions and probe results have them. */
type SeriesRequestFields = {
  readonly [Key in 'capability' | 'connection' | 'httpVersion' | 'cached']?: ProbeDefinition[Key] | undefined;
};

/** Whether a series stands for API clients: a new HTTP/1.1 connection through the VIP for each request. */
export function isApiClientSeries({ capability, connection, httpVersion }: SeriesRequestFields): boolean {
  return capability === 'api' && connection === 'new' && httpVersion === undefined;
}

/** Whether a series stands for clients of the test service: a new connection to one node for each request. */
export function isNodePortClientSeries({ capability, from, connection }: ProbeDefinition): boolean {
  return capability === 'service' && from === undefined && connection === 'new';
}

/** The series that stand for what clients do with the API. */
export const API_CLIENT_SERIES_FILTERS = {
  api: isApiClientSeries,
  'api-read': ({ capability, cached }) => capability === 'api-read' && !cached,
  'api-write': ({ capability }) => capability === 'api-write',
} as const satisfies Readonly<Partial<Record<ProbedCapability, (series: SeriesRequestFields) => boolean>>>;

/** The current state of one series, as its clients see it. */
export interface LiveSeries {
  readonly capability: ProbedCapability;
  /** The start time of the newest request that has ended. */
  readonly newestMs: number;
  /** The start time of the first failed request since the last success. It is undefined while requests succeed. */
  readonly failingSinceMs?: number | undefined;
  /** The duration of the newest successful request. */
  readonly latencyMs?: number | undefined;
}

interface SeriesState extends LiveSeries {
  readonly definition: ProbeDefinition;
  readonly loginExpires: boolean;
  readonly recent: RecentSamples;
  isFailing: boolean;
  newestMs: number;
  failingSinceMs?: number | undefined;
  latencyMs?: number;
}

/** A fault that is not healed yet. */
export interface LiveFault extends FaultPrepared {
  /** When the injection began. The field is absent until the fault is injected. */
  readonly injectedMs?: number;
  /** How long the injection took. */
  readonly injectionMs?: number;
  /** The host that held the VIP before the fault. */
  readonly holder?: string | undefined;
}

/** The current holder of a leader-election lease, with the times of its election and its last renewal. */
export interface LeaseLeadership {
  readonly holder: string | undefined;
  readonly leadsSinceMs: number;
  readonly renewedMs: number;
}

export class LiveState {
  readonly #series = new Map<string, SeriesState>();
  #apiClient: SeriesState | undefined;
  #newPods: ProbeDefinition | undefined;
  readonly #answeredMs = new Map<ProbedCapability, number>();
  readonly #vipHolders = new Set<string>();
  readonly #advertisedMs = new Map<string, number>();
  readonly #nodesNotReady = new Set<string>();
  /** Entry n − 1 is the time since which at least n nodes have been not Ready. */
  readonly #notReadySinceMs: number[] = [];
  readonly #readyPods = new Set<string>();
  readonly #podsNoLongerReady = new Set<string>();
  readonly #heardMs = new Map<string, number>();
  #vipTakenMs = -Infinity;
  #vipLostSinceMs: number | undefined;
  #clientFailedMs: number | undefined;
  #healingMs = 0;
  #nodeController: LeaseLeadership | undefined;
  #instances: readonly VrrpInstance[] = [];
  readonly #faults = new Map<string, LiveFault>();

  see(event: JournalEvent): void {
    switch (event.type) {
      case 'probes.started':
        for (const definition of event.probes) this.#startSeries(definition, event.atMs);
        return;
      case 'sample':
        this.#seeSample(event);
        return;
      case 'vip.address':
        if (event.present && event.source === 'event') this.#vipTakenMs = event.atMs;
        if (event.present) this.#vipHolders.add(event.host);
        else this.#vipHolders.delete(event.host);
        this.#vipLostSinceMs = this.#vipHolders.size > 0 ? undefined : (this.#vipLostSinceMs ?? event.atMs);
        return;
      case 'vrrp.advert':
        if (event.host !== undefined) this.#advertisedMs.set(event.host, event.atMs);
        return;
      case 'node':
        if (event.ready === 'True' || event.deleted) this.#nodesNotReady.delete(event.node);
        else this.#nodesNotReady.add(event.node);
        this.#notReadySinceMs.splice(this.#nodesNotReady.size);
        if (this.#notReadySinceMs.length < this.#nodesNotReady.size) this.#notReadySinceMs.push(event.atMs);
        return;
      case 'heartbeat':
        this.#heardMs.set(event.node, event.atMs);
        return;
      case 'pod':
        this.#seePod(event);
        return;
      case 'lease':
        this.#seeLease(event);
        return;
      case 'vrrp.configured':
        this.#instances = event.instances;
        return;
      case 'fault.prepared':
        this.#faults.set(event.id, { ...event, holder: this.vipHolders[0] });
        return;
      case 'fault.injected': {
        const fault = this.#faults.get(event.id);
        if (fault)
          this.#faults.set(event.id, {
            ...fault,
            injectedMs: event.fromMs,
            injectionMs: event.toMs - event.fromMs,
          });
        return;
      }
      case 'fault.healed':
        this.#faults.delete(event.id);
        this.#healingMs = event.atMs - (event.fromMs ?? event.atMs);
        return;
      default:
        return;
    }
  }

  #startSeries(definition: ProbeDefinition, atMs: number): void {
    const { name, capability, loginExpires = false } = definition;
    const series = {
      definition,
      capability,
      loginExpires,
      recent: new RecentSamples(definition),
      isFailing: false,
      newestMs: 0,
    };
    this.#series.set(name, series);
    if (isApiClientSeries(definition)) this.#apiClient = series;
    if (definition.task === 'new-pod') this.#newPods = definition;
    // The time without answers is counted from the start of the probes, because no answer could come earlier.
    if (!this.#answeredMs.has(capability)) this.#answeredMs.set(capability, atMs);
  }

  #seeLease({ lease, holder, atMs }: LeaderLeaseEvent): void {
    if (lease !== 'kube-controller-manager') return;
    const before = this.#nodeController;
    const leadsSinceMs = before && before.holder === holder ? before.leadsSinceMs : atMs;
    this.#nodeController = { holder, leadsSinceMs, renewedMs: atMs };
  }

  /** The leading controller-manager, whose node controller marks unresponsive nodes. It is undefined if its lease is not watched. */
  get nodeController(): LeaseLeadership | undefined {
    return this.#nodeController;
  }

  #seePod({ pod, owner, ready, deleted, loopedAt }: PodStateEvent): void {
    if (owner === undefined || loopedAt !== undefined) return;
    const wasReady = this.#readyPods.delete(pod);
    if (ready && !deleted) this.#readyPods.add(pod);
    if (ready || deleted) this.#podsNoLongerReady.delete(pod);
    else if (wasReady) this.#podsNoLongerReady.add(pod);
  }

  /** Pods of workloads that were Ready, and no longer are. */
  get hurtPods(): readonly string[] {
    return [...this.#podsNoLongerReady];
  }

  #seeSample(sample: Sample): void {
    const { probe, atMs, durationMs, status } = sample;
    const series = this.#series.get(probe);
    if (!series || (series.loginExpires && status === 401)) return;
    const ok = sample.ok || (series.capability !== 'apiserver' && isApiserverDraining(sample));
    series.isFailing = !ok;
    series.recent.add(sample, ok);
    if (!ok && CAPABILITIES_THROUGH_VIP.has(series.capability)) {
      this.#clientFailedMs = Math.max(this.#clientFailedMs ?? -Infinity, atMs + durationMs);
    }
    // Timeouts are written late, and say nothing about the time after a newer sample.
    if (atMs >= series.newestMs) {
      series.newestMs = atMs;
      series.failingSinceMs = ok ? undefined : (series.failingSinceMs ?? atMs);
      if (ok) series.latencyMs = durationMs;
    }
    if (!ok) return;
    // Samples are stamped at their start and written at their end, so they can arrive out of order.
    const before = this.#answeredMs.get(series.capability) ?? 0;
    this.#answeredMs.set(series.capability, Math.max(before, atMs + durationMs));
  }

  /** Names of the series whose last sample failed, or that are still recovering. */
  get failingSeries(): readonly string[] {
    return [...this.#series]
      .filter(([, { isFailing, recent }]) => isFailing || recent.isRecovering)
      .map(([name]) => name);
  }

  /** Names of the series that succeed again, but not yet for long enough to end their outage. */
  get recoveringSeries(): readonly string[] {
    return [...this.#series].filter(([, { recent }]) => recent.isRecovering).map(([name]) => name);
  }

  /** The series of the probe `new-pod`, if it is running. */
  get newPods(): ProbeDefinition | undefined {
    return this.#newPods;
  }

  /** The state of each series, by name. */
  get series(): ReadonlyMap<string, LiveSeries> {
    return this.#series;
  }

  /** Returns the start time of the first failed request of API clients since their last success, or undefined while requests succeed. */
  failingSinceMs(): number | undefined {
    return this.#apiClient?.failingSinceMs;
  }

  /** The series of all clients of the API. */
  get clientProbes(): readonly ProbeDefinition[] {
    return [...this.#series.values()]
      .filter(({ capability }) => CAPABILITIES_THROUGH_VIP.has(capability))
      .map(({ definition }) => definition);
  }

  /** When the last failed request of any client of the API ended. */
  get clientFailedMs(): number | undefined {
    return this.#clientFailedMs;
  }

  /** The VRRP instances of keepalived, as they were last read. */
  get instances(): readonly VrrpInstance[] {
    return this.#instances;
  }

  /** Returns the duration of the newest successful request of API clients. */
  latencyMs(): number | undefined {
    return this.#apiClient?.latencyMs;
  }

  /** Faults that are not healed yet, by id. */
  get faults(): ReadonlyMap<string, LiveFault> {
    return this.#faults;
  }

  /** How long the last healing took. */
  get healingMs(): number {
    return this.#healingMs;
  }

  /** Returns when a series of this capability last got a successful answer, or undefined if no series measures the capability. */
  answeredMs(capability: ProbedCapability): number | undefined {
    return this.#answeredMs.get(capability);
  }

  get vipHolders(): readonly string[] {
    return [...this.#vipHolders];
  }

  /** The time since which no host has held the VIP. It is undefined while a host holds the VIP, and before the first address event. */
  get vipLostSinceMs(): number | undefined {
    return this.#vipLostSinceMs;
  }

  /** Returns when the host's last VRRP advert was captured. */
  advertisedMs(host: string): number | undefined {
    return this.#advertisedMs.get(host);
  }

  /** When a host last took the VIP, or -Infinity. */
  get vipTakenMs(): number {
    return this.#vipTakenMs;
  }

  /** When the last heartbeat of each node arrived. */
  get heardMs(): ReadonlyMap<string, number> {
    return this.#heardMs;
  }

  get nodesNotReady(): readonly string[] {
    return [...this.#nodesNotReady];
  }

  /** Returns the time since which at least this many nodes have been not Ready, or undefined while fewer nodes are not Ready. */
  notReadySinceMs(nodes: number): number | undefined {
    return this.#notReadySinceMs[nodes - 1];
  }
}
