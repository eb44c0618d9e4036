// The safety checks that run before a fault is injected. A refused fault changes nothing.
import type { Cluster } from '../cluster/cluster.ts';
import { inspectSteadyState } from '../cluster/state/steady.ts';
import { activeFaultIdsOn } from '../faults/undo/on-host.ts';
import { UNDO_SELF_TEST_SCRIPT } from '../faults/undo/undo-script.ts';
import { ANY_EXIT_CODE, type Host } from '../hosts/host.ts';
import type { Testbed } from '../hosts/provider.ts';
import type { MaintenanceOperation } from '../maintenance/operation.ts';
import { asError, EnvironmentError, briefErrorReason, UsageError } from '../util/errors.ts';
import { lastLine } from '../util/text.ts';
import { needsConsent, requireConsent } from './safety/policy.ts';
import {
  affectedHosts,
  type SafetyContext,
  type PlannedFault,
  type SafetyRefusal,
  applySafetyRules,
} from './safety/refusals.ts';

const UNDO_TEST_TIMEOUT_MS = 15_000;

/**
 * Thrown if a fault is refused only because the cluster needs a repair. Unlike an unsupported fault, this error must not let a run pass.
 */
export class UnhealthyClusterError extends EnvironmentError {}

/**
 * Applies the safety rules. The error lists all reasons for the refusal.
 * @throws UsageError if flags could allow the fault, and otherwise EnvironmentError
 */
export function requireAllowed(intended: PlannedFault, circumstances: SafetyContext): void {
  requireConsent(circumstances.clusterRecord, circumstances.policy, describePlannedFault(intended));
  requireRunbookFor(intended, circumstances.hasRunbook);
  throwIfRefused(intended, applySafetyRules(intended, circumstances));
}

/** @throws UsageError if only a runbook could undo the fault, and there is none */
export function requireRunbookFor({ kind, effect }: PlannedFault, hasRunbook = false): void {
  if (!effect.isForGood || hasRunbook) return;
  throw new UsageError(`holdfast cannot undo this ${kind}, so it is only for drills`, {
    hint: 'write a scenario in which this fault has "repair" in place of "for"; see docs/drills.md',
  });
}

/** Throws the errors of `requireAllowed` if there is at least one refusal. */
export function throwIfRefused(intended: PlannedFault, refusals: readonly SafetyRefusal[]): void {
  if (refusals.length === 0) return;
  const text = `${describePlannedFault(intended)} is refused: ${refusals.map(({ reason }) => reason).join('; ')}`;
  const flags = refusals.flatMap(({ flag = [] }) => flag);
  const isOfState = refusals.some((one) => one.isOfState);
  if (flags.length === refusals.length) {
    const hint = `${isOfState ? 'Repair the cluster, or add' : 'Add'} ${flags.join(' ')} to allow this`;
    throw new UsageError(text, { hint });
  }
  if (!isOfState) throw new EnvironmentError(text);
  throw new UnhealthyClusterError(text, { hint: 'It was not started. Repair this first, then run it again' });
}

function describePlannedFault({ kind, targets }: PlannedFault): string {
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
  const others = standing.length > 0 ? [] : await Promise.all(testbed.hosts.map(describeActiveFaultsOn));
  const timers = await Promise.all(
    [...Map.groupBy(intended.actions ?? [], ({ host }) => host)].map(([host, actions]) => {
      const trials = actions.flatMap(({ trial = [] }) => trial);
      return testUndoOnHost(testbed.host(host), [
        ...trials,
        ...(affected.has(host) ? [] : [UNDO_SELF_TEST_SCRIPT]),
      ]);
    }),
  );
  const reasons = [...others, ...timers].flat();
  if (reasons.length === 0) return;
  throw new EnvironmentError(`${describePlannedFault(intended)} is refused: ${reasons.join('; ')}`, {
    hint: 'Nothing was changed',
  });
}

/** Returns the hosts that only a power command can bring back after this fault. */
export function hostsNeedingPowerOn({
  effect,
  actions,
}: Pick<PlannedFault, 'effect' | 'actions'>): readonly string[] {
  return actions === undefined ? (effect.hostsDown ?? []) : [];
}

/**
 * Tests the power-on command of each host while the host is still on.
 * @returns warnings about commands that failed, perhaps only because the power is already on
 * @throws UsageError if a command cannot work
 */
export async function testPowerOnCommands(
  intended: PlannedFault,
  testbed: Testbed,
): Promise<readonly string[]> {
  const trials = await Promise.all(
    hostsNeedingPowerOn(intended).map(async (host) => testbed.power(host).tryOn?.()),
  );
  const mistakes = trials.flatMap((trial) => trial?.mistake ?? []);
  if (mistakes.length > 0) throw powerCommandError(`${describePlannedFault(intended)} is refused`, mistakes);
  return trials.flatMap((trial) => trial?.doubt ?? []);
}

export function powerCommandError(what: string, mistakes: readonly string[]): UsageError {
  return new UsageError(`${what}: ${mistakes.join('; ')}`, {
    hint: 'Correct "power" in the topology, and run holdfast attach again. No host was switched off',
  });
}

/** Returns a refusal for each problem that would stop a maintenance step halfway. */
export async function maintenanceRefusalsOf({
  obstacles,
}: MaintenanceOperation): Promise<readonly SafetyRefusal[]> {
  const reasons = await obstacles?.().catch((thrown: unknown) => [
    `holdfast cannot tell whether it could be completed: ${briefErrorReason(thrown)}`,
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

async function describeActiveFaultsOn(host: Host): Promise<string[]> {
  try {
    const ids = await activeFaultIdsOn(host);
    return ids.length === 0
      ? []
      : [`${ids.join(', ')} is still in force on ${host.name} (end it with "holdfast heal")`];
  } catch (thrown) {
    return [`cannot check ${host.name} for faults in force: ${asError(thrown).message}`];
  }
}

async function testUndoOnHost(host: Host, scripts: readonly string[]): Promise<string[]> {
  if (scripts.length === 0) return [];
  const because = (why: string): string[] => [`${host.name} could not undo the fault by itself: ${why}`];
  try {
    const { exitCode, stdout } = await host.run(['sh', '-eu', '-c', `exec 2>&1\n${scripts.join('\n')}`], {
      acceptExitCodes: ANY_EXIT_CODE,
      timeoutMs: UNDO_TEST_TIMEOUT_MS,
    });
    return exitCode === 0 ? [] : because(lastLine(stdout) || `exit code ${exitCode}`);
  } catch (thrown) {
    return because(asError(thrown).message);
  }
}

export async function findPowerCommandErrors(
  testbed: Testbed,
  hosts: readonly string[],
): Promise<readonly string[]> {
  const found = [...new Set(hosts)].map(async (host) => (await testbed.power(host).mistakes?.()) ?? []);
  return (await Promise.all(found)).flat();
}
