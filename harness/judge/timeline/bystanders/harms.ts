// Finds all harm to the pods and leases of workloads, whatever its cause.
import { hostnameOfHolder } from '../../../domain/heartbeats.ts';
import { namespaceOf } from '../../../domain/workloads/pods.ts';
import type { JournalEvent, PodStateEvent } from '../../../record/events.ts';
import type { WorkloadLeaseEvent } from '../../../record/workloads.ts';
import { eventsOfType } from '../scenario-view.ts';
import type { WORKLOAD_HARM_KINDS } from '../../result/bystanders.ts';
import { MAX_WATCH_SKEW_MS, DesiredReplicas } from './desired-replicas.ts';

export interface WorkloadHarm {
  readonly workload: string;
  readonly what: (typeof WORKLOAD_HARM_KINDS)[number];
  readonly why: string | undefined;
  /** The first recorded state of the pod. */
  readonly pod?: PodStateEvent | undefined;
  readonly node: string | undefined;
  readonly atMs: number;
  readonly backMs: number | undefined;
}

/** The recorded states of one pod, oldest first. */
export type PodHistory = readonly [PodStateEvent, ...PodStateEvent[]];

/** A new pod counts as a replacement only if it appears within this time of the old pod's deletion. */
const MAX_REPLACEMENT_DELAY_MS = 300_000;
export const REASON_NEW_REVISION = 'its controller rolled out a new revision';
export const REASON_POD_DELETED = 'a pod was deleted';
const DISRUPTION_REASON_TEXTS: Readonly<Record<string, string>> = {
  DeletionByTaintManager: 'evicted, because its node was not Ready or tainted',
  EvictionByEvictionAPI: 'evicted through the API',
  PreemptionByScheduler: 'preempted by another pod',
  TerminationByKubelet: 'ended by kubelet',
  DeletionByPodGC: 'its node is gone',
};

export function findWorkloadHarms(events: readonly JournalEvent[]): readonly WorkloadHarm[] {
  const [histories, wanted] = [podHistories(events), new DesiredReplicas(events)];
  const leases = Map.groupBy(eventsOfType(events, 'lease.held'), ({ lease }) => lease);
  return [
    ...histories.flatMap(interruptionHarms),
    ...[...Map.groupBy(histories, ([first]) => workloadName(first)).values()].flatMap((own) =>
      replacementHarms(own, wanted),
    ),
    ...[...leases.values()].flatMap((holders) => lostLeaseHarms(holders, histories)),
  ];
}

export function podHistories(events: readonly JournalEvent[]): readonly PodHistory[] {
  const states = eventsOfType(events, 'pod').filter(({ owner }) => owner !== undefined);
  const histories: PodHistory[] = [];
  const present = new Map<string, [PodStateEvent, ...PodStateEvent[]]>();
  for (const state of states) {
    const history = present.get(state.pod) ?? [state];
    if (history[0] === state) histories.push(history);
    else history.push(state);
    if (state.deleted === 'gone') present.delete(state.pod);
    else present.set(state.pod, history);
  }
  return histories;
}

/** Returns the workload that owns a pod. The journal stores an owner as "<kind>/<name>". */
export function workloadOf({
  pod,
  owner = '',
}: PodStateEvent): Readonly<Record<'kind' | 'namespace' | 'name', string>> {
  const [kind = '', name = ''] = owner.split('/');
  return { kind, namespace: namespaceOf(pod), name };
}

/** Returns a name such as "Deployment shop/checkout". */
export function workloadName({ pod, owner = '' }: PodStateEvent): string {
  return owner.replace('/', ` ${pod.slice(0, pod.indexOf('/'))}/`);
}

function identifyPod([pod]: PodHistory): Pick<WorkloadHarm, 'workload' | 'pod' | 'node'> {
  return { workload: workloadName(pod), pod, node: pod.node };
}

/**
 * Returns each time that a Ready pod restarted or became unready. During an API outage, a pod can restart and be Ready again before the API
 * shows any change.
 */
function interruptionHarms(history: PodHistory): WorkloadHarm[] {
  return history.flatMap((state, index) => {
    const before = history[index - 1];
    const hasRestarted = (one: PodStateEvent): boolean => (one.restarts ?? 0) > (before?.restarts ?? 0);
    if (!before?.ready || state.deleted || (state.ready && !hasRestarted(state))) return [];
    const back = history.slice(index).find(({ ready, deleted }) => ready || deleted);
    const last = back ?? history.at(-1) ?? state;
    const isRestart = hasRestarted(last) || state.ended !== before.ended;
    const what = isRestart ? 'restarted' : 'left its Service';
    return {
      ...identifyPod(history),
      what,
      why: isRestart ? last.ended : 'a pod was not Ready',
      atMs: state.atMs,
      backMs: back?.atMs,
    } as const;
  });
}

