// Reads API objects to learn about the control plane, and to find clients that have a hard-coded address for the API.
import type * as k8s from '@kubernetes/client-node';
import { callTypedApi, listPods, ignoreHttpStatus } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import { CONTROL_PLANE_PROGRAMS } from '../../domain/control-plane-pods.ts';
import { bracketIfIpv6 } from '../../domain/facts.ts';
import type {
  ApiserverAddress,
  ApiClientConfig,
  DnsPod,
  ProgramFacts,
  PullingStaticPod,
} from '../../domain/inspection.ts';
import { EnvironmentError } from '../../util/errors.ts';
import { pluralize } from '../../util/text.ts';
import { isPodReady } from '../state/readiness.ts';
import { parseCommandLineFlags } from '../survey/manifests.ts';
import { type InspectionCoverage, describeSample } from './coverage.ts';
import type { InspectedWorkload } from './selectors.ts';
import { readServiceEndpoints } from './webhooks.ts';

const SYSTEM_NAMESPACE = 'kube-system';
/** At most this many objects of each kind are listed. */
const MAX_LISTED_OBJECTS = 500;
/** At most this many ConfigMaps are read one by one, such as those that workloads refer to outside kube-system. */
const MAX_CONFIG_MAP_READS = 24;
/** These ConfigMaps are read by name, so that they are also checked for users who may not list ConfigMaps. */
const WELL_KNOWN_CONFIG_MAPS = [
  'kube-public/cluster-info',
  'kube-system/kube-proxy',
  'kube-system/kubeadm-config',
];

/** Returns the apiservers in the Endpoints of the `kubernetes` Service. */
export async function readApiserverEndpoints(
  api: KubeApi,
): Promise<readonly Omit<ApiserverAddress, 'host'>[]> {
  const found = await callTypedApi(api, ({ core }) =>
    core.readNamespacedEndpoints({ namespace: 'default', name: 'kubernetes' }),
  ).catch(ignoreHttpStatus(404));
  return (found?.subsets ?? []).flatMap(({ addresses = [], ports = [] }) =>
    addresses.map(({ ip }) => ({ address: ip, port: ports[0]?.port ?? 443 })),
  );
}

/** Reads the control-plane components and etcd from their mirror pods. Components that do not run as static pods are not found. */
export async function readMirrorPodPrograms(api: KubeApi): Promise<readonly ProgramFacts[]> {
  const lists = [...CONTROL_PLANE_PROGRAMS, 'etcd'].map(async (name) => {
    const pods = await listPods(api, { namespace: SYSTEM_NAMESPACE, labelSelector: `component=${name}` });
    return pods.map((pod) => {
      const { command = [], args = [], image = '' } = pod.spec?.containers[0] ?? {};
      const flags = parseCommandLineFlags([...command, ...args]);
      return {
        host: pod.spec?.nodeName ?? '',
        name,
        isRunning: isPodReady(pod),
        version: versionFromImage(image),
        flags,
      };
    });
  });
  return (await Promise.all(lists)).flat();
}

export function versionFromImage(image = ''): string | undefined {
  return /:(v?\d+\.\d+\.\d+)[^/]*$/.exec(image)?.[1];
}

/** Returns undefined if the cluster has neither DNS pods nor a DNS Service. */
export async function readDnsPods(api: KubeApi): Promise<readonly DnsPod[] | undefined> {
  const lists = ['kube-dns', 'coredns'].map((name) =>
    listPods(api, { namespace: SYSTEM_NAMESPACE, labelSelector: `k8s-app=${name}` }),
  );
  const pods = (await Promise.all(lists)).flat().filter((pod) => !isPodFinished(pod));
  if (pods.length > 0)
    return pods.map((pod) => ({
      node: pod.spec?.nodeName,
      isReady: isPodReady(pod) && !pod.metadata?.deletionTimestamp,
    }));
  const service = await callTypedApi(api, ({ core }) =>
    core.readNamespacedService({ namespace: SYSTEM_NAMESPACE, name: 'kube-dns' }),
  ).catch(ignoreHttpStatus(404));
  if (!service) return undefined;
  const endpoints = await readServiceEndpoints(api, { namespace: SYSTEM_NAMESPACE, name: 'kube-dns' });
  if (!endpoints) throw new EnvironmentError('the endpoints of the Service kube-dns could not be read');
  return endpoints.map(({ nodeName = '', conditions }) => ({
    node: nodeName,
    isReady: conditions?.ready !== false,
  }));
}

function isPodFinished({ status }: k8s.V1Pod): boolean {
  return status?.phase === 'Succeeded' || status?.phase === 'Failed';
}

