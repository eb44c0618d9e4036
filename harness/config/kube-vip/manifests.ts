// Finds kube-vip's configuration in pods, pod templates, lists, Helm values, and files that are embedded in other files, as in Cluster API.
import { posix } from 'node:path';
import { KUBEADM_ADMIN_KUBECONFIG } from '../../domain/distributions.ts';
import type { KubeVipManifest } from '../../domain/kube-vip.ts';
import { type LocatedYaml, valueAtPath } from '../located-yaml.ts';
import { placeholderMarker } from '../placeholders.ts';
import { pullsAtEachStart } from './pull-policy.ts';
import { isMapping } from '../yaml-documents.ts';
import {
  type LocatedMapping,
  fromBase64,
  type YamlMapping,
  collectMappings,
  asMappingList,
  scalarToString,
  asStringRecord,
} from './mappings.ts';
import { type KubeVipSettings, parseKubeVipSettings } from './settings.ts';

/** A marker for a value that resolves to the address or name of the pod's own host. */
export const OWN_HOST_MARKER = '(its host)';

/** The defaults in the values.yaml of kube-vip's Helm chart. */
const HELM_CHART_DEFAULTS = { vip_arp: 'true', cp_enable: 'false', svc_enable: 'true', vip_subnet: '32' };

export interface YamlFile {
  readonly file: string;
  readonly text: string;
  readonly documents: readonly LocatedYaml[];
}

/** @returns the manifests, and in `used` the files whose ConfigMaps or Secrets they refer to */
export function findKubeVipManifests(files: readonly YamlFile[]): {
  readonly manifests: readonly KubeVipManifest[];
  readonly used: ReadonlySet<string>;
} {
  const all = files.flatMap(({ file, documents }) =>
    documents.flatMap((one) => collectMappings(one, file, 0)).map((found) => ({ file, found })),
  );
  const used = new Set<string>();
  const lookUpData: ConfigDataLookup = (kind, name) => {
    const source = all.find(
      ({ found: { value } }) => value['kind'] === kind && valueAtPath(value, ['metadata', 'name']) === name,
    );
    if (!source) return undefined;
    used.add(source.file);
    const { data, stringData, sops } = source.found.value;
    const entries = Object.entries(asStringRecord(data)).map(
      ([key, text]) => [key, kind === 'Secret' ? fromBase64(text) : text] as const,
    );
    return sops ? undefined : { ...Object.fromEntries(entries), ...asStringRecord(stringData) };
  };
  const manifests = all.flatMap(({ file, found }) =>
    [
      ...manifestsFromPodSpec(found, lookUpData),
      ...manifestsFromHelmValues(found, lookUpData),
      ...manifestsFromCommands(found),
    ].map((one) => ({
      file,
      line: found.line(),
      ...applyShellCommandEffects(one, files.find((given) => given.file === file)?.text),
    })),
  );
  return { manifests, used };
}

type ConfigDataLookup = (kind: 'ConfigMap' | 'Secret', name: unknown) => KubeVipSettings | undefined;
type UnlocatedKubeVipManifest = Omit<KubeVipManifest, 'file' | 'line'>;

/** Does not match kube-vip-cloud-provider, which is a different program. */
function isKubeVipContainer(image: string, name?: unknown): boolean {
  return (
    /(^|[/-])kube-?vip(-iptables)?([:@]|$)/.test(image) || (name === 'kube-vip' && !image.includes('cloud'))
  );
}

function manifestsFromPodSpec(
  { value: pod, object }: LocatedMapping,
  lookUpData: ConfigDataLookup,
): readonly UnlocatedKubeVipManifest[] {
  const containers = asMappingList(pod['containers']).filter(({ image, name }) =>
    isKubeVipContainer(scalarToString(image), name),
  );
  return containers.map((container) => {
    const one = manifestFromContainer(pod, container, lookUpData);
    const isPatch = container['image'] === undefined;
    const unquoted = asMappingList(container['env']).filter(({ value }) =>
      ['number', 'boolean'].includes(typeof value),
    );
    return {
      ...one,
      ...(isPatch && { unread: ['the manifest that this file patches'], mounts: undefined }),
      alwaysPulls: pullsAtEachStart(scalarToString(container['image']), container['imagePullPolicy']),
      misplaced: ['hostNetwork', 'hostAliases', 'volumes'].filter((key) => key in container),
      unquoted: unquoted.map(({ name }) => scalarToString(name)),
      isStatic: object?.['kind'] === 'Pod' && pod['serviceAccountName'] === undefined,
    };
  });
}

