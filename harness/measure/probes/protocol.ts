// The protocol between holdfast and the prober: one configuration line in, then one JSON object per output line.
import type { ApiConnect, ClientIdentity } from '../../kube/client.ts';
import type {
  ClusterWatch,
  EtcdMember,
  LeaseSeen,
  NodeCondition,
  PendingSample,
  PodState,
  ProbeDefinition,
  ProberNoise,
  ProbesStopped,
  Sample,
  WatchChanged,
} from '../../record/events.ts';
import type { AnswersCompared, LeaseHeld, ReplicasWanted, WrongAnswer } from '../../record/workloads.ts';
import type { Stamp } from '../../util/clock.ts';

/** The labels of each record of the write ledger. */
export const LEDGER_LABEL = 'holdfast.ledger';
export const KEY_LABEL = 'holdfast.key';
export const RECORD_LABEL = 'holdfast.record';

/** A change whose answers are compared costs a request to each apiserver, so there is one for so many records of the ledger. */
export const RECORDS_PER_CHANGE = 3;

/** Equal for two series that differ only in their interval. */
export function withoutInterval(definition: ProbeDefinition): string {
  return JSON.stringify({ ...definition, intervalMs: undefined });
}

/** Separates two scenarios. */
export interface Mark {
  /** Id of the ledger for later writes. */
  readonly ledger: string;
  /** Time since the last fault was healed, if pods that were created since may stay pending once one has run. */
  readonly recoveryMs?: number | undefined;
  /** The series from now on, if they change. Those with a task may only change their interval. */
  readonly probes?: readonly ProbeDefinition[] | undefined;
}

/**
 * The first line on the prober's standard input. Further lines are "mark <Mark>", which separates two scenarios,
 * "client <ClientIdentity>", which replaces credentials that expire, and "stop". The prober also stops when its input ends.
 */
export interface ProberConfig {
  readonly probes: readonly ProbeDefinition[];
  /** Trusted certificates for https; default: those of Node. */
  readonly caPem?: string | undefined;
  /** For authenticated probes. */
  readonly client?: ClientIdentity | undefined;
  /** How authenticated probes reach the API, if not at the address in their URL, or with any certificate. */
  readonly connect?: ApiConnect | undefined;
  /** Certificates for probes of an etcd with TLS. */
  readonly etcd?: { readonly caPem: string; readonly certPem: string; readonly keyPem: string } | undefined;
  /** Hosts by the SHA-256 fingerprint of their apiserver certificate (lower-case hex without colons). */
  readonly servers?: Readonly<Record<string, string>> | undefined;
  /** The write ledger: numbered records, each in its own ConfigMap, distributed over several keys. */
  readonly ledger?:
    | {
        /** Value of the LEDGER_LABEL of new records. Each mark changes it. */
        id: string;
        readonly keys: number;
      }
    | undefined;
  readonly newPods?: NewPods | undefined;
  readonly clusterWatch?: ClusterWatchConfig | undefined;
  /** The prober ends by itself this long after its start or the last mark, even if holdfast is gone. */
  readonly maxDurationMs: number;
}

/** The pods that the probe `new-pod` creates. */
export interface NewPods {
  readonly image: string;
  /** A ConfigMap, with which Kubernetes deletes them. */
  readonly owner: { readonly name: string; readonly uid: string };
}

/** Like the series that writes the ledger: its URL is that of the collection. */
export type AnswersConfig = Pick<ProbeDefinition, 'url' | 'serverName' | 'intervalMs' | 'timeoutMs'>;

/** holdfast's own watch on nodes, pods and leases, directly on one apiserver at a time. */
export interface ClusterWatchConfig {
  readonly servers: readonly {
    readonly host: string;
    readonly url: string;
    readonly serverName?: string | undefined;
  }[];
  /** Checked in the servers' certificates instead of their addresses. */
  readonly serverName?: string | undefined;
  /** Path of the objects that leaders renew. */
  readonly elections: string;
  /** Hosts by their hostname, where it differs from their name here. Leases contain hostnames. */
  readonly hostnames?: Readonly<Record<string, string>>;
  /** Of the pace, if it is not the full one. */
  readonly timeoutMs?: number | undefined;
  /** Path of the pods. Default: all running ones. */
  readonly pods?: string;
  /** Watch the leases of workloads too. */
  readonly withLeases?: boolean;
  /** Watch Deployments and StatefulSets too. */
  readonly withReplicas?: boolean;
  /** Compare the answers of these servers and of the endpoint with writes. */
  readonly answers?: AnswersConfig | undefined;
  /** Record the version of each apiserver that the watch connects to. */
  readonly withVersion?: true;
}

/**
 * One line of output: an event of the journal, or an answer to a mark. "marked" follows a mark immediately, "settled" when all samples
 * that began before it have been written. The last event is `probes.stopped`.
 */
export type ProberLine = (
  Unstamped<Sample | ProberNoise | SeenEvent | ProbesStopped> | { readonly type: 'marked' | 'settled' }
) & {
  /** CLOCK_MONOTONIC of the prober's host in nanoseconds; a JSON number could not hold it. */
  readonly t: string;
};

/** What the prober notices beside its samples. */
export type SeenEvent = Unstamped<
  | PendingSample
  | WatchChanged
  | ClusterWatch
  | NodeCondition
  | PodState
  | LeaseSeen
  | EtcdMember
  | LeaseHeld
  | ReplicasWanted
  | AnswersCompared
  | WrongAnswer
>;

type Unstamped<Event> = Event extends object ? Omit<Event, keyof Stamp> : never;
