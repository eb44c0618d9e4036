// holdfast's part of kubeadm's documents has two layers: defaults below the user's document, and the settings that a lab requires above it.
import { stringify } from 'yaml';
import type { YamlMapping } from '../../config/kube-vip/mappings.ts';
import {
  type KubeadmDocument,
  type KubeadmKind,
  mergeKubeadmSettings,
} from '../../config/lab-files/kubeadm-documents.ts';
import { valueAtPath } from '../../config/located-yaml.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import type { KubernetesProfile } from '../images/profiles/profile.ts';

export interface KubeadmLayers {
  readonly kind: KubeadmKind;
  readonly defaults: YamlMapping;
  /** A value that is undefined removes the user's value. */
  readonly required: YamlMapping;
}

export function renderLayers({ kind, defaults, required }: KubeadmLayers, users: YamlMapping): string {
  // Kubernetes reads YAML 1.1, in which words such as "off" need quotes.
  return stringify(mergeKubeadmSettings({ kind }, defaults, users, required), { version: '1.1' });
}

export const REMOVED_KUBELET_FLAGS: Readonly<Record<string, undefined>> = Object.fromEntries(
  [
    // A node would keep its taint until a cloud's controller has initialized it.
    'cloud-provider cloud-config',
    // These flags would win over the name of the node, and over the settings that `kubeletLayers` requires.
    'hostname-override container-runtime-endpoint resolv-conf protect-kernel-defaults fail-swap-on',
    'cgroup-driver kubelet-cgroups enforce-node-allocatable cpu-manager-policy reserved-cpus',
    'system-reserved system-reserved-cgroup kube-reserved kube-reserved-cgroup',
    'eviction-hard eviction-soft eviction-soft-grace-period image-gc-high-threshold image-gc-low-threshold',
  ]
    .flatMap((names) => names.split(' '))
    .map((name) => [name, undefined]),
);

/** Returns the profile for the version of kubeadm's API in which the user has written this kind, or else any other kind. */
export function profileForDocuments(
  profile: KubernetesProfile,
  documents: readonly KubeadmDocument[],
  kind: KubeadmKind,
): KubernetesProfile {
  const apiVersion = [...documents.filter((one) => one.kind === kind), ...documents]
    .map(({ yaml }) => String(valueAtPath(yaml.value, ['apiVersion'])))
    .find((version) => version.startsWith('kubeadm.k8s.io/'));
  if (apiVersion === undefined || apiVersion === profile.kubeadm.apiVersion) return profile;
  const isOld = /v1beta[1-3]$/.test(apiVersion);
  const kubeadm: KubernetesProfile['kubeadm'] = {
    ...profile.kubeadm,
    apiVersion,
    extraArgs: isOld ? 'mapping' : 'list',
    discoveryTimeout: isOld ? 'discovery.timeout' : 'timeouts.discovery',
    ecdsaKeys: {},
    patchesPods: !/v1beta[12]$/.test(apiVersion),
  };
  return { ...profile, kubeadm };
}

/** These settings save time between scenarios. They also shorten outages, so a lab with the user's files does not get them. */
function kubeletShortcuts({ kubelet }: KubernetesProfile): YamlMapping {
  return {
    // By default, the restart back-off doubles with each crash, so a scenario's result would depend on earlier scenarios. One second is
    // the shortest back-off that kubelet accepts. With a longer back-off, kubelet retries the container only after 10 to 15 s.
    ...(kubelet.limitsRestartPauses && {
      featureGates: { KubeletCrashLoopBackOffMax: true },
      crashLoopBackOff: { maxContainerRestartPeriod: '1s' },
    }),
    // Up to v1.20 kubelet reports a pod as Ready only at its next sync, by default after 60 to 90 s (kubernetes/kubernetes#95140).
    // Scenarios that restart control-plane pods would have to wait for that.
    syncFrequency: '10s',
  };
}

export function kubeletLayers(profile: KubernetesProfile, hasUserFiles: boolean): KubeadmLayers {
  const { kubelet } = profile;
  return {
    kind: 'KubeletConfiguration',
    defaults: { apiVersion: kubelet.apiVersion, ...(!hasUserFiles && kubeletShortcuts(profile)) },
    required: {
      cgroupDriver: kubelet.cgroupDriver,
      failSwapOn: false,
      ...(kubelet.mayRefuseCgroupV1 && { failCgroupV1: false }),
      // The hosts share the machine's disk. A full disk must not evict pods or delete preloaded images.
      evictionHard: { 'memory.available': '0%', 'nodefs.available': '0%', 'imagefs.available': '0%' },
      evictionSoft: undefined,
      evictionSoftGracePeriod: undefined,
      imageGCHighThresholdPercent: 100,
      imageGCLowThresholdPercent: 99,
      // These settings describe the size, kernel, cgroups and runtime of real machines.
      systemReserved: undefined,
      kubeReserved: undefined,
      systemReservedCgroup: undefined,
      kubeReservedCgroup: undefined,
      reservedSystemCPUs: undefined,
      cpuManagerPolicy: undefined,
      enforceNodeAllocatable: undefined,
      kubeletCgroups: undefined,
      protectKernelDefaults: undefined,
      containerRuntimeEndpoint: undefined,
      // Pods get no search domain of their host: nothing answers for it, and musl gives up at the first domain that fails.
      resolvConf: '',
    },
  };
}

export function kubeProxyLayers(
  topology: DescribedTopology,
  { kubeProxy }: KubernetesProfile,
): KubeadmLayers {
  return {
    kind: 'KubeProxyConfiguration',
    defaults: { apiVersion: kubeProxy.apiVersion, clusterCIDR: topology.podNetwork },
    required: {
      // Zero values stop kube-proxy from changing the kernel's conntrack settings. In a container such a change fails, and kube-proxy would
      // exit.
      conntrack: { maxPerCore: 0, min: 0, tcpEstablishedTimeout: '0s', tcpCloseWaitTimeout: '0s' },
      // The other modes need modules that the machine's kernel may lack, and holdfast waits for kube-proxy's rules in iptables.
      mode: undefined,
    },
  };
}
