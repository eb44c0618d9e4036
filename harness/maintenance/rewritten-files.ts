// Finds the settings that a node would lose when kubeadm rewrites its manifests and kubelet's configuration from the cluster's ConfigMaps.
import type { V1ConfigMap } from '@kubernetes/client-node';
import {
  isFlagSetByPatch,
  type KubeadmConfig,
  parseKubeadmConfig,
  type KubeadmPatches,
  readKubeadmPatches,
} from '../cluster/inspection/kubeadm-config.ts';
import {
  parseCommandLineFlags,
  parseStaticPodManifest,
  type StaticPod,
} from '../cluster/survey/manifests.ts';
import { parseYaml } from '../config/yaml-documents.ts';
import { ANY_EXIT_CODE, type Host } from '../hosts/host.ts';
import type { Description } from '../domain/description.ts';
import { KUBEADM_ADMIN_KUBECONFIG } from '../domain/distributions.ts';
import { describeLostFlag, flagsLostOnRewrite } from '../domain/kubeadm-flags.ts';
import { minorVersionOf } from '../domain/versions.ts';
import { EnvironmentError } from '../util/errors.ts';
import { lastLine } from '../util/text.ts';
import { CHECK_TIMEOUT_MS } from './obstacles.ts';

export const KUBELET_CONFIG_PATH = '/var/lib/kubelet/config.yaml';
/** Matches the paths that kubeadm mounts by default, apart from its folder of certificates. */
const STANDARD_MOUNTS = /^\/etc\/(ssl\/certs|pki|kubernetes\/[\w-]+\.conf)|ca-certificates|kubelet-plugins/;
/** kubeadm sets these keys of kubelet's configuration separately for each node, so they are never lost. */
const PER_NODE_KUBELET_KEYS = ['resolvConf', 'containerRuntimeEndpoint'];
/** If one of these keys gets another value, kubelet or the static pods do not start. */
const CRITICAL_KUBELET_KEYS = ['cgroupDriver', 'failSwapOn', 'failCgroupV1', 'staticPodPath'];

/** This script prints a ConfigMap as JSON. It retries, because the API may be briefly unavailable after the VIP has moved. */
const READ_CONFIG_MAP_SCRIPT = `for attempt in 1 2 3; do
  kubectl --kubeconfig ${KUBEADM_ADMIN_KUBECONFIG} --request-timeout 10s -n kube-system get configmap "$1" --ignore-not-found -o json && exit
  sleep 1
done
exit 1`;

/** The configuration that kubeadm would read on a node: its ConfigMaps and its patches. */
export interface KubeadmInput {
  readonly config: KubeadmConfig;
  /** The ClusterConfiguration in `config`, as its original YAML text. */
  readonly text: string;
  readonly kubeletMap: { readonly name: string; readonly text: string };
  readonly patches: KubeadmPatches;
}

/**
 * Reads kubeadm's configuration on the host, with the same credentials that kubeadm uses.
 * @throws HoldfastError if a part cannot be read
 */
export async function readKubeadmInput(host: Host, topology: Description): Promise<KubeadmInput> {
  const text = await readConfigMapKey(host, 'kubeadm-config', 'ClusterConfiguration');
  const [, version = topology.cluster.kubernetesVersion] = /^kubernetesVersion: *(\S+)/m.exec(text) ?? [];
  const name =
    minorVersionOf(version) < 24 ? `kubelet-config-1.${minorVersionOf(version)}` : 'kubelet-config';
  return {
    config: parseKubeadmConfig(text),
    text,
    kubeletMap: { name, text: await readConfigMapKey(host, name, 'kubelet') },
    patches: await readKubeadmPatches(host, topology),
  };
}

async function readConfigMapKey(host: Host, name: string, key: string): Promise<string> {
  const { stdout, stderr, exitCode } = await host.run(['sh', '-c', READ_CONFIG_MAP_SCRIPT, 'sh', name], {
    acceptExitCodes: ANY_EXIT_CODE,
    timeoutMs: CHECK_TIMEOUT_MS,
  });
  if (exitCode !== 0)
    throw new EnvironmentError(
      `${host.name} cannot read ${name} with ${KUBEADM_ADMIN_KUBECONFIG}: ${lastLine(stderr)}`,
    );
  const text = (JSON.parse(stdout || '{}') as V1ConfigMap).data?.[key];
  if (text !== undefined) return text;
  throw new EnvironmentError(`kubeadm needs ${key} in the ConfigMap kube-system/${name}, which is missing`);
}

