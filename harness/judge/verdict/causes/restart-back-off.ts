// A program stays down after a failure, because kubelet waits longer before each restart.
//
// kubelet waits 10 s after the first exit, then 20 s, 40 s and so on up to 5 min, until the container has run for 10 min (kubernetes.io,
// "Pod Lifecycle", Container restarts). KEP-5593 makes the maximum configurable.
import { CLUSTER_PROCESS_NAMES, type ProcessName } from '../../../domain/description.ts';
import { describeRecommendedLease } from '../../../model/kube-vip-settings.ts';
import type { LogLine, ScenarioRecord } from '../../../record/events.ts';
import { formatDuration } from '../../../util/text.ts';
import { damageFromFaults } from '../../../model/damage.ts';
import type { ScenarioResult } from '../../result/result.ts';
import { injectedFaults, controlPlaneNodesOf } from '../../timeline/scenario-view.ts';
import { spanLengthMs, spansOverlap, type Span } from '../../timeline/span.ts';
import { certainVipTimelineOf } from '../../timeline/vip-view.ts';
import { type Cause, hasViolationDuring, targetsHost, logLineStep, VIP_DEPENDENT_SUBJECTS } from './cause.ts';

export const restartBackOff: Cause = {
  name: 'restart-back-off',
  title: 'A program stays down, because kubelet waits longer before each restart',
  explanation:
    'kubelet doubles the time before it restarts a container that keeps ending, up to 5 minutes. A program that ends whenever it loses the API is therefore missing long after the API is back.',
  setting: undefined,
  explains: [...VIP_DEPENDENT_SUBJECTS, 'steady state'],
  prove(record, result) {
    const all = backOffPeriods(record);
    const missing = all.filter(
      (one) =>
        hasViolationDuring(result, one) &&
        (one.program === 'kube-vip'
          ? isVipOrphaned(record, one, all)
          : didProbeFailInBackOff(record, result, one)),
    );
    const [longest] = missing.toSorted((one, other) => spanLengthMs(other) - spanLengthMs(one));
    if (!longest) return undefined;
    return {
      steps: missing.map(({ line }) => logLineStep(line)),
      remedy: backOffRemedy(record, longest),
      effectMs: spanLengthMs(longest),
    };
  },
};

/** A period in which kubelet delays the restart of a program (CrashLoopBackOff). */
interface BackOffPeriod extends Span {
  readonly host: string;
  readonly program: ProcessName;
  readonly line: LogLine;
}

const BACK_OFF_LOG_PATTERN = /back-off (?:(\d+)m)?(?:(\d+)s)? restarting failed container=([\w-]+)/;

/** Reads the back-offs from kubelet's log. kubelet repeats its message while it waits, so only the first line with each delay counts. */
function backOffPeriods({ logs }: ScenarioRecord): BackOffPeriod[] {
  const found = (logs?.lines ?? []).flatMap((line): BackOffPeriod[] => {
    const [, minutes = 0, seconds = 0, container] = BACK_OFF_LOG_PATTERN.exec(line.text) ?? [];
    const program = CLUSTER_PROCESS_NAMES.find((name) => name === container);
    if (!program) return [];
    const waitMs = 1000 * (60 * Number(minutes) + Number(seconds));
    return [{ fromMs: line.atMs, toMs: line.atMs + waitMs, host: line.host, program, line }];
  });
  return found.filter(
    (one, index) =>
      !found.slice(0, index).some((earlier) => {
        return (
          earlier.host === one.host &&
          earlier.program === one.program &&
          spanLengthMs(earlier) === spanLengthMs(one)
        );
      }),
  );
}

/** Whether no host held the VIP during the back-off, because every control-plane node was a fault's target or had kube-vip in back-off. */
function isVipOrphaned(
  record: ScenarioRecord,
  backOff: BackOffPeriod,
  all: readonly BackOffPeriod[],
): boolean {
  const orphaned = certainVipTimelineOf(record).stretches.filter(
    (stretch) =>
      stretch.holders.length === 0 && stretch.unmonitored.length === 0 && spansOverlap(stretch, backOff),
  );
  return orphaned.some((stretch) => {
    const waiting = all.filter((one) => one.program === 'kube-vip' && spansOverlap(one, stretch));
    const faults = injectedFaults(record).filter(({ injected, healed }) =>
      spansOverlap(stretch, { fromMs: injected.fromMs, toMs: healed?.atMs ?? Infinity }),
    );
    return controlPlaneNodesOf(record).every(
      (host) => waiting.some((one) => one.host === host) || faults.some((fault) => targetsHost(fault, host)),
    );
  });
}

/** Whether a probe of the program failed during the back-off, although no fault kept the program down. */
function didProbeFailInBackOff(
  record: ScenarioRecord,
  { probes, outages }: ScenarioResult,
  backOff: BackOffPeriod,
): boolean {
  const { host, program, fromMs, toMs } = backOff;
  const inForce = injectedFaults(record).filter(({ healed }) => (healed?.atMs ?? Infinity) >= toMs);
  if (!damageFromFaults(...inForce).runsProcess(host, program)) return false;
  const capability = program === 'kube-apiserver' ? 'apiserver' : program;
  const own = probes.filter((probe) => probe.capability === capability && probe.host === host);
  return outages.some(
    ({ probe, startMs, endMs = Infinity }) =>
      own.some(({ name }) => name === probe) && startMs <= fromMs && endMs > fromMs,
  );
}

/** The value that the remedy recommends for kubelet's maxContainerRestartPeriod, which accepts 1 to 300 seconds. */
const RECOMMENDED_MAX_BACK_OFF_S = 10;

function backOffRemedy({ run: { topology } }: ScenarioRecord, longest: BackOffPeriod): string {
  const better = longest.program === 'kube-vip' ? describeRecommendedLease(topology) : undefined;
  return better
    ? `Set ${better.settings}: kube-vip then ends less often, and kubelet does not delay its restart for up to ${formatDuration(spanLengthMs(longest))}.`
    : `From Kubernetes v1.35 on, set crashLoopBackOff.maxContainerRestartPeriod: ${RECOMMENDED_MAX_BACK_OFF_S}s in kubelet's configuration: ${longest.program} then restarts within ${RECOMMENDED_MAX_BACK_OFF_S} s instead of ${formatDuration(spanLengthMs(longest))}.`;
}
