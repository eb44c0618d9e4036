// The protocol between holdfast and the prober: one configuration line in, then one JSON object per output line.
import type { TlsConnectOptions, ClientIdentity } from '../../kube/client.ts';
import type {
  ClusterWatchEvent,
  EtcdMemberEvent,
  LeaderLeaseEvent,
  NodeStateEvent,
  PendingSample,
  PodStateEvent,
  ProbeDefinition,
  ProberNoise,
  ProbesStopped,
  Sample,
  LedgerWatchEvent,
} from '../../record/events.ts';
import type { HeartbeatEvent } from '../../record/heartbeats.ts';
import type {
  ConsistencyCheckCounts,
  WorkloadLeaseEvent,
  DesiredReplicasEvent,
  InconsistentAnswerEvent,
} from '../../record/workloads.ts';
import type { RunTimestamp } from '../../util/clock.ts';

/** The labels of each record of the write ledger. */
export const LEDGER_ID_LABEL = 'holdfast.ledger';
export const LEDGER_KEY_LABEL = 'holdfast.key';
export const LEDGER_RECORD_LABEL = 'holdfast.record';

/** The apiserver adds a random ending to this name. */
export function ledgerRecordName(key: string, record: number): string {
  return `ledger-${key}-${record}-`;
}

export function parseLedgerRecordName(name: string): { key: string; record: number } | undefined {
  const [, key, digits] = /^ledger-(k\d+)-(\d+)-/.exec(name) ?? [];
  return key === undefined ? undefined : { key, record: Number(digits) };
}

/** The consistency check makes only one change per this many ledger records, because each change costs a request to every apiserver. */
export const RECORDS_PER_CONSISTENCY_CHECK = 3;

/** Returns a key that is equal for two series if they differ only in their interval. */
export function seriesKeyIgnoringInterval(definition: ProbeDefinition): string {
  return JSON.stringify({ ...definition, intervalMs: undefined });
}

/** The message that tells the prober that one scenario has ended and the next begins. */
export interface ScenarioBoundaryMark {
  /** Id of the ledger for later writes. */
  readonly ledger: string;
  /**
   * The time since the last fault was healed. If it is set, the prober does not wait for pending pods once a pod created after the healing
   * has run.
   */
  readonly recoveryMs?: number | undefined;
  /** The series to run from now on, if they change. A series with a `task` may only change its interval. */
  readonly probes?: readonly ProbeDefinition[] | undefined;
}

/**
 * The first line on the prober's standard input. Further lines are "mark <Mark>", which separates two scenarios,
 * "client <ClientIdentity>", which replaces credentials that expire, and "stop". The prober also stops when its input ends.
 */
export interface ProberConfig {
  readonly probes: readonly ProbeDefinition[];
  /** The trusted CA certificates for https. The default is Node's built-in list. */
  readonly caPem?: string | undefined;
  /** The credentials of authenticated probes. */
  readonly client?: ClientIdentity | undefined;
  /** Connection options for authenticated probes, if they do not connect to the address in their URL, or accept any server certificate. */
  readonly connect?: TlsConnectOptions | undefined;
  /** Certificates for probes of an etcd with TLS. */
  readonly etcd?: { readonly caPem: string; readonly certPem: string; readonly keyPem: string } | undefined;
  /** Maps the SHA-256 fingerprint of each apiserver certificate (lower-case hex without colons) to the name of its host. */
  readonly servers?: Readonly<Record<string, string>> | undefined;
  /** The write ledger: numbered records, each in its own ConfigMap, distributed over several keys. */
  readonly ledger?:
    | {
        /** The value of the label LEDGER_ID_LABEL on new records. Each mark changes the value. */
        id: string;
        readonly keys: number;
      }
    | undefined;
  readonly newPods?: NewPodProbeConfig | undefined;
  readonly clusterWatch?: ClusterWatchConfig | undefined;
  /** The prober ends by itself this long after its start or the last mark, even if holdfast is gone. */
  readonly maxDurationMs: number;
}

/** The settings of the pods that the probe `new-pod` creates. */
export interface NewPodProbeConfig {
  readonly image: string;
  /** The ConfigMap that owns the pods, so that Kubernetes deletes them when it is deleted. */
  readonly owner: { readonly name: string; readonly uid: string };
}

/** The settings of the consistency check, taken from the series that writes the ledger. The URL is the URL of the collection. */
export type ConsistencyCheckConfig = Pick<ProbeDefinition, 'url' | 'serverName' | 'intervalMs' | 'timeoutMs'>;

/** holdfast's own watch on nodes, pods and leases, directly on one apiserver at a time. */
export interface ClusterWatchConfig {
  readonly servers: readonly {
    readonly host: string;
    readonly url: string;
    readonly serverName?: string | undefined;
  }[];
  /** The name to verify in the servers' certificates instead of their addresses. */
  readonly serverName?: string | undefined;
  /** The API path of the leader-election objects. */
  readonly elections: string;
  /** Maps a hostname to holdfast's name for the host, where the two differ. Leases contain hostnames. */
  readonly hostnames?: Readonly<Record<string, string>>;
  /** The probe timeout of the pace. If it is longer than at full pace, the timeouts of the watch grow in proportion. */
  readonly timeoutMs?: number | undefined;
  /** The API path of the pods to watch. By default, all running pods are watched. */
  readonly pods?: string;
  /** Whether to watch the leases of workloads too. */
  readonly withLeases?: boolean;
  /** Whether to watch the Leases of nodes too. */
  readonly withHeartbeats?: boolean;
  /** Whether to watch Deployments and StatefulSets too. */
  readonly withReplicas?: boolean;
  /** If set, the prober checks that the answers of these servers and of the endpoint are consistent with its writes. */
  readonly answers?: ConsistencyCheckConfig | undefined;
  /** Set to record the version of each apiserver to which the watch connects. */
  readonly withVersion?: true;
}

/**
 * One line of output: an event of the journal, or an answer to a mark. "marked" follows a mark immediately, "settled" when all samples
 * that began before it have been written. The last event is `probes.stopped`.
 */
export type ProberLine = (
  | WithoutTimestamp<Sample | ProberNoise | ProberEvent | ProbesStopped>
  | { readonly type: 'marked' | 'settled' }
) & {
  /** The CLOCK_MONOTONIC time of the prober's host, in nanoseconds. It is a string, because a JSON number could not hold it exactly. */
  readonly t: string;
};

/** An event other than a sample that the prober reports, without its timestamp. */
export type ProberEvent = WithoutTimestamp<
  | PendingSample
  | LedgerWatchEvent
  | ClusterWatchEvent
  | NodeStateEvent
  | HeartbeatEvent
  | PodStateEvent
  | LeaderLeaseEvent
  | EtcdMemberEvent
  | WorkloadLeaseEvent
  | DesiredReplicasEvent
  | ConsistencyCheckCounts
  | InconsistentAnswerEvent
>;

type WithoutTimestamp<Event> = Event extends object ? Omit<Event, keyof RunTimestamp> : never;
