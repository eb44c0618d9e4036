// Lists all objects of a lab, and finds those that belong to an installation of the user's application.
import type {
  V1APIResourceList,
  V1APIService,
  V1CustomResourceDefinition,
  V1ObjectMeta,
} from '@kubernetes/client-node';
import { API_SERVICES_PATH } from '../../cluster/state/application.ts';
import type { ManifestObjectReference } from '../../config/manifests.ts';
import { isHoldfastNamespace } from '../../domain/workloads/owners.ts';
import { ignoreHttpStatus, listObjectsAtPath, requestJson } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';

const DEFINITIONS_PATH = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
/** Kubernetes creates and deletes the objects of these kinds by itself. */
const MANAGED_KINDS = ['Event', 'Node', 'CSINode', 'IPAddress', 'CertificateSigningRequest'];
const LAB_NAMESPACES = ['default', 'kube-system', 'kube-public', 'kube-node-lease', 'holdfast'];

interface ApiResource {
  /** Such as "/apis/apps/v1". */
  readonly base: string;
  readonly plural: string;
  readonly kind: string;
  /** The UID of the CustomResourceDefinition, for a custom resource. */
  readonly definition?: string | undefined;
}

export interface LabObject extends Pick<ApiResource, 'kind' | 'definition'> {
  readonly uid: string;
  readonly path: string;
  readonly metadata: V1ObjectMeta;
}

/** The content of application.json, the file in the lab that records which application is installed. */
export interface Installation {
  /** A digest of the manifests, images and commands. It is undefined until the installation is complete. */
  readonly version?: string;
  /** The objects of the manifests. */
  readonly objects: readonly ManifestObjectReference[];
  /** The UIDs of the lab's objects before the installation. Earlier versions of holdfast did not record them. */
  readonly before?: readonly string[];
  /** The UIDs of the lab's objects afterwards. They are missing if the installation was killed. */
  readonly after?: readonly string[];
}

/** Returns a function that lists the objects. Aggregated APIs are left out, because their servers may be down. */
export async function createObjectLister(api: KubeApi): Promise<() => Promise<readonly LabObject[]>> {
  const builtIn = await discoverBuiltInResources(api);
  return async () => {
    const custom = await listObjectsAtPath(api, DEFINITIONS_PATH, resourceOfDefinition);
    const lists = await Promise.all([...builtIn, ...custom].map((resource) => listObjectsOf(api, resource)));
    // A kind can be served in several versions.
    return [...new Map(lists.flat().map((object) => [object.uid, object])).values()];
  };
}

async function discoverBuiltInResources(api: KubeApi): Promise<readonly ApiResource[]> {
  const builtIn = 'labelSelector=kube-aggregator.kubernetes.io/automanaged%3Donstart';
  const groups = await listObjectsAtPath<V1APIService>(api, `${API_SERVICES_PATH}?${builtIn}`);
  const bases = groups.map(({ spec }) =>
    spec?.group ? `/apis/${spec.group}/${spec.version ?? ''}` : '/api/v1',
  );
  const lists = [...bases, '/apis/apiregistration.k8s.io/v1'].map(async (base) => {
    const { resources } = await requestJson<V1APIResourceList>(api, 'GET', base);
    return resources
      .filter(
        ({ verbs, kind }) =>
          verbs.includes('list') && verbs.includes('delete') && !MANAGED_KINDS.includes(kind),
      )
      .map(({ name: plural, kind }) => ({ base, plural, kind }));
  });
  return (await Promise.all(lists)).flat();
}

/** The stored version can be listed without the application's conversion webhook. */
function resourceOfDefinition({
  metadata,
  spec: { group, names, versions },
}: V1CustomResourceDefinition): ApiResource {
  const base = `/apis/${group}/${versions.find(({ storage }) => storage)?.name ?? ''}`;
  return { base, plural: names.plural, kind: names.kind, definition: metadata?.uid };
}

async function listObjectsOf(
  api: KubeApi,
  { base, plural, kind, definition }: ApiResource,
): Promise<readonly LabObject[]> {
  const describe = ({ metadata }: { readonly metadata: V1ObjectMeta }): LabObject => {
    const { uid = '', namespace, name = '' } = metadata;
    const path = `${base}${namespace ? `/namespaces/${namespace}` : ''}/${plural}/${encodeURIComponent(name)}`;
    return { uid, path, kind, definition, metadata };
  };
  return (await listObjectsAtPath(api, `${base}/${plural}`, describe).catch(ignoreHttpStatus(404))) ?? [];
}

export function isDeclared(
  { kind, metadata }: LabObject,
  references: readonly ManifestObjectReference[],
): boolean {
  return references.some(
    ({ kind: declared, metadata: { name, namespace = 'default' } }) =>
      declared === kind && name === metadata.name && namespace === (metadata.namespace ?? namespace),
  );
}

/**
 * Returns what the installation has created, and what depends on that: by its owner, its namespace or its kind. Other objects that the
 * user has added to the lab are not among them.
 * @param known the UIDs of objects that belonged to the installation and may be gone
 */
export function objectsOfInstallation(
  all: readonly LabObject[],
  { objects, before, after }: Installation,
  known: Iterable<string> = [],
): readonly LabObject[] {
  const [earlier, later] = [new Set(before), after && new Set(after)];
  const candidates = all.filter((one) => !earlier.has(one.uid) && !belongsToLab(one));
  // The lab's own controllers and its pod network also create objects meanwhile. Those have an owner or a custom kind.
  const isCreated = ({ uid, definition, metadata }: LabObject): boolean =>
    before !== undefined && (later?.has(uid) ?? true) && !definition && !metadata.ownerReferences;
  const namespaces = new Map(
    all.flatMap(({ kind, metadata, uid }) => (kind === 'Namespace' ? [[metadata.name, uid]] : [])),
  );
  const parentsOf = ({ metadata, definition }: LabObject): readonly (string | undefined)[] => [
    definition,
    namespaces.get(metadata.namespace),
    ...(metadata.ownerReferences ?? []).map(({ uid }) => uid),
  ];
  const own = new Set<string | undefined>(known);
  let found = candidates.filter((one) => own.has(one.uid) || isCreated(one) || isDeclared(one, objects));
  do {
    for (const { uid } of found) own.add(uid);
    found = candidates.filter((one) => !own.has(one.uid) && parentsOf(one).some((uid) => own.has(uid)));
  } while (found.length > 0);
  return candidates.filter(({ uid }) => own.has(uid));
}

function belongsToLab({ kind, metadata: { name = '', namespace = '', labels } }: LabObject): boolean {
  return (
    isHoldfastNamespace(namespace) ||
    (kind === 'Namespace' && LAB_NAMESPACES.includes(name)) ||
    // The lab's storage has this label. Its provisioner deletes a volume with its data once the claim is gone.
    labels?.['app'] === 'holdfast-volumes' ||
    labels?.['apiserver.kubernetes.io/identity'] !== undefined
  );
}
