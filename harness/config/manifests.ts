// Reads the manifests of the user's application, and checks what can be checked without a cluster.
import { z } from 'zod';
import { UsageError } from '../util/errors.ts';
import { listFilesRecursively, isFolder } from './folders.ts';
import { kubernetesScalar } from './kubernetes-scalars.ts';
import { LocatedYaml, valueAtPath } from './located-yaml.ts';
import { readUserFile } from './user-file.ts';
import { isMapping } from './yaml-documents.ts';

type ManifestKeyPath = readonly (string | number)[];

/** The fields that identify a Kubernetes object. They contain no secrets. */
export interface ManifestObjectReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string | undefined };
}

export interface ApplicationManifest {
  readonly reference: ManifestObjectReference;
  /** The absolute path of the object's file. */
  readonly file: string;
  /** The object's "file:line". */
  readonly at: string;
  /** The object to apply. Its containers use the pull policy IfNotPresent, because a lab cannot reach a registry. */
  readonly object: object;
  /** The images of the object's containers, each with its "file:line". */
  readonly images: readonly { readonly name: string; readonly at: string }[];
}

const MANIFEST_ERROR_CONTEXT = {
  what: 'manifest',
  readScalar: kubernetesScalar,
  hint: 'name only files that kubectl apply -f accepts; install charts and kustomizations with application.commands',
};

const kubernetesObjectSchema = z.looseObject(
  {
    apiVersion: z.string('a version such as apps/v1'),
    kind: z.string('a kind such as Deployment'),
    metadata: z.looseObject(
      {
        name: z.string('a name'),
        namespace: z.string('a name').nullish(),
        labels: z.record(z.string(), z.string('a text in quotes').nullable()).nullish(),
      },
      'a mapping with name',
    ),
  },
  'an object of Kubernetes, with apiVersion, kind and metadata',
);

/** The path of the pod spec in each built-in workload kind. */
const POD_SPEC_PATH_BY_KIND: Readonly<Record<string, ManifestKeyPath>> = {
  Pod: ['spec'],
  CronJob: ['spec', 'jobTemplate', 'spec', 'template', 'spec'],
  ...Object.fromEntries(
    ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet', 'ReplicationController', 'Job'].map((kind) => [
      kind,
      ['spec', 'template', 'spec'],
    ]),
  ),
};

/**
 * @param paths files and folders with manifests
 * @throws UsageError with the file, line and column of each problem
 */
export function readManifests(paths: readonly string[]): readonly ApplicationManifest[] {
  return paths.flatMap((path) => {
    const manifests = listManifestFiles(path).flatMap(readManifestFile);
    if (manifests.length > 0) return manifests;
    throw new UsageError(`${path}: found no manifest`, { hint: MANIFEST_ERROR_CONTEXT.hint });
  });
}

/** Like kubectl, holdfast reads only files with a lower-case extension from a folder. */
export function listManifestFiles(path: string): readonly string[] {
  return isFolder(path) ? listFilesRecursively(path).filter((file) => /\.(ya?ml|json)$/.test(file)) : [path];
}

function readManifestFile(file: string): readonly ApplicationManifest[] {
  const text = readUserFile(file, MANIFEST_ERROR_CONTEXT.what);
  return LocatedYaml.documents(separateJsonObjects(text), file, MANIFEST_ERROR_CONTEXT).flatMap((document) =>
    flattenLists(document.value, []).flatMap(({ value, path }) => {
      if (isOtherHelmHook(value)) return [];
      const object = document.parseAt(path, kubernetesObjectSchema, value);
      return { file, ...prepareManifest(object, (keys) => `${file}:${document.lineOf([...path, ...keys])}`) };
    }),
  );
}

/** kubectl reads several JSON objects from one file, as jq writes them. The separators add no lines. */
function separateJsonObjects(text: string): string {
  return /^\s*\{\s*"/.test(text) ? text.replaceAll(/(?<=\}\r?\n)(\s*)^\{/gm, '$1--- {') : text;
}

/** The items of a list such as RoleList need not repeat its version and kind. */
function flattenLists(
  value: unknown,
  path: ManifestKeyPath,
): readonly { readonly value: unknown; readonly path: ManifestKeyPath }[] {
  const { apiVersion, kind, items } = isMapping(value) ? value : {};
  const isList =
    typeof kind === 'string' && kind.endsWith('List') && (items === null || Array.isArray(items));
  if (!isList) return [{ value, path }];
  const inherited = kind !== 'List' && { apiVersion, kind: kind.replace(/List$/, '') };
  return (items ?? []).flatMap((item: unknown, index) =>
    flattenLists(isMapping(item) ? { ...inherited, ...item } : item, [...path, 'items', index]),
  );
}

/** helm template also prints a chart's tests, and its hooks for upgrades and deletion, which an installation must not run. */
function isOtherHelmHook(object: unknown): boolean {
  const hooks = valueAtPath(object, ['metadata', 'annotations', 'helm.sh/hook']);
  return typeof hooks === 'string' && !hooks.includes('-install');
}

function prepareManifest(
  given: z.infer<typeof kubernetesObjectSchema>,
  placeOf: (path: ManifestKeyPath) => string,
): Omit<ApplicationManifest, 'file'> {
  const object = structuredClone(given);
  const spec = Object.hasOwn(POD_SPEC_PATH_BY_KIND, object.kind)
    ? POD_SPEC_PATH_BY_KIND[object.kind]
    : undefined;
  const lists = spec ? ['initContainers', 'containers'].map((key) => [...spec, key]) : [];
  const images = lists.flatMap((path) => {
    const containers = valueAtPath(object, path);
    return (Array.isArray(containers) ? containers : []).flatMap((container: unknown, index) => {
      const name = valueAtPath(container, ['image']);
      if (!isMapping(container) || typeof name !== 'string') return [];
      Object.assign(container, { imagePullPolicy: 'IfNotPresent' });
      return { name, at: placeOf([...path, index, 'image']) };
    });
  });
  const { apiVersion, kind, metadata } = object;
  const reference = {
    apiVersion,
    kind,
    metadata: { name: metadata.name, namespace: metadata.namespace || undefined },
  };
  return { reference, at: placeOf([]), object, images };
}
