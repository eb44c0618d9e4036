// Events of the measurement: samples of the probes, holders of the VIP, VRRP and ARP packets, and the state of the cluster. Part of the
// journal (harness/record/events.ts). Events that extend Stamp were timestamped by a host: the observer, or the one they name.
import type { Pace } from '../domain/pace.ts';
import type { Stamp } from '../util/clock.ts';
import type { Capability } from './capabilities.ts';
import type { ClusterEvent } from './cluster-events.ts';
import type { VipEvent } from './vip-events.ts';

export type { Capability } from './capabilities.ts';
export type * from './cluster-events.ts';
export type * from './vip-events.ts';

export interface ProbeDefinition {
  /** Name of the series, unique in a scenario: api-vip-new, apiserver-<host>, logapi-<host> … */
  readonly name: string;
  readonly kind: 'https' | 'http' | 'dns' | 'tcp' | 'exec';
  readonly url: string;
  readonly connection: 'new' | 'reused';
  /** Absent: HTTP/1.1. */
  readonly httpVersion?: '2';
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** Its outages are the times in which requests succeed, but only after more than this. Other series count the failures. */
  readonly slowMs?: number;
  /** Duration of a request in the baseline. Absent in runs at full pace. */
  readonly usualMs?: number;
  /** What clients do with it. */
  readonly capability: Capability;
  /** The host that the series is about, if it is a single one. */
  readonly host?: string;
  /** The host on which the series runs, inside a pod; absent: on the observer. */
  readonly from?: string;
  /** The name of the user's probe, if it has one series on each worker. Limits use that name. */
  readonly partOf?: string;
  /** Set if curl samples it on that host, outside a pod: path of the kubeconfig whose certificate it presents. */
  readonly kubeconfig?: string;
  /** Presents a client certificate. */
  readonly authenticated?: true;
  /** With the login of a user, which can expire. HTTP status 401 is then an outage only if that login works later. */
  readonly loginExpires?: true;
  /**
   * What a sample does instead of a plain GET. append: adds a numbered record to the ledger; watch: waits until a watch delivers a
   * record that was written after the sample started; follow: waits until a watch is open and its connection answers;
   * new-pod: creates a pod and waits until it runs.
   */
  readonly task?: 'append' | 'watch' | 'follow' | 'new-pod';
  /** Reads from the apiserver's cache, which does not need etcd. */
  readonly cached?: true;
  /** A status, or text in the body. Default: any 2xx status. */
  readonly expect?: number | string;
  /** Sent with each request. */
  readonly headers?: Readonly<Record<string, string>>;
  /** File with further trusted certificates. */
  readonly ca?: string;
  /** Checked in the server's certificate instead of the address. */
  readonly serverName?: string | undefined;
}

export interface ProbesStarted {
  readonly type: 'probes.started';
  readonly atMs: number;
  readonly probes: readonly ProbeDefinition[];
}

export type FailureKind =
  'refused' | 'timeout' | 'reset' | 'unreachable' | 'tls' | 'status' | 'slow' | 'other';

/** The result of one request. `atMs` is its start. */
export interface Sample extends Stamp {
  readonly type: 'sample';
  /** Name of the series. */
  readonly probe: string;
  readonly ok: boolean;
  readonly durationMs: number;
  /** Delay of the start against the schedule. */
  readonly lateMs: number;
  readonly failure?: FailureKind;
  readonly status?: number;
  readonly detail?: string | undefined;
  /** From the start until the connection was established; absent on an existing connection. */
  readonly connectMs?: number | undefined;
  /** From there until the TLS handshake was complete. */
  readonly tlsMs?: number | undefined;
  /** From sending the request until the first byte of the response. */
  readonly firstByteMs?: number | undefined;
  /** The host that answered, identified by its certificate; "unknown" if no host of the cluster has that certificate. */
  readonly answeredBy?: string | undefined;
  readonly append?: LedgerAppend;
  readonly folded?: FoldedSamples;
}

/** A sample that began after the recovery of its series, and had no result when the scenario ended. */
export interface PendingSample extends Stamp {
  readonly type: 'sample.pending';
  readonly probe: string;
  readonly waitedMs: number;
}

/** Earlier samples of the series with the same result, without gaps, which `holdfast watch` does not record one by one. */
export interface FoldedSamples {
  /** Start of the first one. */
  readonly fromMs: number;
  readonly count: number;
  /** Of good ones: how many took so long. Milliseconds with two digits. */
  readonly latenciesMs: Readonly<Record<string, number>>;
}

/** The result of writing one record to the ledger (harness/measure/prober/programs/ledger.ts). */
export interface LedgerAppend {
  readonly key: string;
  /** Counted over all keys. */
  readonly record: number;
  /** indeterminate: no clear answer, so it may have been written; refused: certainly not written. */
  readonly outcome: 'acknowledged' | 'refused' | 'indeterminate';
  /** metadata.resourceVersion of an acknowledged record. */
  readonly revision?: number | undefined;
}

/** The content of the ledger, read with quorum after the cluster has recovered. */
export interface LedgerRead {
  readonly type: 'ledger.read';
  readonly atMs: number;
  /** The host that answered. */
  readonly host: string;
  readonly entries: readonly { readonly key: string; readonly record: number; readonly revision: number }[];
  /** These records were removed afterwards, so the next reading only has later ones. */
  readonly removed?: true;
}

