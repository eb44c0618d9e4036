// How the recorder gets the samples of probes that are functions of a test. It connects to a socket of the test process for each scenario,
// and reads one JSON object per line. When it ends its side, the test process writes the samples in flight and closes the connection.
import type { ProbeDefinition, Sample } from '../../record/events.ts';

export interface FunctionProbes {
  /** The path of the socket. */
  readonly socket: string;
  readonly definitions: readonly ProbeDefinition[];
}

export type FunctionSampleLine = (
  Omit<Sample, 'atMs'> | { readonly type: 'sample.discarded'; readonly probe: string }
) & {
  /** The start of the call on CLOCK_MONOTONIC, in nanoseconds. */
  readonly t: string;
};
