// Finds bystanders: workloads that were harmed although no fault or drain was aimed at them.
import type { PodStateEvent, ScenarioRecord } from '../../../record/events.ts';
import { formatRoundedTime } from '../../../util/text.ts';
import { eventsOfType, faultLifecycles, injectedFaults, recordEndMs } from '../scenario-view.ts';
import { apiOutages } from './applications.ts';
import {
  REASON_POD_DELETED,
  type WorkloadHarm,
  findWorkloadHarms,
  REASON_NEW_REVISION,
  workloadOf,
} from './harms.ts';
import { worstPodShortages } from './losses.ts';
import { withPredictedLosses } from './predicted.ts';
import { type Bystander, WORKLOAD_HARM_KINDS, type MeasuredWorkloadLoss } from '../../result/bystanders.ts';

/** Kubernetes can take this long to mark a node as lost, and kubelet to report what happened to its pods. */
const MAX_REPORT_DELAY_MS = 60_000;
/** A change of a node and the resulting changes of its pods are recorded at most this far apart. */
const NODE_TO_POD_DELAY_MS = 5_000;

/** Scenarios roll out, scale and delete these workloads on purpose. */
function isLabWorkloadPod(pod: PodStateEvent): boolean {
  const { kind, namespace, name } = workloadOf(pod);
  return namespace === 'kube-system'
    ? name === 'kube-dns'
    : kind === 'Deployment' && namespace === 'default' && name === 'logapi';
}

/** Returns the harms since the first fault. Leaves out pods that were already restarting, and pods that scenarios replace on purpose. */
function harmsSinceFirstFault(record: ScenarioRecord): readonly WorkloadHarm[] {
  const { events, run } = record;
  const all = findWorkloadHarms(events);
  const beganMs = firstFaultMs(record);
  const restarting = new Set(
    all.flatMap(({ what, atMs, pod }) => (pod && what === 'restarted' && atMs < beganMs ? pod : [])),
  );
  const wasRestarting = ({ pod }: WorkloadHarm): boolean =>
    pod !== undefined && (restarting.has(pod) || Date.parse(pod.loopedAt ?? '') < Date.parse(run.startedAt));
  const isIntended = ({ pod, why }: WorkloadHarm): boolean =>
    run.topology.cluster.hasWorkload &&
    pod !== undefined &&
    isLabWorkloadPod(pod) &&
    (why === REASON_POD_DELETED || why === REASON_NEW_REVISION);
  return all.filter((harm) => harm.atMs >= beganMs && !wasRestarting(harm) && !isIntended(harm));
}

function firstFaultMs(record: ScenarioRecord): number {
  return faultLifecycles(record)[0]?.beganMs ?? -Infinity;
}

/** Returns the worst shortage of ready pods of each workload, worst first. Pods on hosts with a fault count too. */
export function workloadLossesOf(record: ScenarioRecord): readonly MeasuredWorkloadLoss[] {
  return withPredictedLosses(
    record,
    worstPodShortages(record, harmsSinceFirstFault(record), firstFaultMs(record)),
  );
}

/** Returns the bystanders, worst first, or undefined if no workload was monitored. */
export function bystandersOf(record: ScenarioRecord): readonly Bystander[] | undefined {
  const { events, started } = record;
  if (
    !eventsOfType(events, 'pod').some(({ owner }) => owner) &&
    eventsOfType(events, 'lease.held').length === 0
  )
    return undefined;
  const all = harmsSinceFirstFault(record);
  const broken = brokenNodePeriods(record);
  // The user's drain should keep every workload serving, so a workload that it stops is a bystander. In a run, a drain is a fault that is
  // aimed at the pods.
  const stopped = started.changedByOthers
    ? worstPodShortages(record, all, -Infinity).flatMap(({ workload, fewestReady }) =>
        fewestReady === 0 ? workload : [],
      )
    : [];
  const isAimedAt = ({ workload, node, atMs }: WorkloadHarm): boolean =>
    broken.some(
      (one) =>
        one.node === node &&
        one.fromMs <= atMs &&
        atMs <= one.toMs &&
        !(one.isDrain && stopped.includes(workload)),
    );
  const harms = all.filter((harm) => !isAimedAt(harm) && !isUnreadyWithTargetNode(harm, record));
  return [...Map.groupBy(harms, ({ workload }) => workload)]
    .flatMap(([workload, own]) =>
      own
        .map((harm) => outageOfHarm(harm, record))
        .sort(byWorstBystander)
        .slice(0, 1)
        .map((worst) => ({
          workload,
          harms: WORKLOAD_HARM_KINDS.filter((one) => own.some(({ what }) => what === one)),
          pods: new Set(own.flatMap(({ pod }) => pod ?? [])).size,
          reasons: [...new Set(own.flatMap(({ why }) => why ?? []))],
          ...worst,
        })),
    )
    .sort(byWorstBystander);
}

