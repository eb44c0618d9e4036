// The waits between the healing of a scenario's faults and its end.
import type { Cluster } from '../cluster/cluster.ts';
import { findUnreadyParts } from '../cluster/state/application.ts';
import type { HostStates } from '../cluster/state/host-state.ts';
import { sleepFor } from '../util/wait.ts';
import { runCommandChecks } from './command-checks.ts';
import type { ExecuteScenarioOptions } from './context.ts';
import { isFaultless } from './definition.ts';
import { waitForOpenOutages } from './early-end.ts';
import type { FaultInjector } from './injections.ts';
import {
  WORKLOAD_HARM_DELAY_MS,
  waitForNewPodsToRun,
  waitForProbesToSucceed,
  workloadRecoveryTimeoutMs,
} from './observing.ts';
import { ownProbeFailuresBeforeFault, waitForTerminatingPods } from './own-probes.ts';
import { ApplicationNotReadyError, waitAndRecordSteadyState } from './state.ts';

/** The recovery after healing is measured for at least this long, even if the cluster is steady immediately. */
const MIN_RECOVERY_MEASUREMENT_MS = 7_000;

/**
 * Waits for the recovery, and then runs the user's checks. An application that does not recover is a result of the scenario, not an error.
 * @returns the state of the hosts, if everything has recovered
 */
export async function recoverAndCheck(
  options: ExecuteScenarioOptions,
  cluster: Cluster,
  injections: FaultInjector,
  healedMs: number,
): Promise<HostStates | undefined> {
  try {
    const hosts = await waitForFullRecovery(options, cluster, injections, healedMs);
    if (injections.hasInjected || isFaultless(options.definition))
      await runCommandChecks(options, cluster, 'after');
    return hosts;
  } catch (thrown) {
    if (thrown instanceof ApplicationNotReadyError) return undefined;
    throw thrown;
  }
}

/** Waits for steady state, and then until all probes succeed again, so that the journal contains the end of every outage. */
async function waitForFullRecovery(
  options: ExecuteScenarioOptions,
  cluster: Cluster,
  injections: FaultInjector,
  healedMs: number,
): Promise<HostStates | undefined> {
  const { clock, signal, definition, measuring } = options;
  // A scenario without faults can be over before a slow probe has asked once.
  const samplingMs = Math.max(0, ...measuring.live.clientProbes.map(({ intervalMs }) => 2 * intervalMs));
  const untilMs = healedMs + Math.max(samplingMs, isFaultless(definition) ? 0 : MIN_RECOVERY_MEASUREMENT_MS);
  await injections.settle(signal);
  const hosts = await waitAndRecordSteadyState(options, cluster, 'after');
  // A probe that has prevented the fault would only keep failing until each of the waits below has timed out.
  if (!isFaultless(definition) && !injections.hasInjected && ownProbeFailuresBeforeFault(options).length > 0)
    return hosts;
  const patienceMs = workloadRecoveryTimeoutMs(options);
  await sleepFor(
    Math.max(patienceMs === undefined ? 0 : WORKLOAD_HARM_DELAY_MS, untilMs - clock.now()),
    signal,
  );
  const observed = { live: measuring.live, topology: cluster.topology, signal };
  if (!isFaultless(definition)) await waitForNewPodsToRun(observed, healedMs, () => clock.now());
  await waitForTerminatingPods(options, cluster);
  await waitForProbesToSucceed(measuring.live, signal, patienceMs);
  await waitForOpenOutages(options);
  // A pod's readiness probe may notice the fault only after the cluster was steady.
  const hasRelapsed =
    cluster.topology.application && (await findUnreadyParts(cluster).catch(() => undefined))?.length !== 0;
  return hasRelapsed ? waitAndRecordSteadyState(options, cluster, 'after') : hosts;
}
