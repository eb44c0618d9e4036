// Lists the files of the bundle for Kubernetes v1.4.5, which the design document copies to its hosts.
//
// File and package names are spelled as in the document ("kubernates"). The document specifies only the image tag v1.4.5; the other tags
// are the defaults of that kubeadm version.
import { BUNDLE_FILES, IMAGE_FOLDER, RPM_FOLDER } from './names.ts';

/** The reason why the installation needs a file of the bundle. */
export interface BundleFilePurpose {
  /** The purpose of the file, worded to complete the sentence "It is needed for …". */
  readonly purpose: string;
  /** The chapter of the design document that uses the file. */
  readonly chapter: string;
}

export interface ExpectedRpm extends BundleFilePurpose {
  readonly name: string;
  /** The package's version and release. It is undefined if any version is accepted and a repository can provide the package instead. */
  readonly version: string | undefined;
  /** The archive that contains the package, or undefined if the package is a separate file. */
  readonly archive: string | undefined;
}

export interface ExpectedBundleImage extends BundleFilePurpose {
  /** The file name of the image's archive. */
  readonly file: string;
  readonly reference: string;
}

/** An archive in the bundle that contains several RPMs or images. It can also be an unpacked folder. */
export interface ExpectedArchive {
  readonly file: string;
  /** The top-level folder in the archive. */
  readonly folder: string;
  readonly ending: '.rpm' | '.tar';
}

const PREPARATION_CHAPTER = '3.3.1';
const RPM_ARCHIVE_FILE = BUNDLE_FILES.rpms.pattern;
const YUM_FALLBACK_NOTE = 'if the bundle does not contain it, yum installs it from a repository';

function rpmInArchive(name: string, version: string, purpose: string): ExpectedRpm {
  return { name, version, purpose, chapter: PREPARATION_CHAPTER, archive: RPM_ARCHIVE_FILE };
}

function standaloneRpm(
  name: string,
  version: string | undefined,
  purpose: string,
  chapter = PREPARATION_CHAPTER,
): ExpectedRpm {
  return { name, version, purpose, chapter, archive: undefined };
}

function expectedImage(
  name: string,
  tag: string,
  purpose: string,
  chapter = PREPARATION_CHAPTER,
): ExpectedBundleImage {
  return { file: `${name}.tar`, reference: `gcr.io/google_containers/${name}:${tag}`, purpose, chapter };
}

/** The hosts' architecture, as named by rpm and by Go. */
export const HOST_ARCHITECTURE = { rpm: 'x86_64', image: 'amd64' };

export const EXPECTED_ARCHIVES: readonly ExpectedArchive[] = [
  { file: RPM_ARCHIVE_FILE, folder: RPM_FOLDER, ending: '.rpm' },
  { file: BUNDLE_FILES.images.pattern, folder: IMAGE_FOLDER, ending: '.tar' },
];

export const EXPECTED_RPMS: readonly ExpectedRpm[] = [
  rpmInArchive('socat', '1.7.2.2-5.el7', 'port forwarding by kubelet, whose package requires it'),
  rpmInArchive(
    'kubeadm',
    '1.5.0-0.alpha.1.409.714f816a349e79',
    'kubeadm init on master1 and kubeadm join on the nodes',
  ),
  rpmInArchive('kubectl', '1.4.1-0', 'labelling, scaling and inspecting the cluster'),
  rpmInArchive('kubelet', '1.4.1-0', 'every host: runs the static pods on masters and the pods on nodes'),
  rpmInArchive('kubernetes-cni', '0.3.0.1-0.07a8a2', 'the network plugins that kubelet calls for each pod'),
  standaloneRpm('docker-engine', '1.12.4-1.el7.centos', 'the container runtime of every host'),
  standaloneRpm('docker-engine-selinux', undefined, `docker-engine requires it; ${YUM_FALLBACK_NOTE}`),
  standaloneRpm('etcd', undefined, `the external etcd on the nodes; ${YUM_FALLBACK_NOTE}`, '3.2'),
  standaloneRpm('keepalived', undefined, `the VIP on the masters; ${YUM_FALLBACK_NOTE}`, '3.3.10'),
];

export const EXPECTED_IMAGES: readonly ExpectedBundleImage[] = [
  expectedImage(
    'etcd-amd64',
    '2.2.5',
    'kubeadm without an external etcd; the design document removes it again (docker rmi)',
  ),
  expectedImage('exechealthz-amd64', '1.1', 'the health check beside kube-dns', '3.3.7'),
  expectedImage('kube-discovery-amd64', '1.0', 'cluster discovery by joining hosts', '3.3.8'),
  expectedImage('kubedns-amd64', '1.7', 'the cluster DNS', '3.3.7'),
  expectedImage('kube-dnsmasq-amd64', '1.3', 'the forwarding DNS server in front of kube-dns', '3.3.7'),
  expectedImage('kube-proxy-amd64', 'v1.4.5', 'service addresses on every host'),
  expectedImage('pause-amd64', '3.0', 'the sandbox of every pod'),
  expectedImage('kube-apiserver-amd64', 'v1.4.5', 'the API on every master', '3.3.10'),
  expectedImage('kube-controller-manager-amd64', 'v1.4.5', 'the controllers on every master', '3.3.9'),
  expectedImage('kube-scheduler-amd64', 'v1.4.5', 'the scheduler on every master', '3.3.9'),
  expectedImage(
    'kubernetes-dashboard-amd64',
    'v1.4.1',
    'the dashboard, which the document loads but never uses',
  ),
];

/** The user chooses the pod network. Its folder in the bundle must contain a manifest, and every image that the manifest uses. */
export const EXPECTED_POD_NETWORK = {
  folder: 'network',
  purpose: 'addresses and routes for pods: kubectl apply of a manifest such as weave, and its images',
  chapter: '3.3.4',
};

/** Returns a file name such as "socat-1.7.2.2-5.el7.x86_64.rpm", or undefined if any version is accepted. */
export function rpmFileName({ name, version }: ExpectedRpm): string | undefined {
  return version && `${name}-${version}.${HOST_ARCHITECTURE.rpm}.rpm`;
}
