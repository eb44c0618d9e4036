// The faults that a scenario declares. Its body injects them by name and can inject no others.
import type { FaultParams } from '../faults/fault.ts';
import type { KnownFault } from '../faults/index.ts';
import { isZoneTarget } from '../domain/zones.ts';
import { HoldfastError } from '../util/errors.ts';
import { unknownName } from '../util/suggest.ts';
import type { Wanted } from './injections.ts';
import { faultHeadline } from './safety/preview.ts';
import { isRole, type Target, type Targets } from './targets.ts';

type ParameterName<F> = F extends { readonly parameters?: infer Parameters }
  ? keyof NonNullable<Parameters>
  : never;

/** One type for each fault, so that the compiler finds unknown parameters. */
type FaultWithParams<F extends KnownFault = KnownFault> = F extends KnownFault
  ? {
      readonly fault: F['name'];
      readonly params?: [ParameterName<F>] extends [never]
        ? never
        : { readonly [Name in ParameterName<F>]?: FaultParams[string] };
    }
  : never;

/** Injected on all hosts of `target`, or on one host of `oneOf`, which the body chooses. */
export type DeclaredFault = FaultWithParams & {
  /** file:line, for errors. */
  readonly at?: string;
} & (
    | { readonly target: Targets; readonly oneOf?: never }
    | { readonly oneOf: Targets; readonly target?: never }
  );

export type DeclaredFaults<Name extends string = string> = { readonly [Fault in Name]: DeclaredFault };

/** "vip-holder, standby" or "one of masters" */
export function describeTarget({ target, oneOf }: DeclaredFault): string {
  return `${oneOf === undefined ? '' : 'one of '}${[target ?? oneOf].flat().join(', ')}`;
}

/** "kill-process (process=kubelet, stays=true) on vip-holder" */
export function describeFault(declared: DeclaredFault): string {
  return faultHeadline(declared.fault, [describeTarget(declared)], declared.params ?? {});
}

/**
 * What to inject for a declared fault.
 * @param chosen the host that the body chose, for a fault declared with `oneOf`
 * @param hosts returns the hosts that a target currently stands for
 * @throws UsageError for an undeclared fault, HoldfastError for an undeclared host
 */
export async function declaredInjection(
  faults: DeclaredFaults,
  { name, chosen }: { readonly name: string; readonly chosen: string | undefined },
  hosts: (target: Targets) => Promise<readonly string[]>,
): Promise<Omit<Wanted, 'limitMs'>> {
  const declared = faults[name];
  if (!declared) throw unknownName('fault of this scenario', name, Object.keys(faults));
  const { fault: kind, target, oneOf } = declared;
  const params = await withHosts(declared.params ?? {}, hosts);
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

/** The other end of a link may be any target, but a fault knows only the hosts that the topology can tell. */
export async function withHosts(
  params: FaultParams,
  hosts: (target: Targets) => Promise<readonly string[]>,
): Promise<FaultParams> {
  const { to } = params;
  if (typeof to !== 'string') return params;
  const parts = to.split(',').map((part) => part.trim());
  const named = await Promise.all(
    parts.map(async (part) =>
      isZoneTarget(part) || (isRole(part) && !['masters', 'nodes', 'all'].includes(part))
        ? hosts(part)
        : part,
    ),
  );
  return { ...params, to: named.flat().join() };
}
