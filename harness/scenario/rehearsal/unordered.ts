// The fault combinations that the preview checks if a scenario does not declare the order of its faults.
import { hasChangingHosts, type OrderedFaults } from '../order.ts';
import { resolveAllFaultTargets } from './locate.ts';
import { type SimulatedInjection, simulateFaultOrder, type SimulationStart } from './rehearse.ts';

/** Simulates each fault alone, and together with each other fault. */
export async function simulateFaultPairs(
  definition: OrderedFaults,
  { who, random }: SimulationStart,
): Promise<readonly SimulatedInjection[]> {
  const all = await resolveAllFaultTargets(definition, { cluster: who, random });
  return all.flatMap((located) => {
    const alone = { located, isExpected: true, standing: [], recovering: [], leaders: {} };
    if ('unresolved' in located) return alone;
    const others = all.flatMap((other) =>
      other === located || 'unresolved' in other
        ? []
        : other.choices.map((fault) => ({ name: other.name, fault, holder: undefined, ageMs: 0 })),
    );
    const paired = others.map((other) => {
      const choices = located.choices.filter(
        ({ targets }) => !definition.sameHost || targets.join() === other.fault.targets.join(),
      );
      return { ...alone, located: { ...located, choices }, standing: [other] };
    });
    return [alone, ...paired];
  });
}

/**
 * Simulates all faults that have a fixed `target` in their declared order, without healing any. A scenario's only fault is injected twice
 * if its target can move to another host.
 */
export async function simulateWithoutHealing(
  definition: OrderedFaults,
  start: SimulationStart,
): Promise<readonly SimulatedInjection[]> {
  if (definition.sameHost) return [];
  const faults = Object.entries(definition.faults).filter(([, { target }]) => target !== undefined);
  const again = faults.length === 1 ? faults.filter(([, declared]) => hasChangingHosts(declared)) : [];
  const order = [...faults, ...again].flatMap(([inject]) => [{ inject }, { waitMs: Infinity }]);
  const { moments } = await simulateFaultOrder(definition, order, start);
  return moments
    .filter(
      ({ located, standing }) =>
        !('unresolved' in located) &&
        !standing.some(
          ({ name, fault }) =>
            name === located.name && fault.targets.join() === located.choices[0]?.targets.join(),
        ),
    )
    .map((moment) => ({ ...moment, isExpected: false }));
}
