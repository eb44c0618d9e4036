// Lists the differences between Kubernetes versions that matter to kubeadm. Each entry applies until the next entry's version. The sources
// are kubeadm's constants.go, its configuration reference and the change logs.

export interface MinorVersionSettings {
  /** The first minor version (the x in 1.x) to which these settings apply. */
  readonly fromMinor: number;
  /** The version of the API group kubeadm.k8s.io. */
  readonly kubeadmApi: 'v1beta2' | 'v1beta3' | 'v1beta4';
  /** The CRI socket, which is a path up to v1.23 and a CRI_SOCKET_URL since v1.24. */
  readonly criSocket: string;
  /** The tag of kubeadm's default pause image. */
  readonly pause: string;
  /** kubeadm's default DNS image, without its registry. */
  readonly coreDns: string;
  /** kubeadm's default version of etcd. The minor version is enough where Debian has it (host-programs.ts). */
  readonly etcd: string;
  /** A version of containerd that its makers support with this release, written like that of etcd. */
  readonly containerd: string;
  /** Whether the kubelet of a control-plane node uses the apiserver on its own host instead of the VIP. */
  readonly asksOwnApiServer: boolean;
  /** Whether kubelet requires cgroup v1, and fails to start on cgroup v2. */
  readonly needsCgroupV1: boolean;
  /** Whether kubelet has the setting failCgroupV1. */
  readonly mayRefuseCgroupV1: boolean;
  /** Whether kubelet's configuration can limit the back-off between restarts of a container. */
  readonly limitsRestartPauses: boolean;
}

const CRI_SOCKET_PATH = '/run/containerd/containerd.sock';
const CRI_SOCKET_URL = `unix://${CRI_SOCKET_PATH}`;

type MinorVersionChanges = Partial<Omit<MinorVersionSettings, 'fromMinor'>>;

const OLDEST_VERSION_SETTINGS: MinorVersionSettings = {
  fromMinor: 17,
  kubeadmApi: 'v1beta2',
  criSocket: CRI_SOCKET_PATH,
  pause: '3.1',
  coreDns: 'coredns:1.6.5',
  etcd: '3.4',
  containerd: '1.6',
  asksOwnApiServer: false,
  needsCgroupV1: true,
  mayRefuseCgroupV1: false,
  limitsRestartPauses: false,
};

/** The settings that changed in each minor version of Kubernetes. */
const CHANGES_BY_MINOR_VERSION: Readonly<Record<number, MinorVersionChanges>> = {
  18: { pause: '3.2', coreDns: 'coredns:1.6.7' },
  19: { coreDns: 'coredns:1.7.0', needsCgroupV1: false },
  21: { pause: '3.4.1', coreDns: 'coredns/coredns:v1.8.0' },
  22: { kubeadmApi: 'v1beta3', pause: '3.5', coreDns: 'coredns/coredns:v1.8.4', etcd: '3.5' },
  23: { pause: '3.6', coreDns: 'coredns/coredns:v1.8.6' },
  24: { criSocket: CRI_SOCKET_URL, pause: '3.7' },
  25: { pause: '3.8', coreDns: 'coredns/coredns:v1.9.3' },
  26: { pause: '3.9' },
  27: { coreDns: 'coredns/coredns:v1.10.1' },
  29: { coreDns: 'coredns/coredns:v1.11.1', containerd: '1.7' },
  31: { kubeadmApi: 'v1beta4', pause: '3.10', mayRefuseCgroupV1: true },
  32: { coreDns: 'coredns/coredns:v1.11.3', limitsRestartPauses: true },
  33: { coreDns: 'coredns/coredns:v1.12.0', asksOwnApiServer: true },
  34: { pause: '3.10.1', coreDns: 'coredns/coredns:v1.12.1', etcd: '3.6.5' },
  35: { coreDns: 'coredns/coredns:v1.13.1', etcd: '3.6.6' },
  36: {
    pause: '3.10.2',
    coreDns: 'coredns/coredns:v1.14.2',
    etcd: '3.6.8',
    containerd: '2.3.5',
  },
  37: { coreDns: 'coredns/coredns:v1.14.6', etcd: '3.7.0' },
};

export const MINOR_VERSION_SETTINGS: readonly MinorVersionSettings[] = Object.entries(
  CHANGES_BY_MINOR_VERSION,
).reduce(
  (rows, [minor, change]) => [
    ...rows,
    { ...OLDEST_VERSION_SETTINGS, ...rows.at(-1), ...change, fromMinor: Number(minor) },
  ],
  [OLDEST_VERSION_SETTINGS],
);