export async function readStaticPodManifest(host: Host, program: string): Promise<StaticPod> {
  const path = `/etc/kubernetes/manifests/${program}.yaml`;
  const [pod] = parseStaticPodManifest((await host.download(path)).toString());
  if (!pod) throw new EnvironmentError(`${host.name}: ${path} is not a valid manifest`);
  return pod;
}

/**
 * Lists the settings that would be lost when kubeadm rewrites the node's files.
 * @param programs the programs whose manifests kubeadm rewrites
 * @returns clauses for `MaintenanceOperation.obstacles`
 */
export async function findLostSettings(
  host: Host,
  programs: readonly string[],
  input: KubeadmInput,
): Promise<readonly string[]> {
  const lost = await Promise.all(
    programs.map(async (program) =>
      lostManifestSettings(host.name, program, await readStaticPodManifest(host, program), input),
    ),
  );
  return [...lost.flat(), ...(await lostKubeletSettings(host, input))];
}

function lostManifestSettings(
  host: string,
  name: string,
  pod: StaticPod,
  input: KubeadmInput,
): readonly string[] {
  const { config, patches } = input;
  const flags = parseCommandLineFlags(pod.words);
  const lost = flagsLostOnRewrite({ host, name, flags, isRunning: true }, config)
    .filter((one) => !isFlagSetByPatch(one, patches))
    .map(describeLostFlag);
  const mounts = lostMounts(name, pod, input).map((path) => `the volume ${path}`);
  const clauses = [];
  if (lost.length + mounts.length > 0)
    clauses.push(
      `${name} on ${host} would lose ${[...lost, ...mounts].join(', ')}, which kubeadm-config lacks ` +
        '(add what is missing to extraArgs and extraVolumes there, or name your --patches in upgrade.flags)',
    );
  if (
    name === 'kube-apiserver' &&
    flags['anonymous-auth'] === 'false' &&
    !/Probe/.test(patches.textFor(name))
  )
    clauses.push(
      `${name} on ${host} refuses anonymous requests, so it would fail the probes that kubeadm writes ` +
        '(replace the probes with a patch, and name your --patches in upgrade.flags)',
    );
  return clauses;
}

/** Returns the mounts that a rewritten manifest would lack. A mount counts only if a flag names a file in it. */
function lostMounts(program: string, pod: StaticPod, { config, patches }: KubeadmInput): readonly string[] {
  const isIn = (path: string, folder: string): boolean => `${path}/`.startsWith(folder.replace(/\/?$/, '/'));
  const kept = [config.certificatesDir, config.etcdDataDir, ...(config.extraMounts[program] ?? [])];
  const ofEtcd = Object.values(config.externalEtcd ?? {});
  const paths = Object.values(parseCommandLineFlags(pod.words)).filter(
    (path) => !ofEtcd.includes(path) && !kept.some((folder) => isIn(path, folder)),
  );
  return Object.keys(pod.mounts ?? {})
    .filter((mount) => !STANDARD_MOUNTS.test(mount) && !patches.textFor(program).includes(mount))
    .filter((mount) => paths.some((path) => isIn(path, mount)));
}

/**
 * Reports kubelet settings that the ConfigMap lacks, and critical settings whose values differ. Other values may differ on purpose, because
 * an upgrade is how a changed ConfigMap reaches the nodes.
 */
async function lostKubeletSettings(
  host: Host,
  { kubeletMap, patches }: KubeadmInput,
): Promise<readonly string[]> {
  const own = parseKubeletConfig((await host.download(KUBELET_CONFIG_PATH)).toString());
  const shared = parseKubeletConfig(kubeletMap.text);
  // Empty values are ignored, because each release of kubeadm writes a different set of them.
  const isEmpty = (value: unknown): boolean => /^(0|"(0s)?"|null|\{\}|\[\])$/.test(JSON.stringify(value));
  const lost = Object.keys(own)
    .filter((key) => (CRITICAL_KUBELET_KEYS.includes(key) ? own[key] !== shared[key] : !(key in shared)))
    .filter((key) => !isEmpty(own[key]) && !PER_NODE_KUBELET_KEYS.includes(key))
    .filter((key) => !patches.textFor('kubeletconfiguration').includes(key));
  if (lost.length === 0) return [];
  return [
    `kubelet on ${host.name} would lose ${lost.join(', ')} of ${KUBELET_CONFIG_PATH}, which the ConfigMap ${kubeletMap.name} lacks ` +
      '(add what is missing there, or name your --patches in upgrade.flags)',
  ];
}

function parseKubeletConfig(text: string): Readonly<Record<string, unknown>> {
  return (parseYaml(text, true).documents[0]?.value ?? {}) as Readonly<Record<string, unknown>>;
}
