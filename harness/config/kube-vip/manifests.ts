// Finds kube-vip's configuration in pods, pod templates, lists, Helm values, and files that are embedded in other files, as in Cluster API.
import { posix } from 'node:path';
import { ADMIN_CONF } from '../../domain/distributions.ts';
import type { KubeVipManifest } from '../../domain/kube-vip.ts';
import { type LocatedYaml, valueAt } from '../located-yaml.ts';
import { unknownValue } from '../placeholders.ts';
import { isMapping } from '../yaml-documents.ts';
import { type Found, fromBase64, type Mapping, mappingsIn, mappingsOf, textOf, textsOf } from './mappings.ts';
import { type KubeVipSettings, kubeVipSettings } from './settings.ts';

/** A marker for a value that resolves to the address or name of the pod's own host. */
export const OWN_HOST = '(its host)';

/** The defaults in the values.yaml of kube-vip's Helm chart. */
const CHART_DEFAULTS = { vip_arp: 'true', cp_enable: 'false', svc_enable: 'true', vip_subnet: '32' };

export interface YamlFile {
  readonly file: string;
  readonly text: string;
  readonly documents: readonly LocatedYaml[];
}

/** @returns the manifests, and in `used` the files whose ConfigMaps or Secrets they refer to */
export function kubeVipManifestsIn(files: readonly YamlFile[]): {
  readonly manifests: readonly KubeVipManifest[];
  readonly used: ReadonlySet<string>;
} {
  const all = files.flatMap(({ file, documents }) =>
    documents.flatMap((one) => mappingsIn(one, file, 0)).map((found) => ({ file, found })),
  );
  const used = new Set<string>();
  const dataOf: DataOf = (kind, name) => {
    const source = all.find(
      ({ found: { value } }) => value['kind'] === kind && valueAt(value, ['metadata', 'name']) === name,
    );
    if (!source) return undefined;
    used.add(source.file);
    const { data, stringData, sops } = source.found.value;
    const entries = Object.entries(textsOf(data)).map(
      ([key, text]) => [key, kind === 'Secret' ? fromBase64(text) : text] as const,
    );
    return sops ? undefined : { ...Object.fromEntries(entries), ...textsOf(stringData) };
  };
  const manifests = all.flatMap(({ file, found }) =>
    [...ofPod(found, dataOf), ...ofValues(found, dataOf), ...ofCommands(found)].map((one) => ({
      file,
      line: found.line(),
      ...afterCommands(one, files.find((given) => given.file === file)?.text),
    })),
  );
  return { manifests, used };
}

type DataOf = (kind: 'ConfigMap' | 'Secret', name: unknown) => KubeVipSettings | undefined;
type Described = Omit<KubeVipManifest, 'file' | 'line'>;

/** Does not match kube-vip-cloud-provider, which is a different program. */
function isKubeVip(image: string, name?: unknown): boolean {
  return (
    /(^|[/-])kube-?vip(-iptables)?([:@]|$)/.test(image) || (name === 'kube-vip' && !image.includes('cloud'))
  );
}

function ofPod({ value: pod, object }: Found, dataOf: DataOf): readonly Described[] {
  const containers = mappingsOf(pod['containers']).filter(({ image, name }) =>
    isKubeVip(textOf(image), name),
  );
  return containers.map((container) => {
    const one = described(pod, container, dataOf);
    const isPatch = container['image'] === undefined;
    const unquoted = mappingsOf(container['env']).filter(({ value }) =>
      ['number', 'boolean'].includes(typeof value),
    );
    return {
      ...one,
      ...(isPatch && { unread: ['the manifest that this file patches'], mounts: undefined }),
      misplaced: ['hostNetwork', 'hostAliases', 'volumes'].filter((key) => key in container),
      unquoted: unquoted.map(({ name }) => textOf(name)),
      isStatic: object?.['kind'] === 'Pod' && pod['serviceAccountName'] === undefined,
    };
  });
}

/** Reads Helm values, either for kube-vip's own chart or for a generic chart with kube-vip's image. */
function ofValues({ value, path, object }: Found, dataOf: DataOf): readonly Described[] {
  const { env, envValueFrom, extraArgs } = value;
  const [repository = '', tag = ''] = ['repository', 'tag'].map((key) =>
    textOf(valueAt(value, ['image', key])),
  );
  const isSet = Object.keys(textsOf(env)).some((name) => /^(vip_\w+|(cp|svc|bgp)_enable)$/.test(name));
  if (!isSet && !isKubeVip(repository)) return [];
  const chart =
    valueAt(object, ['spec', 'chart', 'spec', 'chart']) ?? valueAt(object, ['spec', 'chartRef', 'name']);
  const isGeneral = path.includes('containers') || !textOf(chart ?? 'kube-vip').includes('kube-vip');
  const hasMore = ['valuesFrom', 'valuesSecrets', 'set'].some(
    (key) => valueAt(object, ['spec', key]) !== undefined,
  );
  const address = { vip_address: textOf(valueAt(value, ['config', 'address'])) };
  const fixed = { ...(!isGeneral && !hasMore && CHART_DEFAULTS), ...address, ...(isMapping(env) && env) };
  const container = {
    ...value,
    image: `${repository || 'kube-vip'}${tag && `:${tag}`}`,
    args:
      value['args'] ??
      Object.entries(textsOf(extraArgs)).map(([flag, text]) => `--${flag}${text && `=${text}`}`),
    env: [
      ...Object.entries<unknown>(fixed).map(([name, one]) =>
        isMapping(one) ? { name, valueFrom: one['valueFrom'] ?? one } : { name, value: one },
      ),
      ...Object.entries(isMapping(envValueFrom) ? envValueFrom : {}).map(([name, valueFrom]) => ({
        name,
        valueFrom,
      })),
      ...mappingsOf(env),
    ],
  };
  const one = described(value, container, dataOf);
  const unread = [...one.unread, ...(hasMore ? ['further values of the release'] : [])];
  return [{ ...one, unread, ...((isGeneral || hasMore) && { mounts: undefined }) }];
}

