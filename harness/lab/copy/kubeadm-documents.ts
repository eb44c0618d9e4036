// Turns the ConfigMaps of a cluster into the documents from which kubeadm builds the lab, and carries over what was edited on a host.
import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { KubeadmConfig } from '../../cluster/inspection/kubeadm-config.ts';
import { parseCommandLineFlags, toHostPath } from '../../cluster/survey/manifests.ts';
import { asMappingList, scalarToString, type YamlMapping } from '../../config/kube-vip/mappings.ts';
import { valueAtPath } from '../../config/located-yaml.ts';
import { isMapping } from '../../config/yaml-documents.ts';
import { describeLostFlag, flagsLostOnRewrite } from '../../domain/kubeadm-flags.ts';
import { parseKubernetesYaml } from './adapt-files.ts';
import {
  type Flag,
  type FlagContext,
  flagsForLab,
  formatFlag,
  OUTPUT_FLAG_PATTERN,
  parseFlags,
} from './flags.ts';
import type { CopyNotes } from './notes.ts';
import type { PodFile } from './read-host.ts';

export interface KubeadmContext {
  readonly config: KubeadmConfig;
  /** The paths of the copied files. For the ClusterConfiguration, these are the files that every control-plane node has. */
  readonly paths: readonly string[];
  readonly notes: CopyNotes;
}

/** These settings of kubelet name certificates or services that a lab lacks. */
const UNUSABLE_KUBELET_KEYS =
  /^(?:tlsCertFile|tlsPrivateKeyFile|serverTLSBootstrap|staticPodURL\w*|providerID|tracing|(?:memory|topology|cpu)Manager(?:Policy|Scope)\w*|reservedMemory|cgroupRoot|systemCgroups|memorySwap)$/;
/** A lab sets these itself, and kubeadm sets some of them for each host. */
const LAB_KUBELET_KEYS =
  /^(?:cgroupDriver|failSwapOn|failCgroupV1|eviction(?:Hard|Soft\w*)|imageGC\w+Percent|(?:system|kube)Reserved\w*|reservedSystemCPUs|enforceNodeAllocatable|kubeletCgroups|protectKernelDefaults|containerRuntimeEndpoint|resolvConf|staticPodPath)$/;
const LAB_KUBELET_FLAGS =
  /^(?:(?:bootstrap-)?kubeconfig|config|node-ip|node-labels|hostname-override|pod-infra-container-image|container-runtime.*|network-plugin|.*cgroup.*|fail-swap-on|resolv-conf|root-dir|eviction-.*|.*-reserved|register-with-taints)$/;

/** ConfigMaps list many settings without a value. Such a setting would replace a default of the lab. */
function withoutEmptyValues(value: YamlMapping): YamlMapping {
  const entries = Object.entries(value).flatMap(([key, one]): [string, unknown][] => {
    const kept = isMapping(one) && key !== 'extraArgs' ? withoutEmptyValues(one) : one;
    const isEmpty = [undefined, null, '', '0s'].includes(kept as string) || isDeepStrictEqual(kept, {});
    return isEmpty ? [] : [[key, kept]];
  });
  return Object.fromEntries(entries);
}

function mappingAt(value: unknown, ...path: readonly string[]): YamlMapping {
  const found = valueAtPath(value, path);
  return isMapping(found) ? found : {};
}

function without(mapping: YamlMapping, keys: RegExp, onRemoval?: (key: string) => void): YamlMapping {
  for (const key of Object.keys(mapping).filter((one) => keys.test(one))) onRemoval?.(key);
  return Object.fromEntries(Object.entries(mapping).filter(([key]) => !keys.test(key)));
}

function flagContext(
  program: string,
  mounts: Readonly<Record<string, string>>,
  context: KubeadmContext,
): FlagContext {
  return {
    program,
    hasFile: (path) => context.paths.includes(toHostPath({ mounts }, path)),
    certificatesDir: context.config.certificatesDir,
    hasExternalEtcd: context.config.externalEtcd !== undefined,
    note: context.notes.leftOut,
  };
}

/** Returns the type that a volume needs in the lab, or undefined if no remaining flag uses the volume. */
function volumeType(mountPath: string, flags: readonly Flag[]): string | undefined {
  const flag = flags.find(({ value }) => `${value}/`.startsWith(posix.join(mountPath, '/')));
  const isFile = flag?.value === mountPath && !flag.name.endsWith('-dir');
  return (
    flag && (isFile ? (OUTPUT_FLAG_PATTERN.test(flag.name) ? 'FileOrCreate' : 'File') : 'DirectoryOrCreate')
  );
}

