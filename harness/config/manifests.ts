// Reads the manifests of the user's application, and checks what can be checked without a cluster.
import { z } from 'zod';
import { APPLICATION_LABEL } from '../domain/workloads/application.ts';
import { UsageError } from '../util/errors.ts';
import { listFilesRecursively, isFolder } from './folders.ts';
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
  /**
   * The object to apply. It has the application label, and its containers use the pull policy IfNotPresent, because a lab cannot reach a
   * registry.
   */
  readonly object: object;
  /** The images of the object's containers, each with its "file:line". */
  readonly images: readonly { readonly name: string; readonly at: string }[];
}

const MANIFEST_ERROR_CONTEXT = {
  what: 'manifest',
  hint: 'name only files that kubectl apply -f accepts; render charts and kustomizations into a file first',
};

const kubernetesObjectSchema = z.looseObject(
  {
    apiVersion: z.string('a version such as apps/v1'),
    kind: z.string('a kind such as Deployment'),
    metadata: z.looseObject(
      {
        name: z.string('a name'),
        namespace: z.string('a name').optional(),
        labels: z.record(z.string(), z.string('a text in quotes')).nullish(),
      },
      'a mapping with name',
    ),
  },
  'an object of Kubernetes, with apiVersion, kind and metadata',
);
const kubernetesListSchema = z.looseObject({ items: z.array(kubernetesObjectSchema, 'a list of objects') });

/** The path of the pod spec in each built-in workload kind. */
const POD_SPEC_PATH_BY_KIND: Readonly<Record<string, ManifestKeyPath>> = {
  Pod: ['spec'],
  CronJob: ['spec', 'jobTemplate', 'spec', 'template', 'spec'],
  ...Object.fromEntries(
    ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet', 'Job'].map((kind) => [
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
  return LocatedYaml.documents(
    readUserFile(file, MANIFEST_ERROR_CONTEXT.what),
    file,
    MANIFEST_ERROR_CONTEXT,
  ).flatMap((document) => {
    const placeOf = (path: ManifestKeyPath): string => `${file}:${document.lineOf(path)}`;
    if (valueAtPath(document.value, ['kind']) !== 'List')
      return { file, ...prepareManifest(document.parse(kubernetesObjectSchema), placeOf) };
    const { items } = document.parse(kubernetesListSchema);
    return items.map((item, index) => ({
      file,
      ...prepareManifest(item, (path) => placeOf(['items', index, ...path])),
    }));
  });
}

function prepareManifest(
  given: z.infer<typeof kubernetesObjectSchema>,
  placeOf: (path: ManifestKeyPath) => string,
): Omit<ApplicationManifest, 'file'> {
  const object = structuredClone(given);
  object.metadata.labels = { ...object.metadata.labels, [APPLICATION_LABEL.name]: APPLICATION_LABEL.value };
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
  const reference = { apiVersion, kind, metadata: { name: metadata.name, namespace: metadata.namespace } };
  return { reference, object, images };
}
