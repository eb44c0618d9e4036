// The settings of a Kubernetes version. Steps read differences between versions from here instead of checking the version.
import type { HostPrograms } from './host-programs.ts';

export interface KubernetesProfile {
  /** The value of --profile that selects this profile, such as "v1.34.3". */
  readonly name: string;
  /** A one-sentence description, which `holdfast list` prints. */
  readonly summary: string;
  /** The reason why holdfast chose this profile. It is undefined if the user chose the profile. */
  readonly reason?: string;
  /** The value of kubernetesVersion in kubeadm's configuration. */
  readonly kubernetesVersion: string;
  /** The source of the Kubernetes binaries. */
  readonly source: CondaForgeSource | OfficialReleaseSource;
  /** The versions and sources of containerd and etcd. */
  readonly programs: HostPrograms;
  /** The names that the images have in containerd on the hosts. */
  readonly images: {
    /** The value of imageRepository in kubeadm's configuration. */
    readonly repository: string;
    readonly apiServer: string;
    readonly controllerManager: string;
    readonly scheduler: string;
    readonly kubeProxy: string;
    readonly pause: string;
  };
  readonly kubeadm: {
    readonly apiVersion: string;
    /** The form of kubeletExtraArgs in kubeadm's configuration: a mapping, or a list since v1beta4. */
    readonly extraArgs: 'mapping' | 'list';
    /** The key in kubeadm's JoinConfiguration that holds the discovery timeout. */
    readonly discoveryTimeout: 'discovery.timeout' | 'timeouts.discovery';
    /** The keys of ClusterConfiguration that make kubeadm create ECDSA keys, which is seconds faster than its default of RSA keys. */
    readonly ecdsaKeys: object;
    /** Whether kubeadm's configuration can name a folder with patches for the static pods. */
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
    /** Whether kubelet requires cgroup v1, and fails to start on cgroup v2. */
    readonly needsCgroupV1: boolean;
    /** Whether kubelet has the setting failCgroupV1. It is on by default from v1.35, to which an older lab may be upgraded. */
    readonly mayRefuseCgroupV1: boolean;
    /** Whether kubelet's configuration can limit the back-off between restarts of a container. */
    readonly limitsRestartPauses: boolean;
  };
  readonly kubeProxy: { readonly apiVersion: string };
  readonly apiServer: {
    readonly healthPath: string;
  };
  /** The resource that the controller manager and the scheduler use as their leader election lock. */
  readonly leaderElection: { readonly resource: string; readonly namespace: string };
}

export interface CondaForgeSource {
  readonly kind: 'conda-forge';
  /** Maps the file name of each package to its SHA-256 digest. */
  readonly packages: Readonly<Record<string, string>>;
}

/** Official binaries and images of a release. */
export interface OfficialReleaseSource {
  readonly kind: 'release';
  /** Warnings about this Kubernetes version, which are shown to the user. */
  readonly notes: readonly string[];
  readonly images: OfficialImages;
}

/** The names, in the official registry, of the images that a release's server binaries do not include. */
export interface OfficialImages {
  readonly pause: string;
  readonly coreDns: string;
}
