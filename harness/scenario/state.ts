// Records the state of the cluster before, during and after a scenario.
import type { Cluster } from '../cluster/cluster.ts';
import { takeFingerprint } from '../cluster/state/fingerprint.ts';
import type { HostStates } from '../cluster/state/host-state.ts';
import { inspectSteadyState, steadyStateAttempts } from '../cluster/state/steady.ts';
import { Logapi } from '../measure/workload/logapi.ts';
import { releaseOf } from '../model/facts.ts';
import type { SteadyState } from '../record/events.ts';
import { type Attempt, waitFor } from '../util/wait.ts';
import type { ExecuteOptions } from './context.ts';
import { attemptWorkloadAsDeployed } from './demands.ts';
import { FlawRepair, mayRepair } from './flaw-repair.ts';

const STEADY_TIMEOUT_MS = 210_000;
/** Each look costs a lab CPU time, which it needs for its clients while it recovers. */
const STEADY_INTERVAL_MS = 2_000;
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
 */
export async function recordHosts(
  { recorder, clock }: ExecuteOptions,
  cluster: Cluster,
  when: 'before' | 'after',
  hosts: HostStates | undefined,
): Promise<void> {
  const [{ parts, lives }, instances] = await Promise.all([
    takeFingerprint(cluster, hosts),
    cluster.vrrpInstances(hosts),
  ]);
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