function componentForLab(program: string, given: YamlMapping, context: KubeadmContext): YamlMapping {
  const { extraArgs, extraVolumes, extraEnvs, ...rest } = without(given, /^image(?:Repository|Tag)$/);
  const pairs = isMapping(extraArgs)
    ? Object.entries(extraArgs)
    : asMappingList(extraArgs).map(({ name, value }) => [name, value]);
  const volumes = asMappingList(extraVolumes);
  const mounts = Object.fromEntries(
    volumes.map((one) => [String(one['mountPath']), String(one['hostPath'])]),
  );
  const flags = flagsForLab(
    pairs.map(([name, value]) => ({ name: String(name), value: scalarToString(value) })),
    flagContext(program, mounts, context),
  );
  const used = volumes.flatMap((volume) => {
    const pathType = volumeType(String(volume['mountPath']), flags);
    if (pathType === undefined)
      context.notes.leftOut(`the volume ${String(volume['hostPath'])} of ${program}`);
    return pathType === undefined ? [] : { ...volume, pathType };
  });
  const variables = variablesForLab(program, extraEnvs, context.notes);
  return {
    ...rest,
    ...(flags.length > 0 && {
      extraArgs: isMapping(extraArgs)
        ? Object.fromEntries(flags.map(({ name, value }) => [name, value]))
        : flags,
    }),
    ...(used.length > 0 && { extraVolumes: used }),
    ...(variables.length > 0 && { extraEnvs: variables }),
  };
}

/** Other variables are mostly proxies and credentials. */
function variablesForLab(program: string, env: unknown, notes: CopyNotes): readonly YamlMapping[] {
  return asMappingList(env).filter(({ name }) => {
    const isKept =
      /^(?:GO(?:GC|MAXPROCS|MEMLIMIT|DEBUG)|HTTP2_\w+|ETCD_(?:ELECTION_TIMEOUT|HEARTBEAT_INTERVAL))$/.test(
        String(name),
      );
    if (!isKept) notes.leftOut(`the variable ${String(name)} of ${program}`);
    return isKept;
  });
}

export function clusterConfigurationForLab(
  text: string,
  settings: { readonly kubernetesVersion: string; readonly controlPlaneEndpoint: string },
  context: KubeadmContext,
): YamlMapping {
  const given = mappingAt(parseKubernetesYaml(text));
  const component = (program: string, ...path: readonly string[]): YamlMapping =>
    componentForLab(program, mappingAt(given, ...path), context);
  const networking = Object.entries(mappingAt(given, 'networking')).map(([key, value]) => {
    const items = scalarToString(value).split(',');
    if (items.some((one) => one.includes(':'))) context.notes.leftOut(`IPv6 in networking.${key}`);
    return [key, items.filter((one) => !one.includes(':')).join()];
  });
  const { externalEtcd } = context.config;
  if (externalEtcd?.['etcd-cafile'])
    context.notes.leftOut('TLS between the apiservers and the external etcd');
  const endpoints = externalEtcd?.['etcd-servers']?.replaceAll('https:', 'http:').split(',');
  return withoutEmptyValues({
    apiVersion: given['apiVersion'],
    kind: given['kind'],
    ...without(given, /^(?:imageRepository|certificatesDir|dns|proxy)$/),
    ...settings,
    networking: Object.fromEntries(networking),
    apiServer: component('kube-apiserver', 'apiServer'),
    controllerManager: component('kube-controller-manager', 'controllerManager'),
    scheduler: component('kube-scheduler', 'scheduler'),
    etcd: endpoints ? { external: { endpoints } } : { local: component('etcd', 'etcd', 'local') },
  });
}

export function kubeletConfigurationForLab(text: string, { config, notes }: KubeadmContext): YamlMapping {
  const moved = text.replaceAll(config.certificatesDir.replace(/\/?$/, '/'), '/etc/kubernetes/pki/');
  const given = without(withoutEmptyValues(mappingAt(parseKubernetesYaml(moved))), LAB_KUBELET_KEYS);
  const kept = without(given, UNUSABLE_KUBELET_KEYS, (key) =>
    notes.leftOut(`${key} of the KubeletConfiguration`),
  );
  return {
    apiVersion: kept['apiVersion'],
    kind: kept['kind'],
    ...kept,
    staticPodPath: '/etc/kubernetes/manifests',
  };
}

