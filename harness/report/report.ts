// Reporters and their input: the judged run, and what is shown of each scenario. Its size does not grow with the number of samples.
import type { RunResultFile, ScenarioResult } from '../judge/result.ts';
import type { Description } from '../domain/description.ts';
import type { LogLine, LogsCollected } from '../record/events.ts';
import type { Chart } from './chart.ts';
import type { HostLog } from './reporters/sections/blocks.ts';
import type { ToleranceRow } from './reporters/tolerance.ts';
import type { Trial } from './reporters/trial.ts';
import type { Night } from './trend/measures.ts';
import type { Baseline } from './trend/regressions.ts';

/** One event of a scenario, as text. */
export interface StoryLine {
  readonly atMs: number;
  readonly text: string;
  /** The hosts concerned, if any. */
  readonly hosts?: readonly string[];
}

/** What happened in a scenario that failed without a known cause. */
export interface Account {
  /** The first thing that went otherwise than required, as a sentence. */
  readonly deviation: string;
  /** The state before the fault, and what changed until the deviation ended. */
  readonly lines: readonly StoryLine[];
  /** Those that concern the deviation. */
  readonly logs: readonly LogLine[];
}

/** A judged scenario, and what reports show in addition to its result. */
export interface ScenarioReport {
  readonly result: ScenarioResult;
  readonly story: readonly StoryLine[];
  readonly account?: Account | undefined;
  readonly tolerance: ToleranceRow;
  readonly trials: readonly Trial[];
  readonly chart: Chart;
  /** Whether holdfast saw which hosts held the VIP. Behind a load balancer, none does. */
  readonly isVipMonitored: boolean;
  /** What the programs of the cluster logged. Absent if it passed. */
  readonly logs?: LogsCollected | undefined;
  /** Without `logs`: of the files that holdfast copies from the hosts at the end of the run. */
  readonly excerpts?: readonly HostLog[];
}

export interface RunReport {
  readonly result: RunResultFile;
  readonly topology: Description;
  readonly scenarios: readonly ScenarioReport[];
  /** Names of the planned scenarios, in order. */
  readonly plan: readonly string[];
  /** Comparable runs before this one, the newest first. Absent if there are none. */
  readonly earlier?: readonly Night[] | undefined;
  /** The state of this cluster that the user has accepted, if any. */
  readonly baseline?: Baseline | undefined;
  /** Lines of the journal that could not be read. */
  readonly unreadableLines: number;
}

/** Script and style of the page, built once because they are the same for every run. */
export interface PageAssets {
  /** JavaScript */
  readonly script: string;
  /** CSS */
  readonly style: string;
}

/** Renders a judged run as the text of one or more files. It has no side effects. */
export interface Reporter {
  readonly name: string;
  /** Shown by `holdfast list`. */
  readonly summary: string;
  /** File name in the run folder; for several files, their folder with a trailing slash. */
  readonly file: string;
  /**
   * @param files names of the files in the run folder, for links
   * @returns path within the run folder → text
   */
  readonly render: (
    report: RunReport,
    assets: PageAssets,
    files?: readonly string[],
  ) => Readonly<Record<string, string>>;
}
