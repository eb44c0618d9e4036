// The flags that kubeadm (v1.17 and later) writes into the manifests of the control plane. A running program loses every other flag when
// kubeadm rewrites its manifest.
import type { ProgramFacts } from './inspection.ts';

type ProgramFlags = ProgramFacts['flags'];

/** The part of kubeadm's ClusterConfiguration that determines the programs' flags. */
export interface KubeadmSettings {
  /** Maps each program to its extraArgs. There is no entry for etcd if etcd is external. */
  readonly extraArgs: Readonly<Record<string, ProgramFlags>>;
  readonly certificatesDir: string;
  readonly clusterName: string;
  readonly dnsDomain: string;
  readonly serviceSubnet: string;
  readonly podSubnet: string | undefined;
  readonly etcdDataDir: string;
  /** The flags with which apiservers reach an external etcd. */
  readonly externalEtcd: ProgramFlags | undefined;
}

export interface LostFlag {
  readonly host: string;
  readonly program: string;
  readonly flag: string;
  /** Whether kubeadm would set the flag to another value, instead of leaving it out. */
  readonly isReplaced: boolean;
}

/** Maps each flag to the value that kubeadm writes, or to a pattern if the value depends on the host or the release. */
type KubeadmWrittenFlags = Readonly<Record<string, string | RegExp | undefined>>;

const ANY_HOST_SPECIFIC_VALUE = /^/;

/** The flags of etcd into which kubeadm writes the address of each node, unless extraArgs sets one value for all nodes. */
export const HOST_ADDRESS_FLAGS: readonly string[] = [
  'listen-peer-urls',
  'listen-client-urls',
  'initial-advertise-peer-urls',
  'advertise-client-urls',
];

export function flagsLostOnRewrite(
  { host, name, flags }: ProgramFacts,
  settings: KubeadmSettings,
): LostFlag[] {
  const extraArgs = settings.extraArgs[name];
  if (!extraArgs) return [];
  const written: KubeadmWrittenFlags = { ...kubeadmDefaultFlags(settings)[name], ...extraArgs };
  return Object.entries(flags)
    .filter(([flag, value]) => !matchesWrittenValue(written[flag], value))
    .map(([flag]) => ({ host, program: name, flag, isReplaced: written[flag] !== undefined }));
}

/** Returns a text such as "--audit-log-path" or "the value of --etcd-servers". It never includes the value, which may be a secret. */
export function describeLostFlag({ flag, isReplaced }: LostFlag): string {
  return `${isReplaced ? 'the value of ' : ''}--${flag}`;
}

function matchesWrittenValue(written: KubeadmWrittenFlags[string], value: string): boolean {
  if (written instanceof RegExp) return written.test(value);
  const sorted = (list: string): string => list.split(',').sort().join();
  return written !== undefined && sorted(written) === sorted(value);
}

function kubeadmDefaultFlags(settings: KubeadmSettings): Readonly<Record<string, KubeadmWrittenFlags>> {
  const pki = settings.certificatesDir.replace(/\/$/, '');
  return {
    'kube-apiserver': apiserverFlags(settings, pki),
    'kube-controller-manager': controllerManagerFlags(settings, pki),
    'kube-scheduler': leaderElectedProgramFlags('scheduler'),
    etcd: etcdFlags(settings, `${pki}/etcd`),
  };
}

