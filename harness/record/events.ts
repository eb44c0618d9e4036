// The events of a run's journal, one JSON object per line. `atMs` is the time since the start of the run (harness/util/clock.ts).
// Everything that holdfast reports is computed from these events.
import type { ClusterDescription, Description, TestbedDescriptor } from '../domain/description.ts';
import type { AcceptedFinding, LintFinding } from '../domain/finding.ts';
import type { ApiserverTestResult } from '../domain/inspection.ts';
import type { SettingPlace } from '../domain/topology/file-settings.ts';
import type { VrrpInstance } from '../domain/vrrp.ts';
import type { AcceptedWeakness } from '../domain/weakness.ts';
import type { ClockOrigin } from '../util/clock.ts';
import type { CommandChecked, UnreadyApplication } from './application.ts';
import type { DesignChange } from './design-change.ts';
import type { FaultEvent, FaultHealed } from './fault-events.ts';
import type { HealthChecksRead } from './health-checks.ts';
import type { LogsCollected } from './logs.ts';
import type { MeasurementEvent } from './observations.ts';

export type * from './fault-events.ts';
export type * from './logs.ts';
export type * from './observations.ts';

export const JOURNAL_VERSION = 1;

export interface RunStarted {
  readonly type: 'run.started';
  readonly atMs: number;
  readonly journalVersion: number;
  readonly id: string;
  readonly startedAt: string;
  readonly clock: ClockOrigin;
  readonly seed: number;
  readonly holdfast: string;
  readonly command: string;
  /** The commit that the CI job tests. Absent outside CI. */
  readonly commit?: string | undefined;
  readonly topology: Description;
  /** The path of the topology, from the folder in which the run began. Absent for a built-in topology. */
  readonly topologyFile?: string | undefined;
  readonly settings?: SettingsOfRun | undefined;
  readonly profile: string;
  /** Why holdfast chose this profile; absent if the user did. */
  readonly profileReason?: string;
  readonly provider: string;
  /** Scenario names in the order in which they are to run. */
  readonly plan: readonly string[];
  /** The scenarios that may be unavailable in a run that passes. Without this list, all may. */
  readonly optional?: readonly string[];
  /** The part of the plan that this run performs, if --shard was given. */
  readonly shard?: ShardOfRun;
  /** The design change that this run tries. With --change, only the run that has the change sets this field. */
  readonly change?: DesignChange;
  /** The weaknesses that holdfast.yaml accepts. The field is absent if there are none. */
  readonly accept?: readonly AcceptedWeakness[];
  /** Set if the findings of lint count towards the verdict, as they do on a lab with the user's files. */
  readonly lint?: { readonly accept: readonly AcceptedFinding[] };
}

export interface SettingsOfRun {
  readonly file: string;
  /** The limits that each scenario got from that file. */
  readonly limits: readonly string[];
}

/** One of several parts of a run. `current` counts from 1. */
export interface Shard {
  readonly current: number;
  readonly total: number;
}

export interface ShardOfRun extends Shard {
  /** The plan of all shards together. */
  readonly wholePlan: readonly string[];
}

export interface StepEvent {
  readonly type: 'step.started' | 'step.finished' | 'step.failed';
  readonly atMs: number;
  /** The phase of the run: engine, images, hosts, cluster or teardown. */
  readonly phase: string;
  readonly step: string;
  readonly durationMs?: number;
  readonly error?: string;
}

export interface TestbedReady {
  readonly type: 'lab.ready';
  readonly atMs: number;
  readonly descriptor: TestbedDescriptor;
  /** Whether the testbed existed before this run. */
  readonly reused: boolean;
  /** The scenarios of the run, if they could be fitted to the design only after the user's commands had built it. */
  readonly plan?: readonly string[];
  /** The same for all shards together. */
  readonly wholePlan?: readonly string[];
}

/** How the cluster is built, as holdfast found it before the scenarios that follow. */
export interface ClusterSurveyed {
  readonly type: 'cluster.surveyed';
  readonly atMs: number;
  readonly cluster: ClusterDescription;
}

