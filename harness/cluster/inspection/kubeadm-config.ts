// Reads the inputs from which kubeadm generates static pod manifests: the ConfigMap kubeadm-config, and the patches that `upgrade.flags`
// names.
import { z } from 'zod';
import { parseYaml } from '../../config/yaml-documents.ts';
import type { Host } from '../../hosts/host.ts';
import { callTypedApi, ignoreHttpStatus } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import type { Description } from '../../domain/description.ts';
import type { KubeadmSettings, LostFlag } from '../../domain/kubeadm-flags.ts';
import { EnvironmentError } from '../../util/errors.ts';
import { flagValue, parseCommandLineFlags } from '../survey/manifests.ts';

/** A field such as apiServer.extraArgs is a mapping before kubeadm's v1beta4, and a list from v1beta4 on. */
const extraArgsSchema = z.union([
  z.array(z.object({ name: z.string(), value: z.coerce.string().default('') })),
  z
    .record(z.string(), z.coerce.string())
    .transform((mapping) => Object.entries(mapping).map(([name, value]) => ({ name, value }))),
]);
const kubeadmComponentSchema = z.object({
  extraArgs: extraArgsSchema.nullish(),
  extraVolumes: z.array(z.object({ mountPath: z.string() })).nullish(),
  certSANs: z.array(z.string()).nullish(),
  dataDir: z.string().optional(),
});
const externalEtcdSchema = z.object({
  endpoints: z.array(z.string()),
  caFile: z.string().default(''),
  certFile: z.string().default(''),
  keyFile: z.string().default(''),
});
const clusterConfigurationSchema = z.object({
  kind: z.literal('ClusterConfiguration'),
  apiServer: kubeadmComponentSchema.nullish(),
  controllerManager: kubeadmComponentSchema.nullish(),
  scheduler: kubeadmComponentSchema.nullish(),
  etcd: z
    .object({ local: kubeadmComponentSchema.nullish(), external: externalEtcdSchema.nullish() })
    .nullish(),
  certificatesDir: z.string().default('/etc/kubernetes/pki'),
  clusterName: z.string().default('kubernetes'),
  controlPlaneEndpoint: z.string().optional(),
  networking: z
    .object({
      dnsDomain: z.string().default('cluster.local'),
      serviceSubnet: z.string().default('10.96.0.0/12'),
      podSubnet: z.string().optional(),
    })
    .prefault({}),
});

export interface KubeadmConfig extends KubeadmSettings {
  readonly controlPlaneEndpoint: string | undefined;
  readonly certSANs: readonly string[];
  /** The mount paths of each component's extraVolumes, by component name. */
  readonly extraMounts: Readonly<Record<string, readonly string[]>>;
}

/** @throws EnvironmentError if the text is not a valid ClusterConfiguration */
export function parseKubeadmConfig(text: string): KubeadmConfig {
  const parsed = clusterConfigurationSchema.safeParse(parseYaml(text, true).documents[0]?.value);
  if (!parsed.success) {
    const where = parsed.error.issues[0]?.path.join('.') || 'its top level';
    throw new EnvironmentError(`the ClusterConfiguration in kubeadm-config is invalid at ${where}`);
  }
  const { apiServer, controllerManager, scheduler, etcd, networking, ...rest } = parsed.data;
  const programs = Object.entries({
    'kube-apiserver': apiServer,
    'kube-controller-manager': controllerManager,
    'kube-scheduler': scheduler,
    ...(!etcd?.external && { etcd: etcd?.local }),
  });
  const byProgram = <T>(
    read: (settings?: z.infer<typeof kubeadmComponentSchema> | null) => T,
  ): Record<string, T> => Object.fromEntries(programs.map(([name, settings]) => [name, read(settings)]));
  return {
    ...networking,
    podSubnet: networking.podSubnet || undefined,
    certificatesDir: rest.certificatesDir,
    clusterName: rest.clusterName,
    controlPlaneEndpoint: rest.controlPlaneEndpoint || undefined,
    certSANs: apiServer?.certSANs ?? [],
    extraArgs: byProgram((one) =>
      parseCommandLineFlags((one?.extraArgs ?? []).map((arg) => `--${arg.name}=${arg.value}`)),
    ),
    extraMounts: byProgram((one) => (one?.extraVolumes ?? []).map(({ mountPath }) => mountPath)),
    etcdDataDir: etcd?.local?.dataDir ?? '/var/lib/etcd',
    externalEtcd: etcd?.external ? externalEtcdFlags(etcd.external) : undefined,
  };
}