function apiserverFlags(settings: KubeadmSettings, pki: string): KubeadmWrittenFlags {
  const stackedEtcd = {
    'etcd-servers':
      settings.extraArgs['etcd']?.['advertise-client-urls'] ?? /^https:\/\/(127\.0\.0\.1|\[::1\]):2379$/,
    'etcd-cafile': `${pki}/etcd/ca.crt`,
    'etcd-certfile': `${pki}/apiserver-etcd-client.crt`,
    'etcd-keyfile': `${pki}/apiserver-etcd-client.key`,
  };
  return {
    ...(settings.externalEtcd ?? stackedEtcd),
    'advertise-address': ANY_HOST_SPECIFIC_VALUE,
    'secure-port': ANY_HOST_SPECIFIC_VALUE,
    'insecure-port': '0',
    'allow-privileged': 'true',
    'authorization-mode': 'Node,RBAC',
    'enable-admission-plugins': 'NodeRestriction',
    'enable-bootstrap-token-auth': 'true',
    'client-ca-file': `${pki}/ca.crt`,
    'tls-cert-file': `${pki}/apiserver.crt`,
    'tls-private-key-file': `${pki}/apiserver.key`,
    'kubelet-client-certificate': `${pki}/apiserver-kubelet-client.crt`,
    'kubelet-client-key': `${pki}/apiserver-kubelet-client.key`,
    'kubelet-preferred-address-types': /^InternalIP,ExternalIP,Hostname$/,
    'proxy-client-cert-file': `${pki}/front-proxy-client.crt`,
    'proxy-client-key-file': `${pki}/front-proxy-client.key`,
    'requestheader-allowed-names': 'front-proxy-client',
    'requestheader-client-ca-file': `${pki}/front-proxy-ca.crt`,
    'requestheader-extra-headers-prefix': 'X-Remote-Extra-',
    'requestheader-group-headers': 'X-Remote-Group',
    'requestheader-username-headers': 'X-Remote-User',
    'service-account-issuer': `https://kubernetes.default.svc.${settings.dnsDomain}`,
    'service-account-key-file': `${pki}/sa.pub`,
    'service-account-signing-key-file': `${pki}/sa.key`,
    'service-cluster-ip-range': settings.serviceSubnet,
  };
}

function leaderElectedProgramFlags(name: string): KubeadmWrittenFlags {
  const kubeconfig = `/etc/kubernetes/${name}.conf`;
  return {
    kubeconfig,
    'authentication-kubeconfig': kubeconfig,
    'authorization-kubeconfig': kubeconfig,
    'bind-address': '127.0.0.1',
    'leader-elect': 'true',
    port: '0',
  };
}

function controllerManagerFlags(
  { clusterName, podSubnet, serviceSubnet }: KubeadmSettings,
  pki: string,
): KubeadmWrittenFlags {
  return {
    ...leaderElectedProgramFlags('controller-manager'),
    ...(podSubnet !== undefined && {
      'allocate-node-cidrs': 'true',
      'cluster-cidr': podSubnet,
      // 24 is the default mask size, which older kubeadm releases write explicitly.
      'node-cidr-mask-size': '24',
    }),
    'client-ca-file': `${pki}/ca.crt`,
    'cluster-name': clusterName,
    // The two signing flags are empty if the cluster uses an external CA.
    'cluster-signing-cert-file': /^$|\/ca\.crt$/,
    'cluster-signing-key-file': /^$|\/ca\.key$/,
    controllers: '*,bootstrapsigner,tokencleaner',
    'requestheader-client-ca-file': `${pki}/front-proxy-ca.crt`,
    'root-ca-file': `${pki}/ca.crt`,
    'service-account-private-key-file': `${pki}/sa.key`,
    'service-cluster-ip-range': serviceSubnet,
    'use-service-account-credentials': 'true',
  };
}

function etcdFlags({ etcdDataDir }: KubeadmSettings, pki: string): KubeadmWrittenFlags {
  return {
    name: ANY_HOST_SPECIFIC_VALUE,
    'advertise-client-urls': ANY_HOST_SPECIFIC_VALUE,
    'listen-client-urls': ANY_HOST_SPECIFIC_VALUE,
    'listen-peer-urls': ANY_HOST_SPECIFIC_VALUE,
    'initial-advertise-peer-urls': ANY_HOST_SPECIFIC_VALUE,
    'initial-cluster': ANY_HOST_SPECIFIC_VALUE,
    'initial-cluster-state': ANY_HOST_SPECIFIC_VALUE,
    'listen-metrics-urls': /^http:\/\/(127\.0\.0\.1|\[::1\]):2381$/,
    'data-dir': etcdDataDir,
    'snapshot-count': '10000',
    'client-cert-auth': 'true',
    'cert-file': `${pki}/server.crt`,
    'key-file': `${pki}/server.key`,
    'trusted-ca-file': `${pki}/ca.crt`,
    'peer-client-cert-auth': 'true',
    'peer-cert-file': `${pki}/peer.crt`,
    'peer-key-file': `${pki}/peer.key`,
    'peer-trusted-ca-file': `${pki}/ca.crt`,
    // The next four flags are the same two settings, as they are written before etcd 3.6 and since.
    'experimental-initial-corrupt-check': 'true',
    'experimental-watch-progress-notify-interval': '5s',
    'feature-gates': 'InitialCorruptCheck=true',
    'watch-progress-notify-interval': '5s',
  };
}
