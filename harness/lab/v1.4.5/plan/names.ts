// Names from the design document.

export const VERSION = 'v1.4.5';

/** The document's cluster-dns, the cluster IP of the kube-dns service. Old kubeadm versions use 10.0.0.0/… for services. */
export const CLUSTER_DNS = '10.0.0.10';

export const RPM_FOLDER = 'k8s-v1.4.5-rpms';
export const IMAGE_FOLDER = 'kubernates-v1.4.5-images';
/** File names and patterns. bundle.ts describes their content. */
export const BUNDLE_FILES = {
  rpms: { pattern: `${RPM_FOLDER}.tar.gz` },
  docker: { pattern: 'docker-engine-1.12.4-1.el7.centos.x86_64.rpm' },
  'docker-selinux': { pattern: 'docker-engine-selinux-*.rpm', optional: true },
  images: { pattern: `${IMAGE_FOLDER}.tar.gz` },
  network: { pattern: 'network/*' },
  etcd: { pattern: 'etcd-*.rpm' },
  keepalived: { pattern: 'keepalived-*.rpm' },
  /** Not part of the bundle: holdfast builds the images of the log service. */
  logapi: { pattern: 'logapi/*.tar' },
} as const;

/** API groups of v1.4, by kind. */
export const API_GROUPS: Readonly<Record<string, string>> = {
  Deployment: 'extensions/v1beta1',
  DaemonSet: 'extensions/v1beta1',
};

/** File on the first master with the output of kubeadm init, which contains the token. */
export const INIT_LOG = '/root/kubeadm-init.log';

/** Shell: succeeds on the holder of the VIP. */
export const HAS_VIP = "ip -4 -oneline address show | grep -qF ' {{vip}}/'";
