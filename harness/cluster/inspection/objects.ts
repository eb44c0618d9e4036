// Reads API objects to learn about the control plane, and to find clients that have a hard-coded address for the API.
import type * as k8s from '@kubernetes/client-node';
import { call, listPods, unless } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import { CONTROL_PLANE } from '../../domain/control-plane-pods.ts';
import { inUrl } from '../../domain/facts.ts';
import type { Apiserver, ApiUser, DnsPod, ProgramFacts } from '../../domain/inspection.ts';
import { EnvironmentError } from '../../util/errors.ts';
import { count } from '../../util/text.ts';
import { isPodReady } from '../state/readiness.ts';
import { flagsOf } from '../survey/manifests.ts';
import { type Coverage, sampleInWords } from './coverage.ts';
import type { Workload } from './selectors.ts';
import { endpointsOf } from './webhooks.ts';

const SYSTEM = 'kube-system';
/** At most this many objects of each kind are listed. */
const MOST = 500;
/** At most this many ConfigMaps are read one by one, such as those that workloads refer to outside kube-system. */
const MOST_REFERRED = 24;
/** These ConfigMaps are read by name, so that they are also checked for users who may not list ConfigMaps. */
const KNOWN_MAPS = ['kube-public/cluster-info', 'kube-system/kube-proxy', 'kube-system/kubeadm-config'];

/** Returns the apiservers in the Endpoints of the `kubernetes` Service. */
export async function listedApiservers(api: Api): Promise<readonly Omit<Apiserver, 'host'>[]> {
  const found = await call(api, ({ core }) =>
    core.readNamespacedEndpoints({ namespace: 'default', name: 'kubernetes' }),
  ).catch(unless(404));
  return (found?.subsets ?? []).flatMap(({ addresses = [], ports = [] }) =>
    addresses.map(({ ip }) => ({ address: ip, port: ports[0]?.port ?? 443 })),
  );
}

/** Reads the control-plane components and etcd from their mirror pods. Components that do not run as static pods are not found. */
export async function mirroredPrograms(api: Api): Promise<readonly ProgramFacts[]> {
  const lists = [...CONTROL_PLANE, 'etcd'].map(async (name) => {
    const pods = await listPods(api, { namespace: SYSTEM, labelSelector: `component=${name}` });
    return pods.map((pod) => {
      const { command = [], args = [], image = '' } = pod.spec?.containers[0] ?? {};
      const flags = flagsOf([...command, ...args]);
      return {
        host: pod.spec?.nodeName ?? '',
        name,
        isRunning: isPodReady(pod),
        version: versionIn(image),
        flags,
      };
    });
  });
  return (await Promise.all(lists)).flat();
}

export function versionIn(image = ''): string | undefined {
  return /:(v?\d+\.\d+\.\d+)[^/]*$/.exec(image)?.[1];
}

/** Returns undefined if the cluster has neither DNS pods nor a DNS Service. */
export async function dnsPods(api: Api): Promise<readonly DnsPod[] | undefined> {
  const lists = ['kube-dns', 'coredns'].map((name) =>
    listPods(api, { namespace: SYSTEM, labelSelector: `k8s-app=${name}` }),
  );
  const pods = (await Promise.all(lists)).flat().filter((pod) => !hasEnded(pod));
  if (pods.length > 0)
    return pods.map((pod) => ({
      node: pod.spec?.nodeName,
      isReady: isPodReady(pod) && !pod.metadata?.deletionTimestamp,
    }));
  const service = await call(api, ({ core }) =>
    core.readNamespacedService({ namespace: SYSTEM, name: 'kube-dns' }),
  ).catch(unless(404));
  if (!service) return undefined;
  const endpoints = await endpointsOf(api, { namespace: SYSTEM, name: 'kube-dns' });
  if (!endpoints) throw new EnvironmentError('the endpoints of the Service kube-dns could not be read');
  return endpoints.map(({ nodeName = '', conditions }) => ({
    node: nodeName,
    isReady: conditions?.ready !== false,
  }));
}

function hasEnded({ status }: k8s.V1Pod): boolean {
  return status?.phase === 'Succeeded' || status?.phase === 'Failed';
}

export async function apiUsers(
  api: Api,
  workloads: readonly Workload[],
  coverage: Coverage,
): Promise<readonly ApiUser[]> {
  const maps = await readConfigMaps(api, workloads, coverage);
  coverage.checked.push(
    `the address of the API in ${count(workloads.length, 'workload')} and ${count(maps.length, 'ConfigMap')}`,
  );
  return [
    ...(await handMadeEndpoints(api, coverage)),
    ...maps.map(({ metadata, data = {} }) =>
      userOf(
        'ConfigMap',
        metadata,
        Object.entries(data).map((pair) => pair.join('=')),
      ),
    ),
    ...workloads.map(({ kind, metadata, pod }) => ({
      ...userOf(kind, metadata, settingsOf(pod)),
      host: pod?.nodeName,
    })),
  ];
}

/** Finds manually managed Endpoints, whose addresses no controller would update. */
async function handMadeEndpoints(api: Api, coverage: Coverage): Promise<readonly ApiUser[]> {
  const found = await coverage.part(
    'the address of the API in Endpoints',
    () => call(api, ({ core }) => core.listEndpointsForAllNamespaces({ limit: MOST })).catch(unless(404)),
    'list endpoints',
  );
  return (found?.items ?? []).flatMap(({ metadata, subsets = [] }) => {
    const servers = subsets.flatMap(({ addresses = [], ports = [] }) =>
      addresses
        .filter(({ targetRef }) => !targetRef)
        .flatMap(({ ip }) => ports.map(({ port }) => `${inUrl(ip)}:${port}`)),
    );
    return metadata?.name === 'kubernetes' ? [] : userOf('Endpoints', metadata, servers);
  });
}

