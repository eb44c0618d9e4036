// What a test of `startLab()` adds to its scenario.
import type { FunctionProbes } from '../measure/functions/protocol.ts';

/** It must be plain JSON. */
export interface TestOrder {
  readonly functions?: FunctionProbes | undefined;
  /** Set for `during`, whose fault lasts until the limits are decided. */
  readonly hold?: LimitHold | undefined;
}

export interface LimitHold {
  /** The longest wait after the callback. */
  readonly mostMs: number;
  /** Whether to wait for an outage that may begin late. A test that sets the duration of its fault has decided that itself. */
  readonly awaitsLateOutage: boolean;
}
