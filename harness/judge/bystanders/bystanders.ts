// Who else got hurt: workloads that suffered although no fault or drain was aimed at them.
import type { ScenarioRecord } from '../../record/events.ts';
import { groupedBy } from '../../util/grouped.ts';
import { readableTime } from '../../util/text.ts';
import { eventsOfType, faultCourses, injectedFaults, recordEndMs } from '../scenario-view.ts';
import { apiOutages } from './applications.ts';
import { DELETED, type Harm, harmsIn, NEW_REVISION } from './harms.ts';
import { shortagesOf } from './losses.ts';
import { withPredictions } from './predicted.ts';
import { type Bystander, HARMS, type MeasuredLoss } from './schema.ts';

/** A node counts as lost, and kubelet reports what happened meanwhile, up to this much later. */
const REPORTED_MS = 60_000;
/** The events of a node and of its pods are at most so far apart. */
const SETTLED_MS = 5_000;
/** Scenarios roll, scale and delete these on purpose. */
const OWN = /^(Deployment default\/logapi|\w+ kube-system\/kube-dns)$/;

/** Since the first fault, without the pods that were restarting before, and those that scenarios replace on purpose. */
function harmsOf(record: ScenarioRecord): readonly Harm[] {
  const { events, run } = record;
  const all = harmsIn(events);
  const beganMs = firstFaultMs(record);
  const restarting = new Set(
    all.flatMap(({ what, atMs, pod }) => (pod && what === 'restarted' && atMs < beganMs ? pod : [])),
  );
  const wasRestarting = ({ pod }: Harm): boolean =>
    pod !== undefined && (restarting.has(pod) || Date.parse(pod.loopedAt ?? '') < Date.parse(run.startedAt));
  const isMeant = ({ workload, why }: Harm): boolean =>
    run.topology.cluster.hasWorkload && OWN.test(workload) && (why === DELETED || why === NEW_REVISION);
  return all.filter((harm) => harm.atMs >= beganMs && !wasRestarting(harm) && !isMeant(harm));
}

function firstFaultMs(record: ScenarioRecord): number {
  return faultCourses(record)[0]?.beganMs ?? -Infinity;
}

/** Of all workloads, also those on broken hosts. Worst first. */
export function workloadLossesOf(record: ScenarioRecord): readonly MeasuredLoss[] {
  return withPredictions(record, shortagesOf(record, harmsOf(record), firstFaultMs(record)));
}

/** Worst first. undefined if no workload was watched. */
export function bystandersOf(record: ScenarioRecord): readonly Bystander[] | undefined {
  const { events, started } = record;
  if (
    !eventsOfType(events, 'pod').some(({ owner }) => owner) &&
    eventsOfType(events, 'lease.held').length === 0
  )
    return undefined;
  const all = harmsOf(record);
  const broken = brokenNodes(record);
  // A drain should keep every workload serving. In a run, it is a fault and aims at them.
  const stopped = started.changedByOthers
    ? shortagesOf(record, all, -Infinity).flatMap(({ workload, fewestReady }) =>
        fewestReady === 0 ? workload : [],
      )
    : [];
  const isAimedAt = ({ workload, node, atMs }: Harm): boolean =>
    broken.some(
      (one) =>
        one.node === node &&
        one.fromMs <= atMs &&
        atMs <= one.toMs &&
        !(one.isDrain && stopped.includes(workload)),
    );
  const harms = all.filter((harm) => !isAimedAt(harm) && !followsTarget(harm, record));
  return [...groupedBy(harms, ({ workload }) => workload)]
    .flatMap(([workload, own]) =>
      own
        .map((harm) => outageOf(harm, record))
        .sort(worstFirst)
        .slice(0, 1)
        .map((worst) => ({
          workload,
          harms: HARMS.filter((one) => own.some(({ what }) => what === one)),
          pods: new Set(own.flatMap(({ pod }) => pod ?? [])).size,
          reasons: [...new Set(own.flatMap(({ why }) => why ?? []))],
          ...worst,
        })),
    )
    .sort(worstFirst);
}

/**
 * A kubelet that uses the apiserver of its own host becomes NotReady without it, and its pods with it
 * (test/fixtures/runs/scenarios/upgrade-control-plane.jsonl.gz).
 */
