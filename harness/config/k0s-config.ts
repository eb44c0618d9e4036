// Reads the settings that affect availability from a k0s.yaml, or from a k0sctl.yaml or K0sControlPlane that embeds one.
import { z } from 'zod';
import type { K0sConfig, K0sKeepalived } from '../domain/k0s.ts';
import type { VrrpInstance } from '../domain/vrrp.ts';
import type { YamlFile } from './kube-vip/manifests.ts';
import { isPlaceholderValue } from './placeholders.ts';
import { deepMerge } from './read-topology.ts';
import { isMapping } from './yaml-documents.ts';

/** As in k0s, a key without a value counts as absent. Keys that the schema does not list are ignored. */
const optionalMapping = <Shape extends z.core.$ZodLooseShape>(shape: Shape) =>
  z.object(shape, { error: 'a mapping' }).nullish();
const optionalList = <Item extends z.ZodType>(item: Item) => z.array(item, { error: 'a list' }).nullish();
const textSchema = z.string({ error: 'a text' });
const placeholderSchema = textSchema.refine(isPlaceholderValue, { abort: true });
const optionalIntegerSchema = z.union([z.int(), placeholderSchema], 'a whole number').nullish();
const optionalBooleanSchema = z.union([z.boolean(), placeholderSchema], 'true or false').nullish();

const vrrpInstanceSchema = z.object(
  {
    virtualIPs: optionalList(textSchema),
    virtualRouterID: optionalIntegerSchema,
    advertIntervalSeconds: optionalIntegerSchema,
    authPass: z.union([textSchema, z.number()], { error: 'a text' }).nullish(),
    unicastSourceIP: textSchema.nullish(),
    unicastPeers: optionalList(textSchema),
  },
  { error: 'a mapping' },
);

const k0sSpecSchema = optionalMapping({
  api: optionalMapping({ address: textSchema.nullish(), externalAddress: textSchema.nullish() }),
  storage: optionalMapping({
    type: textSchema.nullish(),
    etcd: optionalMapping({
      externalCluster: optionalMapping({}),
      extraArgs: optionalMapping({ 'election-timeout': z.unknown().optional() }),
    }),
    kine: optionalMapping({ dataSource: textSchema.nullish() }),
  }),
  network: optionalMapping({
    nodeLocalLoadBalancing: optionalMapping({ enabled: optionalBooleanSchema }),
    controlPlaneLoadBalancing: optionalMapping({
      enabled: optionalBooleanSchema,
      keepalived: optionalMapping({
        vrrpInstances: optionalList(vrrpInstanceSchema),
        virtualServers: optionalList(z.unknown()),
        disableLoadBalancer: optionalBooleanSchema,
      }),
    }),
  }),
});

/** Rejects a host-level key that is indented too far, as k0sctl does. */
const misplacedHostKeySchema = z.never({ error: 'this key one level higher, beside ssh' }).optional();
const hostConnectionSchema = optionalMapping({
  address: textSchema.nullish(),
  role: misplacedHostKeySchema,
  installFlags: misplacedHostKeySchema,
  privateAddress: misplacedHostKeySchema,
  privateInterface: misplacedHostKeySchema,
});
const K0S_HOST_ROLES = ['controller', 'worker', 'controller+worker', 'single'] as const;
const k0sFileSchema = z.object({ spec: k0sSpecSchema });
const controlPlaneSchema = z.object({
  spec: optionalMapping({
    k0sConfigSpec: optionalMapping({ k0s: optionalMapping({ spec: k0sSpecSchema }) }),
  }),
});
const k0sctlFileSchema = z.object({
  spec: optionalMapping({
    hosts: optionalList(
      optionalMapping({
        role: z.union([z.enum(K0S_HOST_ROLES), placeholderSchema], K0S_HOST_ROLES.join(', ')).nullish(),
        privateAddress: textSchema.nullish(),
        ssh: hostConnectionSchema,
        openSSH: hostConnectionSchema,
        installFlags: optionalList(textSchema),
      }),
    ),
    k0s: optionalMapping({ config: optionalMapping({ spec: k0sSpecSchema }) }),
  }),
});

/** k0s's default router ID for the first VRRP instance. Each further instance gets the next number. */
const FIRST_ROUTER_ID = 51;

/**
 * Returns one configuration per k0sctl cluster, with its ClusterConfig documents merged in as k0sctl does, and one per remaining k0s.yaml.
 * @throws UsageError with the location of every invalid value
 */
