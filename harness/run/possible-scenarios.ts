// Uses the previews of scenarios to decide which of them can run on a cluster with the given flags.
import type { Testbed } from '../hosts/provider.ts';
import { findPowerCommandErrors, powerCommandError } from '../scenario/safeguard.ts';
import { needsConsent } from '../scenario/safety/policy.ts';
import { refusalText, uniqueRefusals } from '../scenario/safety/refusals.ts';
import { UsageError } from '../util/errors.ts';
import { type PreviewRequest, previewScenario, type ScenarioPreview } from './scenario-preview.ts';

export interface ScenarioSelection {
  readonly possible: readonly string[];
  /**
   * Lines that tell the user how many scenarios can run, and why the others cannot. The hosts may still lack something that a fault needs.
   */
  readonly notes: readonly string[];
}

/** Selects the scenarios that can run on an attached cluster with the flags given. */
export async function selectPossibleScenarios(
  names: readonly string[],
  request: PreviewRequest,
): Promise<ScenarioSelection> {
  const possible: string[] = [];
  const excluded = new Map<string, string[]>();
  for (const name of names) {
    const why = whyScenarioCannotRun(await previewScenario(name, request));
    if (why === undefined) possible.push(name);
    else excluded.set(why, [...(excluded.get(why) ?? []), name]);
  }
  const { name } = request.clusterRecord.topology;
  return {
    possible,
    notes: [
      `${possible.length} of ${names.length} scenarios fit the design of ${name} and your flags`,
      ...[...excluded].map(([why, scenarios]) => `not possible: ${scenarios.join(', ')} (${why})`),
    ],
  };
}

/** Returns the first reason why the scenario cannot run with the given flags, or undefined if it can run. */
export function whyScenarioCannotRun({
  unavailable,
  faults,
  refused = [],
}: ScenarioPreview): string | undefined {
  const ofFaults = faults.flatMap((fault) =>
    'preview' in fault ? fault.preview.refused.map(refusalText) : [fault.unresolved],
  );
  const reasons = [...refused.map(refusalText), ...ofFaults];
  return unavailable ?? reasons[0];
}

/** @throws UsageError for an unknown scenario, or if a scenario needs an additional flag on an attached cluster */
export async function requireScenariosCanRun(
  names: readonly string[],
  request: PreviewRequest,
): Promise<void> {
  const previews = await Promise.all(names.map((name) => previewScenario(name, request)));
  requireTargetHostsExist(previews);
  if (!needsConsent(request.clusterRecord)) return;
  const missingFlags = previews.flatMap(({ scenario, faults, refused: own = [] }) => {
    const refusals = [own, ...faults.map((fault) => ('preview' in fault ? fault.preview.refused : []))];
    const allowedByFlags = refusals.filter((refused) => refused.every(({ flag }) => flag !== undefined));
    const reasons = uniqueRefusals(allowedByFlags.flat()).map(refusalText);
    return reasons.length > 0 ? [`${scenario}: ${reasons.join('; ')}`] : [];
  });
  if (missingFlags.length === 0) return;
  throw new UsageError(
    `some scenarios are not allowed on ${request.clusterRecord.topology.name}:\n${missingFlags.join('\n')}`,
    { hint: 'add these flags or leave out these scenarios; no changes were made' },
  );
}

/** @throws UsageError if nothing would run, because every scenario names a host that the cluster lacks */
export function requireTargetHostsExist(previews: readonly ScenarioPreview[]): void {
  const missing = previews.map(({ faults }) =>
    faults.flatMap((one) => ('isMissing' in one ? one.unresolved : [])),
  );
  if (missing.length > 0 && missing.every((reasons) => reasons.length > 0))
    throw new UsageError(missing.flat().join('\n'), {
      hint: 'name another host, or a role that holdfast list shows',
    });
}

/**
 * Checks the power commands before the first scenario, because some scenarios drain a node before they switch it off.
 * @throws UsageError if a command cannot work
 */
export async function requirePowerCommands(
  names: readonly string[],
  request: PreviewRequest,
  testbed: Testbed,
): Promise<void> {
  const previews = await Promise.all(names.map((name) => previewScenario(name, request)));
  const hosts = previews
    .flatMap(({ faults }) => faults.flatMap((fault) => ('preview' in fault ? fault : [])))
    .filter(({ preview }) => !preview.onHosts && preview.effect.hostsDown)
    .flatMap(({ choices, preview }) => choices ?? preview.targets);
  const mistakes = await findPowerCommandErrors(testbed, hosts);
  if (mistakes.length > 0) throw powerCommandError('the run is refused', mistakes);
}
