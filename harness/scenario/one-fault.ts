// The scenarios with a single fault that `holdfast inject` and `during` of the library run.
import type { Fault, FaultParams } from '../faults/fault.ts';
import type { CheckName } from '../judge/verdict/checks/index.ts';
import { type DeclaredFault, type DeclaredFaults, describeFault } from './declared-faults.ts';
import { scenario, type ScenarioDefinition, type Stage } from './definition.ts';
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

/** A fault that lasts while a callback runs in another process. It must be plain JSON. */
export interface CallbackFault extends Pick<ScenarioDefinition, 'commandChecks' | 'probes'> {
  /** Absent if the callback is the only change. */
  readonly declared?: DeclaredFault | undefined;
  readonly hypothesis?: string | undefined;
  readonly checks: readonly CheckName[];
  /** The fault lasts at least this long, unless the callback fails. */
  readonly leastMs: number;
  /** The time limit of the callback. */
  readonly timeoutMs: number;
  /** The time limit of the wait for the probes, which follows the callback. */
  readonly holdMs: number;
}

/** Never rejects. @returns why the callback failed, or undefined if it succeeded */
export type RunCallback = (targets: readonly string[]) => Promise<string | undefined>;

/** The time for the injection, and for the wait until clients are served again. */
const AROUND_CALLBACK_MS = 120_000;

/** @param callback not needed for a preview or the time limits, which never run the body */
export function callbackScenario(
  { declared, hypothesis, checks, commandChecks, probes, leastMs, timeoutMs, holdMs }: CallbackFault,
  callback: RunCallback = () => Promise.resolve('there is no callback'),
): ScenarioDefinition {
  const when = declared ? `during ${describeFault(declared)}` : 'without a fault';
  const faults: DeclaredFaults = declared ? { fault: declared } : {};
  return scenario({
    hypothesis: hypothesis ?? `The test succeeds ${when}, and the cluster keeps the promises of its design.`,
    faults,
    order: declared ? [{ inject: 'fault' }] : [],
    ...(declared && { losesQuorum: true }),
    checks: [...checks, 'demands-kept'],
    ...(commandChecks && { commandChecks }),
    ...(probes && { probes }),
    bodyTimeoutMs: Math.max(leastMs, timeoutMs) + holdMs + AROUND_CALLBACK_MS,
    async body({ inject, demand, observe }) {
      const { targets = [] } = declared ? await inject('fault') : {};
      const least = observe(leastMs);
      least.catch(() => undefined);
      if (await demand('The test succeeds', 0, () => callback(targets))) await least;
    },
  });
}
