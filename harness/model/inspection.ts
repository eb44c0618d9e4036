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

export interface EtcdState {
  readonly members: readonly EtcdMemberState[];
  /** NOSPACE or CORRUPT, with the host of the member that raised it, if it is known. */
  readonly alarms: readonly { readonly alarm: string; readonly host?: string | undefined }[];
  /** Hosts whose member does not answer. */
  readonly silent: readonly string[];
  /** Names of members that do not vote. */
  readonly learners: readonly string[];
  /** Peer URLs of members that were added, but never started. */
  readonly unstarted: readonly string[];
  /** What could not be read, and why. The lists above then lack it. */
  readonly unread?: readonly string[];
}

/** A webhook that must answer before the API accepts certain writes. */
export interface RequiredWebhook {
  /** "validatingwebhookconfigurations/gatekeeper (check.gatekeeper.sh)" */
  readonly where: string;
  /** What cannot be written without it: "pods in kube-system", "nodes" … */
  readonly blocks: readonly string[];
  /** "gatekeeper-system/gatekeeper-webhook"; undefined for a URL outside of the cluster. */
  readonly service: string | undefined;
  /** Whether the service has a ready pod; undefined: unknown. */
  readonly isReady: boolean | undefined;
  /** Whether it has matchConditions, which holdfast does not evaluate. */
  readonly isConditional: boolean;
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