/** What the rules of lint have found in a lab that was built from the user's files. */
export interface ClusterLinted {
  readonly type: 'cluster.linted';
  readonly atMs: number;
  /** Findings about holdfast's own parts of the lab are left out. */
  readonly findings: readonly LintFinding[];
  readonly notChecked: readonly string[];
  /** Where the user's files have the settings that reports may name, keyed as in `FILE_SETTINGS`. */
  readonly settings: Readonly<Record<string, SettingPlace>>;
  /** The text of the lines that findings and settings name, keyed by "path:line". Lines that may hold a secret are left out. */
  readonly lines?: Readonly<Record<string, string>>;
}

export interface ScenarioStarted {
  readonly type: 'scenario.started';
  readonly atMs: number;
  readonly scenario: string;
  /** The number of the repetition, starting at 1. */
  readonly iteration: number;
  /** The number of the attempt, starting at 2 for the first retry. It is absent for the first attempt. */
  readonly attempt?: number;
  readonly hypothesis: string;
  /** The names of the checks that judge the scenario. */
  readonly checks: readonly string[];
  /** The names of the user's commands that judge the scenario too. */
  readonly commandChecks?: readonly string[];
  /** The limits that the check limits-kept enforces, such as "api outage 5s". */
  readonly limits?: readonly string[];
  /** Set if holdfast has added its default to the limits. */
  readonly hasDefaultLimit?: true | undefined;
  /** The scenario injects no fault, so nothing may fail, unless it applies something. */
  readonly faultless?: true;
  /** Set if the scenario applies the user's commands to the running cluster: its own, or those of `provision`. */
  readonly applies?: 'commands' | 'commit' | undefined;
  /**
   * Set if someone other than holdfast changes the cluster, as during a watch. The design then promises nothing, and only the checks in
   * `checks` judge the scenario.
   */
  readonly changedByOthers?: true;
}

/** The command that ran during `holdfast watch`. */
export interface CommandRan {
  readonly type: 'command';
  readonly atMs: number;
  readonly line: string;
  /** The exit code, which is absent in the event for the command's start. After a signal, it is 128 plus the signal number. */
  readonly exitCode?: number;
}

export interface VrrpConfigured {
  readonly type: 'vrrp.configured';
  readonly atMs: number;
  readonly instances: readonly VrrpInstance[];
}

export interface SteadyStateEvent {
  readonly type: 'steady';
  readonly atMs: number;
  /** "between" means during the scenario, after a fault was healed. */
  readonly when: 'before' | 'between' | 'after';
  readonly ok: boolean;
  /** One line per requirement, with what was found. */
  readonly findings: readonly string[];
  /** The findings of the conditions that do not hold. The field is absent if `ok` is true. */
  readonly unmet?: readonly string[];
  /** Set if every condition holds except that for the user's application. */
  readonly application?: UnreadyApplication | undefined;
  /** How many milliseconds were spent waiting for each condition. Older records lack this field. */
  readonly waitedMs?: Readonly<Record<string, number>>;
}

/** A state that the scenario itself required, in addition to its checks. */
export interface RequiredStateEvent {
  readonly type: 'demand';
  /** When the state was reached, or the wait ended. */
  readonly atMs: number;
  /** When the wait began. */
  readonly fromMs: number;
  /** The required state, such as "12 replicas of logapi available". */
  readonly what: string;
  readonly kept: boolean;
  /** The last state that was found. */
  readonly found: string;
  /** How long the scenario was prepared to wait. The field is absent if the state was required immediately. */
  readonly limitMs?: number;
}

/**
 * The answers to test requests that were sent through the clients' address to the hosts that took over. If there are no answers, the API
 * was down.
 */
export interface TakeoverRequestsEvent {
  readonly type: 'survivor.asked';
  readonly fromMs: number;
  readonly atMs: number;
  /** The hosts that took over. Behind a load balancer, there can be several. */
  readonly hosts: readonly string[];
  readonly answers: readonly ApiserverTestResult[];
}

/** The state of the hosts and the cluster, compared before and after a scenario. */
export interface FingerprintTaken {
  readonly type: 'fingerprint';
  readonly atMs: number;
  readonly when: 'before' | 'after';
  /** Maps "<host> <aspect>" or "cluster <aspect>" to the normalized text of that aspect. */
  readonly parts: Readonly<Record<string, string>>;
}

/** A condition of --abort-when was met: everything is healed and the run ends. */
export interface SafetyAborted {
  readonly type: 'safety.abort';
  readonly atMs: number;
  /** The condition as the user wrote it, such as "api down 60s". */
  readonly condition: string;
  readonly sinceMs: number;
  readonly detail: string;
}

