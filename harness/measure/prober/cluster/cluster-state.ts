// Keeps the last known state of nodes, pods and leader elections, and finds changes.
import { isDeepStrictEqual } from 'node:util';
import { parseLeaderElection, isWorkloadLease } from '../../../domain/heartbeats.ts';
import { isHoldfastNamespace } from '../../../domain/workloads/owners.ts';
import type { PodStateEvent } from '../../../record/events.ts';
import type { ProberEvent } from '../../probes/protocol.ts';
import { belongsToNewPodProbe } from '../../workload/new-pod.ts';
import { MIRROR_POD_ANNOTATION, type WatchedObject, type WatchEvent } from '../watch-lines.ts';
import { workloadStateOfPod } from './workload-state.ts';

export type WatchedKind =
  'node' | 'heartbeat' | 'pod' | 'lease' | 'lease.held' | 'Deployment' | 'StatefulSet';

type ObjectStateEvent = Extract<ProberEvent, { type: WatchedKind | 'replicas' }>;

/** The leases for leader election of the control plane. */
const LEADER_ELECTION_LEASES: ReadonlySet<string> = new Set(['kube-controller-manager', 'kube-scheduler']);

interface TrackedObject {
  readonly seen: ObjectStateEvent;
  readonly version: number;
  readonly uid: string | undefined;
  readonly arrivedMs: number;
}

