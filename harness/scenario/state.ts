// Records the state of the cluster before, during and after a scenario.
import pRetry from 'p-retry';
import type { Cluster } from '../cluster/cluster.ts';
import { withEvidence } from '../cluster/state/application-evidence.ts';
import { findUnreadyParts } from '../cluster/state/application.ts';
import { takeFingerprint } from '../cluster/state/fingerprint.ts';
import type { HostStates } from '../cluster/state/host-state.ts';
import {
  inspectSteadyState,
  createSteadyStatePoller,
  APPLICATION_CONDITION,
} from '../cluster/state/steady.ts';
import { POD_START_MS, LOGAPI_TOLERATION_MS } from '../model/timers.ts';
import { Logapi } from '../measure/workload/logapi.ts';
import { hostsWithRole } from '../domain/description.ts';
import { releaseFactsOf } from '../domain/facts.ts';
import type { FingerprintTaken, SteadyStateEvent } from '../record/events.ts';
import { asError, HoldfastError } from '../util/errors.ts';
import { scaleTimeout } from '../util/timeout-scale.ts';
import { type PollResult, sleepFor, waitFor } from '../util/wait.ts';
import { readHealthChecks } from '../measure/health-checks/histories.ts';
import type { ExecuteScenarioOptions } from './context.ts';
import { attemptRestoreLogapi } from './demands.ts';
import { StaleVipRepair, mayRepairStaleVipState } from './stale-vip-repair.ts';
import { attemptSpreadLogapi, findSurplusLogapiPods } from './spread.ts';

const STEADY_TIMEOUT_MS = 210_000;
/** The interval is long because each check takes CPU time that a recovering lab needs for its clients. */
const STEADY_POLL_INTERVAL_MS = 2_000;
/**
 * The hosts get this long to match their earlier fingerprint, so that a unit that is still starting, or a late pod status, is not reported
 * as a leftover.
 */
const FINGERPRINT_MATCH_TIMEOUT_MS = 45_000;
const LOGAPI_RESTORED_CONDITION = 'initial state of logapi';

/** The cluster is steady, but the user's application is not ready. The journal has the details. */
export class ApplicationNotReadyError extends HoldfastError {}

/** Waits for steady state and records the result, even after a timeout. An aborted wait records nothing, because it proves nothing. */
export async function waitAndRecordSteadyState(
  options: ExecuteScenarioOptions,
  cluster: Cluster,
  when: SteadyStateEvent['when'],
  timeoutMs = STEADY_TIMEOUT_MS,
): Promise<HostStates | undefined> {
  const { recorder, clock, signal, definition, testbed } = options;
  const limit = { timeoutMs, intervalMs: STEADY_POLL_INTERVAL_MS, signal };
  const isAllowed = mayRepairStaleVipState(cluster.topology, definition, when);
  const staleVipRepair = isAllowed ? new StaleVipRepair(testbed, recorder, clock) : undefined;
  const waitedMs: Record<string, number> = {};
  let sinceMs = clock.now();
  const repairWhileWaiting = async <A extends PollResult<unknown> & { readonly condition?: string }>(
    attempt: Promise<A>,
  ): Promise<A> => {
    const found = await attempt;
    if (!('missing' in found)) return found;
    await staleVipRepair?.look().catch(() => undefined);
    const { condition = LOGAPI_RESTORED_CONDITION } = found;
    const nowMs = clock.now();
    waitedMs[condition] = (waitedMs[condition] ?? 0) + nowMs - sinceMs;
    sinceMs = nowMs;
    return found;
  };
  try {
    if (when !== 'between' && cluster.topology.cluster.hasWorkload) {
      const logapi = logapiOf(cluster);
      await waitFor(LOGAPI_RESTORED_CONDITION, limit, () => repairWhileWaiting(attemptRestoreLogapi(logapi)));
    }
    if (when === 'before' && !(await isLogapiSpread(cluster))) {
      // Steady state must come first, because the scheduler places pods only on healthy workers.
      const attempt = createSteadyStatePoller(cluster);
      await waitFor('steady state before', limit, () => repairWhileWaiting(attempt()));
      await waitFor('logapi on all workers', limit, () =>
        repairWhileWaiting(attemptSpreadLogapi(cluster, logapiOf(cluster))),
      );
    }
    // Before a scenario the cluster is usually steady already, so all conditions are first checked in a single pass.
    const look = when === 'before' ? await inspectSteadyState(cluster) : undefined;
    const attemptSteadyState = createSteadyStatePoller(cluster);
    const { findings, hosts } = look?.ok
      ? look
      : await waitFor(`steady state ${when}`, limit, () => repairWhileWaiting(attemptSteadyState()));
    recorder.append({ type: 'steady', atMs: clock.now(), when, ok: true, findings, waitedMs });
    return hosts;
  } catch (thrown) {
    signal.throwIfAborted();
    const found = await describeUnsteadyState(cluster);
    recorder.append({ type: 'steady', atMs: clock.now(), when, ok: false, ...found, waitedMs });
    throw found.application ? new ApplicationNotReadyError(asError(thrown).message) : thrown;
  } finally {
    if (!signal.aborted) await recordNodeStates(options, cluster);
  }
}

