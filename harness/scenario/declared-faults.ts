// The faults that a scenario declares. The scenario's body injects them by name, and cannot inject any other fault.
import type { FaultParams } from '../faults/fault.ts';
import type { KnownFault } from '../faults/index.ts';
import { isZoneTarget } from '../domain/zones.ts';
import { HoldfastError } from '../util/errors.ts';
import { unknownNameError } from '../util/suggest.ts';
import type { FaultToInject } from './injections.ts';
import { isPodTarget, splitTargetList } from './pod-targets.ts';
import { faultHeadline } from './safety/preview.ts';
import { isRoleTarget, type Target, type Targets } from './targets.ts';

/** Only a drill sets `forGood`. */
type ParameterNameOf<F> = F extends { readonly parameters?: infer Parameters }
  ? Exclude<keyof NonNullable<Parameters>, 'forGood'>
  : never;

/** A union with one member for each fault, so that the compiler rejects parameters that the fault does not have. */
type FaultWithParams<F extends KnownFault = KnownFault> = F extends KnownFault
  ? {
      readonly fault: F['name'];
      readonly params?: [ParameterNameOf<F>] extends [never]
        ? never
        : { readonly [Name in ParameterNameOf<F>]?: FaultParams[string] };
    }
  : never;

/** A fault is injected either on all hosts of `target`, or on the one host of `oneOf` that the body chooses. */
export type DeclaredFault = FaultWithParams & {
  /** The "file:line" of the declaration, for error messages. */
  readonly at?: string;
} & (
    | { readonly target: Targets; readonly oneOf?: never }
    | { readonly oneOf: Targets; readonly target?: never }
  );

export type DeclaredFaults<Name extends string = string> = { readonly [Fault in Name]: DeclaredFault };

/** Returns a text such as "vip-holder, standby" or "one of masters". */
export function describeTarget({ target, oneOf }: DeclaredFault): string {
  return `${oneOf === undefined ? '' : 'one of '}${[target ?? oneOf].flat().join(', ')}`;
}

/** Returns a text such as "kill-process (process=kubelet, stays=true) on vip-holder". */
export function describeFault(declared: DeclaredFault): string {
  return faultHeadline(declared.fault, [describeTarget(declared)], declared.params ?? {});
}

/**
 * Resolves a declared fault to its kind, parameters and target hosts.
 * @param chosen the host that the body chose, for a fault that is declared with `oneOf`
 * @param hosts returns the hosts that a target currently stands for
 * @throws UsageError for an undeclared fault, or HoldfastError for a host that the declaration does not allow
 */
export async function resolveDeclaredFault(
  faults: DeclaredFaults,
  { name, chosen }: { readonly name: string; readonly chosen: string | undefined },
  hosts: (target: Targets) => Promise<readonly string[]>,
): Promise<Omit<FaultToInject, 'limitMs'>> {
  const declared = faults[name];
  if (!declared) throw unknownNameError('fault of this scenario', name, Object.keys(faults));
  const { fault: kind, target, oneOf } = declared;
  const params = await resolveHostsInParams(declared.params ?? {}, hosts);
  if (target !== undefined && chosen === undefined) return { kind, params, targets: await hosts(target) };
  if (oneOf !== undefined && chosen !== undefined) {
    const [allowed, targets] = [await hosts(oneOf), await hosts(chosen as Target)];
    if (targets.length === 1 && targets.every((host) => allowed.includes(host)))
      return { kind, params, targets };
  }
  const where = chosen === undefined ? 'without a host' : `on ${chosen}`;
  throw new HoldfastError(
    `cannot inject ${name} ${where}: the scenario declares it for ${describeTarget(declared)}`,
  );
}

/** Replaces roles, zones and pods in the parameter `to` with host names, because a fault can resolve only names that follow from the topology. */
export async function resolveHostsInParams(
  params: FaultParams,
  hosts: (target: Targets) => Promise<readonly string[]>,
): Promise<FaultParams> {
  const { to } = params;
  if (typeof to !== 'string') return params;
  const parts = splitTargetList(to);
  const named = await Promise.all(
    parts.map(async (part) =>
      isZoneTarget(part) ||
      isPodTarget(part) ||
      (isRoleTarget(part) && !['masters', 'nodes', 'all'].includes(part))
        ? hosts(part)
        : part,
    ),
  );
  return { ...params, to: named.flat().join() };
}

/** Returns the faults of a drill with a runbook, in which holdfast does not restore lost data. */
export function leftToRepair(faults: DeclaredFaults): DeclaredFaults {
  const forGood = (one: DeclaredFault): DeclaredFault =>
    one.fault === 'etcd-data-lost' ? Object.assign({}, one, { params: { forGood: true } }) : one;
  return Object.fromEntries(Object.entries(faults).map(([name, one]) => [name, forGood(one)]));
}
