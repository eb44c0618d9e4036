// What `holdfast lint` reads of a running cluster. Plain data, without secrets.

export interface UsedCertificate {
  /** "cp-1:/etc/kubernetes/pki/apiserver.crt", or the URL that serves it. */
  readonly where: string;
  readonly isCa: boolean;
  /** Milliseconds since 1970. */
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface EtcdMemberState {
  readonly host: string;
  /** "3.5.16" */
  readonly version: string;
  /** Of the database file. */
  readonly sizeBytes?: number;
  /** The part that contains data; the rest is free until the next defragmentation. */
  readonly usedBytes?: number;
  readonly quotaBytes?: number;
}

export interface EtcdStatus {
  /** Those that answer. */
  readonly members: readonly EtcdMemberState[];
  /** NOSPACE or CORRUPT, with the host of the member that raised it, if it is known. */
  readonly alarms: readonly { readonly alarm: string; readonly host?: string | undefined }[];
  /** The database as the apiserver reports it, if the members cannot be asked. */
  readonly database?: EtcdMemberState;
  /** What could not be read, and why. */
  readonly unread?: readonly string[];
}

export interface NodeFacts {
  readonly name: string;
  readonly isReady: boolean;
  readonly podNetwork?: string | undefined;
  readonly zone?: string | undefined;
  readonly addresses: readonly string[];
  /** Where the network plugin of other nodes sends packets for its pods, if that is known. */
  readonly tunnelAddress?: string | undefined;
}

export interface DnsPod {
  /** Absent while it is not scheduled. */
  readonly node?: string | undefined;
  readonly isReady: boolean;
}

export interface Webhooks {
  readonly total: number;
  readonly required: readonly RequiredWebhook[];
}

/** A webhook that must answer before the API accepts new pods, or writes that a cluster needs to recover. */
export interface RequiredWebhook {
  /** "check.gatekeeper.sh" */
  readonly name: string;
  /** "validatingwebhookconfigurations/gatekeeper (check.gatekeeper.sh)" */
  readonly where: string;
  /** What a recovery cannot write without it: "pods in kube-system", "nodes" … Empty: only pods of applications need it. */
  readonly blocks: readonly string[];
  /** "gatekeeper-system/gatekeeper-webhook"; undefined for a server outside of the cluster. */
  readonly service: string | undefined;
  /** The node of each ready endpoint of the service, or an empty name for one outside of the cluster. Absent: unknown. */
  readonly readyOn?: readonly string[] | undefined;
  /** Whether it has matchConditions, which holdfast does not evaluate. */
  readonly isConditional: boolean;
}

export interface HeldLease {
  /** <namespace>/<name> */
  readonly name: string;
  readonly durationS: number;
}

export interface DisruptionBudget {
  readonly name: string;
  readonly expectedPods: number;
  readonly desiredHealthy: number;
  readonly currentHealthy: number;
  /** The operator that removes the budget or moves its pods during a drain. */
  readonly operator?: string | undefined;
}

/** What clients ask of an apiserver. */
export type QuestionKind =
  | 'ready'
  | 'certificate'
  | 'service-certificate'
  | 'login'
  | 'token'
  | 'secret'
  | 'kubelet'
  | 'aggregated-api'
  | 'webhook';

export interface Answer {
  readonly kind: QuestionKind;
  /** The name in the certificate, the issuer of the token, the node, the API or the webhook. */
  readonly about: string;
  /** forbidden: the user lacks the right to ask. silent: no connection, or no answer in time. */
  readonly outcome: 'ok' | 'failed' | 'forbidden' | 'silent';
  /** Request and answer, unless it is ok. */
  readonly detail?: string;
}

export interface Apiserver {
  readonly host: string;
  readonly address: string;
  readonly port: number;
}

export interface AskedApiserver extends Apiserver {
  readonly version: string | undefined;
  readonly answers: readonly Answer[];
}

/** A program of the cluster on one host. */
export interface ProgramFacts {
  readonly host: string;
  readonly name: string;
  readonly isRunning: boolean;
  /** Of its image. */
  readonly version?: string | undefined;
  /** Without dashes. The values of a repeated flag are joined by commas. */
  readonly flags: Readonly<Record<string, string>>;
  /** Those that it names; absent without access to the host. */
  readonly files?: readonly FileFacts[];
}

export interface FileFacts {
  readonly flag: string;
  readonly path: string;
  /** changed: after the program had started. */
  readonly state: 'read' | 'changed' | 'missing';
  /** Without comments and empty lines; the second also without the address and name of its host. */
  readonly fingerprints: readonly string[];
  /** Of a certificate: the flags that name its authority. */
  readonly signedBy?: readonly string[] | undefined;
}

/** A place where a client of the API is configured. */
export interface ApiUser {
  /** "kubelet on worker-2" */
  readonly who: string;
  /** A file or an object. */
  readonly where: string;
  /** Set if it runs on this host only. */
  readonly host?: string | undefined;
  /** Names and addresses, with a port if they have one. */
  readonly servers: readonly string[];
}

/** One that only one node may run. */
export interface TiedWorkload {
  readonly name: string;
  /** "Deployment kube-system/ingress" */
  readonly where: string;
  readonly node: string;
  /** Whether it is in kube-system. */
  readonly isAddOn: boolean;
}

/** A line of inspection/host.sh: its kind, and its fields. */
export type HostFact = readonly [kind: string, ...fields: string[]];

export interface InspectedHost {
  readonly host: string;
  readonly programs: readonly ProgramFacts[];
  readonly facts: readonly HostFact[];
}

export interface NetworkPath {
  readonly kind: 'apiserver' | 'apiserver-from-pod' | 'etcd-peer' | 'etcd-client' | 'vrrp' | 'large-packets';
  readonly from: string;
  readonly to: string;
  /** Address and port. */
  readonly target: string;
  readonly isOpen: boolean;
}
