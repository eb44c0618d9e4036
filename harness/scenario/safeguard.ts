// The safety checks that run before a fault is injected. A refused fault changes nothing.
import type { Cluster } from '../cluster/cluster.ts';
import { inspectSteadyState } from '../cluster/state/steady.ts';
import { pendingUndosOn } from '../faults/undo/on-host.ts';
import { UNDO_REHEARSAL } from '../faults/undo/own-undo.ts';
import { ANY_EXIT_CODE, type Host } from '../hosts/host.ts';
import type { Testbed } from '../hosts/provider.ts';
import type { Operation } from '../maintenance/operation.ts';
import { asError, EnvironmentError, briefReason, UsageError } from '../util/errors.ts';
import { groupedBy } from '../util/grouped.ts';
import { lastLine } from '../util/text.ts';
import { needsConsent, requireConsent } from './safety/policy.ts';
import {
  affectedHosts,
  type Circumstances,
  type PlannedFault,
  type Refusal,
  refusalsOf,
} from './safety/refusals.ts';

const TIMER_TIMEOUT_MS = 15_000;

/**
 * Thrown if a fault is refused only because the cluster needs a repair. Unlike an unsupported fault, this error must not let a run pass.
 */
export class UnfitClusterError extends EnvironmentError {}

/**
 * Applies the safety rules. The error lists all reasons for the refusal.
 * @throws UsageError if flags could allow the fault, and otherwise EnvironmentError
 */
export function requireAllowed(intended: PlannedFault, circumstances: Circumstances): void {
  requireConsent(circumstances.clusterRecord, circumstances.policy, nameOf(intended));
  refuse(intended, refusalsOf(intended, circumstances));
}

/** Throws the errors of `requireAllowed` if there is at least one refusal. */
export function refuse(intended: PlannedFault, refusals: readonly Refusal[]): void {
  if (refusals.length === 0) return;
  const text = `${nameOf(intended)} is refused: ${refusals.map(({ reason }) => reason).join('; ')}`;
  const flags = refusals.flatMap(({ flag = [] }) => flag);
  const isOfState = refusals.some((one) => one.isOfState);
  if (flags.length === refusals.length) {
    const hint = `${isOfState ? 'Repair the cluster, or add' : 'Add'} ${flags.join(' ')} to allow this`;
    throw new UsageError(text, { hint });
  }
  if (!isOfState) throw new EnvironmentError(text);
  throw new UnfitClusterError(text, { hint: 'It was not started. Repair this first, then run it again' });
}

function nameOf({ kind, targets }: PlannedFault): string {
  return `${kind} on ${targets.join(', ')}`;
}

/**
 * On attached clusters, checks that no fault of another run is active on the hosts, and that the undo and its timer work.
 * @param standing the faults of this run that are already active
 * @throws EnvironmentError if a check fails
 */
export async function requireUndoable(
  intended: PlannedFault,
  testbed: Testbed,
  standing: readonly PlannedFault[],
): Promise<void> {
  if (!needsConsent(testbed.descriptor)) return;
  const affected = new Set(standing.flatMap(affectedHosts));
  // The hosts are searched for foreign faults only before this run's first fault. Later, the search would find this run's own faults, and
  // hosts may be unreachable.
  const others = standing.length > 0 ? [] : await Promise.all(testbed.hosts.map(findFaultsInForce));
  const timers = await Promise.all(
    [...groupedBy(intended.actions ?? [], ({ host }) => host)].map(([host, actions]) => {
      const trials = actions.flatMap(({ trial = [] }) => trial);
      return checkUndo(testbed.host(host), [...trials, ...(affected.has(host) ? [] : [UNDO_REHEARSAL])]);
    }),
  );
  const reasons = [...others, ...timers].flat();
  if (reasons.length === 0) return;
  throw new EnvironmentError(`${nameOf(intended)} is refused: ${reasons.join('; ')}`, {
    hint: 'Nothing was changed',
  });
}

/** Returns the hosts that only a power command can bring back after this fault. */
export function poweredOff({ effect, actions }: Pick<PlannedFault, 'effect' | 'actions'>): readonly string[] {
  return actions === undefined ? (effect.hostsDown ?? []) : [];
}

/**
 * Tests the power-on command of each host while the host is still on.
 * @returns warnings about commands that failed, perhaps only because the power is already on
 * @throws UsageError if a command cannot work
 */
export async function tryPower(intended: PlannedFault, testbed: Testbed): Promise<readonly string[]> {
  const trials = await Promise.all(poweredOff(intended).map(async (host) => testbed.power(host).tryOn?.()));
  const mistakes = trials.flatMap((trial) => trial?.mistake ?? []);
  if (mistakes.length > 0) throw powerError(`${nameOf(intended)} is refused`, mistakes);
  return trials.flatMap((trial) => trial?.doubt ?? []);
}

export function powerError(what: string, mistakes: readonly string[]): UsageError {
  return new UsageError(`${what}: ${mistakes.join('; ')}`, {
    hint: 'Correct "power" in the topology, and run holdfast attach again. No host was switched off',
  });
}

/** Returns a refusal for each problem that would stop a maintenance step halfway. */
export async function obstaclesOf({ obstacles }: Operation): Promise<readonly Refusal[]> {
  const reasons = await obstacles?.().catch((thrown: unknown) => [
    `holdfast cannot tell whether it could be completed: ${briefReason(thrown)}`,
  ]);
  return (reasons ?? []).map((reason) => ({ reason, isOfState: true }));
}

/** Returns why an attached cluster is too unhealthy for a fault now. Returns undefined for a healthy cluster, and for a lab. */
export async function whyUnhealthy(cluster: Cluster): Promise<string | undefined> {
  if (!needsConsent(cluster.testbed.descriptor)) return undefined;
  const { ok, broken } = await inspectSteadyState(cluster);
  const reasons = broken.map(({ line }) => line).join('; ');
  return ok ? undefined : `${cluster.topology.name} is not healthy: ${reasons}`;
}

/**
 * Only `holdfast inject` uses this check; scenarios wait for steady state instead.
 * @throws EnvironmentError if an attached cluster is not healthy
 */
export async function requireHealthy(cluster: Cluster): Promise<void> {
  const reason = await whyUnhealthy(cluster);
  if (reason === undefined) return;
  throw new EnvironmentError(reason, {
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
    return exitCode === 0 ? [] : because(lastLine(stdout) || `exit code ${exitCode}`);
  } catch (thrown) {
    return because(asError(thrown).message);
  }
}
