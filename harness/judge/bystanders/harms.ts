// Finds all harm to the pods and leases of workloads, whatever its cause.
import { hostnameOfHolder } from '../../domain/heartbeats.ts';
import type { JournalEvent, PodState } from '../../record/events.ts';
import type { LeaseHeld } from '../../record/workloads.ts';
import { groupedBy } from '../../util/grouped.ts';
import { eventsOfType } from '../scenario-view.ts';
import type { HARMS } from './schema.ts';
import { REORDERED_MS, Wanted } from './wanted.ts';

export interface Harm {
  readonly workload: string;
  readonly what: (typeof HARMS)[number];
  readonly why: string | undefined;
  /** The first recorded state of the pod. */
  readonly pod?: PodState | undefined;
  readonly node: string | undefined;
  readonly atMs: number;
  readonly backMs: number | undefined;
}

/** The recorded states of one pod, oldest first. */
export type Life = readonly [PodState, ...PodState[]];

/** A new pod counts as a replacement only if it appears within this time of the old pod's deletion. */
const REPLACEMENT_MS = 300_000;
export const NEW_REVISION = 'its controller rolled out a new revision';
export const DELETED = 'a pod was deleted';
const DISRUPTIONS: Readonly<Record<string, string>> = {
  DeletionByTaintManager: 'evicted, because its node was not Ready or tainted',
  EvictionByEvictionAPI: 'evicted through the API',
  PreemptionByScheduler: 'preempted by another pod',
  TerminationByKubelet: 'ended by kubelet',
  DeletionByPodGC: 'its node is gone',
};

export function harmsIn(events: readonly JournalEvent[]): readonly Harm[] {
  const [lives, wanted] = [livesIn(events), new Wanted(events)];
  const leases = groupedBy(eventsOfType(events, 'lease.held'), ({ lease }) => lease);
  return [
    ...lives.flatMap(interruptions),
    ...[...groupedBy(lives, ([first]) => workloadName(first)).values()].flatMap((own) =>
      replacements(own, wanted),
    ),
    ...[...leases.values()].flatMap((holders) => lostLeases(holders, lives)),
  ];
}

export function livesIn(events: readonly JournalEvent[]): readonly Life[] {
  const states = eventsOfType(events, 'pod').filter(({ owner }) => owner !== undefined);
  const lives: Life[] = [];
  const present = new Map<string, [PodState, ...PodState[]]>();
  for (const state of states) {
    const life = present.get(state.pod) ?? [state];
    if (life[0] === state) lives.push(life);
    else life.push(state);
    if (state.deleted === 'gone') present.delete(state.pod);
    else present.set(state.pod, life);
  }
  return lives;
}

/** Returns a name such as "Deployment shop/checkout". */
export function workloadName({ pod, owner = '' }: PodState): string {
  return owner.replace('/', ` ${pod.slice(0, pod.indexOf('/'))}/`);
}

function about([pod]: Life): Pick<Harm, 'workload' | 'pod' | 'node'> {
  return { workload: workloadName(pod), pod, node: pod.node };
}

/**
 * Returns each time that a Ready pod restarted or became unready. During an API outage, a pod can restart and be Ready again before the API
 * shows any change.
 */
function interruptions(life: Life): Harm[] {
  return life.flatMap((state, index) => {
    const before = life[index - 1];
    const hasRestarted = (one: PodState): boolean => (one.restarts ?? 0) > (before?.restarts ?? 0);
    if (!before?.ready || state.deleted || (state.ready && !hasRestarted(state))) return [];
    const back = life.slice(index).find(({ ready, deleted }) => ready || deleted);
    const last = back ?? life.at(-1) ?? state;
    const isRestart = hasRestarted(last) || state.ended !== before.ended;
    const what = isRestart ? 'restarted' : 'left its Service';
    return {
      ...about(life),
      what,
      why: isRestart ? last.ended : 'a pod was not Ready',
      atMs: state.atMs,
      backMs: back?.atMs,
    } as const;
  });
}

/** Returns a harm for each deleted pod of one workload, unless scaling or a clean rollout deleted the pod. */
function replacements(lives: readonly Life[], wanted: Wanted): Harm[] {
  const taken = new Set<Life>();
  const ends = lives.flatMap((life) => {
    const end = life.find(({ deleted }) => deleted);
    return end && end !== life[0] ? { life, end } : [];
  });
  return ends
    .sort((one, other) => one.end.atMs - other.end.atMs)
    .flatMap(({ life, end: { atMs, revision } }) => {
      const next = lives.slice(lives.indexOf(life) + 1).find((other) => {
        const afterMs = other[0].atMs - atMs;
        return (
          !taken.has(other) &&
          Math.abs(afterMs) < REPLACEMENT_MS &&
          (afterMs >= 0 || other[0].revision !== revision)
        );
      });
      const disruption = life.at(-1)?.disruption;
      const isPlanned = disruption === undefined && wasPlanned({ life, next, atMs }, lives, wanted);
      if (next && (!isPlanned || next[0].revision !== revision)) taken.add(next);
      if (isPlanned) return [];
      const why =
        disruption === undefined
          ? !next || next[0].revision === revision
            ? DELETED
            : NEW_REVISION
          : (DISRUPTIONS[disruption] ?? disruption);
      const readyMs = next?.find(({ ready }) => ready)?.atMs;
      return {
        ...about(life),
        what: 'replaced',
        why,
        atMs,
        backMs: readyMs && Math.max(atMs, readyMs),
      } as const;
    });
}

interface Ending {
  readonly life: Life;
  readonly next: Life | undefined;
  readonly atMs: number;
}

/**
 * Whether a pod was deleted by scaling or by a clean rollout. A rollout is clean if the workload's owner started it, another pod kept
 * serving, and the new pod became ready.
 */
function wasPlanned({ life, next, atMs }: Ending, lives: readonly Life[], wanted: Wanted): boolean {
  const workload = workloadName(life[0]);
  const others = lives.flatMap((other) =>
    other === life ? [] : (other.findLast((one) => one.atMs <= atMs) ?? []),
  );
  const left = others.filter(({ deleted }) => !deleted);
  const isRollout = next !== undefined && next[0].revision !== life[0].revision;
  const firstMs = lives[0]?.[0].atMs ?? 0;
  const wasRolling = lives.some(
    ([one]) => one.atMs < firstMs + REORDERED_MS && one.revision === next?.[0].revision,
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
function lostLeases(holders: readonly LeaseHeld[], lives: readonly Life[]): Harm[] {
  return holders.flatMap(({ lease, holder, atMs }, index) => {
    const { holder: former, durationS = 0 } = holders[index - 1] ?? {};
    if (former === undefined || holder === undefined || former === holder) return [];
    const hostname = hostnameOfHolder(former);
    const life = holderOf(
      lease,
      hostname,
      lives.filter(([first]) => first.atMs < atMs),
    );
    // The former holder was deleted, which is already reported as a replacement.
    if (life?.some(({ deleted, atMs: seenMs }) => deleted && seenMs <= atMs)) return [];
    const who = life ? about(life) : { workload: `Lease ${lease}`, node: hostname };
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
function holderOf(lease: string, hostname: string, lives: readonly Life[]): Life | undefined {
  const [namespace = '', name = ''] = lease.split('/');
  return (
    lives.findLast(([{ pod }]) => pod === `${namespace}/${hostname}`) ??
    lives.findLast(([{ pod }]) => pod.endsWith(`/${hostname}`)) ??
    lives.findLast(
      ([{ node, owner = '' }]) => node === hostname && name.includes(owner.slice(owner.indexOf('/') + 1)),
    )
  );
}
