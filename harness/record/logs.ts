// The journal events that hold the logs of a cluster's programs during a scenario that did not pass.
import type { ProcessName } from '../domain/description.ts';
import type { RunTimestamp } from '../util/clock.ts';
import type { ApplicationLogLine } from './application.ts';

/** The programs whose logs are collected. "containerd" stands for any container runtime. */
export type LoggingProgram = ProcessName | 'kube-proxy';

/** The logs of one attempt of a scenario. This event is written after scenario.finished. */
export interface LogsCollected {
  readonly type: 'logs.collected';
  readonly atMs: number;
  /** The log lines that are relevant to an outage, in order of time. This is not the whole log. */
  readonly lines: readonly LogLine[];
  /** The lines of the user's pods that are closest to the outages, in order of time. Only a lab with an application has them. */
  readonly application?: readonly ApplicationLogLine[];
  /** The logs that could not be collected, each with the reason, such as "cp-a: no answer". */
  readonly missing: readonly string[];
  /** The logs in `missing` whose host did answer. */
  readonly incomplete?: readonly IncompleteLog[];
}

export type LogName = LoggingProgram | 'system journal';

/** A log that was not found, was cut short, or begins after the fault. */
export interface IncompleteLog {
  readonly host: string;
  readonly log: LogName;
}

/** One log line. Its timestamp is the time at which the program logged it, converted to run time. */
export interface LogLine extends RunTimestamp {
  readonly host: string;
  readonly program: LoggingProgram;
  /** The logged text, without its timestamp and with secrets masked. Long lines are truncated. */
  readonly text: string;
  /** How many lines with this message the program logged within 10 s. The field is absent for a single line. */
  readonly times?: number;
}