export async function readWorkloads(api: Api, coverage: Coverage): Promise<readonly Workload[]> {
  const page = { limit: MOST };
  const lists = {
    DaemonSet: () => call(api, ({ apps }) => apps.listDaemonSetForAllNamespaces(page)),
    Deployment: () => call(api, ({ apps }) => apps.listDeploymentForAllNamespaces(page)),
    StatefulSet: () => call(api, ({ apps }) => apps.listStatefulSetForAllNamespaces(page)),
  };
  const read = Object.entries(lists).map(async ([kind, list]) => {
    const found = await coverage.part(
      `the address of the API in ${kind}s`,
      async () => list().catch(unless(404)),
      `list ${kind.toLowerCase()}s`,
    );
    if (found?.metadata?._continue) coverage.checked.push(`a sample of ${MOST} ${kind}s`);
    return (found?.items ?? []).map(({ metadata, spec }) => ({
      kind,
      metadata,
      pod: spec?.template.spec,
      replicas: spec && 'replicas' in spec ? spec.replicas : undefined,
    }));
  });
  const pods = await call(api, ({ core }) => core.listNamespacedPod({ namespace: SYSTEM, ...page })).catch(
    unless(403),
  );
  const single = (pods?.items ?? []).filter(
    (pod) =>
      !hasEnded(pod) &&
      (pod.metadata?.ownerReferences ?? []).every(({ kind }) => kind === 'Node' || kind === 'Job'),
  );
  return [
    ...(await Promise.all(read)).flat(),
    ...single.map(({ metadata, spec: pod }) => ({ kind: 'Pod', metadata, pod })),
  ];
}

async function readConfigMaps(
  api: Api,
  workloads: readonly Workload[],
  coverage: Coverage,
): Promise<readonly k8s.V1ConfigMap[]> {
  const listed = await coverage.part(
    'the address of the API in ConfigMaps of add-ons',
    () => call(api, ({ core }) => core.listNamespacedConfigMap({ namespace: SYSTEM, limit: MOST })),
    `list configmaps in ${SYSTEM}`,
  );
  // Pods on the host network come first, because network plugins start before Services work and so need a hard-coded API address.
  const referred = workloads
    .toSorted((one, other) => Number(other.pod?.hostNetwork === true) - Number(one.pod?.hostNetwork === true))
    .flatMap(({ metadata, pod }) => mapsOf(pod).map((name) => `${metadata?.namespace ?? ''}/${name}`));
  const wanted = [...new Set([...KNOWN_MAPS, ...referred])].filter(
    (path) => !listed || !path.startsWith(`${SYSTEM}/`),
  );
  if (wanted.length > MOST_REFERRED)
    coverage.checked.push(`${sampleInWords(MOST_REFERRED, wanted.length, 'ConfigMap')} outside of ${SYSTEM}`);
  const maps = [...(listed?.items ?? [])];
  for (const path of wanted.slice(0, MOST_REFERRED)) {
    const [namespace = '', name = ''] = path.split('/');
    const found = await call(api, ({ core }) => core.readNamespacedConfigMap({ namespace, name })).catch(
      unless(403, 404),
    );
    if (found) maps.push(found);
  }
  return maps;
}

function containersOf(pod: k8s.V1PodSpec | undefined): readonly k8s.V1Container[] {
  return [...(pod?.initContainers ?? []), ...(pod?.containers ?? [])];
}

function mapsOf(pod: k8s.V1PodSpec | undefined): readonly string[] {
  return [
    ...containersOf(pod).flatMap(({ env = [], envFrom = [] }) => [
      ...env.map(({ valueFrom }) => valueFrom?.configMapKeyRef),
      ...envFrom.map(({ configMapRef }) => configMapRef),
    ]),
    ...(pod?.volumes ?? []).map(({ configMap }) => configMap),
  ].flatMap((reference) => reference?.name ?? []);
}

function settingsOf(pod: k8s.V1PodSpec | undefined): readonly string[] {
  return containersOf(pod).flatMap(({ command = [], args = [], env = [] }) => [
    [...command, ...args].join(' '),
    ...(pod?.hostAliases ?? [])
      .filter(({ hostnames }) => /kubernetes|api/.test(hostnames?.join() ?? ''))
      .map(({ ip }) => `apiserver-ip=${ip}`),
    ...env.map(({ name, value = '' }) => `${name}=${value}`),
  ]);
}

const WITH_PORT = /(?<![\w.-])(?:[\w.-]{1,253}|\[[\da-f:]+\]):\d{2,5}\b/gi;
const WITHOUT_PORT =
  /(?:(?:kubernetes|k8s)[-_]?(?:service|api)|api[-_]?server)[-_]?(?:host|address|ip)["']?[ =:]+["']?([\w.-]+)/gi;

/** Extracts only host names and addresses from an object's settings, because the settings may contain secrets. */
function userOf(kind: string, metadata: k8s.V1ObjectMeta | undefined, settings: readonly string[]): ApiUser {
  const { namespace = '', name = '' } = metadata ?? {};
  const text = settings.join('\n').replaceAll(/^[ \t]*#.*/gm, '');
  const servers = [
    ...(text.match(WITH_PORT) ?? []),
    ...[...text.matchAll(WITHOUT_PORT)].map(([, host = '']) => host),
  ];
  return { who: name, where: `${kind} ${namespace}/${name}`, servers };
}
