// Differences between Kubernetes versions that matter to kubeadm. A row applies until the next one. Sources: kubeadm's
// constants.go, its configuration reference and the change logs.

export interface ReleaseRow {
  /** First minor version of 1.x to which the row applies. */
  readonly fromMinor: number;
  /** Version of kubeadm.k8s.io. */
  readonly kubeadmApi: 'v1beta2' | 'v1beta3' | 'v1beta4';
  /** A path until 1.23, a URL since 1.24. */
  readonly criSocket: string;
  /** Tag of kubeadm's default pause image. */
  readonly pause: string;
  /** kubeadm's default DNS image, without its registry. */
  readonly coreDns: string;
  /** Oldest external etcd that kubeadm's preflight checks accept. Patch releases may raise it. */
  readonly etcdFrom: string;
  /** The Debian release with the oldest containerd and etcd that work. The hosts run Debian 12 (bookworm). */
  readonly suite: 'bookworm' | 'forky';
  /** Whether the kubelet of a control-plane node uses the apiserver on its own host instead of the VIP. */
  readonly asksOwnApiServer: boolean;
  /** Whether kubelet does not start on cgroup v2. */
  readonly needsCgroupV1: boolean;
  /** Whether kubelet's default is not to start on cgroup v1. */
  readonly refusesCgroupV1: boolean;
  /** Whether kubelet's configuration can limit the pauses between restarts of a container. */
  readonly limitsRestartPauses: boolean;
}

const PATH = '/run/containerd/containerd.sock';
const URL = `unix://${PATH}`;

type Change = Partial<Omit<ReleaseRow, 'fromMinor'>>;

const FIRST: ReleaseRow = {
  fromMinor: 17,
  kubeadmApi: 'v1beta2',
  criSocket: PATH,
  pause: '3.1',
  coreDns: 'coredns:1.6.5',
  etcdFrom: '3.2.18',
  suite: 'bookworm',
  asksOwnApiServer: false,
  needsCgroupV1: true,
  refusesCgroupV1: false,
  limitsRestartPauses: false,
};

/** Minor version → changes. */
const CHANGES: Readonly<Record<number, Change>> = {
  18: { pause: '3.2', coreDns: 'coredns:1.6.7' },
  19: { coreDns: 'coredns:1.7.0', needsCgroupV1: false },
  21: { pause: '3.4.1', coreDns: 'coredns/coredns:v1.8.0' },
  22: { kubeadmApi: 'v1beta3', pause: '3.5', coreDns: 'coredns/coredns:v1.8.4' },
  23: { pause: '3.6', coreDns: 'coredns/coredns:v1.8.6', etcdFrom: '3.4.13' },
  24: { criSocket: URL, pause: '3.7' },
  25: { pause: '3.8', coreDns: 'coredns/coredns:v1.9.3' },
  26: { pause: '3.9' },
  27: { coreDns: 'coredns/coredns:v1.10.1' },
  29: { coreDns: 'coredns/coredns:v1.11.1', etcdFrom: '3.5.11', suite: 'forky' },
  31: { kubeadmApi: 'v1beta4', pause: '3.10' },
  32: { coreDns: 'coredns/coredns:v1.11.3', limitsRestartPauses: true },
  33: { coreDns: 'coredns/coredns:v1.12.0', asksOwnApiServer: true },
  34: { pause: '3.10.1', coreDns: 'coredns/coredns:v1.12.1' },
  35: { coreDns: 'coredns/coredns:v1.13.1', etcdFrom: '3.5.24', refusesCgroupV1: true },
  36: { pause: '3.10.2', coreDns: 'coredns/coredns:v1.14.2' },
  37: { coreDns: 'coredns/coredns:v1.14.6' },
};

export const RELEASE_ROWS: readonly ReleaseRow[] = Object.entries(CHANGES).reduce(
  (rows, [minor, change]) => [...rows, { ...FIRST, ...rows.at(-1), ...change, fromMinor: Number(minor) }],
  [FIRST],
);
