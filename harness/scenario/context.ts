// The inputs for running one scenario, in two forms: the message that the run sends to the scenario process, and the options that the
// process builds from the message.
import type { Testbed } from '../hosts/provider.ts';
import type { ScenarioWindowControl } from '../measure/recorder/cluster-recorder.ts';
import type { PidsByName } from '../measure/recorder/cpu.ts';
import type { TestbedDescriptor } from '../domain/description.ts';
import type { JournalWriter, ScenarioRecord } from '../record/events.ts';
import type { ClockOrigin, RunClock } from '../util/clock.ts';
import type { ScenarioDefinition } from './definition.ts';
import type { CallbackFault } from './one-fault.ts';
import type { SafetyPolicy } from './safety/policy.ts';
import type { TestOrder } from './test-order.ts';

interface ScenarioRunSettings {
  readonly iteration: number;
  /** The number of the attempt, which is 2 or more for a retry. The default is 1. */
  readonly attempt?: number;
  /** The seed of the run, from which all random choices are derived. */
  readonly seed: number;
  /** The value of `--for`. It is the duration of each fault, unless the scenario's body reads the value itself. */
  readonly durationMs?: number | undefined;
  /** The limits from `--limit`, which apply in addition to the scenario's own limits. */
  readonly limits?: readonly string[] | undefined;
  /** What the user has allowed with the safety flags. By default, nothing that needs a flag is allowed. */
  readonly safety?: SafetyPolicy | undefined;
  /** The ID of the run's lock on the cluster. */
  readonly lock?: string | undefined;
  /** Set if a test of `startLab()` performs the scenario. */
  readonly test?: TestOrder | undefined;
  /** The path of the journal. */
  readonly journal?: string;
  /** The image of the machine that runs a runbook. */
  readonly controlImage?: string | undefined;
}

/** The IPC message that tells the scenario process to run a scenario. It must be plain JSON. */
export interface RunScenarioMessage extends ScenarioRunSettings {
  readonly scenario: string;
  /** If set, the scenario consists of this fault, and `scenario` is only its name. */
  readonly during?: CallbackFault | undefined;
  /** Set if others may have changed the cluster since the previous scenario, whose final checks then say nothing about this one. */
  readonly mayHaveChanged?: boolean | undefined;
  /** The name of the next scenario in the run. */
  readonly next?: string | undefined;
  readonly journal: string;
  /** The socket path of the recorder process that measures the cluster. */
  readonly recorder: string;
  readonly clock: ClockOrigin;
  readonly descriptor: TestbedDescriptor;
}

/** The IPC messages of the scenario process: the fault of `during` is active on these hosts, or the scenario has ended. */
export type ScenarioProcessReply = { readonly injectedOn: readonly string[] } | 'done';

/** The IPC message that lets the scenario process heal the fault of `during`. */
export interface CallbackEnded {
  readonly callbackEnded: true;
  readonly failure: string | undefined;
}

export interface ExecuteScenarioOptions extends ScenarioRunSettings {
  readonly name: string;
  readonly definition: ScenarioDefinition;
  /** The next scenario. Undefined if there is none, or if this scenario has a `setting`, whose cleanup changes the cluster. */
  readonly next?: ScenarioDefinition | undefined;
  readonly testbed: Testbed;
  readonly recorder: JournalWriter;
  /** Reads what the journal has about this scenario. Without it, no fault is healed early. */
  readonly recordSoFar?: () => ScenarioRecord | undefined;
  readonly measuring: ScenarioWindowControl;
  readonly clock: RunClock;
  readonly signal: AbortSignal;
  /** holdfast's own processes, whose CPU use is measured. */
  readonly processes: PidsByName;
}
