// A program stays down after a failure, because kubelet waits longer before each restart.
//
// kubelet waits 10 s after the first exit, then 20 s, 40 s and so on up to 5 min, until the container has run for 10 min (kubernetes.io,
// "Pod Lifecycle", Container restarts). KEP-5593 makes the maximum configurable.
import { PROCESSES, type ProcessName } from '../../domain/description.ts';
import { betterLease } from '../../model/kube-vip-settings.ts';
import type { LogLine, ScenarioRecord } from '../../record/events.ts';
import { formatDuration } from '../../util/text.ts';
import { damageBy } from '../../model/damage.ts';
import type { ScenarioResult } from '../result.ts';
import { injectedFaults, mastersOf } from '../scenario-view.ts';
import { lengthMs, overlap, type Span } from '../timelines/span.ts';
import { certainVipTimelineOf } from '../timelines/vip-view.ts';
import { type Cause, hasFailedDuring, hits, logged, VIP_USERS } from './cause.ts';

export const restartBackOff: Cause = {
  name: 'restart-back-off',
  title: 'A program stays down, because kubelet waits longer before each restart',
  explanation:
    'kubelet doubles the time before it restarts a container that keeps ending, up to 5 minutes. A program that ends whenever it loses the API is therefore missing long after the API is back.',
  explains: [...VIP_USERS, 'steady state'],
  prove(record, result) {
    const all = backOffs(record);
    const missing = all.filter(
      (one) =>
        hasFailedDuring(result, one) &&
        (one.program === 'kube-vip' ? isVipOrphaned(record, one, all) : isMissed(record, result, one)),
    );
    const [longest] = missing.toSorted((one, other) => lengthMs(other) - lengthMs(one));
    if (!longest) return undefined;
    return {
      steps: missing.map(({ line }) => logged(line)),
      remedy: remedyFor(record, longest),
      effectMs: lengthMs(longest),
    };
  },
};

/** A period in which kubelet delays the restart of a program (CrashLoopBackOff). */
interface BackOff extends Span {
  readonly host: string;
  readonly program: ProcessName;
  readonly line: LogLine;
}

const BACK_OFF = /back-off (?:(\d+)m)?(?:(\d+)s)? restarting failed container=([\w-]+)/;

/** Reads the back-offs from kubelet's log. kubelet repeats its message while it waits, so only the first line with each delay counts. */
function backOffs({ logs }: ScenarioRecord): BackOff[] {
  const found = (logs?.lines ?? []).flatMap((line): BackOff[] => {
    const [, minutes = 0, seconds = 0, container] = BACK_OFF.exec(line.text) ?? [];
    const program = PROCESSES.find((name) => name === container);
    if (!program) return [];
    const waitMs = 1000 * (60 * Number(minutes) + Number(seconds));
    return [{ fromMs: line.atMs, toMs: line.atMs + waitMs, host: line.host, program, line }];
  });
  return found.filter(
    (one, index) =>
      !found.slice(0, index).some((earlier) => {
        return (
          earlier.host === one.host && earlier.program === one.program && lengthMs(earlier) === lengthMs(one)
        );
      }),
  );
}

/** Whether no host held the VIP during the back-off, because every control-plane node was a fault's target or had kube-vip in back-off. */
function isVipOrphaned(record: ScenarioRecord, backOff: BackOff, all: readonly BackOff[]): boolean {
  const orphaned = certainVipTimelineOf(record).stretches.filter(
    (stretch) =>
      stretch.holders.length === 0 && stretch.unmonitored.length === 0 && overlap(stretch, backOff),
  );
  return orphaned.some((stretch) => {
    const waiting = all.filter((one) => one.program === 'kube-vip' && overlap(one, stretch));
    const faults = injectedFaults(record).filter(({ injected, healed }) =>
      overlap(stretch, { fromMs: injected.fromMs, toMs: healed?.atMs ?? Infinity }),
    );
    return mastersOf(record).every(
      (host) => waiting.some((one) => one.host === host) || faults.some((fault) => hits(fault, host)),
    );
  });
}

/** Whether a probe of the program failed during the back-off, although no fault kept the program down. */
function isMissed(record: ScenarioRecord, { probes, outages }: ScenarioResult, backOff: BackOff): boolean {
  const { host, program, fromMs, toMs } = backOff;
  const inForce = injectedFaults(record).filter(({ healed }) => (healed?.atMs ?? Infinity) >= toMs);
  if (!damageBy(...inForce).runsProcess(host, program)) return false;
  const capability = program === 'kube-apiserver' ? 'apiserver' : program;
  const own = probes.filter((probe) => probe.capability === capability && probe.host === host);
  return outages.some(
    ({ probe, startMs, endMs = Infinity }) =>
      own.some(({ name }) => name === probe) && startMs <= fromMs && endMs > fromMs,
  );
}

/** The value that the remedy recommends for kubelet's maxContainerRestartPeriod, which accepts 1 to 300 seconds. */
const MAXIMUM_S = 10;

function remedyFor({ run: { topology } }: ScenarioRecord, longest: BackOff): string {
  const better = longest.program === 'kube-vip' ? betterLease(topology) : undefined;
  return better
    ? `Set ${better.settings}: kube-vip then ends less often, and kubelet does not delay its restart for up to ${formatDuration(lengthMs(longest))}.`
    : `From Kubernetes v1.35 on, set crashLoopBackOff.maxContainerRestartPeriod: ${MAXIMUM_S}s in kubelet's configuration: ${longest.program} then restarts within ${MAXIMUM_S} s instead of ${formatDuration(lengthMs(longest))}.`;
}
