// The journal events of the measurement: samples of the probes, holders of the VIP, VRRP and ARP packets, and the state of the cluster.
// Events that extend Stamp were timestamped by a host: either the observer, or the host that the event names.
import type { ProbePace } from '../domain/pace.ts';
import type { RunTimestamp } from '../util/clock.ts';
import type { ProbedCapability } from './capabilities.ts';
import type { ClusterEvent } from './cluster-events.ts';
import type { TestEvent } from './test-events.ts';
import type { VipEvent } from './vip-events.ts';

export type { ProbedCapability } from './capabilities.ts';
export type * from './cluster-events.ts';
export type * from './vip-events.ts';

export interface ProbeDefinition {
  /** Name of the series, unique in a scenario: api-vip-new, apiserver-<host>, logapi-<host> … */
  readonly name: string;
  /** A series of the kind `function` runs in the process of a test. */
  readonly kind: 'https' | 'http' | 'dns' | 'tcp' | 'exec' | 'function';
  readonly url: string;
  readonly connection: 'new' | 'reused';
  /** If absent, the series uses HTTP/1.1. */
  readonly httpVersion?: '2';
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /**
   * If set, the series measures slowness: its outages are the times in which requests succeed but take longer than this. Failures are left
   * to other series.
   */
  readonly slowMs?: number;
  /** Duration of a request in the baseline. Absent in runs at full pace. */
  readonly usualMs?: number;
  /** The capability of the cluster that the series measures. */
  readonly capability: ProbedCapability;
  /** The host that the series measures, if it measures a single host. */
  readonly host?: string;
  /** The host on which the series runs, inside a pod. If absent, the series runs on the observer. */
  readonly from?: string;
  /** The name of the user's probe, if it has one series on each worker. Limits use that name. */
  readonly partOf?: string;
  /**
   * Set if the series is sampled with curl directly on the host `from`, outside a pod. It is the path of the kubeconfig whose certificate
   * curl presents.
   */
  readonly kubeconfig?: string;
  /** Set if requests carry credentials: a client certificate or authentication headers. */
  readonly authenticated?: true;
  /**
   * Set if requests use a user's login, which can expire. HTTP status 401 then counts as an outage only if the same login works again
   * later.
   */
  readonly loginExpires?: true;
  /**
   * What a sample does instead of a plain GET. append: adds a numbered record to the ledger; watch: waits until a watch delivers a
   * record that was written after the sample started; follow: waits until a watch is open and its connection answers;
   * new-pod: creates a pod and waits until it runs; dry-run: sends a write that stores nothing.
   */
  readonly task?: 'append' | 'watch' | 'follow' | 'new-pod' | 'dry-run';
  /** Set if the series reads from the apiserver's cache, which does not need etcd. */
  readonly cached?: true;
  /** The expected HTTP status, or a text that the body must contain. By default, any 2xx status is a success. */
  readonly expect?: number | string;
  /** Additional HTTP headers for each request. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The path of a file with additional trusted CA certificates. */
  readonly ca?: string;
  /** The name to verify in the server's certificate instead of its address. */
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
export interface Sample extends RunTimestamp {
  readonly type: 'sample';
  /** Name of the series. */
  readonly probe: string;
  readonly ok: boolean;
  readonly durationMs: number;
  /** How much later than scheduled the request started. */
  readonly lateMs: number;
  readonly failure?: FailureKind;
  readonly status?: number;
  readonly detail?: string | undefined;
  /** The time from the start until the TCP connection was established. The field is absent on an existing connection. */
  readonly connectMs?: number | undefined;
  /** The duration of the TLS handshake. */
  readonly tlsMs?: number | undefined;
  /** The time from sending the request until the first byte of the response. */
  readonly firstByteMs?: number | undefined;
  /** The host that answered, identified by its certificate; "unknown" if no host of the cluster has that certificate. */
  readonly answeredBy?: string | undefined;
  readonly append?: LedgerAppend;
  readonly folded?: FoldedSamples;
}

/** A sample that began after the recovery of its series, and had no result when the scenario ended. */
export interface PendingSample extends RunTimestamp {
  readonly type: 'sample.pending';
  readonly probe: string;
  readonly waitedMs: number;
}

/** A summary of earlier consecutive samples with the same result, which `holdfast watch` does not record one by one. */
export interface FoldedSamples {
  /** The start time of the first folded sample. */
  readonly fromMs: number;
  readonly count: number;
  /** A histogram of the successful samples: it maps a duration in ms, rounded to two significant digits, to a count. */
  readonly latenciesMs: Readonly<Record<string, number>>;
}

/** The result of writing one record to the ledger (harness/measure/prober/programs/ledger.ts). */
export interface LedgerAppend {
  readonly key: string;
  /** The number of the record. All keys share one sequence of numbers. */
  readonly record: number;
  /**
   * "indeterminate" means that there was no clear answer, so the record may have been written. "refused" means that it was certainly not
   * written.
   */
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
  /** Set if these records were removed after reading, so that the next `ledger.read` event has only later records. */
  readonly removed?: true;
}

/** The watch on the ledger through the VIP was opened or closed. What it delivers is in the samples of its series. */
export interface LedgerWatchEvent extends RunTimestamp {
  readonly type: 'watch';
  readonly probe: string;
  readonly change: 'opened' | 'closed';
  readonly detail?: string | undefined;
  readonly answeredBy?: string | undefined;
}

/** The prober's own timing noise and resource use, recorded every few seconds and at the end. */
export interface ProberNoise extends RunTimestamp {
  readonly type: 'noise';
  /** The prober's host; absent for the observer. */
  readonly from?: string;
  /** The length of the window that this event covers, which began at the previous noise event. */
  readonly windowMs: number;
  readonly latenessMsP99: number;
  readonly latenessMsMax: number;
  readonly eventLoopStallMsMax: number;
  /** The number of samples that were due but never sent. */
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
  /** The CPU use of each process, as a share of one core. */
  readonly shares: Readonly<Record<string, number>>;
}

/** The CPU load of this machine, recorded if it runs the whole lab. Load is measured in cores, that is, CPU seconds per second. */
export interface MachineLoad {
  readonly type: 'machine';
  readonly atMs: number;
  /** The length of the window that this event covers, which began at the previous event of this type. */
  readonly windowMs: number;
  /** The number of cores that the machine has. */
  readonly cores: number;
  /** All cores that were not idle, including those taken by other virtual machines. */
  readonly busyCores: number;
  /** The part of `busyCores` that the lab's hosts and the observer used. */
  readonly labCores: number;
  /** The part of `busyCores` that holdfast's own processes used. */
  readonly harnessCores: number;
}

/**
 * This machine slept or changed its network between `fromMs` and `atMs`, which disturbed the measurement. Only `holdfast watch` records
 * this event.
 */
export interface LocalMachineInterruption {
  readonly type: 'away';
  readonly fromMs: number;
  readonly atMs: number;
  /**
   * "sleep" also covers a suspended holdfast process. "network" means that the machine's source address towards the API has changed, or
   * that it has no route to the API.
   */
  readonly why: 'sleep' | 'network';
}

export interface ProbesStopped {
  readonly type: 'probes.stopped';
  readonly atMs: number;
  /** The prober's host; absent for the observer. */
  readonly from?: string;
  /** The first series of the prober, because a worker can have two probers. Absent if all probers of the host have stopped. */
  readonly probe?: string | undefined;
  /** True if holdfast stopped the probes, and false if they ended by themselves. */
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
  /**
   * How the host read its clock (harness/measure/clock/read-methods.ts). "same kernel" means that the host shares holdfast's clock, so
   * nothing had to be measured.
   */
  readonly way: 'same kernel' | 'perl' | 'python' | 'node' | 'timer_list' | 'uptime';
  /** The host's CLOCK_MONOTONIC minus holdfast's, in nanoseconds, as a decimal string (JSON has no bigint). */
  readonly offsetNs: string;
  /** Maximum error of the offset. */
  readonly uncertaintyMs: number;
  /** The shortest round trip of the measurement. The offset was taken from that exchange. */
  readonly roundTripMs?: number;
  /** The host's wall clock minus its CLOCK_MONOTONIC, as a decimal string. Changes when the wall clock is set. */
  readonly wallAheadNs?: string;
  readonly wallUncertaintyMs?: number;
}

/** When each host booted and its services started, to find restarts that no fault explains. */
export interface HostVitalsEvent {
  readonly type: 'vitals';
  readonly atMs: number;
  readonly when: 'before' | 'after';
  /** For each host, the start of its boot and of each service, as a text that stays the same as long as nothing restarts. */
  readonly lives: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** What the clients of --load have done since the last event of this type. */
export interface LoadMeasured {
  readonly type: 'load';
  readonly atMs: number;
  /** The load level: light, busy, heavy, or a rate such as 200/s. */
  readonly level: string;
  /** Requests per second of this level. */
  readonly perS: number;
  readonly windowMs: number;
  readonly requests: number;
  readonly failures: number;
  /** A histogram of the successful requests: it maps a latency in ms, rounded to two significant digits, to a count. */
  readonly latenciesMs: Readonly<Record<string, number>>;
  /** CPU time of the clients. */
  readonly cpuMs: number;
  /** The request rate that the clients allowed themselves. It is lower than `perS` if the machine was busy. */
  readonly allowedPerS: number;
  readonly objects: number;
}

/** The pace of the probes, from before the first scenario, or from when it changed. */
export interface PaceMeasured {
  readonly type: 'baseline';
  readonly atMs: number;
  readonly pace: ProbePace;
}

/** The user's login was renewed, so later requests use new credentials. */
export interface LoginRenewed {
  readonly type: 'login.renewed';
  readonly atMs: number;
}

export type MeasurementEvent =
  | PaceMeasured
  | LoginRenewed
  | LoadMeasured
  | ProbesStarted
  | Sample
  | PendingSample
  | LedgerRead
  | LedgerWatchEvent
  | ProberNoise
  | CpuMeasured
  | MachineLoad
  | LocalMachineInterruption
  | ProbesStopped
  | VipEvent
  | ClusterEvent
  | TestEvent
  | ClockMeasured
  | HostVitalsEvent;
