// The order in which a scenario injects and heals its faults, as data that the preview can simulate.
import { z } from 'zod';
import type { Description } from '../domain/description.ts';
import { UsageError } from '../util/errors.ts';
import type { DeclaredFault, DeclaredFaults } from './declared-faults.ts';
import { canResolveToOtherHosts, type Target } from './targets.ts';

export type FaultOrderStep<FaultName extends string = string> =
  | {
      readonly inject: FaultName;
      /** The host for a fault that is declared with `oneOf`. By default, the preview considers every possible host. */
      readonly on?: Target;
    }
  | { readonly heal: FaultName }
  | { readonly waitMs: number }
  | 'steadyAgain';

export type FaultOrder<FaultName extends string = string> =
  readonly FaultOrderStep<FaultName>[] | ((topology: Description) => readonly FaultOrderStep<FaultName>[]);

export interface OrderedFaults {
  readonly faults: DeclaredFaults;
  readonly order?: FaultOrder;
  readonly sameHost?: true;
}

/** @returns the declared or implied order, or undefined if only the scenario's body determines the order */
export function faultOrderOf(
  { faults, order }: OrderedFaults,
  topology: Description,
): readonly FaultOrderStep[] | undefined {
  if (order) return validateFaultOrder(typeof order === 'function' ? order(topology) : order, faults);
  const declared = Object.values(faults);
  // A single fault on fixed hosts needs no declared order, because it does the same damage however often the body injects it.
  if (declared.length > 1 || declared.some(hasChangingHosts)) return undefined;
  return Object.keys(faults).map((inject) => ({ inject }));
}

const FAULT_ORDER_SCHEMA = z.array(
  z.union([
    z.strictObject({ inject: z.string(), on: z.string().optional() }),
    z.strictObject({ heal: z.string() }),
    z.strictObject({ waitMs: z.number().nonnegative() }),
    z.literal('steadyAgain'),
  ]),
);

/**
 * Validates an order at run time, because scenarios are loaded without type checking.
 * @throws UsageError for an invalid step, or if a declared fault is never injected
 */
function validateFaultOrder(
  steps: readonly FaultOrderStep[],
  faults: DeclaredFaults,
): readonly FaultOrderStep[] {
  if (!FAULT_ORDER_SCHEMA.safeParse(steps).success)
    throw new UsageError("order: expected a list of { inject }, { heal }, { waitMs } and 'steadyAgain'");
  const injected = steps.flatMap((step) => (typeof step === 'object' && 'inject' in step ? step.inject : []));
  const missing = Object.keys(faults).find((name) => !injected.includes(name));
  if (missing === undefined) return steps;
  throw new UsageError(`order: the fault ${missing} is never injected`, {
    hint: `add { inject: '${missing}' }`,
  });
}

/** Returns whether a second injection of the fault can hit other hosts than the first injection. */
export function hasChangingHosts({ target, params = {} }: DeclaredFault): boolean {
  return (
    target === undefined ||
    canResolveToOtherHosts([target, 'to' in params ? String(params.to) : []].flat().join())
  );
}
