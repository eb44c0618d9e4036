// Derives the changes of a cluster, such as node states, versions, leaders and restarts, from holdfast's watch on its API.
import type {
  ClusterWatchEvent,
  JournalEvent,
  LeaderLeaseEvent,
  NodeStateEvent,
  PodStateEvent,
} from './events.ts';

/** A change of the cluster that happened at some time between `fromMs` and `atMs`. */
export interface ClusterChange {
  readonly fromMs: number;
  readonly atMs: number;
  readonly what: (typeof CLUSTER_CHANGE_KINDS)[number];
  /** The node that changed. It is absent for leader changes, notes, and the apiservers of a managed cluster. */
  readonly host?: string | undefined;
  /** The program that changed. It is absent if the change concerns the node itself. */
  readonly program?: string | undefined;
  /** The version or leader before and after the change. For a note, `is` holds the text. */
  readonly was?: string | undefined;
  readonly is?: string | undefined;
}

export const CLUSTER_CHANGE_KINDS = [
  'joined',
  'removed',
  'cordoned',
  'uncordoned',
  'not ready',
  'ready',
  'rebooted',
  'restarted',
  'version',
  'leader',
  'note',
] as const;

/** Lists, and the events that were missed, arrive within this time after the watch has opened. */
const WATCH_CATCH_UP_MS = 1_000;
export const APISERVER_PROGRAM = 'kube-apiserver';
/**
 * A restart this shortly before a version change is part of the upgrade. The kubelet first reports an upgraded static pod's new start with
 * the old version, which lasted 0.8 s in a real upgrade.
 */
const UPGRADE_RESTART_WINDOW_MS = 5_000;

/** Takes events in the order of the journal, and returns the changes that each one shows. */
export class ClusterChangeDetector {
  readonly #nodes = new Map<string, NodeStateEvent>();
  readonly #pods = new Map<string, PodStateEvent>();
  readonly #leases = new Map<string, LeaderLeaseEvent>();
  #version: string | undefined;
  #firstMs: number | undefined;
  #openedMs = -Infinity;
  #closedMs = Infinity;

  see(event: JournalEvent): readonly ClusterChange[] {
    switch (event.type) {
      case 'cluster.watch':
        return this.#seeWatch(event);
      case 'node':
        return this.#seeNode(event);
      case 'pod':
        return this.#seePod(event);
      case 'lease':
        return this.#seeLease(event);
      case 'note':
        return event.by ? [{ fromMs: event.atMs, atMs: event.atMs, what: 'note', is: event.text }] : [];
      default:
        return [];
    }
  }

  /**
   * Returns the time span of a change. A change that arrives just after a reconnect may have happened at any time while the watch was
   * closed.
   */
  #span(atMs: number): Pick<ClusterChange, 'fromMs' | 'atMs'> {
    return {
      fromMs: atMs - this.#openedMs < WATCH_CATCH_UP_MS ? Math.min(atMs, this.#closedMs) : atMs,
      atMs,
    };
  }

  #seeWatch({ atMs, change, version }: ClusterWatchEvent): ClusterChange[] {
    if (change === 'closed') {
      this.#closedMs = atMs;
      return [];
    }
    this.#openedMs = atMs;
    this.#firstMs ??= atMs;
    const was = this.#version;
    this.#version = version ?? was;
    // If static pods are visible, they report the version of each apiserver. This fallback is for managed clusters, which hide those pods.
    if (this.#pods.size > 0 || was === undefined || version === undefined || version === was) return [];
    return [{ ...this.#span(atMs), what: 'version', program: APISERVER_PROGRAM, was, is: version }];
  }

  #seeNode(event: NodeStateEvent): ClusterChange[] {
    const { node: host, atMs, deleted, ready, cordoned, kubelet, boot } = event;
    const before = this.#nodes.get(host);
    const change = (what: ClusterChange['what'], more: Partial<ClusterChange> = {}): ClusterChange => ({
      ...this.#span(atMs),
      what,
      host,
      ...more,
    });
    if (deleted) {
      this.#nodes.delete(host);
      return [change('removed')];
    }
    this.#nodes.set(host, event);
    if (!before) return atMs - (this.#firstMs ?? atMs) < WATCH_CATCH_UP_MS ? [] : [change('joined')];
    const isReady = ready === 'True';
    return [
      ...(boot === before.boot ? [] : [change('rebooted')]),
      ...(isReady === (before.ready === 'True') ? [] : [change(isReady ? 'ready' : 'not ready')]),
      ...(cordoned === before.cordoned ? [] : [change(cordoned ? 'cordoned' : 'uncordoned')]),
      ...(kubelet === before.kubelet
        ? []
        : [change('version', { program: 'kubelet', was: before.kubelet, is: kubelet })]),
    ];
  }

  /** Only static pods are tracked here. Other pods have no `version`. */
  #seePod(event: PodStateEvent): ClusterChange[] {
    const { pod, node: host = '', version, started, atMs, deleted } = event;
    if (version === undefined || deleted !== undefined) return [];
    const before = this.#pods.get(pod);
    const isNew = before !== undefined && before.version !== version;
    // A container that is still starting has no start time yet.
    this.#pods.set(pod, { ...event, started: started ?? (isNew ? undefined : before?.started) });
    if (!before) return [];
    const name = pod.slice(pod.indexOf('/') + 1);
    // The kubelet appends the node's name to the name of a static pod.
    const program = name.endsWith(`-${host}`) ? name.slice(0, -host.length - 1) : name;
    const change = { ...this.#span(atMs), host, program };
    if (isNew) return [{ ...change, what: 'version', was: before.version, is: version }];
    const hasRestarted = started !== undefined && before.started !== undefined && started !== before.started;
    return hasRestarted ? [{ ...change, what: 'restarted' }] : [];
  }

  /** A leader may have lost its lease at any time since its last renewal. */
  #seeLease(event: LeaderLeaseEvent): ClusterChange[] {
    const { lease: program, holder: is, atMs } = event;
    const before = this.#leases.get(program);
    // A leader that shuts down cleanly releases its lease first. Keep the old holder, so that the next holder counts as a change.
    this.#leases.set(program, is === undefined && before ? { ...before, atMs } : event);
    if (!before || is === undefined || is === before.holder) return [];
    return [{ fromMs: before.atMs, atMs, what: 'leader', program, was: before.holder, is }];
  }
}

/** Returns the changes in order of time. A restart that is part of an upgrade is left out. */
export function findClusterChanges(events: readonly JournalEvent[]): readonly ClusterChange[] {
  const seen = new ClusterChangeDetector();
  const changes = events.flatMap((event) => seen.see(event)).toSorted((one, other) => one.atMs - other.atMs);
  const versions = changes.filter(({ what }) => what === 'version');
  const isUpgrade = ({ what, host, program, atMs }: ClusterChange): boolean =>
    what === 'restarted' &&
    versions.some(
      (one) =>
        one.host === host &&
        one.program === program &&
        one.atMs >= atMs &&
        one.atMs - atMs <= UPGRADE_RESTART_WINDOW_MS,
    );
  return changes.filter((change) => !isUpgrade(change));
}
