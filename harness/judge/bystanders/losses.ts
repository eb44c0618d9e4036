// What each workload lost, also on the hosts that were broken or drained: time without a ready pod, and time with too few.
import { isPerNode } from '../../domain/pods.ts';
import type { PodState, ScenarioRecord } from '../../record/events.ts';
import { groupedBy } from '../../util/grouped.ts';
import { readableTime } from '../../util/text.ts';
import { hostsAway } from '../../model/damage.ts';
import { type InjectedFault, injectedFaults, recordEndMs } from '../scenario-view.ts';
import { type Harm, type Life, livesIn, workloadName } from './harms.ts';
import type { MeasuredLoss } from './schema.ts';
import { Wanted } from './wanted.ts';

/** Pods that return within this time count as returning together. */
const TOGETHER_MS = 2_000;

/** A pod begins or ends to serve. */
interface Change {
  readonly atMs: number;
  readonly by: 1 | -1;
  /** Set if it is a loss, and no scaling or clean rollout. */
  readonly lostOn?: string | undefined;
}

export interface Shortage extends Omit<MeasuredLoss, 'predicted'> {
  /** Of the pod with which it began. */
  readonly node: string;
}

/**
 * The worst shortage of each workload, worst first.
 * @param harms those that count. Pods that end without one were meant to end.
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

/** The API shows the pods of a silent host as Ready for most of a minute. After a boot, they count from the report of their restart. */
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

/** A shortage begins with a loss, and lasts until the workload has as many pods as before, or as it still wants. */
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

/** "StatefulSet shop/db had no ready pod for 58.0 s (predicted: down until it returns)" */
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
