// What a running scenario does for the user's probes: it injects no fault while one fails, and a test's fault waits for their limits.
import { listTerminatingPods } from '../cluster/state/application.ts';
import { type Description, hostsWithRole } from '../domain/description.ts';
import { nodeGraceMs } from '../domain/facts.ts';
import { type AwaitedProbes, awaitedProbes } from '../judge/verdict/awaited-probes.ts';
import { describeFailuresBeforeFault } from '../judge/promise/own-probes.ts';
import { eventsOfType, injectedFaults } from '../judge/timeline/scenario-view.ts';
import type { KubeApi } from '../kube/client.ts';
import { type ClusterDamage, damageFromFaults } from '../model/damage.ts';
import { NODE_MONITOR_PERIOD_MS } from '../model/timers.ts';
import { asError, HoldfastError } from '../util/errors.ts';
import { formatNameList, formatRoundedTime } from '../util/text.ts';
import { sleepFor, waitFor } from '../util/wait.ts';
import type { ExecuteScenarioOptions } from './context.ts';
import { CLIENT_NOTICE_MARGIN_MS } from './observing.ts';
import type { LimitHold } from './test-order.ts';

/** Reading the record takes CPU time from the cluster. */
const POLL_INTERVAL_MS = 1_000;
/** This covers the usual timers of an application, such as a lease of 15 s. */
const LATE_OUTAGE_MS = 20_000;
/** This is four times the default grace period of a pod. */
const MAX_TERMINATION_MS = 120_000;

/** @throws HoldfastError with the probe's error, because such a probe could not tell what the fault has done */
export function requireOwnProbesWork(options: ExecuteScenarioOptions): void {
  const failures = ownProbeFailuresBeforeFault(options);
  if (failures.length > 0) throw new HoldfastError(failures.join('; '));
}

export function ownProbeFailuresBeforeFault({
  measuring,
  recordSoFar,
}: ExecuteScenarioOptions): readonly string[] {
  const record = hasOwnProbe(measuring.live) ? recordSoFar?.() : undefined;
  return record ? describeFailuresBeforeFault(record) : [];
}

/**
 * Waits until every probe with a limit has recovered or broken that limit. After a callback that failed, the verdict is certain already.
 * @param isQuorumLost whether the active faults leave etcd without a quorum
 */
export async function waitForLimitedProbes(
  {
    recordSoFar,
    recorder,
    clock,
    signal,
  }: Pick<ExecuteScenarioOptions, 'recordSoFar' | 'recorder' | 'clock' | 'signal'>,
  { mostMs, awaitsLateOutage }: LimitHold,
  isQuorumLost: boolean,
): Promise<void> {
  const first = recordSoFar?.();
  if (!first || eventsOfType(first.events, 'demand').some(({ kept }) => !kept)) return;
  const [fault] = injectedFaults(first);
  const beganMs = clock.now();
  const lateMs =
    fault && awaitsLateOutage ? lateOutageMs(first.run.topology, damageFromFaults(fault), isQuorumLost) : 0;
  const watch = { leastUntilMs: beganMs, unharmedUntilMs: (fault?.injected.fromMs ?? 0) + lateMs };
  let awaited = awaitedProbes(first, watch);
  while (awaited.undecided.length > 0 && clock.now() - beganMs < mostMs) {
    await sleepFor(POLL_INTERVAL_MS, signal);
    awaited = awaitedProbes(recordSoFar?.() ?? first, watch);
  }
  const text = fault && describeEarlyHealing(awaited, mostMs);
  if (text) recorder.append({ type: 'note', atMs: clock.now(), text, isCaveat: true });
}

/** A rollout counts as complete while its old pods still run. Their clients lose their connections only when those pods end. */
export async function waitForTerminatingPods(
  { test, measuring, recorder, clock, signal }: ExecuteScenarioOptions,
  api: KubeApi,
): Promise<void> {
  if (!test?.hold || !hasOwnProbe(measuring.live)) return;
  const limit = { timeoutMs: MAX_TERMINATION_MS, intervalMs: POLL_INTERVAL_MS, signal };
  const beganMs = clock.now();
  await waitFor('the end of deleted pods', limit, async () => {
    const pods = await listTerminatingPods(api);
    return pods.length > 0 ? { missing: formatNameList(pods) } : { done: undefined };
  }).catch((thrown: unknown) => {
    signal.throwIfAborted();
    recorder.append({ type: 'note', atMs: clock.now(), text: asError(thrown).message, isCaveat: true });
  });
  // A call that hangs since the last pod ended fails only after its timeout.
  const timeoutsMs = test.functions?.definitions.map(({ timeoutMs }) => timeoutMs) ?? [];
  if (clock.now() - beganMs >= POLL_INTERVAL_MS) await sleepFor(Math.max(0, ...timeoutsMs), signal);
}

function hasOwnProbe({ series }: ExecuteScenarioOptions['measuring']['live']): boolean {
  return [...series.values()].some(({ capability }) => capability === 'own');
}

function describeEarlyHealing({ undecided, broken }: AwaitedProbes, mostMs: number): string | undefined {
  if (undecided.length > 0)
    return `the fault was healed after ${formatRoundedTime(mostMs)} in which ${formatNameList(undecided)} neither recovered nor broke your limit`;
  if (broken.length === 0) return undefined;
  return `the fault was healed when ${formatNameList(broken)} had broken your limit; to measure the whole outage, set the key "for"`;
}

/** If a worker loses the API, its pods leave their Services when its grace period is over, which can begin an outage. */
function lateOutageMs(topology: Description, damage: ClusterDamage, isQuorumLost: boolean): number {
  const apiservers = hostsWithRole(topology, 'master').filter(({ name }) =>
    damage.runsProcess(name, 'kube-apiserver'),
  );
  const keepsApi = ({ name }: { readonly name: string }): boolean =>
    damage.runsProcess(name, 'kubelet') &&
    damage.runsProcess(name, 'containerd') &&
    apiservers.some((apiserver) => damage.linked(name, apiserver.name));
  return isQuorumLost || !hostsWithRole(topology, 'node').every(keepsApi)
    ? Math.max(LATE_OUTAGE_MS, nodeGraceMs(topology) + NODE_MONITOR_PERIOD_MS + CLIENT_NOTICE_MARGIN_MS)
    : LATE_OUTAGE_MS;
}
