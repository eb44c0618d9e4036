// Lists the files of the bundle for Kubernetes v1.4.5, which the design document copies to its hosts.
//
// File and package names are spelled as in the document ("kubernates"). The document specifies only the image tag v1.4.5; the other tags
// are the defaults of that kubeadm version.
import { BUNDLE_FILES, IMAGE_FOLDER, RPM_FOLDER } from './names.ts';

/** The reason why the installation needs a file of the bundle. */
export interface Planned {
  /** The purpose of the file, worded to complete the sentence "It is needed for …". */
  readonly purpose: string;
  /** The chapter of the design document that uses the file. */
  readonly chapter: string;
}

export interface PlannedRpm extends Planned {
  readonly name: string;
  /** The package's version and release. It is undefined if any version is accepted and a repository can provide the package instead. */
  readonly version: string | undefined;
  /** The archive that contains the package, or undefined if the package is a separate file. */
  readonly archive: string | undefined;
}

export interface PlannedImage extends Planned {
  /** The file name of the image's archive. */
  readonly file: string;
  readonly reference: string;
}

/** An archive in the bundle that contains several RPMs or images. It can also be an unpacked folder. */
export interface PlannedArchive {
  readonly file: string;
  /** The top-level folder in the archive. */
  readonly folder: string;
  readonly ending: '.rpm' | '.tar';
}

const PREPARATION = '3.3.1';
const RPMS = BUNDLE_FILES.rpms.pattern;
const OTHERWISE = 'if the bundle does not contain it, yum installs it from a repository';

function packed(name: string, version: string, purpose: string): PlannedRpm {
  return { name, version, purpose, chapter: PREPARATION, archive: RPMS };
}

function single(
  name: string,
  version: string | undefined,
  purpose: string,
  chapter = PREPARATION,
): PlannedRpm {
  return { name, version, purpose, chapter, archive: undefined };
}

function image(name: string, tag: string, purpose: string, chapter = PREPARATION): PlannedImage {
  return { file: `${name}.tar`, reference: `gcr.io/google_containers/${name}:${tag}`, purpose, chapter };
}

/** The hosts' architecture, as named by rpm and by Go. */
export const ARCHITECTURE = { rpm: 'x86_64', image: 'amd64' };

export const ARCHIVES: readonly PlannedArchive[] = [
  { file: RPMS, folder: RPM_FOLDER, ending: '.rpm' },
  { file: BUNDLE_FILES.images.pattern, folder: IMAGE_FOLDER, ending: '.tar' },
];

export const RPM_PACKAGES: readonly PlannedRpm[] = [
  packed('socat', '1.7.2.2-5.el7', 'port forwarding by kubelet, whose package requires it'),
  packed(
    'kubeadm',
    '1.5.0-0.alpha.1.409.714f816a349e79',
    'kubeadm init on master1 and kubeadm join on the nodes',
  ),
  packed('kubectl', '1.4.1-0', 'labelling, scaling and inspecting the cluster'),
  packed('kubelet', '1.4.1-0', 'every host: runs the static pods on masters and the pods on nodes'),
  packed('kubernetes-cni', '0.3.0.1-0.07a8a2', 'the network plugins that kubelet calls for each pod'),
  single('docker-engine', '1.12.4-1.el7.centos', 'the container runtime of every host'),
  single('docker-engine-selinux', undefined, `docker-engine requires it; ${OTHERWISE}`),
  single('etcd', undefined, `the external etcd on the nodes; ${OTHERWISE}`, '3.2'),
  single('keepalived', undefined, `the VIP on the masters; ${OTHERWISE}`, '3.3.10'),
];

export const IMAGES: readonly PlannedImage[] = [
  image(
    'etcd-amd64',
    '2.2.5',
    'kubeadm without an external etcd; the design document removes it again (docker rmi)',
  ),
  image('exechealthz-amd64', '1.1', 'the health check beside kube-dns', '3.3.7'),
  image('kube-discovery-amd64', '1.0', 'cluster discovery by joining hosts', '3.3.8'),
  image('kubedns-amd64', '1.7', 'the cluster DNS', '3.3.7'),
  image('kube-dnsmasq-amd64', '1.3', 'the forwarding DNS server in front of kube-dns', '3.3.7'),
  image('kube-proxy-amd64', 'v1.4.5', 'service addresses on every host'),
  image('pause-amd64', '3.0', 'the sandbox of every pod'),
  image('kube-apiserver-amd64', 'v1.4.5', 'the API on every master', '3.3.10'),
  image('kube-controller-manager-amd64', 'v1.4.5', 'the controllers on every master', '3.3.9'),
  image('kube-scheduler-amd64', 'v1.4.5', 'the scheduler on every master', '3.3.9'),
  image('kubernetes-dashboard-amd64', 'v1.4.1', 'the dashboard, which the document loads but never uses'),
];

/** The user chooses the pod network. Its folder in the bundle must contain a manifest, and every image that the manifest uses. */
export const NETWORK = {
  folder: 'network',
  purpose: 'addresses and routes for pods: kubectl apply of a manifest such as weave, and its images',
  chapter: '3.3.4',
};

/** Returns a file name such as "socat-1.7.2.2-5.el7.x86_64.rpm", or undefined if any version is accepted. */
export function rpmFileName({ name, version }: PlannedRpm): string | undefined {
  return version && `${name}-${version}.${ARCHITECTURE.rpm}.rpm`;
}
