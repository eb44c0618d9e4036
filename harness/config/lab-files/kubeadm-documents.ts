// Reads the user's documents for kubeadm, and merges those of one kind.
import { z } from 'zod';
import type { Description } from '../../domain/description.ts';
import { UsageError } from '../../util/errors.ts';
import { asMappingList, scalarToString, type YamlMapping } from '../kube-vip/mappings.ts';
import { kubernetesScalar } from '../kubernetes-scalars.ts';
import { LocatedYaml, valueAtPath } from '../located-yaml.ts';
import { isMapping } from '../yaml-documents.ts';
import { readUserFileContent } from './folders.ts';

const KUBEADM_KINDS = [
  'InitConfiguration',
  'JoinConfiguration',
  'ClusterConfiguration',
  'KubeletConfiguration',
  'KubeProxyConfiguration',
  'ResetConfiguration',
  'UpgradeConfiguration',
] as const;

export type KubeadmKind = (typeof KUBEADM_KINDS)[number];

const KUBEADM_ERROR_CONTEXT = {
  what: 'kubeadm configuration',
  readScalar: kubernetesScalar,
  hint: 'name only files that kubeadm init --config or kubeadm join --config accepts',
};

const documentSchema = z.looseObject(
  {
    apiVersion: z.string('a version such as kubeadm.k8s.io/v1beta4'),
    kind: z.enum(KUBEADM_KINDS, { error: `one of ${KUBEADM_KINDS.join(', ')}` }),
  },
  'a document of kubeadm, with apiVersion and kind',
);

export interface KubeadmDocument {
  readonly kind: KubeadmKind;
  /** The path in the user's repository. */
  readonly file: string;
  readonly yaml: LocatedYaml;
}

/** @throws UsageError with the line of each document that is not one of kubeadm's */
export function userKubeadmDocuments({
  userFiles,
}: Pick<Description, 'userFiles'>): readonly KubeadmDocument[] {
  if (!userFiles) return [];
  return userFiles.kubeadm.flatMap((one) => {
    const text = readUserFileContent(userFiles, one).content.toString();
    const documents = LocatedYaml.documents(text, one.source, KUBEADM_ERROR_CONTEXT);
    if (documents.length === 0)
      throw new UsageError(`${one.source}: found no document`, { hint: KUBEADM_ERROR_CONTEXT.hint });
    return documents.map((yaml) => ({ kind: yaml.parse(documentSchema).kind, file: one.source, yaml }));
  });
}

/** Returns the documents of a kind as one, which is empty if there is none. */
export function mergeDocumentsOfKind(documents: readonly KubeadmDocument[], kind: KubeadmKind): YamlMapping {
  const values = documents.filter((one) => one.kind === kind).map(({ yaml }) => yaml.value);
  return mergeKubeadmSettings(...values.filter(isMapping));
}

/** Merges mappings by key, and lists of flags by name. Any other value replaces the earlier one, and undefined removes it. */
export function mergeKubeadmSettings(...layers: readonly YamlMapping[]): YamlMapping {
  const merged = new Map<string, unknown>();
  for (const [key, above] of layers.flatMap((layer) => Object.entries(layer))) {
    const below = merged.get(key);
    if (above === undefined) merged.delete(key);
    else if (isMapping(above)) merged.set(key, mergeKubeadmSettings(isMapping(below) ? below : {}, above));
    else if (/extraArgs$/i.test(key) && Array.isArray(above)) merged.set(key, mergeFlags(below, above));
    else if (above !== null || below === undefined) merged.set(key, above);
  }
  return Object.fromEntries(merged);
}

/** A flag whose value is undefined only removes the earlier flags of its name. */
function mergeFlags(below: unknown, above: readonly unknown[]): readonly unknown[] {
  const names = asMappingList(above).map(({ name }) => name);
  return [
    ...(Array.isArray(below) ? asMappingList(below) : []).filter(({ name }) => !names.includes(name)),
    ...above.filter((flag) => !isMapping(flag) || !('value' in flag) || flag['value'] !== undefined),
  ];
}

/** Returns the value of a flag in `extraArgs`, which is a mapping up to v1beta3 and a list since v1beta4. */
export function extraArgOf(extraArgs: unknown, flag: string): string | undefined {
  const value = isMapping(extraArgs)
    ? valueAtPath(extraArgs, [flag])
    : asMappingList(extraArgs).findLast(({ name }) => name === flag)?.['value'];
  return value === undefined ? undefined : scalarToString(value);
}