/** A workload without pods is no client of the API, and neither is a ConfigMap that only such workloads use. */
export async function findApiUsers(
  api: KubeApi,
  all: readonly InspectedWorkload[],
  coverage: InspectionCoverage,
): Promise<readonly ApiClientConfig[]> {
  const workloads = all.filter(({ isIdle }) => !isIdle);
  const [referred, used] = [new Set(all.flatMap(configMapsOf)), new Set(workloads.flatMap(configMapsOf))];
  const maps = (await readConfigMaps(api, workloads, coverage)).filter(({ metadata }) => {
    const path = `${metadata?.namespace ?? ''}/${metadata?.name ?? ''}`;
    return used.has(path) || !referred.has(path);
  });
  coverage.checked.push(
    `the address of the API in ${pluralize(workloads.length, 'workload')} and ${pluralize(maps.length, 'ConfigMap')}`,
  );
  return [
    ...(await readManualEndpoints(api, coverage)),
    ...maps.map(({ metadata, data = {} }) =>
      apiUserFromSettings(
        'ConfigMap',
        metadata,
        Object.entries(data).map((pair) => pair.join('=')),
      ),
    ),
    ...workloads.map(({ kind, metadata, pod }) => ({
      ...apiUserFromSettings(kind, metadata, podSettingLines(pod)),
      host: pod?.nodeName,
    })),
  ];
}

/** Finds manually managed Endpoints, whose addresses no controller would update. */
async function readManualEndpoints(
  api: KubeApi,
  coverage: InspectionCoverage,
): Promise<readonly ApiClientConfig[]> {
  const found = await coverage.readOptional(
    'the address of the API in Endpoints',
    () =>
      callTypedApi(api, ({ core }) =>
        core.listEndpointsForAllNamespaces({ limit: MAX_LISTED_OBJECTS }),
      ).catch(ignoreHttpStatus(404)),
    'list endpoints',
  );
  return (found?.items ?? []).flatMap(({ metadata, subsets = [] }) => {
    const servers = subsets.flatMap(({ addresses = [], ports = [] }) =>
      addresses
        .filter(({ targetRef }) => !targetRef)
        .flatMap(({ ip }) => ports.map(({ port }) => `${bracketIfIpv6(ip)}:${port}`)),
    );
    return metadata?.name === 'kubernetes' ? [] : apiUserFromSettings('Endpoints', metadata, servers);
  });
}

export async function readWorkloads(
  api: KubeApi,
  coverage: InspectionCoverage,
): Promise<readonly InspectedWorkload[]> {
  const page = { limit: MAX_LISTED_OBJECTS };
  const lists = {
    DaemonSet: () => callTypedApi(api, ({ apps }) => apps.listDaemonSetForAllNamespaces(page)),
    Deployment: () => callTypedApi(api, ({ apps }) => apps.listDeploymentForAllNamespaces(page)),
    StatefulSet: () => callTypedApi(api, ({ apps }) => apps.listStatefulSetForAllNamespaces(page)),
  };
  const read = Object.entries(lists).map(async ([kind, list]) => {
    const found = await coverage.readOptional(
      `the address of the API in ${kind}s`,
      async () => list().catch(ignoreHttpStatus(404)),
      `list ${kind.toLowerCase()}s`,
    );
    if (found?.metadata?._continue) coverage.checked.push(`a sample of ${MAX_LISTED_OBJECTS} ${kind}s`);
    return (found?.items ?? []).map(({ metadata, spec, status }) => ({
      kind,
      metadata,
      pod: spec?.template.spec,
      replicas: spec && 'replicas' in spec ? spec.replicas : undefined,
      isIdle: wantedPodsOf(spec, status) === 0,
    }));
  });
  const pods = await callTypedApi(api, ({ core }) =>
    core.listNamespacedPod({ namespace: SYSTEM_NAMESPACE, ...page }),
  ).catch(ignoreHttpStatus(403));
  const standalonePods = (pods?.items ?? []).filter(
    (pod) =>
      !isPodFinished(pod) &&
      (pod.metadata?.ownerReferences ?? []).every(({ kind }) => kind === 'Node' || kind === 'Job'),
  );
  return [
    ...(await Promise.all(read)).flat(),
    ...standalonePods.map(({ metadata, spec: pod }) => ({ kind: 'Pod', metadata, pod })),
  ];
}

function wantedPodsOf(
  spec: k8s.V1DaemonSetSpec | k8s.V1DeploymentSpec | k8s.V1StatefulSetSpec | undefined,
  status: k8s.V1DaemonSetStatus | k8s.V1DeploymentStatus | k8s.V1StatefulSetStatus | undefined,
): number | undefined {
  if (spec && 'replicas' in spec) return spec.replicas;
  return status?.observedGeneration && 'desiredNumberScheduled' in status
    ? status.desiredNumberScheduled
    : undefined;
}

