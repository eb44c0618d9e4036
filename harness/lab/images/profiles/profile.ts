// The settings of a Kubernetes version. Steps read differences between versions from here instead of checking the version.

export interface Profile {
  /** The value of --profile: "v1.34.3". */
  readonly name: string;
  /** One sentence; printed by `holdfast list`. */
  readonly summary: string;
  /** Why holdfast chose it; undefined if the user did. */
  readonly reason?: string;
  /** For kubeadm's kubernetesVersion. */
  readonly kubernetesVersion: string;
  /** Where the binaries come from. */
  readonly source: PackagedSource | ReleaseSource;
  /** The Debian release that containerd and etcd come from, if those of Debian 12 are too old. */
  readonly newerSuite?: string;
  /** Names of the images in containerd on the hosts. */
  readonly images: {
    /** kubeadm's imageRepository. */
    readonly repository: string;
    readonly apiServer: string;
    readonly controllerManager: string;
    readonly scheduler: string;
    readonly kubeProxy: string;
    readonly pause: string;
  };
  readonly kubeadm: {
    readonly apiVersion: string;
    /** The type of kubeletExtraArgs: a mapping, or since v1beta4 a list. */
    readonly extraArgs: 'mapping' | 'list';
    /** The configuration key of the discovery timeout. */
    readonly discoveryTimeout: 'discovery.timeout' | 'timeouts.discovery';
    /** Part of ClusterConfiguration: kubeadm creates ECDSA keys, which takes seconds less than its RSA keys. */
    readonly ecdsaKeys: object;
    /** Whether its configuration can name a folder with patches for the static pods. */
    readonly patchesPods: boolean;
    /** Phases of `kubeadm init` and `kubeadm join` that do not work on holdfast's hosts. */
    readonly skipPhases: readonly string[];
  };
  readonly kubelet: {
    readonly apiVersion: string;
    readonly cgroupDriver: 'cgroupfs' | 'systemd';
    readonly criSocket: string;
    /** Whether the kubelet of a control-plane node uses the apiserver on its own host instead of the VIP. */
    readonly asksOwnApiServer: boolean;
    /** Whether kubelet does not start on cgroup v2. */
    readonly needsCgroupV1: boolean;
    /** Whether kubelet refuses to start on cgroup v1 unless its configuration allows it. */
    readonly refusesCgroupV1: boolean;
    /** Whether its configuration can limit the pauses between restarts of a container. */
    readonly limitsRestartPauses: boolean;
  };
  readonly kubeProxy: { readonly apiVersion: string };
  readonly apiServer: {
    readonly healthPath: string;
  };
  /** The lock for the leader election of controller-manager and scheduler. */
  readonly leaderElection: { readonly resource: string; readonly namespace: string };
}

export interface PackagedSource {
  readonly kind: 'conda-forge';
  /** Package → SHA-256 digest. */
  readonly packages: Readonly<Record<string, string>>;
}

/** Official binaries and images of a release. */
export interface ReleaseSource {
  readonly kind: 'release';
  /** Limitations of this version, shown to the user. */
  readonly notes: readonly string[];
  readonly images: OfficialImages;
}

/** Images that the release's server binaries do not include, in the official registry. */
export interface OfficialImages {
  readonly pause: string;
  readonly coreDns: string;
}