/** Derives the manifest that a "kube-vip manifest" command would print. cloud-init and Cluster API files run this command. */
function ofCommands({ value }: Found): readonly Described[] {
  const script = Object.values(value)
    .flat()
    .map(textOf)
    .join('\n')
    .replaceAll(/\\\n|\$\([^()\n]*\)/g, (one) => (one === '\\\n' ? ' ' : unknownValue('command')));
  const [, kind, flags] = /^[^#\n]*kube-vip\S* manifest (pod|daemonset) ([^|>;&\n]*)/m.exec(script) ?? [];
  if (flags === undefined) return [];
  const { k8s_config_file: conf = ADMIN_CONF, ...settings } = kubeVipSettings(
    flags.replaceAll(/["']/g, '').split(/\s+/),
    {},
  );
  return [
    {
      ...{ image: /kube-vip:[\w.-]+/.exec(script)?.[0] ?? 'kube-vip', settings, unread: [], unquoted: [] },
      ...{
        mounts: flags.includes('--inCluster') ? {} : { [ADMIN_CONF]: conf },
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
function afterCommands(one: Described, text = ''): Described {
  const replaced = new Set(
    [...text.matchAll(/\bsed\b[^\n]{0,40}?\bs[/#|](\w{4,})[/#|]/g)].map(([, word]) => word),
  );
  const settings = Object.entries(one.settings).map(
    ([name, value]) => [name, replaced.has(value) ? unknownValue(value) : value] as const,
  );
  const hasAlias = /127\.0\.0\.1[\w \t.]* kubernetes(?![\w.-])/.test(text) && text.includes('/etc/hosts');
  return {
    ...one,
    settings: Object.fromEntries(settings),
    aliases: { ...(hasAlias && { kubernetes: '127.0.0.1' }), ...one.aliases },
  };
}

function described(pod: Mapping, container: Mapping, dataOf: DataOf): Described {
  const { env, unread } = environmentOf(container, dataOf);
  const words = [container['command'], container['args']].flat().map((word) => expanded(textOf(word), env));
  const settings = kubeVipSettings(words, env);
  const mounts = mappingsOf(container['volumeMounts']).map(({ name, mountPath, subPath }) => {
    const volume = mappingsOf(pod['volumes']).find((one) => one['name'] === name);
    const path = textOf(valueAt(volume, ['hostPath', 'path']));
    return [textOf(mountPath).replace(/\/$/, ''), path && posix.join(path, textOf(subPath))] as const;
  });
  const aliases = mappingsOf(pod['hostAliases']).flatMap(({ ip, hostnames }) =>
    [hostnames].flat().map((name) => [textOf(name), textOf(ip)] as const),
  );
  const configuration =
    settings['config_file'] ?? (words.includes('start') ? 'the configuration of "kube-vip start"' : []);
  return {
    ...{ image: textOf(container['image']), settings, unquoted: [], isStatic: false },
    alwaysPulls: container['imagePullPolicy'] === 'Always',
    isOnEveryNode: ['nodeSelector', 'affinity', 'nodeName'].every(
      (key) => Object.keys(pod[key] ?? {}).length === 0,
    ),
    unread: unread.concat(configuration),
    mounts: Object.fromEntries(mounts),
    aliases: Object.fromEntries(aliases),
  };
}

/** Builds the container's environment as kubelet does: envFrom first, then env, whose values may refer to earlier variables. */
function environmentOf(
  container: Mapping,
  dataOf: DataOf,
): { readonly env: KubeVipSettings; readonly unread: readonly string[] } {
  const env: Record<string, string> = {};
  const unread: string[] = [];
  for (const { configMapRef, secretRef, prefix } of mappingsOf(container['envFrom'])) {
    const [kind, name] = [
      secretRef ? 'Secret' : 'ConfigMap',
      valueAt(secretRef ?? configMapRef, ['name']),
    ] as const;
    const data = dataOf(kind, name);
    if (!data) unread.push(`${kind} ${textOf(name)}`);
    for (const [key, text] of Object.entries(data ?? {})) env[`${textOf(prefix)}${key}`] = text;
  }
  for (const { name, value, valueFrom } of mappingsOf(container['env']))
    env[textOf(name)] = isMapping(valueFrom) ? referenced(valueFrom, dataOf) : expanded(textOf(value), env);
  return { env, unread };
}

function referenced({ fieldRef, configMapKeyRef, secretKeyRef }: Mapping, dataOf: DataOf): string {
  const field = textOf(valueAt(fieldRef, ['fieldPath']));
  if (fieldRef) return /^(status\.(host|pod)IP|spec\.nodeName)$/.test(field) ? OWN_HOST : unknownValue(field);
  const kind = secretKeyRef ? 'Secret' : 'ConfigMap';
  const { name = '', key = '' } = textsOf(secretKeyRef ?? configMapKeyRef);
  return dataOf(kind, name)?.[key] ?? unknownValue(`${kind} ${name}`);
}

function expanded(text: string, env: KubeVipSettings): string {
  return text.replaceAll(/\$\((\w+)\)/g, (_, name: string) => env[name] ?? unknownValue(name));
}
