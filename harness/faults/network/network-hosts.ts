// Helpers that look up the hosts and addresses that a network fault affects.
import type { Description } from '../../domain/description.ts';
import { UsageError } from '../../util/errors.ts';
import type { FaultPlan } from '../fault.ts';

/** Network faults need the observer in this list, because an isolated host is cut off from the observer too. */
export function hostAndObserverNames({ hosts, observer }: Description): readonly string[] {
  return [...hosts, observer].map(({ name }) => name);
}

export function hostAddress({ hosts, observer }: Description, name: string): string {
  const machine = [...hosts, observer].find((one) => one.name === name);
  if (!machine) throw new UsageError(`unknown host ${name}: it is not in the topology`);
  return machine.address;
}

/**
 * Returns the targets of a network fault.
 * @throws UsageError if the observer is a target, because nothing on the observer would undo the fault if holdfast ended
 */
export function networkFaultTargets({ targets, topology }: FaultPlan): readonly string[] {
  if (targets.includes(topology.observer.name)) {
    throw new UsageError('the observer cannot be the target of a network fault', {
      hint: 'Target the hosts that it should lose, for example with isolate-host',
    });
  }
  return targets;
}