/**
 * Whether a pod left its Service only because its node, a fault's target, stopped reporting. That happens if kubelet uses the apiserver of
 * its own host (test/fixtures/runs/scenarios/upgrade-control-plane.jsonl.gz).
 */
function isUnreadyWithTargetNode({ what, node = '', atMs }: WorkloadHarm, record: ScenarioRecord): boolean {
  const isTarget = injectedFaults(record).some(
    ({ prepared, beganMs }) => beganMs <= atMs && prepared.target.split(',').includes(node),
  );
  if (what !== 'left its Service' || !isTarget) return false;
  return (
    eventsOfType(record.events, 'node').findLast(
      (one) => one.node === node && one.atMs <= atMs + NODE_TO_POD_DELAY_MS,
    )?.ready === 'Unknown'
  );
}

type BystanderOutage = Pick<Bystander, 'seenAtMs' | 'outageMs' | 'isAfterApi' | 'isBack'>;

export function byWorstBystander(one: BystanderOutage, other: BystanderOutage): number {
  return Number(one.isBack) - Number(other.isBack) || other.outageMs - one.outageMs;
}

/**
 * Computes how long a harm lasted. A restart or a lost lease during an API outage shows only afterwards, so it counts from the end of that
 * outage. A deletion needs the API, so its time is known.
 */
function outageOfHarm({ what, atMs, backMs }: WorkloadHarm, record: ScenarioRecord): BystanderOutage {
  const untilMs = backMs ?? recordEndMs(record);
  const isShownLate = what === 'restarted' || what === 'lost its lease';
  const apiBackMs = isShownLate
    ? apiOutages(record).findLast(
        ({ startMs, endMs = Infinity }) => startMs <= atMs && atMs <= endMs + MAX_REPORT_DELAY_MS,
      )?.endMs
    : undefined;
  return {
    seenAtMs: atMs,
    outageMs: Math.max(0, untilMs - (apiBackMs ?? atMs)),
    isAfterApi: apiBackMs !== undefined,
    isBack: backMs !== undefined,
  };
}

interface BrokenNodePeriod {
  readonly node: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly isDrain?: boolean;
}

/**
 * Returns the periods in which harm to the pods of a node is expected. Losing a control-plane program or restarting kubelet does not count,
 * because neither should harm the pods of that host.
 */
function brokenNodePeriods(record: ScenarioRecord): readonly BrokenNodePeriod[] {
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
    return nodes.map((node) => ({
      node,
      fromMs: beganMs,
      toMs: (steady?.atMs ?? Infinity) + MAX_REPORT_DELAY_MS,
    }));
  });
  const byStates = [...Map.groupBy(eventsOfType(record.events, 'node'), ({ node }) => node)].flatMap(
    ([node, states]) =>
      states.flatMap(({ atMs, ready, cordoned, boot, deleted }, index) => {
        const untilMs = states[index + 1]?.atMs ?? Infinity;
        const hasBooted = index > 0 && boot !== states[index - 1]?.boot;
        // In a scenario with faults, a NotReady node is a consequence of a fault, so its pods can be bystanders.
        const isLost = deleted ?? (faults.length === 0 && ready !== 'True');
        return [
          ...(cordoned ? [{ node, fromMs: atMs, toMs: untilMs + NODE_TO_POD_DELAY_MS, isDrain: true }] : []),
          ...(isLost || hasBooted
            ? [
                {
                  node,
                  fromMs: atMs - MAX_REPORT_DELAY_MS,
                  toMs: (isLost ? untilMs : atMs) + MAX_REPORT_DELAY_MS,
                },
              ]
            : []),
        ];
      }),
  );
  return [...byFaults, ...byStates];
}

/** Returns a text such as "Deployment ops/operator restarted and lost its lease (exit code 1); back 17 s after the API". */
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
  const when = `${formatRoundedTime(outageMs)} ${isAfterApi ? 'after the API' : 'later'}`;
  const end = isBack ? (outageMs > 0 ? `; back ${when}` : '') : `; not back ${when}`;
  return `${workload} ${what}${details && ` (${details})`}${end}`;
}
