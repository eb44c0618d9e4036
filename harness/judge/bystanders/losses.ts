// Measures how long each workload had no ready pod, and how long it had too few. Pods on broken or drained hosts count too.
import { isPerNode } from '../../domain/pods.ts';
import type { PodState, ScenarioRecord } from '../../record/events.ts';
import { groupedBy } from '../../util/grouped.ts';
import { readableTime } from '../../util/text.ts';
import { hostsAway } from '../../model/damage.ts';
import { type InjectedFault, injectedFaults, recordEndMs } from '../scenario-view.ts';
import { type Harm, type Life, livesIn, workloadName } from './harms.ts';
import type { MeasuredLoss } from './schema.ts';
import { Wanted } from './wanted.ts';

/** Pods that recover within this time of each other are reported as one recovery. */
const TOGETHER_MS = 2_000;

/** A moment at which a pod starts or stops serving. */
interface Change {
  readonly atMs: number;
  readonly by: 1 | -1;
  /** The node of the pod, if the pod was lost. Undefined if scaling or a clean rollout stopped the pod. */
  readonly lostOn?: string | undefined;
}

export interface Shortage extends Omit<MeasuredLoss, 'predicted'> {
  /** The node of the pod whose loss started the shortage. */
  readonly node: string;
}

/**
 * Returns the worst shortage of each workload, worst first.
 * @param harms the harms that count as losses; a pod that stops without a harm was stopped on purpose
 */
export function shortagesOf(
  record: ScenarioRecord,
  harms: readonly Harm[],
  fromMs: number,
): readonly Shortage[] {
  const wanted = new Wanted(record.events);
  const faults = injectedFaults(record);
  const byPod = groupedBy(harms, ({ pod }) => pod);
  return [...groupedBy(livesIn(record.events), ([first]) => workloadName(first))]
    .flatMap(([workload, lives]) => {
      const changes = lives.flatMap((life) => changesOf(life, faults, byPod.has(life[0])));
      if (!changes.some(({ lostOn }) => lostOn !== undefined)) return [];
      const looks = wanted.timesOf(workload).map((atMs) => ({ atMs, by: 0 }));
      const inOrder = [...changes, ...looks].sort((one, other) => one.atMs - other.atMs || other.by - one.by);
      return shortagesIn(inOrder, { workload, wanted, fromMs, endMs: recordEndMs(record) })
        .filter(({ fewestReady }) => fewestReady === 0 || !isPerNode(workload.split(' ', 1)[0] ?? ''))
        .sort(worstLossFirst)
        .slice(0, 1);
    })
    .sort(worstLossFirst);
}

function changesOf(life: Life, faults: readonly InjectedFault[], isHarmed: boolean): readonly Change[] {
  const states = faults.reduce(asItWas, life);
  const serves = (state: PodState | undefined): boolean => state?.ready === true && !state.deleted;
  return states.flatMap((state, index): Change | [] => {
    if (serves(state) === serves(states[index - 1])) return [];
    if (serves(state)) return { atMs: state.atMs, by: 1 };
    const isLost = isHarmed || !life.includes(state);
    return { atMs: state.atMs, by: -1, lostOn: isLost ? (state.node ?? '') : undefined };
  });
}

/**
 * Corrects the states of a pod whose host a fault took down, because the API shows such pods as Ready for most of a minute. After a reboot,
 * the recorded states apply again once the API reports the pod's restart.
 */
function asItWas(
  states: readonly PodState[],
  { effect, beganMs, healed }: InjectedFault,
): readonly PodState[] {
  const before = states.filter(({ atMs }) => atMs <= beganMs);
  const last = before.at(-1);
  if (!last?.ready || last.deleted || !hostsAway(effect).includes(last.node ?? '')) return states;
  const later = states.slice(before.length);
  const stopped = { ...last, atMs: beganMs, ready: false };
  if (effect?.hostsFrozen?.includes(last.node ?? '')) {
    const thawedMs = healed?.atMs ?? Infinity;
    const thawed = { ...(states.findLast(({ atMs }) => atMs <= thawedMs) ?? last), atMs: thawedMs };
    return [...before, stopped, ...(healed ? [thawed] : []), ...later.filter(({ atMs }) => atMs > thawedMs)];
  }
  const news = later.findIndex(({ ready, restarts }) => !ready || restarts !== last.restarts);
  return [...before, stopped, ...(news < 0 ? [] : later.slice(news))];
}

interface Span {
  readonly workload: string;
  readonly wanted: Wanted;
  readonly fromMs: number;
  readonly endMs: number;
}

/**
 * A shortage begins when a pod is lost. It ends when the workload has as many ready pods as before, or its desired number if that is lower.
 */
function shortagesIn(
  changes: readonly (Omit<Change, 'by'> & { readonly by: number })[],
  { workload, wanted, fromMs, endMs }: Span,
): Shortage[] {
  const found: Shortage[] = [];
  let [ready, sinceMs] = [0, 0];
  let open: Shortage | undefined;
  const lasted = (one: Shortage, atMs: number): Shortage => ({
    ...one,
    belowMs: atMs - one.startedAtMs,
    downMs: one.downMs + (ready === 0 ? atMs - sinceMs : 0),
  });
  for (const { atMs, by, lostOn } of changes) {
    if (open) open = lasted(open, atMs);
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
  return open ? [...found, lasted(open, Math.max(endMs, sinceMs))] : found;
}

type Cost = Pick<MeasuredLoss, 'downMs' | 'belowMs'>;

export function worstLossFirst(one: Cost, other: Cost): number {
  return other.downMs - one.downMs || other.belowMs - one.belowMs;
}

/** Returns a text such as "StatefulSet shop/db had no ready pod for 58.0 s (predicted: down until it returns)". */
export function lossText({
  workload,
  wanted,
  fewestReady,
  downMs,
  belowMs,
  isBack,
  predicted,
}: MeasuredLoss): string {
  const below = `${fewestReady === 0 ? 'fewer than' : `${fewestReady} of`} ${wanted} pods for ${readableTime(belowMs)}`;
  const down = `no ready pod for ${readableTime(downMs)}`;
  const what = fewestReady > 0 ? below : belowMs - downMs > TOGETHER_MS ? `${down} and ${below}` : down;
  return `${workload} had ${what}${isBack ? '' : ', until the end'}${predicted ? ` (predicted: ${predicted.text})` : ''}`;
}
