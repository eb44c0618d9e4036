// Measures how long each workload had no ready pod, and how long it had too few. Pods on broken or drained hosts count too.
import { isPerNodeKind } from '../../../domain/workloads/pods.ts';
import type { PodStateEvent, ScenarioRecord } from '../../../record/events.ts';
import { formatRoundedTime } from '../../../util/text.ts';
import { hostsDownOrFrozen } from '../../../model/damage.ts';
import { type InjectedFault, injectedFaults, recordEndMs } from '../scenario-view.ts';
import { type WorkloadHarm, type PodHistory, podHistories, workloadName, workloadOf } from './harms.ts';
import type { MeasuredWorkloadLoss } from '../../result/bystanders.ts';
import { DesiredReplicas } from './desired-replicas.ts';

/** Pods that recover within this time of each other are reported as one recovery. */
const SAME_RECOVERY_WINDOW_MS = 2_000;

/** A moment at which a pod starts or stops serving. */
interface PodServingChange {
  readonly atMs: number;
  readonly by: 1 | -1;
  /** The node of the pod, if the pod was lost. Undefined if scaling or a clean rollout stopped the pod. */
  readonly lostOn?: string | undefined;
}

export interface PodShortage extends Omit<MeasuredWorkloadLoss, 'predicted'> {
  /** The node of the pod whose loss started the shortage. */
  readonly node: string;
}

/**
 * Returns the worst shortage of each workload, worst first.
 * @param harms the harms that count as losses; a pod that stops without a harm was stopped on purpose
 */
export function worstPodShortages(
  record: ScenarioRecord,
  harms: readonly WorkloadHarm[],
  fromMs: number,
): readonly PodShortage[] {
  const wanted = new DesiredReplicas(record.events);
  const faults = injectedFaults(record);
  const byPod = Map.groupBy(harms, ({ pod }) => pod);
  return [...Map.groupBy(podHistories(record.events), ([first]) => workloadName(first))]
    .flatMap(([workload, histories]) => {
      const changes = histories.flatMap((history) =>
        servingChangesOf(history, faults, byPod.has(history[0])),
      );
      if (!changes.some(({ lostOn }) => lostOn !== undefined)) return [];
      const isPerNode = histories.some(([first]) => isPerNodeKind(workloadOf(first).kind));
      const replicaChanges = wanted.timesOf(workload).map((atMs) => ({ atMs, by: 0 }));
      const inOrder = [...changes, ...replicaChanges].sort(
        (one, other) => one.atMs - other.atMs || other.by - one.by,
      );
      return findPodShortages(inOrder, { workload, wanted, fromMs, endMs: recordEndMs(record) })
        .filter(({ fewestReady }) => fewestReady === 0 || !isPerNode)
        .sort(worstLossFirst)
        .slice(0, 1);
    })
    .sort(worstLossFirst);
}

function servingChangesOf(
  history: PodHistory,
  faults: readonly InjectedFault[],
  isHarmed: boolean,
): readonly PodServingChange[] {
  const states = faults.reduce(correctStatesForFault, history);
  const serves = (state: PodStateEvent | undefined): boolean => state?.ready === true && !state.deleted;
  return states.flatMap((state, index): PodServingChange | [] => {
    if (serves(state) === serves(states[index - 1])) return [];
    if (serves(state)) return { atMs: state.atMs, by: 1 };
    const isLost = isHarmed || !history.includes(state);
    return { atMs: state.atMs, by: -1, lostOn: isLost ? (state.node ?? '') : undefined };
  });
}

/**
 * Corrects the states of a pod whose host a fault took down, because the API shows such pods as Ready for most of a minute. After a reboot,
 * the recorded states apply again once the API reports the pod's restart.
 */
function correctStatesForFault(
  states: readonly PodStateEvent[],
  { effect, beganMs, healed }: InjectedFault,
): readonly PodStateEvent[] {
  const before = states.filter(({ atMs }) => atMs <= beganMs);
  const last = before.at(-1);
  if (!last?.ready || last.deleted || !hostsDownOrFrozen(effect).includes(last.node ?? '')) return states;
  const later = states.slice(before.length);
  const stopped = { ...last, atMs: beganMs, ready: false };
  if (effect?.hostsFrozen?.includes(last.node ?? '')) {
    const thawedMs = healed?.atMs ?? Infinity;
    const thawed = { ...(states.findLast(({ atMs }) => atMs <= thawedMs) ?? last), atMs: thawedMs };
    return [...before, stopped, ...(healed ? [thawed] : []), ...later.filter(({ atMs }) => atMs > thawedMs)];
  }
  const firstReportIndex = later.findIndex(({ ready, restarts }) => !ready || restarts !== last.restarts);
  return [...before, stopped, ...(firstReportIndex < 0 ? [] : later.slice(firstReportIndex))];
}

interface ShortageSearch {
  readonly workload: string;
  readonly wanted: DesiredReplicas;
  readonly fromMs: number;
  readonly endMs: number;
}

/**
 * A shortage begins when a pod is lost. It ends when the workload has as many ready pods as before, or its desired number if that is lower.
 */
function findPodShortages(
  changes: readonly (Omit<PodServingChange, 'by'> & { readonly by: number })[],
  { workload, wanted, fromMs, endMs }: ShortageSearch,
): PodShortage[] {
  const found: PodShortage[] = [];
  let [ready, sinceMs] = [0, 0];
  let open: PodShortage | undefined;
  const extendedTo = (one: PodShortage, atMs: number): PodShortage => ({
    ...one,
    belowMs: atMs - one.startedAtMs,
    downMs: one.downMs + (ready === 0 ? atMs - sinceMs : 0),
  });
  for (const { atMs, by, lostOn } of changes) {
    if (open) open = extendedTo(open, atMs);
    const needed = Math.min(open?.wanted ?? ready, wanted.at(workload, atMs) ?? Infinity);
    [ready, sinceMs] = [ready + by, atMs];
    if (open && ready >= needed) {
      found.push({ ...open, isBack: true });
      open = undefined;
    } else if (open) open = { ...open, fewestReady: Math.min(open.fewestReady, ready) };
    else if (lostOn !== undefined && ready < needed && atMs >= fromMs)
      open = {
        workload,
        node: lostOn,
        startedAtMs: atMs,
        wanted: needed,
        fewestReady: ready,
        downMs: 0,
        belowMs: 0,
        isBack: false,
      };
  }
  return open ? [...found, extendedTo(open, Math.max(endMs, sinceMs))] : found;
}

type ShortageDurations = Pick<MeasuredWorkloadLoss, 'downMs' | 'belowMs'>;

export function worstLossFirst(one: ShortageDurations, other: ShortageDurations): number {
  return other.downMs - one.downMs || other.belowMs - one.belowMs;
}

/** Returns a text such as "StatefulSet shop/db had no ready pod for 58.0 s (predicted: down until it returns)". */
export function workloadLossText({
  workload,
  wanted,
  fewestReady,
  downMs,
  belowMs,
  isBack,
  predicted,
}: MeasuredWorkloadLoss): string {
  const below = `${fewestReady === 0 ? 'fewer than' : `${fewestReady} of`} ${wanted} pods for ${formatRoundedTime(belowMs)}`;
  const down = `no ready pod for ${formatRoundedTime(downMs)}`;
  const what =
    fewestReady > 0 ? below : belowMs - downMs > SAME_RECOVERY_WINDOW_MS ? `${down} and ${below}` : down;
  return `${workload} had ${what}${isBack ? '' : ', until the end'}${predicted ? ` (predicted: ${predicted.text})` : ''}`;
}