/** Reads Helm values, either for kube-vip's own chart or for a generic chart with kube-vip's image. */
function manifestsFromHelmValues(
  { value, path, object }: LocatedMapping,
  lookUpData: ConfigDataLookup,
): readonly UnlocatedKubeVipManifest[] {
  const { env, envValueFrom, extraArgs } = value;
  const [repository = '', tag = ''] = ['repository', 'tag'].map((key) =>
    scalarToString(valueAtPath(value, ['image', key])),
  );
  const isSet = Object.keys(asStringRecord(env)).some((name) => /^(vip_\w+|(cp|svc|bgp)_enable)$/.test(name));
  if (!isSet && !isKubeVipContainer(repository)) return [];
  const chart =
    valueAtPath(object, ['spec', 'chart', 'spec', 'chart']) ??
    valueAtPath(object, ['spec', 'chartRef', 'name']);
  const isGeneral = path.includes('containers') || !scalarToString(chart ?? 'kube-vip').includes('kube-vip');
  const hasMore = ['valuesFrom', 'valuesSecrets', 'set'].some(
    (key) => valueAtPath(object, ['spec', key]) !== undefined,
  );
  const address = { vip_address: scalarToString(valueAtPath(value, ['config', 'address'])) };
  const fixed = {
    ...(!isGeneral && !hasMore && HELM_CHART_DEFAULTS),
    ...address,
    ...(isMapping(env) && env),
  };
  const container = {
    ...value,
    image: `${repository || 'kube-vip'}${tag && `:${tag}`}`,
    args:
      value['args'] ??
      Object.entries(asStringRecord(extraArgs)).map(([flag, text]) => `--${flag}${text && `=${text}`}`),
    env: [
      ...Object.entries<unknown>(fixed).map(([name, one]) =>
        isMapping(one) ? { name, valueFrom: one['valueFrom'] ?? one } : { name, value: one },
      ),
      ...Object.entries(isMapping(envValueFrom) ? envValueFrom : {}).map(([name, valueFrom]) => ({
        name,
        valueFrom,
      })),
      ...asMappingList(env),
    ],
  };
  const one = manifestFromContainer(value, container, lookUpData);
  const unread = [...one.unread, ...(hasMore ? ['further values of the release'] : [])];
  // A chart has a default policy of its own, so the tag decides nothing.
  const alwaysPulls = [value['imagePullPolicy'], valueAtPath(value, ['image', 'pullPolicy'])].includes(
    'Always',
  );
  return [{ ...one, unread, alwaysPulls, ...((isGeneral || hasMore) && { mounts: undefined }) }];
}