export function kubeProxyConfigurationForLab(text: string, notes: CopyNotes): YamlMapping {
  const given = withoutEmptyValues(mappingAt(parseKubernetesYaml(text)));
  const mode = scalarToString(given['mode'] ?? 'iptables');
  if (mode !== 'iptables') notes.changed(`kube-proxy uses iptables instead of ${mode}`);
  // The lab derives clusterCIDR from the pod network, which has no IPv6.
  const kept = without(given, /^(?:mode|conntrack|hostnameOverride|clusterCIDR|ipvs|nftables|winkernel)$/);
  return { apiVersion: kept['apiVersion'], kind: kept['kind'], ...kept };
}

/** Returns the flags of a running kubelet that neither kubeadm nor the lab sets. */
export function kubeletFlagsForLab(words: readonly string[], context: KubeadmContext): readonly string[] {
  const own = parseFlags(words).filter(({ name }) => !LAB_KUBELET_FLAGS.test(name));
  return flagsForLab(own, flagContext('kubelet', {}, context)).map(formatFlag);
}

/** Returns what distinguishes a static pod from the one that kubeadm would write today. */
export function editsOfPod({ pod, text }: PodFile, { config }: KubeadmContext): readonly string[] {
  const flags = parseCommandLineFlags(pod.words);
  const container = valueAtPath(parseKubernetesYaml(text), ['spec', 'containers', 0]);
  const probe = mappingAt(container, 'livenessProbe');
  const times = [probe['failureThreshold'], probe['periodSeconds'] ?? 10, probe['timeoutSeconds']];
  return [
    ...flagsLostOnRewrite({ host: '', name: pod.name, flags, isRunning: true }, config).map(describeLostFlag),
    ...Object.keys(config.extraArgs[pod.name] ?? {}).flatMap((flag) => (flag in flags ? [] : `no --${flag}`)),
    // kubeadm has written these times since v1.17.
    ...(times.join() === '8,10,15' ? [] : ['the liveness probe']),
    ...(valueAtPath(container, ['resources', 'limits']) === undefined ? [] : ['resource limits']),
  ];
}

/** etcd 3.6 has these flags, and the etcd of a lab may be older. */
const NEWER_ETCD_FLAGS = /^(?:feature-gates|watch-progress-notify-interval)$/;

/** Returns one of kubeadm's static pods without the flags, volumes, variables and containers that a lab cannot have. */
export function kubeadmPodForLab({ pod, text }: PodFile, context: KubeadmContext): YamlMapping {
  const certificates = context.config.certificatesDir.replace(/\/$/, '');
  const given = mappingAt(parseKubernetesYaml(text.replaceAll(certificates, '/etc/kubernetes/pki')));
  const spec = without(mappingAt(given, 'spec'), /^initContainers$/, () =>
    context.notes.leftOut(`the init containers of ${pod.name}`),
  );
  const [{ command, args, env, volumeMounts, ...container } = {}, ...sidecars] = asMappingList(
    spec['containers'],
  );
  for (const { name } of sidecars) context.notes.leftOut(`the container ${String(name)} of ${pod.name}`);
  const [program = pod.name, ...words] = [command ?? [], args ?? []].flat().map(scalarToString);
  const flags = flagsForLab(
    parseFlags(words).filter(({ name }) => pod.name !== 'etcd' || !NEWER_ETCD_FLAGS.test(name)),
    flagContext(pod.name, pod.mounts ?? {}, context),
  );
  const types = new Map(
    asMappingList(volumeMounts).map(({ name, mountPath }) => [name, volumeType(String(mountPath), flags)]),
  );
  const isUsed = ({ name }: YamlMapping): boolean => types.get(name) !== undefined;
  const volumes = asMappingList(spec['volumes'])
    .filter(isUsed)
    .map((volume) =>
      isMapping(volume['hostPath'])
        ? { ...volume, hostPath: { ...volume['hostPath'], type: types.get(volume['name']) } }
        : volume,
    );
  const variables = variablesForLab(pod.name, env, context.notes);
  const metadata = mappingAt(given, 'metadata');
  return {
    ...given,
    metadata: {
      ...metadata,
      annotations: without(mappingAt(metadata, 'annotations'), /^(?!kubeadm\.kubernetes\.io\/)/),
    },
    spec: {
      ...spec,
      containers: [
        {
          command: [program, ...flags.map(formatFlag)],
          ...container,
          ...(variables.length > 0 && { env: variables }),
          volumeMounts: asMappingList(volumeMounts).filter(isUsed),
        },
      ],
      volumes,
    },
  };
}
