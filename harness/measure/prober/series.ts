// A series is run by a program that takes one sample per tick of its schedule.
import type { ProbeDefinition, Sample } from '../../record/events.ts';
import type { RunTimestamp } from '../../util/clock.ts';
import type { ProberConfig, ProberEvent } from '../probes/protocol.ts';
import type { Tick } from './cadence.ts';
import type { TlsMaterial } from './transport/tls-material.ts';

/** The result of one request. It becomes a sample when the name of the series, the start time and the lateness of the tick are added. */
export interface ProbeReading extends Omit<Sample, keyof RunTimestamp | 'type' | 'probe' | 'ok' | 'lateMs'> {
  /** Whether any part of the request may have reached the server. This field is not written to the journal. */
  readonly sent?: boolean;
  /** The response body, if the target has `keepsBody`. This field is not written to the journal. */
  readonly body?: string;
}

export interface SeriesProgram {
  /**
   * Takes one sample, with a timeout that starts at `tick.startNs`. Never rejects, and resolves soon after the timeout at the
   * latest. Called at every tick, even while earlier samples are running. Returns undefined if there was nothing to measure.
   */
  take(tick: Tick): Promise<ProbeReading | undefined>;
  /** Called once before the first tick, so that loading code does not delay a sample. If absent, `take` is called instead. */
  warmUp?(): Promise<unknown>;
  /** Called after the last tick, to end samples that are only waiting for a later tick. */
  finish?(): void;
  /** Called after the last sample to release resources. */
  stop?(): Promise<void> | void;
}

/** Outputs an event that is not a sample. `atNs` is the event's CLOCK_MONOTONIC time, and defaults to now. */
export type EmitProberEvent = (seen: ProberEvent, atNs?: bigint) => void;

/** The inputs for creating the program of a series. */
export interface SeriesProgramInputs {
  readonly definition: ProbeDefinition;
  readonly config: ProberConfig;
  readonly tls: TlsMaterial;
  readonly say: EmitProberEvent;
}
