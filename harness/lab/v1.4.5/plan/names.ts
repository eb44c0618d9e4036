// Versions, addresses and file names from the design document.

export const V145_VERSION = 'v1.4.5';

/**
 * The value of --cluster-dns in the design document, which is the cluster IP of the kube-dns Service. Old versions of kubeadm take Service
 * addresses from a network that starts at 10.0.0.0.
 */
export const CLUSTER_DNS_ADDRESS = '10.0.0.10';

export const RPM_FOLDER = 'k8s-v1.4.5-rpms';
export const IMAGE_FOLDER = 'kubernates-v1.4.5-images';
/** The names and patterns of the bundle's files. bundle.ts describes their content. */
export const BUNDLE_FILES = {
  rpms: { pattern: `${RPM_FOLDER}.tar.gz` },
  docker: { pattern: 'docker-engine-1.12.4-1.el7.centos.x86_64.rpm' },
  'docker-selinux': { pattern: 'docker-engine-selinux-*.rpm', optional: true },
  images: { pattern: `${IMAGE_FOLDER}.tar.gz` },
  network: { pattern: 'network/*' },
  etcd: { pattern: 'etcd-*.rpm' },
  keepalived: { pattern: 'keepalived-*.rpm' },
  /** The user does not provide these files: holdfast builds the logapi images and adds them to the bundle. */
  logapi: { pattern: 'logapi/*.tar' },
} as const;

/** The API group and version of each kind in Kubernetes v1.4. */
export const V14_API_GROUPS: Readonly<Record<string, string>> = {
  Deployment: 'extensions/v1beta1',
  DaemonSet: 'extensions/v1beta1',
};

/** This file on the first control-plane node holds the output of kubeadm init, which contains the join token. */
export const KUBEADM_INIT_LOG = '/root/kubeadm-init.log';

/** This shell command succeeds only on the VIP holder. */
export const HAS_VIP_COMMAND = "ip -4 -oneline address show | grep -qF ' {{vip}}/'";