function externalEtcdFlags(etcd: z.infer<typeof externalEtcdSchema>): Readonly<Record<string, string>> {
  return {
    'etcd-servers': etcd.endpoints.join(),
    'etcd-cafile': etcd.caFile,
    'etcd-certfile': etcd.certFile,
    'etcd-keyfile': etcd.keyFile,
  };
}

/** Returns undefined if the cluster has no kubeadm-config ConfigMap, which means that kubeadm did not build it. */
export async function readKubeadmConfig(api: KubeApi): Promise<KubeadmConfig | undefined> {
  const found = await callTypedApi(api, ({ core }) =>
    core.readNamespacedConfigMap({ namespace: 'kube-system', name: 'kubeadm-config' }),
  ).catch(ignoreHttpStatus(404));
  const text = found?.data?.['ClusterConfiguration'];
  return text === undefined ? undefined : parseKubeadmConfig(text);
}

export interface KubeadmPatches {
  readonly folder: string | undefined;
  /** Returns the text of all patches for a target (a component or "kubeletconfiguration"), without comments. */
  readonly textFor: (target: string) => string;
}

/** Splits the topology's `upgrade.flags` into arguments and removes the quotes. */
export function kubeadmUpgradeArgs({ upgrade }: Description): readonly string[] {
  const { flags = '' } = upgrade && 'kubeadm' in upgrade ? upgrade : {};
  return flags.replaceAll(/["']/g, '').split(/\s+/);
}

/**
 * A script that prints all patch files in a folder. kubeadm applies the .yaml and .json files whose name starts with the name of the
 * target.
 */
const PRINT_PATCHES_SCRIPT = `cd "$1"
for file in *.yaml *.json; do [ ! -f "$file" ] || { printf '\\n@@ %s\\n' "$file"; cat "$file"; }; done`;

/**
 * Reads the kubeadm patches from the folder that --patches names, or that the --config file names.
 * @throws HoldfastError if the patches cannot be read
 */
export async function readKubeadmPatches(host: Host, topology: Description): Promise<KubeadmPatches> {
  const words = kubeadmUpgradeArgs(topology);
  const file = flagValue({ words }, 'config');
  const configured = file === undefined ? '' : (await host.download(file)).toString();
  const folder =
    flagValue({ words }, '(?:experimental-)?patches') ??
    /^[^#\n]*\bdirectory: *["']?([^\s"',}]+)/m.exec(configured)?.[1];
  if (folder === undefined) return { folder, textFor: () => '' };
  const { stdout, exitCode } = await host.run(['sh', '-euc', PRINT_PATCHES_SCRIPT, 'sh', folder], {
    acceptExitCodes: [0, 1, 2],
  });
  if (exitCode !== 0 || !folder.startsWith('/'))
    throw new EnvironmentError(`${host.name}: cannot read ${folder}, the patches of upgrade.flags`, {
      hint: 'use the absolute path of a folder that exists on every control-plane node',
    });
  const files = stdout.replaceAll(/^\s*#.*/gm, '').split(/^@@ /m);
  return { folder, textFor: (target) => files.filter((one) => one.startsWith(target)).join('\n') };
}

/** Returns true if a patch mentions the flag. Such a patch is assumed to set the flag. */
export function isFlagSetByPatch({ program, flag }: LostFlag, { textFor }: KubeadmPatches): boolean {
  return new RegExp(`--${flag}(?![\\w-])`).test(textFor(program));
}
