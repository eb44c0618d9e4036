// The scenario with a single fault that `holdfast inject` runs.
import type { Fault, FaultParams } from '../faults/fault.ts';
import type { DeclaredFault } from './declared-faults.ts';
import type { ScenarioDefinition, Stage } from './definition.ts';
import { faultHeadline } from './safety/preview.ts';

export interface OneFault {
  readonly fault: Fault;
  /** The names of the target hosts. */
  readonly targets: readonly string[];
  readonly params: FaultParams;
  /** How long the fault lasts, counted from the injection. */
  readonly forMs: number;
}

interface OneFaultScenario extends ScenarioDefinition<'fault'> {
  /** The body uses only operations that work without probes. */
  body(stage: Pick<Stage<'fault'>, 'inject' | 'observe'>): Promise<void>;
}

export function singleFaultScenario({ fault, targets, params, forMs }: OneFault): OneFaultScenario {
  return {
    hypothesis: `${faultHeadline(fault.name, targets, params)} takes effect and can be healed.`,
    faults: { fault: { fault: fault.name, target: targets, params } as DeclaredFault },
    // A user who names the fault and its target intends its effect, even a loss of quorum. Attached clusters still need
    // --allow-quorum-loss.
    losesQuorum: true,
    async body({ inject, observe }) {
      await inject('fault');
      await observe(forMs);
    },
  };
}