/** The watch on the ledger through the VIP was opened or closed. What it delivers is in the samples of its series. */
export interface WatchChanged extends Stamp {
  readonly type: 'watch';
  readonly probe: string;
  readonly change: 'opened' | 'closed';
  readonly detail?: string | undefined;
  readonly answeredBy?: string | undefined;
}

/** How well the prober itself worked, every few seconds and at the end. */
export interface ProberNoise extends Stamp {
  readonly type: 'noise';
  /** The prober's host; absent for the observer. */
  readonly from?: string;
  /** Over the window since the last one. */
  readonly windowMs: number;
  readonly latenessMsP99: number;
  readonly latenessMsMax: number;
  readonly eventLoopStallMsMax: number;
  /** Samples that were due but never sent. */
  readonly lost: number;
  /** CPU time of the prober in the window, as a share of one core. */
  readonly proberCpuShare: number;
  /** Share of CPU time taken by other virtual machines, from /proc/stat. */
  readonly stealShare: number;
  /** Change of the wall clock against the monotonic clock in the window. */
  readonly wallClockStepMs?: number | undefined;
  /** Resident memory of the prober at the window's end. */
  readonly residentMiB?: number | undefined;
}

/** CPU use of holdfast's own processes during the measurement. */
export interface CpuMeasured {
  readonly type: 'cpu';
  readonly atMs: number;
  /** By process, as a share of one core. */
  readonly shares: Readonly<Record<string, number>>;
}

/** Load of the machine, if it runs the whole lab. Cores are CPU seconds per second. */
export interface MachineLoad {
  readonly type: 'machine';
  readonly atMs: number;
  /** Over the window since the last one. */
  readonly windowMs: number;
  /** Number of cores. */
  readonly cores: number;
  /** All cores that were not idle, including those taken by other virtual machines. */
  readonly busyCores: number;
  /** Of those, used by the hosts of the lab and the observer. */
  readonly labCores: number;
  /** Of those, used by holdfast. */
  readonly harnessCores: number;
}

/** Something on this machine disturbed the measurement at that time. Only recorded by `holdfast watch`. */
export interface MachineAway {
  readonly type: 'away';
  readonly fromMs: number;
  readonly atMs: number;
  /** sleep: also if holdfast was stopped; network: its address towards the API has changed, or there is no way to the API. */
  readonly why: 'sleep' | 'network';
}

export interface ProbesStopped {
  readonly type: 'probes.stopped';
  readonly atMs: number;
  /** The prober's host; absent for the observer. */
  readonly from?: string;
  /** Whether holdfast stopped them. */
  readonly ordered: boolean;
  readonly reason: string;
}

/** The offset of a host's clock, measured at the start, after each boot, and regularly in between. */
export interface ClockMeasured {
  readonly type: 'clock.measured';
  readonly atMs: number;
  readonly host: string;
  /** Identifies the boot. Only measurements of the same boot can be compared. */
  readonly boot: string;
  /** How the host read its clock (harness/measure/clock/ways.ts); same kernel: nothing had to be measured. */
  readonly way: 'same kernel' | 'perl' | 'python' | 'node' | 'timer_list' | 'uptime';
  /** The host's CLOCK_MONOTONIC minus holdfast's, in nanoseconds, as a decimal string (JSON has no bigint). */
  readonly offsetNs: string;
  /** Maximum error of the offset. */
  readonly uncertaintyMs: number;
  /** Of the exchange with the shortest round trip, which gave the offset. */
  readonly roundTripMs?: number;
  /** The host's wall clock minus its CLOCK_MONOTONIC, as a decimal string. Changes when the wall clock is set. */
  readonly wallAheadNs?: string;
  readonly wallUncertaintyMs?: number;
}

/** When each host booted and its services started, to find restarts that no fault explains. */
export interface VitalsTaken {
  readonly type: 'vitals';
  readonly atMs: number;
  readonly when: 'before' | 'after';
  /** Host → boot or service → its start, as text that is equal as long as nothing restarted. */
  readonly lives: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** What the clients of --load have done since the last event of this type. */
export interface LoadMeasured {
  readonly type: 'load';
  readonly atMs: number;
  /** light, busy, heavy, or a rate such as 200/s */
  readonly level: string;
  /** Requests per second of this level. */
  readonly perS: number;
  readonly windowMs: number;
  readonly requests: number;
  readonly failures: number;
  /** Latency of good requests in ms, with two significant digits → number. */
  readonly latenciesMs: Readonly<Record<string, number>>;
  /** CPU time of the clients. */
  readonly cpuMs: number;
  /** Requests per second to which the clients held themselves, because the machine was busy. */
  readonly allowedPerS: number;
  readonly objects: number;
}

/** Before the first scenario. */
export interface BaselineTaken {
  readonly type: 'baseline';
  readonly atMs: number;
  readonly pace: Pace;
}

/** From now on, requests have other credentials. */
export interface LoginRenewed {
  readonly type: 'login.renewed';
  readonly atMs: number;
}

export type Observation =
  | BaselineTaken
  | LoginRenewed
  | LoadMeasured
  | ProbesStarted
  | Sample
  | PendingSample
  | LedgerRead
  | WatchChanged
  | ProberNoise
  | CpuMeasured
  | MachineLoad
  | MachineAway
  | ProbesStopped
  | VipEvent
  | ClusterEvent
  | ClockMeasured
  | VitalsTaken;
