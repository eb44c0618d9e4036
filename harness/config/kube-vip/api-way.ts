// Determines through which apiserver kube-vip renews its lease (kube-vip, pkg/manager/manager.go). The only safe choice is the apiserver on
// its own host.
import type { DistributionName } from '../../domain/description.ts';
import { ADMIN_CONF, distributionNamedIn } from '../../domain/distributions.ts';
import { isKubeVipFrom, type KubeVipManifest, kubeVipVersion } from '../../domain/kube-vip.ts';
import { OWN_HOST } from './manifests.ts';
import { isOn, type KubeVipSettings, vipIn } from './settings.ts';

export interface ApiWay {
  /**
   * Where kube-vip connects to. The less obvious values are:
   * - loopback: its own host, but by a name that not every certificate contains.
   * - unresolved: the name "kubernetes" without a host alias.
   * - one address: the same fixed address on all hosts.
   * - nothing: kube-vip has no credentials.
   */
  readonly through:
    'own host' | 'loopback' | 'service' | 'vip' | 'one address' | 'unresolved' | 'nothing' | 'unknown';
  /** The environment variable with which the user can change the route. */
  readonly variable: 'KUBERNETES_SERVICE_HOST' | 'kubernetes_addr';
  /** The setting that currently determines the route, as text for the report. */
  readonly because: string;
}

const HOME_CONFS = ['/.kube/config', '/root/.kube/config'];
/** The port of KubePrism, the API load balancer on every Talos node. */
const KUBE_PRISM_PORT = '7445';

export function apiWayOf(manifest: KubeVipManifest): ApiWay {
  const { settings, mounts, image, unread } = manifest;
  const variable = 'kubernetes_addr';
  if (!mounts || unread.length > 0)
    return { through: 'unknown', variable, because: 'a part of its pod is not in the files' };
  const named = settings['k8s_config_file'] ?? ADMIN_CONF;
  // kube-vip honours k8s_config_file since v1.2.2. That one version also treats the default value as an explicit choice.
  const isChosen =
    (isKubeVipFrom(image, '1.2.2') ?? true) && (named !== ADMIN_CONF || kubeVipVersion(image) === '1.2.2');
  const conf = [...(isChosen ? [named] : []), ADMIN_CONF, ...HOME_CONFS].find(
    (one) => mountedFrom(manifest, one) !== undefined,
  );
  if (conf === undefined) return withServiceAccount(manifest);
  if (HOME_CONFS.includes(conf))
    return { through: 'unknown', variable, because: `it uses the server in ${conf}` };
  const address = settings[variable];
  if (address !== undefined) {
    const host = address.replace(/^https:\/\//, '').replace(/:\d+\/?$/, '');
    return { through: wayTo(host, manifest), variable, because: `${variable} is ${address}` };
  }
  if (isChosen && conf === named) {
    const path = mountedFrom(manifest, conf) ?? '';
    const distribution = distributionAt(path);
    const through = distribution === 'kubeadm' ? 'vip' : distribution ? 'own host' : 'unknown';
    return {
      through,
      variable,
      because: `${named === ADMIN_CONF ? 'v1.2.2' : 'it'} uses the server in ${path || conf}`,
    };
  }
  const usesHostName = isKubeVipFrom(image, '0.3.9') === false;
  const through = usesHostName || isOn(settings['cp_detect']) ? 'own host' : wayTo('kubernetes', manifest);
  return { through, variable, because: 'it uses the name "kubernetes"' };
}

function withServiceAccount(manifest: KubeVipManifest): ApiWay {
  const variable = 'KUBERNETES_SERVICE_HOST';
  const { [variable]: host, KUBERNETES_SERVICE_PORT: port } = manifest.settings;
  const because = `${variable} is ${host ?? 'not set'}`;
  if (manifest.isStatic) return { through: 'nothing', variable, because };
  if (isKubeVipFrom(manifest.image, '0.4') === false)
    return { through: 'own host', variable, because: 'before v0.4 it uses the name of its host' };
  return {
    through: host === undefined || port === KUBE_PRISM_PORT ? 'service' : wayTo(host, manifest),
    variable,
    because,
  };
}

function wayTo(
  host: string,
  { settings, aliases, mounts = {}, isStatic }: KubeVipManifest,
): ApiWay['through'] {
  const address = aliases[host] ?? host;
  if (address === vipIn(settings)) return 'vip';
  if (isLoopback(host)) return 'loopback';
  if (address === OWN_HOST || isLoopback(address)) return 'own host';
  if (address === 'kubernetes') return '/etc/hosts' in mounts ? 'unknown' : 'unresolved';
  return !isStatic && /^[\d.]+$/.test(address) ? 'one address' : 'unknown';
}

function isLoopback(host: string): boolean {
  return /^(127\.|localhost$|\[?::1\]?$)/.test(host);
}

/**
 * Returns true if a kube-vip process from a DaemonSet reaches the API through the `kubernetes` Service. kubelet sets
 * KUBERNETES_SERVICE_HOST unless the manifest overrides it.
 * @param own the names and addresses of the process's host
 */
export function usesService(settings: KubeVipSettings, own: readonly string[]): boolean {
  const host = settings['KUBERNETES_SERVICE_HOST'] ?? '';
  return (
    settings['k8s_config_file'] === undefined && !isLoopback(host) && ![...own, 'kubernetes'].includes(host)
  );
}

/**
 * Translates a path in the container to the host path. Returns '' if the volume is not a hostPath, and undefined if nothing is mounted
 * there.
 */
export function mountedFrom({ mounts = {} }: KubeVipManifest, path: string): string | undefined {
  const [folder] = Object.keys(mounts)
    .filter((one) => `${path}/`.startsWith(`${one}/`))
    .toSorted((one, other) => other.length - one.length);
  const source = folder === undefined ? undefined : mounts[folder];
  return source && `${source.replace(/\/$/, '')}${path.slice(folder?.length)}`;
}

/** Guesses the distribution from a path on the host. kubespray uses the same paths as kubeadm. */
export function distributionAt(path: string): DistributionName | undefined {
  if (/^\/etc\/kubernetes\/(super-)?admin\.conf$/.test(path)) return 'kubeadm';
  return distributionNamedIn(path);
}
