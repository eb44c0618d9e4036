// How each Kubernetes distribution lays out a host: where its files are, and what runs the cluster's programs. holdfast discovers
// everything else on the hosts. To support another distribution, add an entry to DISTRIBUTIONS.
import { CONTROL_PLANE_PROGRAMS } from './control-plane-pods.ts';
import type { DistributionName, ProcessName } from './description.ts';

export const KUBEADM_ADMIN_KUBECONFIG = '/etc/kubernetes/admin.conf';

export interface Distribution {
  /** Active systemd units or existing files that identify a control-plane host or worker of this distribution. */
  readonly marks: readonly string[];
  /** The path of the administrator's kubeconfig on control-plane hosts. */
  readonly kubeconfig: string;
  /** The command that runs kubectl, if kubectl is not in the PATH. */
  readonly kubectl?: string;
  /** The folder of static pod manifests. Default: the folder in kubelet's configuration, or else kubeadm's folder. */
  readonly manifests?: string;
  /**
   * The systemd units whose main process contains or starts several cluster programs. All other programs have their own unit or static pod.
   */
  readonly units?: Readonly<Record<string, DistributionUnitPrograms>>;
  /** Shell patterns for the configuration files that the distribution's units read when they start. */
  readonly settings?: string;
  /**
   * Set if the distribution sets up units, disks and the kernel at each boot, so that a host's files do not show its state after a reboot.
   */
  readonly configuresEachBoot?: true;
  /** Programs that a process in a static pod starts, and restarts when they exit. */
  readonly startedByPods?: readonly ProcessName[];
  /** Programs that run in static pods but have no manifest file on the host. */
  readonly podsWithoutManifests?: readonly ProcessName[];
  /** Programs that run outside pods but still exit when the container runtime exits. */
  readonly endWithRuntime?: readonly ProcessName[];
  /** Set if the distribution has a built-in VIP that moves between its control-plane nodes. */
  readonly hasOwnVip?: true;
  /** Names the only way to shut a host down cleanly, if no command on the host can do it. */
  readonly shutsDownOnlyBy?: string;
  /** A file that exists only on workers. It tells them apart if they run the same unit as control-plane hosts. */
  readonly workerMark?: string;
  /** The folder with one file of flags for each program that has no process of its own. */
  readonly flags?: string;
  /** The unit whose log shows the flags of controller-manager and scheduler, if they have no process of their own. */
  readonly logsFlags?: string;
  /** The path of the kubelet's kubeconfig, if the kubelet has no process of its own whose flags would show it. */
  readonly kubeletKubeconfig?: string;
  /** The kubelet's log file, if it does not log to the systemd journal. */
  readonly kubeletLog?: string;
  /** The path of etcd's configuration file, if etcd has no process of its own whose flags could be read. */
  readonly etcdConfig?: string;
  /** The TLS files with which etcd clients authenticate, if no apiserver flag names them. */
  readonly etcdTls?: { readonly ca: string; readonly cert: string; readonly key: string };
  /** The namespace of the scheduler's lease. Default: kube-system. */
  readonly schedulerLeases?: string;
  /** The time until the proxy behind the built-in VIP stops using an apiserver whose host does not respond. */
  readonly proxyNoticeMs?: number;
  /** The time that the datastore needs to elect a new leader. Set only if the datastore is not etcd and runs on the control-plane nodes. */
  readonly storeElectionMs?: number;
}

interface DistributionUnitPrograms {
  /** Programs that are part of the main process or exit with it. They fail only together, and the programs in `starts` fail with them. */
  readonly contains?: readonly ProcessName[];
  /** Programs that the main process starts, and restarts when they exit. */
  readonly starts?: readonly ProcessName[];
  /** Set if the main process may hold a lease, which it renews through the local apiserver. The process exits if renewal fails for 30 s. */
  readonly holdsLease?: true;
}

const RKE2_UNIT: DistributionUnitPrograms = { contains: ['containerd'], starts: ['kubelet'] };
const K3S_ETCD_TLS_DIR = '/var/lib/rancher/k3s/server/tls/etcd';

