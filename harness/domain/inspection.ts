// The data that `holdfast lint` reads from a running cluster. It is plain JSON and contains no secrets.

export interface CertificateInUse {
  /** The certificate's location: a file such as "cp-1:/etc/kubernetes/pki/apiserver.crt", or the URL that serves it. */
  readonly where: string;
  readonly isCa: boolean;
  /** The start of the validity period, in milliseconds since 1970. */
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface EtcdMemberState {
  readonly host: string;
  /** The etcd version, such as "3.5.16". */
  readonly version: string;
  /** The size of the database file. */
  readonly sizeBytes?: number;
  /** The part of the database file that contains data. The rest is free space until the next defragmentation. */
  readonly usedBytes?: number;
  readonly quotaBytes?: number;
}

export interface EtcdStatus {
  /** The members that responded. */
  readonly members: readonly EtcdMemberState[];
  /** The active alarms (NOSPACE or CORRUPT), each with the host of the member that raised it, if that host is known. */
  readonly alarms: readonly { readonly alarm: string; readonly host?: string | undefined }[];
  /** The state of the database as the apiserver reports it. Set if the members cannot be queried directly. */
  readonly database?: EtcdMemberState;
  /** The parts of etcd's status that could not be read, each with the reason. */
  readonly unread?: readonly string[];
}

export interface NodeFacts {
  readonly name: string;
  readonly isReady: boolean;
  readonly podNetwork?: string | undefined;
  readonly zone?: string | undefined;
  readonly addresses: readonly string[];
  /** The addresses to which other nodes send packets for this node's kubelet and pods. */
  readonly published?: readonly PublishedAddress[];
}

export interface PublishedAddress {
  readonly by: 'kubelet' | 'flannel' | 'Calico';
  /** The field of the Node that has the address, such as "InternalIP". */
  readonly source: string;
  readonly address: string;
}

export interface DnsPod {
  /** The pod's node. Absent while the pod is not scheduled. */
  readonly node?: string | undefined;
  readonly isReady: boolean;
}

export interface WebhookSummary {
  readonly total: number;
  readonly required: readonly RequiredWebhook[];
}

/** An admission webhook that must respond before the API accepts new pods, or other writes that a cluster needs to recover. */
export interface RequiredWebhook {
  /** The webhook's name, such as "check.gatekeeper.sh". */
  readonly name: string;
  /** The configuration object and the webhook, such as "validatingwebhookconfigurations/gatekeeper (check.gatekeeper.sh)". */
  readonly where: string;
  /**
   * The writes needed for recovery that fail without the webhook, such as "pods in kube-system" or "nodes". Empty if the webhook blocks
   * only application pods.
   */
  readonly blocks: readonly string[];
  /** The webhook's Service, such as "gatekeeper-system/gatekeeper-webhook", or undefined for a server outside the cluster. */
  readonly service: string | undefined;
  /** The node of each ready endpoint of the Service, or an empty name for an endpoint outside the cluster. Absent if unknown. */
  readonly readyOn?: readonly string[] | undefined;
  /** Whether the webhook has matchConditions, which holdfast does not evaluate. */
  readonly isConditional: boolean;
}

export interface HeldLease {
  /** The lease, as "<namespace>/<name>". */
  readonly name: string;
  readonly durationS: number;
}

export interface DisruptionBudget {
  readonly name: string;
  readonly expectedPods: number;
  readonly desiredHealthy: number;
  readonly currentHealthy: number;
  /** The operator that removes this PodDisruptionBudget or moves its pods during a drain, if there is one. */
  readonly operator?: string | undefined;
}

/** The kinds of test request that lint sends to each apiserver. Each kind stands for something that clients need. */
export type ApiserverTestKind =
  | 'ready'
  | 'certificate'
  | 'service-certificate'
  | 'login'
  | 'token'
  | 'secret'
  | 'kubelet'
  | 'aggregated-api'
  | 'webhook';

export interface ApiserverTestResult {
  readonly kind: ApiserverTestKind;
  /** What the request tested: the name in the certificate, the issuer of the token, the node, the API or the webhook. */
  readonly about: string;
  /**
   * "forbidden" means that the user may not send the request. "silent" proves nothing: the connection failed, the request timed out, or the
   * apiserver was too busy for it.
   */
  readonly outcome: 'ok' | 'failed' | 'forbidden' | 'silent';
  /** A description of the request and its response. Absent if the outcome is "ok". */
  readonly detail?: string;
}

export interface ApiserverAddress {
  readonly host: string;
  readonly address: string;
  readonly port: number;
}

export interface TestedApiserver extends ApiserverAddress {
  readonly version: string | undefined;
  readonly answers: readonly ApiserverTestResult[];
}

/** A program of the cluster on one host. */
export interface ProgramFacts {
  readonly host: string;
  readonly name: string;
  readonly isRunning: boolean;
  /** The version of the program's image. */
  readonly version?: string | undefined;
  /** The program's flags, without the leading dashes. The values of a repeated flag are joined by commas. */
  readonly flags: Readonly<Record<string, string>>;
  /** The files that the program's flags refer to. Absent without access to the host. */
  readonly files?: readonly FileFacts[];
}

export interface FileFacts {
  readonly flag: string;
  readonly path: string;
  /** "changed" means that the file was modified after the program started. */
  readonly state: 'read' | 'changed' | 'missing';
  /** Hashes of the file without comments and empty lines. The second hash also leaves out the host's own address and name. */
  readonly fingerprints: readonly string[];
  /** If the file is a certificate, the flags that name the CA that signed it. */
  readonly signedBy?: readonly string[] | undefined;
}

/** A place where a client of the API is configured. */
export interface ApiClientConfig {
  /** The name of the program or API object, such as "kubelet". */
  readonly who: string;
  /** The file or API object that configures the client. */
  readonly where: string;
  /** Set if the client runs only on this host. */
  readonly host?: string | undefined;
  /** The names or addresses at which the client reaches the API, each with its port if one is configured. */
  readonly servers: readonly string[];
}

/** A workload that can run on only one node. */
export interface SingleNodeWorkload {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly node: string;
  /** Whether the workload is in the namespace kube-system. */
  readonly isAddOn: boolean;
  /** Set if the workload selects a label that further nodes could have, and not the node's name. */
  readonly fitsSimilarNode?: true;
}

/** A static pod whose kubelet contacts the registry each time the container starts. */
export interface PullingStaticPod {
  readonly name: string;
  readonly image: string;
}

/** One output line of inspection/host.sh, split into its kind and its fields. */
export type HostFact = readonly [kind: string, ...fields: string[]];

export interface InspectedHost {
  readonly host: string;
  readonly programs: readonly ProgramFacts[];
  readonly facts: readonly HostFact[];
}

export interface NetworkPath {
  readonly kind:
    'apiserver' | 'apiserver-from-pod' | 'balancer' | 'etcd-peer' | 'etcd-client' | 'vrrp' | 'large-packets';
  readonly from: string;
  readonly to: string;
  /** The destination's address and port. */
  readonly target: string;
  readonly isOpen: boolean;
}
