// The flags that kubeadm (v1.17 and later) writes into the manifests of the control plane. A running program loses every other flag when
// kubeadm rewrites its manifest.
import type { ProgramFacts } from './inspection.ts';

type Flags = ProgramFacts['flags'];

/** The part of kubeadm's ClusterConfiguration that determines the programs' flags. */
export interface KubeadmSettings {
  /** Maps each program to its extraArgs. There is no entry for etcd if etcd is external. */
  readonly extraArgs: Readonly<Record<string, Flags>>;
  readonly certificatesDir: string;
  readonly clusterName: string;
  readonly dnsDomain: string;
  readonly serviceSubnet: string;
  readonly podSubnet: string | undefined;
  readonly etcdDataDir: string;
  /** The flags with which apiservers reach an external etcd. */
  readonly externalEtcd: Flags | undefined;
}

export interface LostFlag {
  readonly host: string;
  readonly program: string;
  readonly flag: string;
  /** Whether kubeadm would set the flag to another value, instead of leaving it out. */
  readonly isReplaced: boolean;
}

/** Maps each flag to the value that kubeadm writes, or to a pattern if the value depends on the host or the release. */
type Written = Readonly<Record<string, string | RegExp | undefined>>;

const OF_THE_HOST = /^/;

export function lostFlags({ host, name, flags }: ProgramFacts, settings: KubeadmSettings): LostFlag[] {
  const extraArgs = settings.extraArgs[name];
  if (!extraArgs) return [];
  const written: Written = { ...defaultFlags(settings)[name], ...extraArgs };
  return Object.entries(flags)
    .filter(([flag, value]) => !isSame(written[flag], value))
    .map(([flag]) => ({ host, program: name, flag, isReplaced: written[flag] !== undefined }));
}

/** Returns a text such as "--audit-log-path" or "the value of --etcd-servers". It never includes the value, which may be a secret. */
export function lostFlagInWords({ flag, isReplaced }: LostFlag): string {
  return `${isReplaced ? 'the value of ' : ''}--${flag}`;
}

function isSame(written: Written[string], value: string): boolean {
  if (written instanceof RegExp) return written.test(value);
  const sorted = (list: string): string => list.split(',').sort().join();
  return written !== undefined && sorted(written) === sorted(value);
}

function defaultFlags(settings: KubeadmSettings): Readonly<Record<string, Written>> {
  const pki = settings.certificatesDir.replace(/\/$/, '');
  return {
    'kube-apiserver': apiserverFlags(settings, pki),
    'kube-controller-manager': controllerFlags(settings, pki),
    'kube-scheduler': leaderFlags('scheduler'),
    etcd: etcdFlags(settings, `${pki}/etcd`),
  };
}

function apiserverFlags(settings: KubeadmSettings, pki: string): Written {
  const stackedEtcd = {
    'etcd-servers':
      settings.extraArgs['etcd']?.['advertise-client-urls'] ?? /^https:\/\/(127\.0\.0\.1|\[::1\]):2379$/,
    'etcd-cafile': `${pki}/etcd/ca.crt`,
    'etcd-certfile': `${pki}/apiserver-etcd-client.crt`,
    'etcd-keyfile': `${pki}/apiserver-etcd-client.key`,
  };
  return {
    ...(settings.externalEtcd ?? stackedEtcd),
    'advertise-address': OF_THE_HOST,
    'secure-port': OF_THE_HOST,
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

function leaderFlags(name: string): Written {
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

function controllerFlags({ clusterName, podSubnet, serviceSubnet }: KubeadmSettings, pki: string): Written {
  return {
    ...leaderFlags('controller-manager'),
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

function etcdFlags({ etcdDataDir }: KubeadmSettings, pki: string): Written {
  return {
    name: OF_THE_HOST,
    'advertise-client-urls': OF_THE_HOST,
    'listen-client-urls': OF_THE_HOST,
    'listen-peer-urls': OF_THE_HOST,
    'initial-advertise-peer-urls': OF_THE_HOST,
    'initial-cluster': OF_THE_HOST,
    'initial-cluster-state': OF_THE_HOST,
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
