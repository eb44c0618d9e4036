// The events of a run's journal, one JSON object per line. `atMs` is the time since the start of the run (harness/util/clock.ts).
// Everything that holdfast reports is computed from these events.
import type { ClusterDescription, Description, TestbedDescriptor } from '../domain/description.ts';
import type { Answer } from '../domain/inspection.ts';
import type { VrrpInstance } from '../domain/vrrp.ts';
import type { AcceptedWeakness } from '../domain/weakness.ts';
import type { ClockOrigin } from '../util/clock.ts';
import type { DesignChange } from './design-change.ts';
import type { FaultEvent, FaultHealed } from './fault-events.ts';
import type { LogsCollected } from './logs.ts';
import type { Observation } from './observations.ts';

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
  readonly topology: Description;
  readonly profile: string;
  /** Why holdfast chose this profile; absent if the user did. */
  readonly profileReason?: string;
  readonly provider: string;
  /** Scenario names in the order in which they are to run. */
  readonly plan: readonly string[];
  /** Set by --shard. */
  readonly shard?: ShardOfRun;
  /** Set by --change, for the run with the change. */
  readonly change?: DesignChange;
  /** From holdfast.yaml; absent without any. */
  readonly accept?: readonly AcceptedWeakness[];
}

/** One of several parts of a run, from 1. */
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
  /** engine, images, hosts, cluster, teardown. */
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
}

/** How the cluster is built, as holdfast found it before the scenarios that follow. */
export interface ClusterSurveyed {
  readonly type: 'cluster.surveyed';
  readonly atMs: number;
  readonly cluster: ClusterDescription;
}

export interface ScenarioStarted {
  readonly type: 'scenario.started';
  readonly atMs: number;
  readonly scenario: string;
  /** Which of the repeats, from 1. */
  readonly iteration: number;
  /** From 2 for retries; absent for the first attempt. */
  readonly attempt?: number;
  readonly hypothesis: string;
  /** Names of the checks that judge it. */
  readonly checks: readonly string[];
  /** For the check limits-kept: "api outage 5s". */
  readonly limits?: readonly string[];
  /** The scenario injects no fault, so nothing may fail. */
  readonly faultless?: true;
  /** Others change the cluster and holdfast does not, so the design promises nothing. Only the checks above judge it. */
  readonly changedByOthers?: true;
}

/** The command that ran during `holdfast watch`. */
export interface CommandRan {
  readonly type: 'command';
  readonly atMs: number;
  readonly line: string;
  /** Absent when it starts. After a signal: 128 + its number. */
  readonly exitCode?: number;
}

export interface VrrpConfigured {
  readonly type: 'vrrp.configured';
  readonly atMs: number;
  readonly instances: readonly VrrpInstance[];
}

export interface SteadyState {
  readonly type: 'steady';
  readonly atMs: number;
  /** between: during the scenario, after a fault was healed. */
  readonly when: 'before' | 'between' | 'after';
  readonly ok: boolean;
  /** One line per requirement, with what was found. */
  readonly findings: readonly string[];
  /** How long each condition was the one to wait for, in milliseconds. Older records lack it. */
  readonly waitedMs?: Readonly<Record<string, number>>;
}

/** A state that the scenario itself required, in addition to its checks. */
export interface DemandMade {
  readonly type: 'demand';
  /** When the state was reached, or the wait ended. */
  readonly atMs: number;
  /** When the wait began. */
  readonly fromMs: number;
  /** Such as "12 replicas of logapi available". */
  readonly what: string;
  readonly kept: boolean;
  /** The last state that was found. */
  readonly found: string;
  /** Absent if the state was required immediately. */
  readonly limitMs?: number;
}

/** What the hosts that took over have answered through the clients' address. Without answers, the API was down. */
export interface SurvivorAsked {
  readonly type: 'survivor.asked';
  readonly fromMs: number;
  readonly atMs: number;
  /** Several behind a balancer. */
  readonly hosts: readonly string[];
  readonly answers: readonly Answer[];
}

/** The state of the hosts and the cluster, compared before and after a scenario. */
export interface FingerprintTaken {
  readonly type: 'fingerprint';
  readonly atMs: number;
  readonly when: 'before' | 'after';
  /** "<host> <aspect>" or "cluster <aspect>" → its normalized text. */
  readonly parts: Readonly<Record<string, string>>;
}

/** A condition of --abort-when was met: everything is healed and the run ends. */
export interface SafetyAborted {
  readonly type: 'safety.abort';
  readonly atMs: number;
  /** As given: "api down 60s". */
  readonly condition: string;
  readonly sinceMs: number;
  readonly detail: string;
}

export interface Note {
  readonly type: 'note';
  readonly atMs: number;
  readonly text: string;
  /** Written by `holdfast note`. */
  readonly by?: 'user';
}

/** Hosts kept sending to a master that had released the VIP, until holdfast deleted their ARP entries. */
export interface MisledMended {
  readonly type: 'vip.misled';
  readonly atMs: number;
  /** The master that held the VIP. */
  readonly holder: string;
  readonly hosts: readonly string[];
  /** Minimum duration. */
  readonly forMs: number;
}

/** Former holders of the VIP still waited for answers to connections from that address, until holdfast ended these. */
export interface ConnectionsEnded {
  readonly type: 'connections.ended';
  readonly atMs: number;
  readonly hosts: readonly string[];
  /** Minimum duration. */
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
  /** faults: healing them; namespace: removing one of holdfast's; lab: removing the lab. */
  readonly what: 'faults' | 'namespace' | 'lab';
  /** The one that is left, unless it is `holdfast`. */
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
  | ScenarioStarted
  | CommandRan
  | VrrpConfigured
  | SteadyState
  | DemandMade
  | SurvivorAsked
  | Observation
  | FaultEvent
  | FingerprintTaken
  | SafetyAborted
  | MisledMended
  | ConnectionsEnded
  | Note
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
  /** Only what the scenario's own process wrote. */
  readonly events: readonly JournalEvent[];
  /** undefined if the scenario's process died. */
  readonly finished: ScenarioFinished | undefined;
  /** Faults healed by the run or `holdfast heal` after that process died. Nothing was measured then, so no check uses them. */
  readonly healedAfterwards: readonly FaultHealed[];
  /** Absent if it passed, and in older journals. For causes and reports: no check reads what programs log. */
  readonly logs?: LogsCollected | undefined;
}

/** The events about a run as a whole, without those of its scenarios. */
export interface RunFrame {
  readonly run: RunStarted;
  /** In the order of the journal. Always contains its last event. */
  readonly events: readonly JournalEvent[];
  /** Number of lines that could not be read. A journal that ends in the middle of a line has one. */
  readonly unreadableLines: number;
}

/** A complete run, read from its journal. */
export interface RunRecord extends RunFrame {
  readonly scenarios: readonly ScenarioRecord[];
}
