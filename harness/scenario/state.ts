// Records the state of the cluster before, during and after a scenario.
import pRetry from 'p-retry';
import type { Cluster } from '../cluster/cluster.ts';
import { takeFingerprint } from '../cluster/state/fingerprint.ts';
import type { HostStates } from '../cluster/state/host-state.ts';
import { inspectSteadyState, steadyStateAttempts } from '../cluster/state/steady.ts';
import { POD_START_MS, POD_TOLERATION_MS } from '../model/timers.ts';
import { Logapi } from '../measure/workload/logapi.ts';
import { hostsWithRole } from '../domain/description.ts';
import { releaseOf } from '../domain/facts.ts';
import type { FingerprintTaken, SteadyState } from '../record/events.ts';
import { asError } from '../util/errors.ts';
import { stretched } from '../util/patience.ts';
import { type Attempt, letTimePass, waitFor } from '../util/wait.ts';
import type { ExecuteOptions } from './context.ts';
import { attemptWorkloadAsDeployed } from './demands.ts';
import { FlawRepair, mayRepair } from './flaw-repair.ts';
import { attemptSpread, surplusPods } from './spread.ts';

const STEADY_TIMEOUT_MS = 210_000;
/** Each look costs a lab CPU time, which it needs for its clients while it recovers. */
const STEADY_INTERVAL_MS = 2_000;
/** A unit that is still starting, or a pod whose state arrives late, has not stayed behind. */
const RESTORED_WITHIN_MS = 45_000;
const LOGAPI_RESTORED = 'initial state of logapi';

/** Waits for steady state and records the findings, even after a timeout. A wait that is aborted shows nothing, and records nothing. */
export async function awaitSteady(
  options: ExecuteOptions,
  cluster: Cluster,
  when: SteadyState['when'],
  timeoutMs = STEADY_TIMEOUT_MS,
): Promise<HostStates | undefined> {
  const { recorder, clock, signal, definition, testbed } = options;
  const limit = { timeoutMs, intervalMs: STEADY_INTERVAL_MS, signal };
  const isAllowed = mayRepair(cluster.topology, definition, when);
  const flawRepair = isAllowed ? new FlawRepair(testbed, recorder, clock) : undefined;
  const waitedMs: Record<string, number> = {};
  let sinceMs = clock.now();
  const mending = async <A extends Attempt<unknown> & { readonly condition?: string }>(
    attempt: Promise<A>,
  ): Promise<A> => {
    const found = await attempt;
    if (!('missing' in found)) return found;
    await flawRepair?.look().catch(() => undefined);
    const { condition = LOGAPI_RESTORED } = found;
    const nowMs = clock.now();
    waitedMs[condition] = (waitedMs[condition] ?? 0) + nowMs - sinceMs;
    sinceMs = nowMs;
    return found;
  };
  try {
    if (when !== 'between' && cluster.topology.cluster.hasWorkload) {
      const logapi = logapiOf(cluster);
      await waitFor(LOGAPI_RESTORED, limit, () => mending(attemptWorkloadAsDeployed(logapi)));
    }
    if (when === 'before' && !(await isLogapiSpread(cluster))) {
      // The scheduler uses only nodes that work.
      const attempt = steadyStateAttempts(cluster);
      await waitFor('steady state before', limit, () => mending(attempt()));
      await waitFor('logapi on all workers', limit, () => mending(attemptSpread(cluster, logapiOf(cluster))));
    }
    // Between two scenarios the cluster is usually steady, so everything is checked at once.
    const look = when === 'before' ? await inspectSteadyState(cluster) : undefined;
    const attemptSteadyState = steadyStateAttempts(cluster);
    const { findings, hosts } = look?.ok
      ? look
      : await waitFor(`steady state ${when}`, limit, () => mending(attemptSteadyState()));
    recorder.append({ type: 'steady', atMs: clock.now(), when, ok: true, findings, waitedMs });
    return hosts;
  } catch (thrown) {
    signal.throwIfAborted();
    const { findings } = await inspectSteadyState(cluster);
    recorder.append({ type: 'steady', atMs: clock.now(), when, ok: false, findings, waitedMs });
    throw thrown;
  } finally {
    if (!signal.aborted) await recordNodes(options, cluster);
  }
}

/**
 * Records configuration and start times of the hosts, for the comparison before and after.
 * @param hosts as they were when the cluster was steady, if it was
 * @param isRestored if given, the hosts get some time to be as before
 */
export async function recordHosts(
  { recorder, clock, signal }: ExecuteOptions,
  cluster: Cluster,
  when: 'before' | 'after',
  hosts: HostStates | undefined,
  isRestored: (parts: FingerprintTaken['parts']) => boolean = () => true,
): Promise<void> {
  const [first, instances] = await Promise.all([
    takeFingerprint(cluster, hosts),
    // Like the fingerprint: a busy host may answer too late once.
    pRetry(() => cluster.vrrpInstances(hosts), { retries: 2, minTimeout: 500 }),
  ]);
  let { parts, lives } = first;
  // Without `hosts`, the cluster has had its time to become steady already.
  const untilMs = clock.now() + (hosts ? stretched(RESTORED_WITHIN_MS) : 0);
  while (!isRestored(parts) && clock.now() < untilMs && !signal.aborted) {
    await letTimePass(STEADY_INTERVAL_MS);
    ({ parts, lives } = await takeFingerprint(cluster));
  }
  recorder.append({ type: 'fingerprint', atMs: clock.now(), when, parts });
  recorder.append({ type: 'vitals', atMs: clock.now(), when, lives });
  recorder.append({ type: 'vrrp.configured', atMs: clock.now(), instances });
}

export async function recordNodes({ recorder, clock }: ExecuteOptions, cluster: Cluster): Promise<void> {
  const states = await cluster.nodeStates().catch(() => undefined);
  if (states) recorder.append({ type: 'nodes', atMs: clock.now(), ...states });
}

export function logapiOf(cluster: Cluster): Logapi {
  return new Logapi(cluster, releaseOf(cluster.topology));
}

/** In labs, every scenario starts with logapi on all workers. On other clusters, the promises use the pods where they are. */
export async function isLogapiSpread(cluster: Cluster): Promise<boolean> {
  const { isLab, hasWorkload } = cluster.topology.cluster;
  if (!isLab || !hasWorkload) return true;
  return (await surplusPods(cluster, logapiOf(cluster)).catch(() => undefined))?.length === 0;
}

/**
 * Once Kubernetes has marked these hosts, waits until the pods of logapi that they had run on other workers.
 * @returns what is missing after the time that this may take, if anything
 */
export async function awaitReplacements(
  cluster: Cluster,
  away: readonly string[],
  signal: AbortSignal,
): Promise<string | undefined> {
  const { topology } = cluster;
  const workers = hostsWithRole(topology, 'node').map(({ name }) => name);
  const left = workers.filter((name) => !away.includes(name));
  if (!topology.cluster.hasWorkload || left.length === 0 || left.length === workers.length) return undefined;
  const logapi = logapiOf(cluster);
  const timeoutMs = Math.max(POD_TOLERATION_MS, releaseOf(topology).podsStayMs) + POD_START_MS;
  return waitFor(
    'logapi on the remaining workers',
    { timeoutMs, intervalMs: STEADY_INTERVAL_MS, signal },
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
