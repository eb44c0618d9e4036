// Reads the current leader and the nodes' heartbeats from the objects that leaders and kubelets renew. release-facts.ts has their paths.

/** An object that a leader or kubelet renews: a Lease, or in older releases an Endpoints or Node object. */
export interface LeaseLikeObject {
  readonly metadata?: { readonly name?: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly spec?: LeaderRecord & { readonly renewTime?: string };
  readonly status?: {
    readonly conditions?: readonly { readonly type: string; readonly lastHeartbeatTime?: string }[];
  };
}

interface LeaderRecord {
  readonly holderIdentity?: string;
  readonly leaseDurationSeconds?: number;
  readonly leaseTransitions?: number;
}

/** Before v1.17, leaders wrote their record into this annotation, with `leaderTransitions` instead of `leaseTransitions`. */
const LEADER_ANNOTATION = 'control-plane.alpha.kubernetes.io/leader';
type AnnotatedLeaderRecord = LeaderRecord & { readonly leaderTransitions?: number };

export interface LeaderElectionState {
  /** The leader's hostname, or undefined if there is no leader. */
  readonly hostname: string | undefined;
  readonly durationS: number;
  readonly transitions: number;
}

/** client-go identifies candidates as "<hostname>_<uuid>", older releases only by their hostname. */
export function hostnameOfHolder(identity: string): string {
  return identity.replace(/_[^_]*$/, '');
}

export function parseLeaderElection({ metadata, spec = {} }: LeaseLikeObject): LeaderElectionState {
  const annotation = metadata?.annotations?.[LEADER_ANNOTATION];
  const record: AnnotatedLeaderRecord =
    annotation === undefined ? spec : (JSON.parse(annotation) as AnnotatedLeaderRecord);
  const { holderIdentity = '', leaseDurationSeconds = 0, leaseTransitions = 0 } = record;
  return {
    hostname: hostnameOfHolder(holderIdentity) || undefined,
    durationS: leaseDurationSeconds,
    transitions: record.leaderTransitions ?? leaseTransitions,
  };
}

/** Returns the time of the last heartbeat in milliseconds since 1970, or 0 if there was none. */
export function lastHeartbeatMs({ spec, status }: LeaseLikeObject): number {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  return new Date(spec?.renewTime ?? ready?.lastHeartbeatTime ?? 0).getTime();
}

export const NODE_LEASES_PATH = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';

/** The API path that lists all leases except the heartbeats of nodes. */
export const NON_NODE_LEASES_PATH =
  '/apis/coordination.k8s.io/v1/leases?fieldSelector=metadata.namespace!%3Dkube-node-lease';

const CONTROL_PLANE_LEASE_NAME =
  /^(kube-controller-manager|kube-scheduler|plndr-cp-lock|(kube-)?apiserver-\w{26})$/;

export function isWorkloadLease(name: string): boolean {
  return !CONTROL_PLANE_LEASE_NAME.test(name);
}