/** Derives the manifest that a "kube-vip manifest" command would print. cloud-init and Cluster API files run this command. */
function manifestsFromCommands({ value }: LocatedMapping): readonly UnlocatedKubeVipManifest[] {
  const script = Object.values(value)
    .flat()
    .map(scalarToString)
    .join('\n')
    .replaceAll(/\\\n|\$\([^()\n]*\)/g, (one) => (one === '\\\n' ? ' ' : placeholderMarker('command')));
  const [, kind, flags] = /^[^#\n]*kube-vip\S* manifest (pod|daemonset) ([^|>;&\n]*)/m.exec(script) ?? [];
  if (flags === undefined) return [];
  const { k8s_config_file: conf = KUBEADM_ADMIN_KUBECONFIG, ...settings } = parseKubeVipSettings(
    flags.replaceAll(/["']/g, '').split(/\s+/),
    {},
  );
  return [
    {
      ...{ image: /kube-vip:[\w.-]+/.exec(script)?.[0] ?? 'kube-vip', settings, unread: [], unquoted: [] },
      ...{
        mounts: flags.includes('--inCluster') ? {} : { [KUBEADM_ADMIN_KUBECONFIG]: conf },
        aliases: { kubernetes: '127.0.0.1' },
        isStatic: kind === 'pod',
        isOnEveryNode: kind !== 'pod' && !flags.includes('--taint'),
      },
    },
  ];
}

/**
 * Accounts for shell commands in the same file. They may fill in values with sed, or add entries to /etc/hosts, which pods on the host
 * network inherit.
 */
function applyShellCommandEffects(one: UnlocatedKubeVipManifest, text = ''): UnlocatedKubeVipManifest {
  const replaced = new Set(
    [...text.matchAll(/\bsed\b[^\n]{0,40}?\bs[/#|](\w{4,})[/#|]/g)].map(([, word]) => word),
  );
  const settings = Object.entries(one.settings).map(
    ([name, value]) => [name, replaced.has(value) ? placeholderMarker(value) : value] as const,
  );
  const hasAlias = /127\.0\.0\.1[\w \t.]* kubernetes(?![\w.-])/.test(text) && text.includes('/etc/hosts');
  return {
    ...one,
    settings: Object.fromEntries(settings),
    aliases: { ...(hasAlias && { kubernetes: '127.0.0.1' }), ...one.aliases },
  };
}

function manifestFromContainer(
  pod: YamlMapping,
  container: YamlMapping,
  lookUpData: ConfigDataLookup,
): UnlocatedKubeVipManifest {
  const { env, unread } = containerEnvironment(container, lookUpData);
  const words = [container['command'], container['args']]
    .flat()
    .map((word) => expandEnvReferences(scalarToString(word), env));
  const settings = parseKubeVipSettings(words, env);
  const mounts = asMappingList(container['volumeMounts']).map(({ name, mountPath, subPath }) => {
    const volume = asMappingList(pod['volumes']).find((one) => one['name'] === name);
    const path = scalarToString(valueAtPath(volume, ['hostPath', 'path']));
    return [
      scalarToString(mountPath).replace(/\/$/, ''),
      path && posix.join(path, scalarToString(subPath)),
    ] as const;
  });
  const aliases = asMappingList(pod['hostAliases']).flatMap(({ ip, hostnames }) =>
    [hostnames].flat().map((name) => [scalarToString(name), scalarToString(ip)] as const),
  );
  const configuration =
    settings['config_file'] ?? (words.includes('start') ? 'the configuration of "kube-vip start"' : []);
  return {
    ...{ image: scalarToString(container['image']), settings, unquoted: [], isStatic: false },
    isOnEveryNode: ['nodeSelector', 'affinity', 'nodeName'].every(
      (key) => Object.keys(pod[key] ?? {}).length === 0,
    ),
    unread: unread.concat(configuration),
    mounts: Object.fromEntries(mounts),
    aliases: Object.fromEntries(aliases),
  };
}

/** Builds the container's environment as kubelet does: envFrom first, then env, whose values may refer to earlier variables. */
function containerEnvironment(
  container: YamlMapping,
  lookUpData: ConfigDataLookup,
): { readonly env: KubeVipSettings; readonly unread: readonly string[] } {
  const env: Record<string, string> = {};
  const unread: string[] = [];
  for (const { configMapRef, secretRef, prefix } of asMappingList(container['envFrom'])) {
    const [kind, name] = [
      secretRef ? 'Secret' : 'ConfigMap',
      valueAtPath(secretRef ?? configMapRef, ['name']),
    ] as const;
    const data = lookUpData(kind, name);
    if (!data) unread.push(`${kind} ${scalarToString(name)}`);
    for (const [key, text] of Object.entries(data ?? {})) env[`${scalarToString(prefix)}${key}`] = text;
  }
  for (const { name, value, valueFrom } of asMappingList(container['env']))
    env[scalarToString(name)] = isMapping(valueFrom)
      ? resolveValueFrom(valueFrom, lookUpData)
      : expandEnvReferences(scalarToString(value), env);
  return { env, unread };
}

function resolveValueFrom(
  { fieldRef, configMapKeyRef, secretKeyRef }: YamlMapping,
  lookUpData: ConfigDataLookup,
): string {
  const field = scalarToString(valueAtPath(fieldRef, ['fieldPath']));
  if (fieldRef)
    return /^(status\.(host|pod)IP|spec\.nodeName)$/.test(field) ? OWN_HOST_MARKER : placeholderMarker(field);
  const kind = secretKeyRef ? 'Secret' : 'ConfigMap';
  const { name = '', key = '' } = asStringRecord(secretKeyRef ?? configMapKeyRef);
  return lookUpData(kind, name)?.[key] ?? placeholderMarker(`${kind} ${name}`);
}

function expandEnvReferences(text: string, env: KubeVipSettings): string {
  return text.replaceAll(/\$\((\w+)\)/g, (_, name: string) => env[name] ?? placeholderMarker(name));
}
