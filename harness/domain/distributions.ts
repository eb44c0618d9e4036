// How each distribution of Kubernetes lays out a host: where its files are, and what runs the programs of the cluster. Everything else
// is found on the hosts. To support another distribution, add a row.
import { CONTROL_PLANE } from './control-plane-pods.ts';
import type { DistributionName, ProcessName } from './description.ts';

/** Of kubeadm. */
export const ADMIN_CONF = '/etc/kubernetes/admin.conf';

export interface Distribution {
  /** Active units or existing files by which control-plane hosts and workers are recognised. */
  readonly marks: readonly string[];
  /** The administrator's, on control-plane hosts. */
  readonly kubeconfig: string;
  /** Its command for kubectl, if that is not in the PATH. */
  readonly kubectl?: string;
  /** Folder of static pods; default: the one in kubelet's configuration, or kubeadm's. */
  readonly manifests?: string;
  /** Units whose main process contains or starts programs of the cluster. Other programs have units or static pods of their own. */
  readonly units?: Readonly<Record<string, UnitContent>>;
  /** Shell patterns of the files that these units read at their start. */
  readonly settings?: string;
  /** It sets up units, disks and the kernel at each boot, so the files of a host do not show what the next one brings. */
  readonly configuresEachBoot?: true;
  /** Programs that a static pod starts, and starts again when they end. */
  readonly startedByPods?: readonly ProcessName[];
  /** Programs in static pods that have no manifests on the host. */
  readonly podsWithoutManifests?: readonly ProcessName[];
  /** Programs without pods that end when the container runtime does. */
  readonly endWithRuntime?: readonly ProcessName[];
  /** Whether it can move an address between its control-plane nodes by itself. */
  readonly hasOwnVip?: true;
  /** What shuts a host down cleanly, if no command on it does. */
  readonly shutsDownOnlyBy?: string;
  /** A file that only workers have, if they run the same unit as control-plane hosts. */
  readonly workerMark?: string;
  /** Folder with the flags of programs that have no process of their own, one file each. */
  readonly flags?: string;
  /** A unit that logs the flags of controller-manager and scheduler, which have no process of their own. */
  readonly logsFlags?: string;
  /** Of a kubelet without a process of its own. */
  readonly kubeletKubeconfig?: string;
  /** The file to which kubelet logs, if not to the journal. */
  readonly kubeletLog?: string;
  /** Configuration file of an etcd without a process of its own. */
  readonly etcdConfig?: string;
  /** Files with which clients of etcd authenticate, if no flag of an apiserver names them. */
  readonly etcdTls?: { readonly ca: string; readonly cert: string; readonly key: string };
  /** Namespace of the scheduler's lease; default: kube-system. */
  readonly schedulerLeases?: string;
  /** Time until the proxy behind its own VIP leaves out an apiserver on a silent host. */
  readonly proxyNoticeMs?: number;
  /** Its datastore is not etcd, and runs on the control-plane nodes. Time until that has a new leader. */
  readonly storeElectionMs?: number;
}

interface UnitContent {
  /** Parts of the main process, or programs that end together with it. They fail only together, and take `starts` with them. */
  readonly contains?: readonly ProcessName[];
  /** Programs that the main process starts, and starts again when they end. */
  readonly starts?: readonly ProcessName[];
  /** The main process may hold a lease, which it renews through the apiserver on its host. It exits when that fails for 30 s. */
  readonly holdsLease?: true;
}

const RKE2_UNIT: UnitContent = { contains: ['containerd'], starts: ['kubelet'] };
const K3S_TLS = '/var/lib/rancher/k3s/server/tls/etcd';

/** The first that matches counts, so kubeadm, on which others are built, is the last. */
export const DISTRIBUTIONS = {
  // Controllers are no nodes of the cluster, unless they were started with --enable-worker.
  k0s: {
    marks: ['k0scontroller', 'k0sworker'],
    kubeconfig: '/var/lib/k0s/pki/admin.conf',
    kubectl: 'k0s kubectl',
    settings: '/etc/k0s/k0s.yaml',
    units: {
      k0scontroller: { starts: [...CONTROL_PLANE, 'etcd', 'keepalived', 'kubelet', 'containerd'] },
      k0sworker: { starts: ['kubelet', 'containerd'] },
    },
    // Its health check has no timeout, so the apiserver's entry in the endpoints of the service "kubernetes" has to expire: after 15 s,
    // which the others notice within 10 s.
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
      k3s: { contains: [...CONTROL_PLANE, 'etcd', 'kubelet', 'containerd'] },
      'k3s-agent': { contains: ['kubelet', 'containerd'] },
    },
    logsFlags: 'k3s',
    settings: '/etc/rancher/k3s/config.yaml /etc/rancher/k3s/config.yaml.d/*',
    kubeletKubeconfig: '/var/lib/rancher/k3s/agent/kubelet.kubeconfig',
    etcdConfig: '/var/lib/rancher/k3s/server/db/etcd/config',
    etcdTls: { ca: `${K3S_TLS}/server-ca.crt`, cert: `${K3S_TLS}/client.crt`, key: `${K3S_TLS}/client.key` },
  },
  MicroK8s: {
    // dqlite (MicroK8s's manual, "High Availability").
    storeElectionMs: 5_000,
    marks: ['snap.microk8s.daemon-kubelite'],
    kubeconfig: '/var/snap/microk8s/current/credentials/client.config',
    kubectl: '/snap/microk8s/current/kubectl',
    units: {
      'snap.microk8s.daemon-kubelite': { contains: [...CONTROL_PLANE, 'kubelet'] },
      'snap.microk8s.daemon-containerd': { contains: ['containerd'] },
    },
    workerMark: '/var/snap/microk8s/current/var/lock/clustered.lock',
    flags: '/var/snap/microk8s/current/args',
    kubeletKubeconfig: '/var/snap/microk8s/current/credentials/kubelet.config',
  },
  // It has no systemd: machined starts etcd, kubelet and containerd. kubelet gets its static pods from a server instead of files.
  Talos: {
    marks: ['/system/run/machined'],
    // It has none of its own. This one is a part of the access through pods.
    kubeconfig: '/var/lib/holdfast/access/kubeconfig',
    podsWithoutManifests: CONTROL_PLANE,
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
    // By etcd-manager.
    startedByPods: ['etcd'],
  },
  kubespray: {
    marks: ['/etc/kubernetes/kubelet.env'],
    kubeconfig: ADMIN_CONF,
  },
  kubeadm: { marks: ['/etc/kubernetes'], kubeconfig: ADMIN_CONF },
} as const satisfies Readonly<Record<DistributionName, Distribution>>;

const ROWS: readonly Distribution[] = Object.values(DISTRIBUTIONS);

/** Where static pods can be, if kubelet's configuration says nothing. The last is kubeadm's. */
export const MANIFEST_FOLDERS: readonly string[] = [
  ...ROWS.flatMap(({ manifests = [] }) => manifests),
  '/etc/kubernetes/manifests',
];

/** Units of all distributions that run programs under another name, without ".service". */
export const PARENT_UNITS: readonly string[] = [
  ...new Set(ROWS.flatMap(({ units = {} }) => Object.keys(units))),
];

/** In a path or a name, such as /etc/rancher/k3s or rke2_api. */
export function distributionNamedIn(text: string): DistributionName | undefined {
  return (['RKE2', 'k3s', 'k0s', 'Talos'] as const).find((name) =>
    text.toLowerCase().includes(name.toLowerCase()),
  );
}
