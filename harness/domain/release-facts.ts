// What changed between Kubernetes releases, as far as holdfast depends on it. Code reads it from here instead of comparing versions.
import type { ClusterDescription } from './description.ts';
import { minorOf } from './versions.ts';

export interface ReleaseFacts {
  /** GET succeeds while the apiserver can serve clients. */
  readonly readyPath: string;
  /** GET succeeds while the apiserver need not be restarted. */
  readonly livePath: string;
  /** Whether clients without a certificate may request these. A cluster can be configured otherwise. */
  readonly isHealthPublic: boolean;
  /**
   * Whether reads and health endpoints fail without a majority of etcd. Older apiservers read from any member, even from one
   * without a leader, and their health endpoint only shows that they run.
   */
  readonly readsNeedQuorum: boolean;
  /** Whether the apiserver answers requests without TLS on port 8080 of its own host. */
  readonly hasInsecurePort: boolean;
  /** API group of Deployments and DaemonSets. */
  readonly workloads: string;
  /** The objects that leaders renew, by the name of their component. */
  readonly elections: string;
  /** The objects with which kubelets report that they run, by the name of their node. */
  readonly heartbeats: string;
  /** Time that pods without tolerations stay on a node that is NotReady. */
  readonly podsStayMs: number;
  /** The apiserver's certificate, as kubeadm names it. */
  readonly certificate: string;
  /**
   * A name in that certificate, to check it by at the address of a host. undefined: it has to contain that address. Old releases of
   * kubeadm list only the VIP and the names that pods use.
   */
  readonly serverName: string | undefined;
  /** Whether holdfast has steps of its own to create such a cluster, and so can add hosts to it. */
  readonly hasOwnSteps: boolean;
  /** What holdfast installs. An attached cluster can have another one. */
  readonly runtime: ClusterDescription['runtime'];
  /** Interval at which kubelet reads the manifests of its static pods; 0: it notices changes immediately. */
  readonly manifestIntervalMs: number;
  /** Whether priority and fairness keeps the requests of one client from delaying those of others. */
  readonly isFair: boolean;
  /** The flag with which `kubectl drain` also evicts pods that use an emptyDir. */
  readonly drainFlag: '--delete-local-data' | '--delete-emptydir-data';
  /** kube-controller-manager's default --node-monitor-grace-period, after which a silent node is NotReady. */
  readonly nodeGraceMs: number;
  /** After this time, a kubelet that has started reports its pods as they are. Up to then, running pods can become not Ready once more. */
  readonly kubeletSettlesS: number;
}

/** The minor version of v1 since which each value is valid, oldest first. */
const CHANGES: readonly (readonly [sinceMinor: number, changed: Partial<ReleaseFacts>])[] = [
  [5, { manifestIntervalMs: 0 }],
  [6, { isHealthPublic: true, certificate: '/etc/kubernetes/pki/apiserver.crt', serverName: undefined }],
  [9, { readsNeedQuorum: true, workloads: '/apis/apps/v1' }],
  // Since then, taints with the effect NoExecute evict pods.
  [13, { podsStayMs: 0 }],
  [14, { heartbeats: '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases' }],
  [16, { readyPath: '/readyz', livePath: '/livez' }],
  [17, { elections: '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases' }],
  [17, { hasOwnSteps: true, runtime: 'containerd' }],
  [20, { hasInsecurePort: false, drainFlag: '--delete-emptydir-data', isFair: true }],
  [32, { nodeGraceMs: 50_000 }],
  // Measured: at most 3 s. Older releases between v1.20 and this one may be as fast.
  [34, { kubeletSettlesS: 6 }],
];

const V1_4: ReleaseFacts = {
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

/** Of a topology for which none has been chosen. */
export const DEFAULT_VERSION = 'v1.20.2';

/** Predictions ask thousands of times. */
const FACTS = new Map<string, ReleaseFacts>();

/** @param version for example "v1.20.2" */
export function releaseFacts(version = DEFAULT_VERSION): ReleaseFacts {
  const facts = FACTS.get(version) ?? factsUpTo(version);
  FACTS.set(version, facts);
  return facts;
}

function factsUpTo(version: string): ReleaseFacts {
  const minor = minorOf(version) || minorOf(DEFAULT_VERSION);
  return CHANGES.filter(([since]) => since <= minor).reduce<ReleaseFacts>(
    (facts, [, changed]) => ({ ...facts, ...changed }),
    V1_4,
  );
}
