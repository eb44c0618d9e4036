// Determines through which apiserver kube-vip renews its lease (kube-vip, pkg/manager/manager.go). The only safe choice is the apiserver on
// its own host.
import type { DistributionName } from '../../domain/description.ts';
import { KUBEADM_ADMIN_KUBECONFIG, distributionNamedIn } from '../../domain/distributions.ts';
import { isKubeVipAtLeast, type KubeVipManifest, kubeVipVersion } from '../../domain/kube-vip.ts';
import { OWN_HOST_MARKER } from './manifests.ts';
import { isGoTrue, type KubeVipSettings, vipFromSettings } from './settings.ts';

export interface KubeVipApiRoute {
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

const HOME_KUBECONFIG_PATHS = ['/.kube/config', '/root/.kube/config'];
/** The port of KubePrism, the API load balancer on every Talos node. */
const KUBE_PRISM_PORT = '7445';

export function kubeVipApiRoute(manifest: KubeVipManifest): KubeVipApiRoute {
  const { settings, mounts, image, unread } = manifest;
  const variable = 'kubernetes_addr';
  if (!mounts || unread.length > 0)
    return { through: 'unknown', variable, because: 'a part of its pod is not in the files' };
  const named = settings['k8s_config_file'] ?? KUBEADM_ADMIN_KUBECONFIG;
  // kube-vip honours k8s_config_file since v1.2.2. That one version also treats the default value as an explicit choice.
  const isChosen =
    (isKubeVipAtLeast(image, '1.2.2') ?? true) &&
    (named !== KUBEADM_ADMIN_KUBECONFIG || kubeVipVersion(image) === '1.2.2');
  const conf = [...(isChosen ? [named] : []), KUBEADM_ADMIN_KUBECONFIG, ...HOME_KUBECONFIG_PATHS].find(
    (one) => hostPathOfMount(manifest, one) !== undefined,
  );
  if (conf === undefined) return routeWithServiceAccount(manifest);
  if (HOME_KUBECONFIG_PATHS.includes(conf))
    return { through: 'unknown', variable, because: `it uses the server in ${conf}` };
  const address = settings[variable];
  if (address !== undefined) {
    const host = address.replace(/^https:\/\//, '').replace(/:\d+\/?$/, '');
    return { through: classifyApiHost(host, manifest), variable, because: `${variable} is ${address}` };
  }
  if (isChosen && conf === named) {
    const path = hostPathOfMount(manifest, conf) ?? '';
    const distribution = distributionFromPath(path);
    const through = distribution === 'kubeadm' ? 'vip' : distribution ? 'own host' : 'unknown';
    return {
      through,
      variable,
      because: `${named === KUBEADM_ADMIN_KUBECONFIG ? 'v1.2.2' : 'it'} uses the server in ${path || conf}`,
    };
  }
  const usesHostName = isKubeVipAtLeast(image, '0.3.9') === false;
  const through =
    usesHostName || isGoTrue(settings['cp_detect']) ? 'own host' : classifyApiHost('kubernetes', manifest);
  return { through, variable, because: 'it uses the name "kubernetes"' };
}

function routeWithServiceAccount(manifest: KubeVipManifest): KubeVipApiRoute {
  const variable = 'KUBERNETES_SERVICE_HOST';
  const { [variable]: host, KUBERNETES_SERVICE_PORT: port } = manifest.settings;
  const because = `${variable} is ${host ?? 'not set'}`;
  if (manifest.isStatic) return { through: 'nothing', variable, because };
  if (isKubeVipAtLeast(manifest.image, '0.4') === false)
    return { through: 'own host', variable, because: 'before v0.4 it uses the name of its host' };
  return {
    through: host === undefined || port === KUBE_PRISM_PORT ? 'service' : classifyApiHost(host, manifest),
    variable,
    because,
  };
}

function classifyApiHost(
  host: string,
  { settings, aliases, mounts = {}, isStatic }: KubeVipManifest,
): KubeVipApiRoute['through'] {
  const address = aliases[host] ?? host;
  if (address === vipFromSettings(settings)) return 'vip';
  if (isLoopback(host)) return 'loopback';
  if (address === OWN_HOST_MARKER || isLoopback(address)) return 'own host';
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
export function usesKubernetesService(settings: KubeVipSettings, own: readonly string[]): boolean {
  const host = settings['KUBERNETES_SERVICE_HOST'] ?? '';
  return (
    settings['k8s_config_file'] === undefined && !isLoopback(host) && ![...own, 'kubernetes'].includes(host)
  );
}

/**
 * Translates a path in the container to the host path. Returns '' if the volume is not a hostPath, and undefined if nothing is mounted
 * there.
 */
export function hostPathOfMount({ mounts = {} }: KubeVipManifest, path: string): string | undefined {
  const [folder] = Object.keys(mounts)
    .filter((one) => `${path}/`.startsWith(`${one}/`))
    .toSorted((one, other) => other.length - one.length);
  const source = folder === undefined ? undefined : mounts[folder];
  return source && `${source.replace(/\/$/, '')}${path.slice(folder?.length)}`;
}

/** Guesses the distribution from a path on the host. kubespray uses the same paths as kubeadm. */
export function distributionFromPath(path: string): DistributionName | undefined {
  if (/^\/etc\/kubernetes\/(super-)?admin\.conf$/.test(path)) return 'kubeadm';
  return distributionNamedIn(path);
}