/** Returns a harm for each deleted pod of one workload, unless scaling or a clean rollout deleted the pod. */
function replacementHarms(histories: readonly PodHistory[], wanted: DesiredReplicas): WorkloadHarm[] {
  const taken = new Set<PodHistory>();
  const ends = histories.flatMap((history) => {
    const end = history.find(({ deleted }) => deleted);
    return end && end !== history[0] ? { life: history, end } : [];
  });
  return ends
    .sort((one, other) => one.end.atMs - other.end.atMs)
    .flatMap(({ life: history, end: { atMs, revision } }) => {
      const next = histories.slice(histories.indexOf(history) + 1).find((other) => {
        const afterMs = other[0].atMs - atMs;
        return (
          !taken.has(other) &&
          Math.abs(afterMs) < MAX_REPLACEMENT_DELAY_MS &&
          (afterMs >= 0 || other[0].revision !== revision)
        );
      });
      const disruption = history.at(-1)?.disruption;
      const isPlanned =
        disruption === undefined && wasDeletionPlanned({ life: history, next, atMs }, histories, wanted);
      if (next && (!isPlanned || next[0].revision !== revision)) taken.add(next);
      if (isPlanned) return [];
      const why =
        disruption === undefined
          ? !next || next[0].revision === revision
            ? REASON_POD_DELETED
            : REASON_NEW_REVISION
          : (DISRUPTION_REASON_TEXTS[disruption] ?? disruption);
      const readyMs = next?.find(({ ready }) => ready)?.atMs;
      return {
        ...identifyPod(history),
        what: 'replaced',
        why,
        atMs,
        backMs: readyMs && Math.max(atMs, readyMs),
      } as const;
    });
}

interface PodDeletion {
  readonly life: PodHistory;
  readonly next: PodHistory | undefined;
  readonly atMs: number;
}

/**
 * Whether a pod was deleted by scaling or by a clean rollout. A rollout is clean if the workload's owner started it, another pod kept
 * serving, and the new pod became ready.
 */
function wasDeletionPlanned(
  { life: history, next, atMs }: PodDeletion,
  histories: readonly PodHistory[],
  wanted: DesiredReplicas,
): boolean {
  const workload = workloadName(history[0]);
  const others = histories.flatMap((other) =>
    other === history ? [] : (other.findLast((one) => one.atMs <= atMs) ?? []),
  );
  const left = others.filter(({ deleted }) => !deleted);
  const isRollout = next !== undefined && next[0].revision !== history[0].revision;
  const firstMs = histories[0]?.[0].atMs ?? 0;
  const wasRolling = histories.some(
    ([one]) => one.atMs < firstMs + MAX_WATCH_SKEW_MS && one.revision === next?.[0].revision,
  );
  // A Kubernetes upgrade can roll out workloads that their owners have not changed, which is not a planned rollout.
  if (isRollout && !wasRolling && wanted.isUntouched(workload, atMs)) return false;
  const needed = wanted.at(workload, atMs);
  // If the replicas are not recorded, a pod without a successor counts as scaled down.
  if (needed === undefined ? !next : left.length >= needed) return true;
  return isRollout && left.some(({ ready }) => ready) && next.some(({ ready }) => ready);
}

/**
 * Returns a harm for each time that a lease passed directly to another holder. Releases do not count, because some leases are locks that
 * are released and taken all the time.
 */
function lostLeaseHarms(
  holders: readonly WorkloadLeaseEvent[],
  histories: readonly PodHistory[],
): WorkloadHarm[] {
  return holders.flatMap(({ lease, holder, atMs }, index) => {
    const { holder: former, durationS = 0 } = holders[index - 1] ?? {};
    if (former === undefined || holder === undefined || former === holder) return [];
    const hostname = hostnameOfHolder(former);
    const history = findLeaseHolderPod(
      lease,
      hostname,
      histories.filter(([first]) => first.atMs < atMs),
    );
    // The former holder was deleted, which is already reported as a replacement.
    if (history?.some(({ deleted, atMs: seenMs }) => deleted && seenMs <= atMs)) return [];
    const who = history ? identifyPod(history) : { workload: `Lease ${lease}`, node: hostname };
    return {
      ...who,
      what: 'lost its lease',
      why: `the lease ${lease} lasts ${durationS} s`,
      atMs,
      backMs: atMs,
    } as const;
  });
}

/**
 * Finds the pod that held a lease. A hostNetwork pod has the hostname of its node, so it is matched by its owner's name in the name of the
 * lease.
 */
function findLeaseHolderPod(
  lease: string,
  hostname: string,
  histories: readonly PodHistory[],
): PodHistory | undefined {
  const [namespace = '', name = ''] = lease.split('/');
  return (
    histories.findLast(([{ pod }]) => pod === `${namespace}/${hostname}`) ??
    histories.findLast(([{ pod }]) => pod.endsWith(`/${hostname}`)) ??
    histories.findLast(([first]) => first.node === hostname && name.includes(workloadOf(first).name))
  );
}