function followsTarget({ what, node = '', atMs }: Harm, record: ScenarioRecord): boolean {
  const isTarget = injectedFaults(record).some(
    ({ prepared, beganMs }) => beganMs <= atMs && prepared.target.split(',').includes(node),
  );
  if (what !== 'left its Service' || !isTarget) return false;
  return (
    eventsOfType(record.events, 'node').findLast((one) => one.node === node && one.atMs <= atMs + SETTLED_MS)
      ?.ready === 'Unknown'
  );
}

type Cost = Pick<Bystander, 'seenAtMs' | 'outageMs' | 'isAfterApi' | 'isBack'>;

export function worstFirst(one: Cost, other: Cost): number {
  return Number(one.isBack) - Number(other.isBack) || other.outageMs - one.outageMs;
}

/** The API shows a crash only after its own return. A deletion needs the API, so its time is known. */
function outageOf({ what, atMs, backMs }: Harm, record: ScenarioRecord): Cost {
  const untilMs = backMs ?? recordEndMs(record);
  const isShownLate = what === 'restarted' || what === 'lost its lease';
  const apiBackMs = isShownLate
    ? apiOutages(record).findLast(
        ({ startMs, endMs = Infinity }) => startMs <= atMs && atMs <= endMs + REPORTED_MS,
      )?.endMs
    : undefined;
  return {
    seenAtMs: atMs,
    outageMs: Math.max(0, untilMs - (apiBackMs ?? atMs)),
    isAfterApi: apiBackMs !== undefined,
    isBack: backMs !== undefined,
  };
}

interface Broken {
  readonly node: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly isDrain?: boolean;
}

/** The loss of a program of the control plane, or a restart of kubelet, must leave the pods of its host alone. */
function brokenNodes(record: ScenarioRecord): readonly Broken[] {
  const faults = injectedFaults(record);
  const byFaults = faults.flatMap(({ prepared, effect = {}, beganMs, healed }) => {
    const { hostsDown = [], hostsFrozen = [], impaired = [], processesDown = [], cuts = [] } = effect;
    const stopped = processesDown.filter(
      ({ process, comesBack }) => process === 'containerd' || (process === 'kubelet' && !comesBack),
    );
    const cutOff = cuts.some(({ traffic }) => traffic === 'all') ? prepared.target.split(',') : [];
    const nodes = [
      ...hostsDown,
      ...hostsFrozen,
      ...cutOff,
      ...[...impaired, ...stopped].map(({ host }) => host),
    ];
    const steady = eventsOfType(record.events, 'steady').find(
      ({ atMs }) => atMs >= (healed?.atMs ?? Infinity),
    );
    return nodes.map((node) => ({ node, fromMs: beganMs, toMs: (steady?.atMs ?? Infinity) + REPORTED_MS }));
  });
  const byStates = [...groupedBy(eventsOfType(record.events, 'node'), ({ node }) => node)].flatMap(
    ([node, states]) =>
      states.flatMap(({ atMs, ready, cordoned, boot, deleted }, index) => {
        const untilMs = states[index + 1]?.atMs ?? Infinity;
        const hasBooted = index > 0 && boot !== states[index - 1]?.boot;
        // Beside a fault, another node that is not Ready is a consequence.
        const isLost = deleted ?? (faults.length === 0 && ready !== 'True');
        return [
          ...(cordoned ? [{ node, fromMs: atMs, toMs: untilMs + SETTLED_MS, isDrain: true }] : []),
          ...(isLost || hasBooted
            ? [{ node, fromMs: atMs - REPORTED_MS, toMs: (isLost ? untilMs : atMs) + REPORTED_MS }]
            : []),
        ];
      }),
  );
  return [...byFaults, ...byStates];
}

/** "Deployment ops/operator restarted and lost its lease (exit code 1); back 17 s after the API" */
export function bystanderText({
  workload,
  harms,
  pods,
  reasons,
  outageMs,
  isAfterApi,
  isBack,
}: Bystander): string {
  const what = new Intl.ListFormat('en-GB').format(
    harms.map((one) => (one === 'replaced' ? 'was replaced' : one)),
  );
  const details = [...(pods > 1 ? [`${pods} pods`] : []), ...reasons].join('; ');
  const when = `${readableTime(outageMs)} ${isAfterApi ? 'after the API' : 'later'}`;
  const end = isBack ? (outageMs > 0 ? `; back ${when}` : '') : `; not back ${when}`;
  return `${workload} ${what}${details && ` (${details})`}${end}`;
}