async function describeUnsteadyState(
  cluster: Cluster,
): Promise<Pick<SteadyStateEvent, 'findings' | 'unmet' | 'application'>> {
  const { findings, broken } = await inspectSteadyState(cluster);
  const isOnlyApplication = broken.length === 1 && broken[0]?.condition === APPLICATION_CONDITION;
  // If the pods cannot be read, the application is not blamed.
  const parts = isOnlyApplication ? await findUnreadyParts(cluster).catch(() => []) : [];
  const application = parts.length > 0 ? await withEvidence(cluster.patient, parts) : undefined;
  return { findings, unmet: broken.map(({ line }) => line), application };
}

/**
 * Ends a scenario without another wait for an application that has had its time already.
 * @param since the scenario from which the application did not recover, or undefined if it was not ready from the start
 * @throws ApplicationNotReadyError
 */
export async function requireApplicationBack(
  { recorder, clock }: ExecuteScenarioOptions,
  cluster: Cluster,
  since: string | undefined,
): Promise<void> {
  const { application, ...found } = await describeUnsteadyState(cluster);
  if (!application) return;
  const state = { ...found, application: { ...application, since } };
  recorder.append({ type: 'steady', atMs: clock.now(), when: 'before', ok: false, ...state });
  throw new ApplicationNotReadyError('the application is still not ready');
}

/**
 * Records the configuration and start times of the hosts, so that the judge can compare them before and after the scenario.
 * @param hosts the hosts' state when the cluster became steady, or undefined if it did not
 * @param isRestored if given, the hosts get some time until this test passes
 */
export async function recordHostFingerprints(
  { recorder, clock, signal }: ExecuteScenarioOptions,
  cluster: Cluster,
  when: 'before' | 'after',
  hosts: HostStates | undefined,
  isRestored: (parts: FingerprintTaken['parts']) => boolean = () => true,
): Promise<void> {
  const [first, instances] = await Promise.all([
    takeFingerprint(cluster, hosts),
    // The read is retried, like that of the fingerprint, because a busy host may time out once.
    pRetry(() => cluster.vrrpInstances(hosts), { retries: 2, minTimeout: 500 }),
  ]);
  let { parts, lives } = first;
  // Without `hosts`, the cluster has already used up its time to become steady, so there is no further wait.
  const untilMs = clock.now() + (hosts ? scaleTimeout(FINGERPRINT_MATCH_TIMEOUT_MS) : 0);
  while (!isRestored(parts) && clock.now() < untilMs && !signal.aborted) {
    await sleepFor(STEADY_POLL_INTERVAL_MS);
    ({ parts, lives } = await takeFingerprint(cluster));
  }
  recorder.append({ type: 'fingerprint', atMs: clock.now(), when, parts });
  recorder.append({ type: 'vitals', atMs: clock.now(), when, lives });
  recorder.append({ type: 'vrrp.configured', atMs: clock.now(), instances });
}

export async function recordNodeStates(
  { recorder, clock }: ExecuteScenarioOptions,
  cluster: Cluster,
): Promise<void> {
  const states = await cluster.nodeStates().catch(() => undefined);
  if (states) recorder.append({ type: 'nodes', atMs: clock.now(), ...states });
}

export function logapiOf(cluster: Cluster): Logapi {
  return new Logapi(cluster, releaseFactsOf(cluster.topology));
}

/**
 * In labs, every scenario starts with logapi on all workers. Other clusters always count as spread, because their promises are based on
 * where the pods are.
 */
export async function isLogapiSpread(cluster: Cluster): Promise<boolean> {
  const { isLab, hasWorkload } = cluster.topology.cluster;
  if (!isLab || !hasWorkload) return true;
  return (await findSurplusLogapiPods(cluster, logapiOf(cluster)).catch(() => undefined))?.length === 0;
}

/**
 * Waits until the logapi pods of the lost workers have been replaced on other workers. Call this after Kubernetes has marked the lost
 * workers as NotReady.
 * @returns the timeout message, or undefined if the pods were replaced in time
 */
export async function waitForReplacementPods(
  cluster: Cluster,
  away: readonly string[],
  signal: AbortSignal,
): Promise<string | undefined> {
  const { topology } = cluster;
  const workers = hostsWithRole(topology, 'node').map(({ name }) => name);
  const left = workers.filter((name) => !away.includes(name));
  if (!topology.cluster.hasWorkload || left.length === 0 || left.length === workers.length) return undefined;
  const logapi = logapiOf(cluster);
  const timeoutMs = Math.max(LOGAPI_TOLERATION_MS, releaseFactsOf(topology).podsStayMs) + POD_START_MS;
  return waitFor(
    'logapi on the remaining workers',
    { timeoutMs, intervalMs: STEADY_POLL_INTERVAL_MS, signal },
    async () => {
      const [{ wanted }, pods] = await Promise.all([logapi.state(), logapi.pods()]);
      const ready = pods.filter((pod) => pod.ready && !pod.deleting && left.includes(pod.node ?? ''));
      return ready.length >= wanted
        ? { done: undefined }
        : { missing: `${ready.length} of ${wanted} pods are ready` };
    },
  ).catch((thrown: unknown) => {
    signal.throwIfAborted();
    return asError(thrown).message;
  });
}

/** Records the results of keepalived's and HAProxy's checks since `fromMs`, unless the run was interrupted. */
export async function recordHealthChecks(
  { testbed, measuring, clock, recorder, signal }: ExecuteScenarioOptions,
  fromMs: number,
): Promise<void> {
  if (signal.aborted) return;
  const event = await readHealthChecks(testbed, measuring.live.instances, { clock, fromMs });
  if (event) recorder.append(event);
}