/** The first matching distribution wins. kubeadm comes last, because other distributions are built on it and match it too. */
export const DISTRIBUTIONS = {
  // k0s controllers are not Kubernetes nodes unless they were started with --enable-worker.
  k0s: {
    marks: ['k0scontroller', 'k0sworker'],
    kubeconfig: '/var/lib/k0s/pki/admin.conf',
    kubectl: 'k0s kubectl',
    settings: '/etc/k0s/k0s.yaml',
    units: {
      k0scontroller: { starts: [...CONTROL_PLANE_PROGRAMS, 'etcd', 'keepalived', 'kubelet', 'containerd'] },
      k0sworker: { starts: ['kubelet', 'containerd'] },
    },
    // The proxy's health check has no timeout, so the apiserver's entry in the endpoints of the Service "kubernetes" has to expire. That
    // takes 15 s, and the other apiservers notice it within another 10 s.
    proxyNoticeMs: 25_000,
  },
  RKE2: {
    marks: ['rke2-server', 'rke2-agent'],
    kubeconfig: '/etc/rancher/rke2/rke2.yaml',
    kubectl: '/var/lib/rancher/rke2/bin/kubectl',
    manifests: '/var/lib/rancher/rke2/agent/pod-manifests',
    settings: '/etc/rancher/rke2/config.yaml /etc/rancher/rke2/config.yaml.d/*',
    kubeletLog: '/var/lib/rancher/rke2/agent/logs/kubelet.log',
    units: { 'rke2-server': { ...RKE2_UNIT, holdsLease: true }, 'rke2-agent': RKE2_UNIT },
  },
  k3s: {
    marks: ['k3s', 'k3s-agent'],
    kubeconfig: '/etc/rancher/k3s/k3s.yaml',
    manifests: '/var/lib/rancher/k3s/agent/pod-manifests',
    units: {
      k3s: { contains: [...CONTROL_PLANE_PROGRAMS, 'etcd', 'kubelet', 'containerd'] },
      'k3s-agent': { contains: ['kubelet', 'containerd'] },
    },
    logsFlags: 'k3s',
    settings: '/etc/rancher/k3s/config.yaml /etc/rancher/k3s/config.yaml.d/*',
    kubeletKubeconfig: '/var/lib/rancher/k3s/agent/kubelet.kubeconfig',
    etcdConfig: '/var/lib/rancher/k3s/server/db/etcd/config',
    etcdTls: {
      ca: `${K3S_ETCD_TLS_DIR}/server-ca.crt`,
      cert: `${K3S_ETCD_TLS_DIR}/client.crt`,
      key: `${K3S_ETCD_TLS_DIR}/client.key`,
    },
  },
  MicroK8s: {
    // MicroK8s uses dqlite. The time is from the MicroK8s manual, "High Availability".
    storeElectionMs: 5_000,
    marks: ['snap.microk8s.daemon-kubelite'],
    kubeconfig: '/var/snap/microk8s/current/credentials/client.config',
    kubectl: '/snap/microk8s/current/kubectl',
    units: {
      'snap.microk8s.daemon-kubelite': { contains: [...CONTROL_PLANE_PROGRAMS, 'kubelet'] },
      'snap.microk8s.daemon-containerd': { contains: ['containerd'] },
    },
    workerMark: '/var/snap/microk8s/current/var/lock/clustered.lock',
    flags: '/var/snap/microk8s/current/args',
    kubeletKubeconfig: '/var/snap/microk8s/current/credentials/kubelet.config',
  },
  // Talos has no systemd: machined starts etcd, kubelet and containerd. The kubelet gets its static pods from a server instead of files.
  Talos: {
    marks: ['/system/run/machined'],
    // Talos keeps no administrator's kubeconfig on its hosts. holdfast creates this file when it reaches the hosts through pods.
    kubeconfig: '/var/lib/holdfast/access/kubeconfig',
    podsWithoutManifests: CONTROL_PLANE_PROGRAMS,
    endWithRuntime: ['etcd', 'kubelet'],
    hasOwnVip: true,
    configuresEachBoot: true,
    shutsDownOnlyBy: 'the API of Talos',
  },
  OpenShift: {
    marks: ['/etc/machine-config-daemon'],
    kubeconfig:
      '/etc/kubernetes/static-pod-resources/kube-apiserver-certs/secrets/node-kubeconfigs/lb-ext.kubeconfig',
    schedulerLeases: 'openshift-kube-scheduler',
  },
  kOps: {
    marks: ['/opt/kops'],
    configuresEachBoot: true,
    kubeconfig: '/var/lib/kubectl/kubeconfig',
    // kOps runs etcd as a child process of etcd-manager.
    startedByPods: ['etcd'],
  },
  kubespray: {
    marks: ['/etc/kubernetes/kubelet.env'],
    kubeconfig: KUBEADM_ADMIN_KUBECONFIG,
  },
  kubeadm: { marks: ['/etc/kubernetes'], kubeconfig: KUBEADM_ADMIN_KUBECONFIG },
} as const satisfies Readonly<Record<DistributionName, Distribution>>;

const ALL_DISTRIBUTIONS: readonly Distribution[] = Object.values(DISTRIBUTIONS);

/** The folders to search for static pod manifests if kubelet's configuration names none. The last folder is kubeadm's. */
export const STATIC_POD_FOLDERS: readonly string[] = [
  ...ALL_DISTRIBUTIONS.flatMap(({ manifests = [] }) => manifests),
  '/etc/kubernetes/manifests',
];

/** The systemd units, from all distributions, that contain or start cluster programs. The names are without ".service". */
export const DISTRIBUTION_UNITS: readonly string[] = [
  ...new Set(ALL_DISTRIBUTIONS.flatMap(({ units = {} }) => Object.keys(units))),
];

/** Returns the distribution whose name appears in a path or a name, such as "/etc/rancher/k3s" or "rke2_api". */
export function distributionNamedIn(text: string): DistributionName | undefined {
  return (['RKE2', 'k3s', 'k0s', 'Talos'] as const).find((name) =>
    text.toLowerCase().includes(name.toLowerCase()),
  );
}
