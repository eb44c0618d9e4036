// Resolves the targets of declared faults to hosts, without injecting the faults.
import type { FaultParams } from '../../faults/fault.ts';
import { faultByName } from '../../faults/index.ts';
import { resolveFaultParams } from '../../faults/parameters.ts';
import { asError, UsageError, HoldfastError } from '../../util/errors.ts';
import { type DeclaredFault, describeFault, resolveHostsInParams } from '../declared-faults.ts';
import type { ScenarioDefinition } from '../definition.ts';
import { isPodTarget } from '../pod-targets.ts';
import { type PlannedFault, planFault } from '../safety/refusals.ts';
import { MissingHostError, resolveTargets, type Target, type TargetContext } from '../targets.ts';

export interface UnresolvedFault {
  readonly name: string;
  /** A message that names the fault, and says why its target currently has no host. */
  readonly unresolved: string;
  /** Set if the topology lacks the host, so that the target can never be resolved. */
  readonly isMissing?: true;
}

/** Resolves the targets of all declared faults. */
export async function resolveAllFaultTargets(
  { faults }: Pick<ScenarioDefinition, 'faults'>,
  context: TargetContext,
): Promise<readonly (FaultWithTargets | UnresolvedFault)[]> {
  const located: (FaultWithTargets | UnresolvedFault)[] = [];
  for (const [name, declared] of Object.entries(faults))
    located.push(await resolveFaultTargets(name, declared, context));
  return located;
}

export interface FaultWithTargets {
  readonly name: string;
  readonly declared: DeclaredFault;
  readonly params: FaultParams;
  /** One planned fault for each host that the scenario can choose. */
  readonly choices: readonly PlannedFault[];
}

/** @param on narrows down the possible hosts of a fault that is declared with `oneOf` */
export async function resolveFaultTargets(
  name: string,
  declared: DeclaredFault,
  context: TargetContext,
  on?: Target,
): Promise<FaultWithTargets | UnresolvedFault> {
  const { target, oneOf } = declared;
  const fault = faultByName(declared.fault);
  const place = declared.at === undefined ? '' : `${declared.at}: `;
  try {
    const params = await resolveHostsInParams(resolveFaultParams(fault, declared.params ?? {}), (to) =>
      resolveTargets(context, to),
    );
    const hosts = await resolveTargets(context, target ?? on ?? oneOf);
    // Where pods run is a guess, or may change until the fault, so the scenario is not to blame.
    if (
      params['to'] === hosts.join() &&
      [target, ...Object.values(declared.params ?? {})].flat().map(String).some(isPodTarget)
    )
      throw new HoldfastError(`both ends would be on ${hosts.join(', ')}`);
    const { topology } = context.cluster;
    const choices = oneOf === undefined ? [hosts] : hosts.map((host) => [host]);
    const planned = choices.map((targets) => planFault(fault, { topology, targets, params }));
    return { name, declared, params, choices: planned };
  } catch (thrown) {
    if (thrown instanceof UsageError)
      throw new UsageError(`${place}${thrown.message}`, { ...(thrown.hint && { hint: thrown.hint }) });
    const unresolved = `${place}${describeFault(declared)}: ${asError(thrown).message}`;
    return { name, unresolved, ...(thrown instanceof MissingHostError && { isMissing: true }) };
  }
}
