// What the parts of a cluster logged during a scenario that did not pass. Part of the journal (harness/record/events.ts).
import type { ProcessName } from '../domain/description.ts';
import type { Stamp } from '../util/clock.ts';

/** "containerd" stands for any container runtime. */
export type LoggingProgram = ProcessName | 'haproxy' | 'kube-proxy';

/** Written after scenario.finished, once for each attempt. */
export interface LogsCollected {
  readonly type: 'logs.collected';
  readonly atMs: number;
  /** In order of time: those that matter for an outage, not the whole log. */
  readonly lines: readonly LogLine[];
  /** Logs that could not be collected, with the reason: "cp-a: no answer". */
  readonly missing: readonly string[];
}

/** With the time at which the program logged it, converted to that of the run. */
export interface LogLine extends Stamp {
  readonly host: string;
  readonly program: LoggingProgram;
  /** As logged, without time and secrets. Long lines are cut. */
  readonly text: string;
  /** How many lines with this message the program logged within 10 s; absent: one. */
  readonly times?: number;
}
