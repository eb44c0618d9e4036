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