export interface NoteEvent {
  readonly type: 'note';
  readonly atMs: number;
  readonly text: string;
  /** Set if the user wrote the note with `holdfast note`. */
  readonly by?: 'user';
  /** Set if the note says how a fault differed from what the scenario asked for. */
  readonly isCaveat?: true;
  /** Set if the text is a part of the line "Not tested" that was learned after the lab's build. */
  readonly isUntested?: true;
}

/** Some hosts kept sending packets to a control-plane node that had released the VIP, until holdfast deleted their stale ARP entries. */
export interface StaleArpEntriesDeleted {
  readonly type: 'vip.misled';
  readonly atMs: number;
  /** The control-plane node that held the VIP. */
  readonly holder: string;
  readonly hosts: readonly string[];
  /** A lower bound of how long the stale ARP entries lasted. */
  readonly forMs: number;
}

/** Former VIP holders still had connections from the VIP that waited for answers, until holdfast ended these connections. */
export interface StuckConnectionsEnded {
  readonly type: 'connections.ended';
  readonly atMs: number;
  readonly hosts: readonly string[];
  /** A lower bound of how long the connections were stuck. */
  readonly forMs: number;
}

export interface ScenarioFinished {
  readonly type: 'scenario.finished';
  readonly atMs: number;
  readonly scenario: string;
  readonly iteration: number;
  /** Why the scenario ended early, if it did. */
  readonly error?: string;
  /** Why the scenario is impossible on this cluster. Set in addition to `error`, if no fault had been injected. */
  readonly unavailable?: string;
}

export interface RunInterrupted {
  readonly type: 'run.interrupted';
  readonly atMs: number;
  readonly reason: string;
}

/** The cleanup at the end of the run failed. */
export interface CleanupFailed {
  readonly type: 'cleanup.failed';
  readonly atMs: number;
  /** The step that failed: healing the faults, removing a namespace of holdfast's, or removing the lab. */
  readonly what: 'faults' | 'namespace' | 'lab';
  /** The namespace that is left behind. The field is absent for the namespace `holdfast`. */
  readonly namespace?: string | undefined;
  readonly reason: string;
}

export interface RunFinished {
  readonly type: 'run.finished';
  readonly atMs: number;
  readonly finishedAt: string;
}

export type JournalEvent =
  | RunStarted
  | StepEvent
  | TestbedReady
  | ClusterSurveyed
  | ClusterLinted
  | ScenarioStarted
  | CommandRan
  | CommandChecked
  | VrrpConfigured
  | HealthChecksRead
  | SteadyStateEvent
  | RequiredStateEvent
  | TakeoverRequestsEvent
  | MeasurementEvent
  | FaultEvent
  | FingerprintTaken
  | SafetyAborted
  | StaleArpEntriesDeleted
  | StuckConnectionsEnded
  | NoteEvent
  | ScenarioFinished
  | LogsCollected
  | RunInterrupted
  | CleanupFailed
  | RunFinished;

/** Where events are recorded. `append` returns after the line has been written. */
export interface JournalWriter {
  append(event: JournalEvent): void;
}

/** One scenario's part of the journal, with what was known when it began. */
export interface ScenarioRecord {
  readonly run: RunStarted;
  readonly started: ScenarioStarted;
  /** The events of the scenario, without the faults that were healed after its process died. */
  readonly events: readonly JournalEvent[];
  /** The end of the scenario, or undefined if its process died. */
  readonly finished: ScenarioFinished | undefined;
  /**
   * The faults that the run or `holdfast heal` healed after the scenario's process had died. Nothing was measured then, so no check uses
   * them.
   */
  readonly healedAfterwards: readonly FaultHealed[];
  /**
   * The logs of the cluster's programs. They are absent if the scenario passed, and in older journals. Only causes and reports use them; no
   * check does.
   */
  readonly logs?: LogsCollected | undefined;
}

/** The events about a run as a whole, without those of its scenarios. */
export interface RunLevelRecord {
  readonly run: RunStarted;
  /** The events in the order of the journal. The journal's last event is always included. */
  readonly events: readonly JournalEvent[];
  /** The number of lines that could not be parsed. A journal that ends in the middle of a line has one such line. */
  readonly unreadableLines: number;
}

/** A complete run, read from its journal. */
export interface RunRecord extends RunLevelRecord {
  readonly scenarios: readonly ScenarioRecord[];
}
