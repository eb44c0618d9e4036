// Safety checks before a fault is injected. A refused fault changes nothing.
import type { Cluster } from '../cluster/cluster.ts';
import { inspectSteadyState } from '../cluster/state/steady.ts';
import { pendingUndosOn } from '../faults/undo/on-host.ts';
import { UNDO_REHEARSAL } from '../faults/undo/own-undo.ts';
import { ANY_EXIT_CODE, type Host } from '../hosts/host.ts';
import type { Testbed } from '../hosts/provider.ts';
import { asError, EnvironmentError, UsageError } from '../util/errors.ts';
import { groupedBy } from '../util/grouped.ts';
import { needsConsent, requireConsent } from './safety/policy.ts';
import { affectedHosts, type Circumstances, type PlannedFault, refusalsOf } from './safety/refusals.ts';

const TIMER_TIMEOUT_MS = 15_000;

/** @throws UsageError if flags can allow the fault, otherwise EnvironmentError; both with all reasons */
export function requireAllowed(intended: PlannedFault, circumstances: Circumstances): void {
  const what = `${intended.kind} on ${intended.targets.join(', ')}`;
  requireConsent(circumstances.clusterRecord, circumstances.policy, what);
  const refusals = refusalsOf(intended, circumstances);
  if (refusals.length === 0) return;
  const text = `${what} is refused: ${refusals.map(({ reason }) => reason).join('; ')}`;
  const flags = refusals.flatMap(({ flag = [] }) => flag);
  if (flags.length === refusals.length)
    throw new UsageError(text, { hint: `Add ${flags.join(' ')} to allow this` });
  throw new EnvironmentError(text);
}

/**
 * On attached clusters, checks on the hosts that no other fault is in force, and that the undo and its timer work.
 * @param standing faults of this run that are already in force
 * @throws EnvironmentError
 */
export async function requireUndoable(
  intended: PlannedFault,
  testbed: Testbed,
  standing: readonly PlannedFault[],
): Promise<void> {
  if (!needsConsent(testbed.descriptor)) return;
  const affected = new Set(standing.flatMap(affectedHosts));
  // Only before the first fault: later ones are our own, and hosts may be unreachable.
  const others = standing.length > 0 ? [] : await Promise.all(testbed.hosts.map(findFaultsInForce));
  const timers = await Promise.all(
    [...groupedBy(intended.actions ?? [], ({ host }) => host)].map(([host, actions]) => {
      const trials = actions.flatMap(({ trial = [] }) => trial);
      return checkUndo(testbed.host(host), [...trials, ...(affected.has(host) ? [] : [UNDO_REHEARSAL])]);
    }),
  );
  const reasons = [...others, ...timers].flat();
  if (reasons.length === 0) return;
  throw new EnvironmentError(
    `${intended.kind} on ${intended.targets.join(', ')} is refused: ${reasons.join('; ')}`,
    { hint: 'Nothing was changed' },
  );
}

/** For `holdfast inject`; scenarios wait for steady state instead. @throws EnvironmentError */
export async function requireHealthy(cluster: Cluster): Promise<void> {
  if (!needsConsent(cluster.testbed.descriptor)) return;
  const { ok, broken } = await inspectSteadyState(cluster);
  if (ok) return;
  const reasons = broken.map(({ line }) => line).join('; ');
  throw new EnvironmentError(`${cluster.topology.name} is not healthy: ${reasons}`, {
    hint: 'Faults are only injected into a healthy cluster. Nothing was changed',
  });
}

async function findFaultsInForce(host: Host): Promise<string[]> {
  try {
    const ids = await pendingUndosOn(host);
    return ids.length === 0
      ? []
      : [`${ids.join(', ')} is still in force on ${host.name} (end it with "holdfast heal")`];
  } catch (thrown) {
    return [`cannot check ${host.name} for faults in force: ${asError(thrown).message}`];
  }
}

async function checkUndo(host: Host, scripts: readonly string[]): Promise<string[]> {
  if (scripts.length === 0) return [];
  const because = (why: string): string[] => [`${host.name} could not undo the fault by itself: ${why}`];
  try {
    const { exitCode, stdout } = await host.run(['sh', '-eu', '-c', `exec 2>&1\n${scripts.join('\n')}`], {
      acceptExitCodes: ANY_EXIT_CODE,
      timeoutMs: TIMER_TIMEOUT_MS,
    });
    return exitCode === 0 ? [] : because(stdout.trim().split('\n').at(-1) || `exit code ${exitCode}`);
  } catch (thrown) {
    return because(asError(thrown).message);
  }
}
