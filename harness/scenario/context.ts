// The inputs for running one scenario: as the run sends them to the process of the scenarios, and as that uses them.
import type { Testbed } from '../hosts/provider.ts';
import type { Measuring } from '../measure/recorder/cluster-recorder.ts';
import type { Processes } from '../measure/recorder/cpu.ts';
import type { TestbedDescriptor } from '../domain/description.ts';
import type { JournalWriter } from '../record/events.ts';
import type { ClockOrigin, RunClock } from '../util/clock.ts';
import type { ScenarioDefinition } from './definition.ts';
import type { SafetyPolicy } from './safety/policy.ts';

interface Settings {
  readonly iteration: number;
  /** 2 or more for a retry. Default 1. */
  readonly attempt?: number;
  /** Seed of the run, for all random choices. */
  readonly seed: number;
  /** From `--for`: the length of each fault, or of a scenario that reads it. */
  readonly durationMs?: number | undefined;
  /** From `--limit`, in addition to those of the scenario. */
  readonly limits?: readonly string[] | undefined;
  /** What the user has allowed. Default: nothing that needs a flag. */
  readonly safety?: SafetyPolicy | undefined;
  /** The ID of the run's lock on the cluster. */
  readonly lock?: string | undefined;
}

/** Plain JSON. */
export interface ScenarioContext extends Settings {
  readonly scenario: string;
  /** Name of the scenario after this one. */
  readonly next?: string | undefined;
  readonly journal: string;
  /** Socket of the recorder that measures the cluster. */
  readonly recorder: string;
  readonly clock: ClockOrigin;
  readonly descriptor: TestbedDescriptor;
}

export interface ExecuteOptions extends Settings {
  readonly name: string;
  readonly definition: ScenarioDefinition;
  /** The scenario after this one, if it finds the cluster as this one leaves it. */
  readonly next?: ScenarioDefinition | undefined;
  readonly testbed: Testbed;
  readonly recorder: JournalWriter;
  readonly measuring: Measuring;
  readonly clock: RunClock;
  readonly signal: AbortSignal;
  /** holdfast's own processes, whose CPU use is measured. */
  readonly processes: Processes;
}
