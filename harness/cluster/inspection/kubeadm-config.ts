// Reads the inputs from which kubeadm generates static pod manifests: the ConfigMap kubeadm-config, and the patches that `upgrade.flags`
// names.
import { z } from 'zod';
import { parseYaml } from '../../config/yaml-documents.ts';
import type { Host } from '../../hosts/host.ts';
import { call, unless } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import type { Description } from '../../domain/description.ts';
import type { KubeadmSettings, LostFlag } from '../../domain/kubeadm-flags.ts';
import { EnvironmentError } from '../../util/errors.ts';
import { flagOf, flagsOf } from '../survey/manifests.ts';

/** A field such as apiServer.extraArgs is a mapping before kubeadm's v1beta4, and a list from v1beta4 on. */
const extraArgs = z.union([
  z.array(z.object({ name: z.string(), value: z.coerce.string().default('') })),
  z
    .record(z.string(), z.coerce.string())
    .transform((mapping) => Object.entries(mapping).map(([name, value]) => ({ name, value }))),
]);
const component = z.object({
  extraArgs: extraArgs.nullish(),
  extraVolumes: z.array(z.object({ mountPath: z.string() })).nullish(),
  certSANs: z.array(z.string()).nullish(),
  dataDir: z.string().optional(),
});
const external = z.object({
  endpoints: z.array(z.string()),
  caFile: z.string().default(''),
  certFile: z.string().default(''),
  keyFile: z.string().default(''),
});
const clusterConfiguration = z.object({
  kind: z.literal('ClusterConfiguration'),
  apiServer: component.nullish(),
  controllerManager: component.nullish(),
  scheduler: component.nullish(),
  etcd: z.object({ local: component.nullish(), external: external.nullish() }).nullish(),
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
  const parsed = clusterConfiguration.safeParse(parseYaml(text, true).documents[0]?.value);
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
  const byProgram = <T>(read: (settings?: z.infer<typeof component> | null) => T): Record<string, T> =>
    Object.fromEntries(programs.map(([name, settings]) => [name, read(settings)]));
  return {
    ...networking,
    podSubnet: networking.podSubnet || undefined,
    certificatesDir: rest.certificatesDir,
    clusterName: rest.clusterName,
    controlPlaneEndpoint: rest.controlPlaneEndpoint || undefined,
    certSANs: apiServer?.certSANs ?? [],
    extraArgs: byProgram((one) => flagsOf((one?.extraArgs ?? []).map((arg) => `--${arg.name}=${arg.value}`))),
    extraMounts: byProgram((one) => (one?.extraVolumes ?? []).map(({ mountPath }) => mountPath)),
    etcdDataDir: etcd?.local?.dataDir ?? '/var/lib/etcd',
    externalEtcd: etcd?.external ? externalEtcdFlags(etcd.external) : undefined,
  };
}

function externalEtcdFlags(etcd: z.infer<typeof external>): Readonly<Record<string, string>> {
  return {
    'etcd-servers': etcd.endpoints.join(),
    'etcd-cafile': etcd.caFile,
    'etcd-certfile': etcd.certFile,
    'etcd-keyfile': etcd.keyFile,
  };
}

/** Returns undefined if the cluster has no kubeadm-config ConfigMap, which means that kubeadm did not build it. */
export async function readKubeadmConfig(api: Api): Promise<KubeadmConfig | undefined> {
  const found = await call(api, ({ core }) =>
    core.readNamespacedConfigMap({ namespace: 'kube-system', name: 'kubeadm-config' }),
  ).catch(unless(404));
  const text = found?.data?.['ClusterConfiguration'];
  return text === undefined ? undefined : parseKubeadmConfig(text);
}

export interface Patches {
  readonly folder: string | undefined;
  /** Returns the text of all patches for a target (a component or "kubeletconfiguration"), without comments. */
  readonly textFor: (target: string) => string;
}

/** Splits the topology's `upgrade.flags` into arguments and removes the quotes. */
export function upgradeWords({ upgrade }: Description): readonly string[] {
  const { flags = '' } = upgrade && 'kubeadm' in upgrade ? upgrade : {};
  return flags.replaceAll(/["']/g, '').split(/\s+/);
}

/**
 * A script that prints all patch files in a folder. kubeadm applies the .yaml and .json files whose name starts with the name of the
 * target.
 */
const PRINT_PATCHES = `cd "$1"
for file in *.yaml *.json; do [ ! -f "$file" ] || { printf '\\n@@ %s\\n' "$file"; cat "$file"; }; done`;

/**
 * Reads the kubeadm patches from the folder that --patches names, or that the --config file names.
 * @throws HoldfastError if the patches cannot be read
 */
export async function readPatches(host: Host, topology: Description): Promise<Patches> {
  const words = upgradeWords(topology);
  const file = flagOf({ words }, 'config');
  const configured = file === undefined ? '' : (await host.download(file)).toString();
  const folder =
    flagOf({ words }, '(?:experimental-)?patches') ??
    /^[^#\n]*\bdirectory: *["']?([^\s"',}]+)/m.exec(configured)?.[1];
  if (folder === undefined) return { folder, textFor: () => '' };
  const { stdout, exitCode } = await host.run(['sh', '-euc', PRINT_PATCHES, 'sh', folder], {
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
export function isPatched({ program, flag }: LostFlag, { textFor }: Patches): boolean {
  return new RegExp(`--${flag}(?![\\w-])`).test(textFor(program));
}