export class WatchedObjectCache {
  readonly #known: Readonly<Record<WatchedKind, Map<string, TrackedObject>>> = {
    node: new Map(),
    heartbeat: new Map(),
    pod: new Map(),
    lease: new Map(),
    'lease.held': new Map(),
    Deployment: new Map(),
    StatefulSet: new Map(),
  };
  readonly #hostnames: Readonly<Record<string, string>>;

  /** @param hostnames maps a hostname to holdfast's name for the host, where the two differ */
  constructor(hostnames: Readonly<Record<string, string>> = {}) {
    this.#hostnames = hostnames;
  }

  /**
   * Applies one watch event.
   * @returns the resulting changes, which are empty if the object is older than the known state
   */
  apply(kind: WatchedKind, { type, object }: Pick<WatchEvent, 'type' | 'object'>): ObjectStateEvent[] {
    if (type === 'DELETED') return this.#remove(kind, namespacedName(object));
    const found = stateEventOf(kind, object, this.#hostnames);
    if (!found) return [];
    const name = namespacedName(object);
    const known = this.#known[kind].get(name);
    const version = Number(object.metadata.resourceVersion ?? 0);
    if (known && version < known.version) return [];
    const { uid } = object.metadata;
    // A new UID under a known name is a new pod: a StatefulSet reuses the names of its pods.
    if (kind === 'pod' && known && known.uid !== uid)
      return [...this.#remove(kind, name), ...this.apply(kind, { type, object })];
    const seen = known ? keepInitialCrashLoop(found, known.seen) : found;
    // Every renewal of a lease counts as a change.
    const isRenewed = kind === 'lease' || kind === 'heartbeat';
    if (isRenewed && version === known?.version) return [];
    const arrivedMs = performance.now();
    this.#known[kind].set(name, { seen, version, uid, arrivedMs });
    if (seen.type === 'heartbeat' && known)
      return [{ ...seen, gapMs: Math.round(arrivedMs - known.arrivedMs) }];
    return !isRenewed && isDeepStrictEqual(seen, known?.seen) ? [] : [seen];
  }

  /**
   * Replaces the known objects of a kind with a complete list.
   * @returns the changes, including deletions
   */
  replace(kind: WatchedKind, objects: readonly WatchedObject[]): ObjectStateEvent[] {
    const names = new Set(objects.map(namespacedName));
    const gone = [...this.#known[kind].keys()].filter((name) => !names.has(name));
    return [
      ...gone.flatMap((name) => this.#remove(kind, name)),
      ...objects.flatMap((object) => this.apply(kind, { type: 'ADDED', object })),
    ];
  }

  /** Whether a list contains nothing newer than the known state. */
  isUpToDate(kind: WatchedKind, objects: readonly WatchedObject[]): boolean {
    return objects.every((object) => {
      if (!stateEventOf(kind, object, this.#hostnames)) return true;
      const known = this.#known[kind].get(namespacedName(object));
      return known !== undefined && Number(object.metadata.resourceVersion ?? 0) <= known.version;
    });
  }

  #remove(kind: WatchedKind, name: string): ObjectStateEvent[] {
    const known = this.#known[kind].get(name);
    this.#known[kind].delete(name);
    if (known?.seen.type === 'node') return [{ ...known.seen, ready: 'Unknown', deleted: true }];
    if (known?.seen.type === 'replicas') return [{ ...known.seen, wanted: 0 }];
    return known?.seen.type === 'pod' ? [{ ...known.seen, ready: false, deleted: 'gone' }] : [];
  }
}

/** Keeps a pod's first `loopedAt`, so that restarts during the measurement do not look like a crash loop that existed before. */
function keepInitialCrashLoop(seen: ObjectStateEvent, before: ObjectStateEvent): ObjectStateEvent {
  if (seen.type !== 'pod' || before.type !== 'pod') return seen;
  return 'loopedAt' in seen || 'loopedAt' in before ? { ...seen, loopedAt: before.loopedAt } : seen;
}

function workloadLeaseEvent(object: WatchedObject): ObjectStateEvent | undefined {
  const { holderIdentity, leaseDurationSeconds: durationS = 0 } = object.spec ?? {};
  if (!isWorkloadLease(object.metadata.name ?? '') || object.metadata.namespace?.startsWith('holdfast-load'))
    return undefined;
  return {
    type: 'lease.held',
    lease: namespacedName(object),
    holder: holderIdentity || undefined,
    durationS,
  };
}

function namespacedName({ metadata: { namespace = '', name = '' } }: WatchedObject): string {
  return `${namespace}/${name}`;
}

function staticPodDetails({ spec, status }: WatchedObject): Pick<PodStateEvent, 'version' | 'started'> {
  const started = status?.containerStatuses?.[0]?.state?.running?.startedAt;
  const [, version = 'unknown'] = /:([^:/@]+)(@.*)?$/.exec(spec?.containers?.[0]?.image ?? '') ?? [];
  return { version, ...(started !== undefined && { started }) };
}

/**
 * Converts an API object to the event that describes its state. Returns undefined for objects that are not tracked, such as the pods of a
 * probe and unrelated leases.
 */
function stateEventOf(
  kind: WatchedKind,
  object: WatchedObject,
  hostnames: Readonly<Record<string, string>>,
): ObjectStateEvent | undefined {
  const { metadata, spec, status } = object;
  const { namespace = '', name = '', deletionTimestamp } = metadata;
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  if (kind === 'node') {
    // A node that has never reported its status has no conditions.
    const { status: isReady = 'Unknown', reason } = ready ?? {};
    const { kubeletVersion: kubelet, bootID: boot } = status?.nodeInfo ?? {};
    return {
      type: 'node',
      node: name,
      ready: isReady,
      ...(reason !== undefined && { reason }),
      ...(spec?.unschedulable && { cordoned: true as const }),
      ...(kubelet !== undefined && { kubelet }),
      ...(boot !== undefined && { boot }),
    };
  }
  if (kind === 'pod') {
    if (belongsToNewPodProbe(namespace, name)) return undefined;
    return {
      type: 'pod',
      pod: `${namespace}/${name}`,
      ...(spec?.nodeName !== undefined && { node: spec.nodeName }),
      phase: status?.phase ?? 'Unknown',
      ready: ready?.status === 'True',
      ...(deletionTimestamp !== undefined && { deleted: 'begun' as const }),
      ...(metadata.annotations?.[MIRROR_POD_ANNOTATION] !== undefined && staticPodDetails(object)),
      ...(object.workload ?? workloadStateOfPod(object)),
    };
  }
  // kubelet renews its Lease four times within the Lease's duration (k8s.io/kubernetes, pkg/kubelet/kubelet.go).
  if (kind === 'heartbeat')
    return { type: kind, node: name, everyMs: 250 * (spec?.leaseDurationSeconds ?? 40) };
  if (kind === 'lease.held') return workloadLeaseEvent(object);
  if (kind !== 'lease') {
    const { generation = 0 } = metadata;
    const workload = `${kind} ${namespacedName(object)}`;
    return isHoldfastNamespace(namespace)
      ? undefined
      : { type: 'replicas', workload, wanted: spec?.replicas ?? 0, generation };
  }
  if (!LEADER_ELECTION_LEASES.has(name)) return undefined;
  const { hostname, transitions, durationS } = parseLeaderElection(object);
  return {
    type: 'lease',
    lease: name,
    ...(hostname !== undefined && { holder: hostnames[hostname] ?? hostname }),
    transitions,
    durationS,
  };
}
