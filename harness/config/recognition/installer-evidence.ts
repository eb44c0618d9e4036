// Decides whether YAML is a configuration of Talos, k3s or RKE2. These files have no apiVersion, and keys such as `server`, `cni` and
// `cluster` also occur in Helm values, so one common key is not enough.
import { UsageError } from '../../util/errors.ts';
import { type LocatedYaml, valueAtPath } from '../located-yaml.ts';
import { isPlaceholderValue } from '../placeholders.ts';
import { isMapping } from '../yaml-documents.ts';

type YamlMapping = Readonly<Record<string, unknown>>;

const TALOS_TOP_LEVEL_KEY_PATTERN = /^(version|debug|persist|machine|cluster|sops)$/;
const TALOS_SECTION_KEY_PATTERNS = {
  machine:
    /^(certSANs|controlPlane|kubelet|network|install|disks|files|time|sysctls|sysfs|registries|features|udev|kernel|node(Labels|Annotations|Taints)|systemDiskEncryption)$/,
  cluster:
    /^(controlPlane|clusterName|network|apiServer|controllerManager|scheduler|etcd|proxy|discovery|coreDNS|externalCloudProvider|(extra|inline)Manifests|allowSchedulingOn\w+)$/,
};
/** Matches the keys that are rare outside a config.yaml of k3s or RKE2. */
const DISTINCTIVE_RANCHER_KEY_PATTERN =
  /^(agent-token(-file)?|tls-san|cluster-(init|cidr)|write-kubeconfig-mode|node-((external-)?ip|taint|label)|disable-(agent|apiserver|cloud-controller|etcd|helm-controller|kube-proxy|network-policy|scheduler)|(etcd|kube[\w-]*)-arg|flannel-(backend|iface)|etcd-(snapshot-[\w-]+|expose-metrics)|datastore-endpoint|secrets-encryption)\+?$/;
const COMMON_RANCHER_KEY_PATTERN = /^(server|token(-file)?|node-name|cni|disable(-[\w-]+)?)\+?$/;

export function isTalosConfig(documents: readonly YamlMapping[]): boolean {
  return documents.some((document) => {
    const { machine, kind } = document;
    if (kind !== undefined) return kind === 'Layer2VIPConfig';
    if (isMapping(machine) && /^(controlplane|init|worker)$/i.test(String(machine['type']))) return true;
    return (
      Object.keys(document).every((key) => TALOS_TOP_LEVEL_KEY_PATTERN.test(key)) &&
      Object.entries(TALOS_SECTION_KEY_PATTERNS).some(([name, pattern]) => {
        const section = document[name];
        return isMapping(section) && Object.keys(section).some((key) => pattern.test(key));
      })
    );
  });
}

/** @throws UsageError for a machine type that Talos refuses, which would otherwise make a control-plane node pass as a worker */
export function requireKnownTalosType(file: string, document: LocatedYaml): void {
  const path = ['machine', 'type'];
  const type = valueAtPath(document.value, path);
  if (
    typeof type !== 'string' ||
    isPlaceholderValue(type) ||
    /^(controlplane|init|worker|join|unknown|)$/i.test(type)
  )
    return;
  throw new UsageError(
    `${file}:${document.lineOf(path)}: machine.type: found "${type}", expected controlplane or worker`,
    { hint: 'correct this line' },
  );
}

export function isRancherConfig(file: string, documents: readonly YamlMapping[]): boolean {
  const entries = documents.flatMap((one) => Object.entries(one));
  if (entries.some(([key]) => key === 'kind' || key === 'hosts')) return false;
  // Each key stands for a command-line flag, so its value is never a mapping.
  const flags = new Map(entries.filter(([, value]) => !isMapping(value)));
  const keys = [...flags.keys()];
  if (keys.some((key) => DISTINCTIVE_RANCHER_KEY_PATTERN.test(key))) return true;
  const common = keys.filter((key) => COMMON_RANCHER_KEY_PATTERN.test(key));
  const hasUsualPath = /(k3s|rke2).*config\.ya?ml/i.test(file);
  return (
    /^https:\/\/.*:(6443|9345)\/?$/.test(String(flags.get('server'))) ||
    /\b(canal|calico|cilium|flannel|multus)\b/.test(String(flags.get('cni'))) ||
    /\b(traefik|servicelb|rke2-\w+)\b/.test(String(flags.get('disable'))) ||
    (hasUsualPath && common.length > 0 && flags.size === entries.length)
  );
}