export function parseK0sConfigs(files: readonly YamlFile[]): readonly K0sConfig[] {
  const documents = files.flatMap(({ file, documents: all }) => all.map((document) => ({ file, document })));
  const of = (program: string): typeof documents =>
    documents.filter(({ document }) => detectK0sFileKind(document.value) === program);
  const [clusters, own] = [of('k0sctl'), of('k0s')];
  // A separate k0s.yaml is merged only if it is the only one. Several such files are assumed to be copies from the individual controllers.
  const isOnePair = clusters.length === 1 && own.length === 1;
  const merged = clusters.map(({ file, document }): K0sConfig => {
    const { hosts, k0s } = document.parse(k0sctlFileSchema).spec ?? {};
    const parts = own.filter((one) => isOnePair || one.file === file);
    return {
      files: [...new Set([file, ...parts.map((one) => one.file)])],
      spec: parts.reduce<K0sConfig['spec']>(
        (below, one) => deepMerge(below, one.document.parse(k0sFileSchema).spec ?? {}) as K0sConfig['spec'],
        k0s?.config?.spec,
      ),
      hosts: (hosts ?? []).map((host) => ({
        isController: host?.role !== 'worker',
        isWorker: host?.role !== 'controller' || host.installFlags?.includes('--enable-worker') === true,
        addresses: [host?.privateAddress, host?.ssh?.address, host?.openSSH?.address].flatMap(
          (one) => one ?? [],
        ),
      })),
    };
  });
  const single = own.filter(({ file }) => !merged.some((one) => one.files.includes(file)));
  return [
    ...merged,
    ...single.map(({ file, document }) => ({
      files: [file],
      spec: document.parse(k0sFileSchema).spec,
      hosts: undefined,
    })),
    ...of('Cluster API').map(({ file, document }) => ({
      files: [file],
      spec: document.parse(controlPlaneSchema).spec?.k0sConfigSpec?.k0s?.spec,
      hosts: undefined,
    })),
  ];
}

/** Returns "k0s", "k0sctl" or "Cluster API". A k0s.yaml is also recognised without an apiVersion, because k0s merges the file over its defaults. */
function detectK0sFileKind(document: unknown): string | undefined {
  if (!isMapping(document)) return undefined;
  const { apiVersion, kind = 'ClusterConfig', spec: given } = document;
  if (kind === 'K0sControlPlane') return 'Cluster API';
  if (typeof apiVersion === 'string') return /^(k0s|k0sctl)\.k0sproject\.io\//.exec(apiVersion)?.[1];
  return kind === 'ClusterConfig' &&
    isMapping(given) &&
    ['api', 'network', 'storage'].some((key) => key in given)
    ? 'k0s'
    : undefined;
}

/** Returns k0s's keepalived settings, or an empty object if control-plane load balancing is disabled. */
export function k0sKeepalivedSettings(config: K0sConfig): K0sKeepalived {
  const balancing = config.spec?.network?.controlPlaneLoadBalancing;
  return (balancing?.enabled === true && balancing.keepalived) || {};
}

/** Returns true if k0s's built-in reverse proxy balances the traffic to its VIP. */
export function hasK0sProxy(config: K0sConfig): boolean {
  const { vrrpInstances, virtualServers, disableLoadBalancer } = k0sKeepalivedSettings(config);
  return Boolean(vrrpInstances?.length) && !virtualServers?.length && !disableLoadBalancer;
}

/** Returns the VRRP instances that k0s would configure on one controller. */
export function k0sVrrpInstances(
  config: K0sConfig,
  host: string,
  address = '0.0.0.0',
): readonly VrrpInstance[] {
  return (k0sKeepalivedSettings(config).vrrpInstances ?? []).map((one, index) => ({
    ...{ host, address, name: `vrrpInstances[${index}]` },
    ...{ state: 'BACKUP', priority: 200, preempt: true, trackScripts: [] },
    virtualRouterId: Number(one.virtualRouterID) || FIRST_ROUTER_ID + index,
    advertIntervalS: Number(one.advertIntervalSeconds) || 1,
    virtualAddresses: one.virtualIPs ?? [],
    authentication: String(one.authPass ?? ''),
    ...(one.unicastSourceIP && { sourceAddress: one.unicastSourceIP }),
    ...(one.unicastPeers?.length && { unicastPeers: one.unicastPeers }),
    ...(Object.values(one).flat().some(isPlaceholderValue) && { incomplete: true }),
  }));
}
