// The differences between Kubernetes releases that holdfast depends on. Other code reads them here instead of comparing versions.
import type { ClusterDescription } from './description.ts';
import { NODE_LEASES_PATH } from './heartbeats.ts';
import { minorVersionOf } from './versions.ts';

export interface ReleaseFacts {
  /** The health endpoint that succeeds while the apiserver can serve clients. */
  readonly readyPath: string;
  /** The health endpoint that succeeds while the apiserver does not need a restart. */
  readonly livePath: string;
  /** Whether clients without a certificate may call the health endpoints by default. A cluster can be configured otherwise. */
  readonly isHealthPublic: boolean;
  /**
   * Whether reads and health endpoints fail when etcd has no quorum. Older apiservers read from any member, even a member without a leader,
   * and their health endpoint shows only that the process runs.
   */
  readonly readsNeedQuorum: boolean;
  /** Whether the apiserver answers requests without TLS on port 8080 of its own host. */
  readonly hasInsecurePort: boolean;
  /** The API path of the group that has Deployments and DaemonSets. */
  readonly workloads: string;
  /** The API path of the leader election objects, each of which is named after its component. */
  readonly elections: string;
  /** The API path of the objects that kubelets renew as heartbeats, each of which is named after its node. */
  readonly heartbeats: string;
  /** How long pods without tolerations stay on a NotReady node before they are evicted. */
  readonly podsStayMs: number;
  /** The path at which kubeadm stores the apiserver's certificate. */
  readonly certificate: string;
  /**
   * The name to verify in the apiserver's certificate when connecting to a host's address, or undefined to verify the address itself. Old
   * kubeadm releases put only the VIP and the in-cluster names into the certificate.
   */
  readonly serverName: string | undefined;
  /** Whether holdfast builds this release with its own installation steps, and can therefore add hosts to the cluster. */
  readonly hasOwnSteps: boolean;
  /** The container runtime that holdfast installs in labs. An attached cluster can have a different runtime. */
  readonly runtime: ClusterDescription['runtime'];
  /** The interval at which the kubelet rereads its static pod manifests. 0 means that it notices changes immediately. */
  readonly manifestIntervalMs: number;
  /** Whether API Priority and Fairness keeps one client's requests from delaying other clients. */
  readonly isFair: boolean;
  /** The flag with which `kubectl drain` also evicts pods that use an emptyDir. */
  readonly drainFlag: '--delete-local-data' | '--delete-emptydir-data';
  /** kube-controller-manager's default --node-monitor-grace-period, after which a node without heartbeats becomes NotReady. */
  readonly nodeGraceMs: number;
  /**
   * The time after its start from which a kubelet reports its pods correctly. Until then, running pods can briefly become not Ready again.
   */
  readonly kubeletSettlesS: number;
}

/** Each entry gives a minor version of v1 and the values that changed in it. The oldest version comes first. */
const FACT_CHANGES_BY_MINOR: readonly (readonly [sinceMinor: number, changed: Partial<ReleaseFacts>])[] = [
  [5, { manifestIntervalMs: 0 }],
  [6, { isHealthPublic: true, certificate: '/etc/kubernetes/pki/apiserver.crt', serverName: undefined }],
  [9, { readsNeedQuorum: true, workloads: '/apis/apps/v1' }],
  // Since v1.13, taints with the effect NoExecute evict pods.
  [13, { podsStayMs: 0 }],
  [14, { heartbeats: NODE_LEASES_PATH }],
  [16, { readyPath: '/readyz', livePath: '/livez' }],
  [17, { elections: '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases' }],
  [17, { hasOwnSteps: true, runtime: 'containerd' }],
  [20, { hasInsecurePort: false, drainFlag: '--delete-emptydir-data', isFair: true }],
  [32, { nodeGraceMs: 50_000 }],
  // The kubelet took at most 3 s in measurements. Releases between v1.20 and v1.34 may be just as fast.
  [34, { kubeletSettlesS: 6 }],
];

const V1_4_FACTS: ReleaseFacts = {
  readyPath: '/healthz',
  livePath: '/healthz/ping',
  isHealthPublic: false,
  readsNeedQuorum: false,
  hasInsecurePort: true,
  workloads: '/apis/extensions/v1beta1',
  elections: '/api/v1/namespaces/kube-system/endpoints',
  heartbeats: '/api/v1/nodes',
  podsStayMs: 300_000,
  certificate: '/etc/kubernetes/pki/apiserver.pem',
  serverName: 'kubernetes.default.svc',
  hasOwnSteps: false,
  runtime: 'docker',
  manifestIntervalMs: 20_000,
  isFair: false,
  drainFlag: '--delete-local-data',
  nodeGraceMs: 40_000,
  kubeletSettlesS: 12,
};

/** The Kubernetes version of a topology that does not specify one. */
export const DEFAULT_KUBERNETES_VERSION = 'v1.20.2';

/** The facts are cached by version, because a prediction looks them up thousands of times. */
const RELEASE_FACTS_CACHE = new Map<string, ReleaseFacts>();

/** @param version a Kubernetes version such as "v1.20.2" */
export function releaseFacts(version = DEFAULT_KUBERNETES_VERSION): ReleaseFacts {
  const facts = RELEASE_FACTS_CACHE.get(version) ?? computeReleaseFacts(version);
  RELEASE_FACTS_CACHE.set(version, facts);
  return facts;
}

function computeReleaseFacts(version: string): ReleaseFacts {
  const minor = minorVersionOf(version) || minorVersionOf(DEFAULT_KUBERNETES_VERSION);
  return FACT_CHANGES_BY_MINOR.filter(([since]) => since <= minor).reduce<ReleaseFacts>(
    (facts, [, changed]) => ({ ...facts, ...changed }),
    V1_4_FACTS,
  );
}
