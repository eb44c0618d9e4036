// Defines reporters and their input: the judged run, and what reports show of each scenario. The size of this input does not grow with the
// number of samples.
import type { Description } from '../domain/description.ts';
import { awaitsProvision } from '../domain/topology/provision.ts';
import type { RunResultFile, ScenarioResult } from '../judge/result/result.ts';
import type { LogLine, LogsCollected } from '../record/events.ts';
import type { Chart } from './chart.ts';
import type { LogBlock } from './reporters/sections/blocks.ts';
import type { ChangedFiles } from './trend/file-changes.ts';
import type { TrendRun } from './trend/measures.ts';
import type { AcceptedBaseline } from './trend/regressions.ts';

/** One event of a scenario, as text. */
export interface TimelineEntry {
  readonly atMs: number;
  readonly text: string;
  /** The hosts that the event concerns, if any. */
  readonly hosts?: readonly string[];
}

/** What happened in a scenario that failed without a known cause. */
export interface UnexplainedFailureSummary {
  /** A sentence that describes the first deviation from the required behaviour. */
  readonly deviation: string;
  /** The state before the fault, followed by the events until the deviation ended. */
  readonly lines: readonly TimelineEntry[];
  /** The log lines that are relevant to the deviation. */
  readonly logs: readonly LogLine[];
}

/**
 * A judged scenario, and what reports show in addition to its result.
 * @internal
 */
export interface ScenarioReport {
  readonly result: ScenarioResult;
  readonly story: readonly TimelineEntry[];
  readonly account?: UnexplainedFailureSummary | undefined;
  readonly chart: Chart;
  /** Whether holdfast observed which hosts held the VIP. It is false behind a load balancer, where no host holds the VIP. */
  readonly isVipMonitored: boolean;
  /** The logs of the cluster's programs. Absent if the scenario passed. */
  readonly logs?: LogsCollected | undefined;
  /** A fallback if `logs` is absent: excerpts of the log files that holdfast copies from the hosts at the end of the run. */
  readonly excerpts?: readonly LogBlock[];
}

/** @internal Programs can rely only on the member `topology`. */
export interface RunReport {
  readonly result: RunResultFile;
  readonly topology: Description;
  readonly scenarios: readonly ScenarioReport[];
  /** Names of the planned scenarios, in order. */
  readonly plan: readonly string[];
  /** The parts of the line "Not tested" that the topology lacks, because they were learned after the lab's build. */
  readonly untested?: readonly string[];
  /** The comparable earlier runs, newest first. Absent if there are none. */
  readonly earlier?: readonly TrendRun[] | undefined;
  /** The state of this cluster that the user has accepted, if any. */
  readonly baseline?: AcceptedBaseline | undefined;
  /** How the user's files differ from those of the last good run. Absent without such files or such a run. */
  readonly changedFiles?: ChangedFiles | undefined;
  /** The number of journal lines that could not be read. */
  readonly unreadableLines: number;
}

/** The script and style sheet of the report page. They are built once, because they are the same for every run. */
export interface PageAssets {
  readonly script: string;
  readonly style: string;
}

/** Renders a judged run as the text of one or more files. It has no side effects. */
export interface Reporter {
  readonly name: string;
  /** A one-line description, which `holdfast list` shows. */
  readonly summary: string;
  /** The name of the output file in the run folder. A reporter that writes several files gives their folder, with a trailing slash. */
  readonly file: string;
  /**
   * @param files the names of the files in the run folder, to which the report may link
   * @returns the text of each output file, keyed by its path within the run folder
   */
  readonly render: (
    report: RunReport,
    assets: PageAssets,
    files?: readonly string[],
  ) => Readonly<Record<string, string>>;
}

/**
 * Returns the release of Kubernetes that the cluster ran, or undefined if the user's commands have not installed one. A run's profile is no
 * release: for blank hosts, it names their operating system.
 */
export function releaseOf(topology: Description): string | undefined {
  return awaitsProvision(topology) ? undefined : topology.cluster.kubernetesVersion;
}