/** The API has already applied the default policy, which is Always for the tag latest. */
export function findPullingStaticPods(workloads: readonly InspectedWorkload[]): readonly PullingStaticPod[] {
  return workloads
    .filter(({ metadata }) => metadata?.ownerReferences?.some(({ kind }) => kind === 'Node'))
    .flatMap(({ metadata, pod }) =>
      containersOf(pod)
        .filter(({ imagePullPolicy }) => imagePullPolicy === 'Always')
        .map(({ image = '' }) => ({ name: metadata?.name ?? '', image })),
    );
}

async function readConfigMaps(
  api: KubeApi,
  workloads: readonly InspectedWorkload[],
  coverage: InspectionCoverage,
): Promise<readonly k8s.V1ConfigMap[]> {
  const listed = await coverage.readOptional(
    'the address of the API in ConfigMaps of add-ons',
    () =>
      callTypedApi(api, ({ core }) =>
        core.listNamespacedConfigMap({ namespace: SYSTEM_NAMESPACE, limit: MAX_LISTED_OBJECTS }),
      ),
    `list configmaps in ${SYSTEM_NAMESPACE}`,
  );
  // Pods on the host network come first, because network plugins start before Services work and so need a hard-coded API address.
  const referred = workloads
    .toSorted((one, other) => Number(other.pod?.hostNetwork === true) - Number(one.pod?.hostNetwork === true))
    .flatMap(configMapsOf);
  const wanted = [...new Set([...WELL_KNOWN_CONFIG_MAPS, ...referred])].filter(
    (path) => !listed || !path.startsWith(`${SYSTEM_NAMESPACE}/`),
  );
  if (wanted.length > MAX_CONFIG_MAP_READS)
    coverage.checked.push(
      `${describeSample(MAX_CONFIG_MAP_READS, wanted.length, 'ConfigMap')} outside of ${SYSTEM_NAMESPACE}`,
    );
  const maps = [...(listed?.items ?? [])];
  for (const path of wanted.slice(0, MAX_CONFIG_MAP_READS)) {
    const [namespace = '', name = ''] = path.split('/');
    const found = await callTypedApi(api, ({ core }) =>
      core.readNamespacedConfigMap({ namespace, name }),
    ).catch(ignoreHttpStatus(403, 404));
    if (found) maps.push(found);
  }
  return maps;
}

function containersOf(pod: k8s.V1PodSpec | undefined): readonly k8s.V1Container[] {
  return [...(pod?.initContainers ?? []), ...(pod?.containers ?? [])];
}

/** Returns the ConfigMaps that a workload refers to, each as "namespace/name". */
function configMapsOf({ metadata, pod }: InspectedWorkload): readonly string[] {
  return [
    ...containersOf(pod).flatMap(({ env = [], envFrom = [] }) => [
      ...env.map(({ valueFrom }) => valueFrom?.configMapKeyRef),
      ...envFrom.map(({ configMapRef }) => configMapRef),
    ]),
    ...(pod?.volumes ?? []).map(({ configMap }) => configMap),
  ].flatMap((reference) => (reference?.name ? `${metadata?.namespace ?? ''}/${reference.name}` : []));
}

function podSettingLines(pod: k8s.V1PodSpec | undefined): readonly string[] {
  return containersOf(pod).flatMap(({ command = [], args = [], env = [] }) => [
    [...command, ...args].join(' '),
    ...(pod?.hostAliases ?? [])
      .filter(({ hostnames }) => /kubernetes|api/.test(hostnames?.join() ?? ''))
      .map(({ ip }) => `apiserver-ip=${ip}`),
    ...env.map(({ name, value = '' }) => `${name}=${value}`),
  ]);
}

const HOST_PORT_PATTERN = /(?<![\w.-])(?:[\w.-]{1,253}|\[[\da-f:]+\]):\d{2,5}\b/gi;
const API_HOST_SETTING_PATTERN =
  /(?:(?:kubernetes|k8s)[-_]?(?:service|api)|api[-_]?server)[-_]?(?:host|address|ip)["']?[ =:]+["']?([\w.-]+)/gi;

/** Extracts only host names and addresses from an object's settings, because the settings may contain secrets. */
function apiUserFromSettings(
  kind: string,
  metadata: k8s.V1ObjectMeta | undefined,
  settings: readonly string[],
): ApiClientConfig {
  const { namespace = '', name = '' } = metadata ?? {};
  const text = settings.join('\n').replaceAll(/^[ \t]*#.*/gm, '');
  const servers = [
    ...(text.match(HOST_PORT_PATTERN) ?? []),
    ...[...text.matchAll(API_HOST_SETTING_PATTERN)].map(([, host = '']) => host),
  ];
  return { who: name, where: `${kind} ${namespace}/${name}`, servers };
}
