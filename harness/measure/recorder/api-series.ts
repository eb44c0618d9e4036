// Describes a cluster through its API alone, and finds the series that can measure it with the user's permissions.
import type { VersionInfo } from '@kubernetes/client-node';
import {
  callTypedApi,
  isListable,
  areWatchable,
  listNodes,
  requestJson,
  ApiStatusError,
} from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import type { KubeconfigConnection } from '../../kube/login/access.ts';
import type { KubeconfigServer } from '../../kube/login/kubeconfig.ts';
import type { Description, HostPlan } from '../../domain/description.ts';
import { bracketIfIpv6, releaseFactsOf } from '../../domain/facts.ts';
import { NON_NODE_LEASES_PATH, NODE_LEASES_PATH } from '../../domain/heartbeats.ts';
import { REPLICATED_WORKLOAD_PATHS } from '../../domain/workloads/owners.ts';
import { type ProbePace, type RequestedProbePace } from '../../domain/pace.ts';
import { CAPABILITIES_THROUGH_VIP } from '../../record/capabilities.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { describeSampleFailure } from '../../record/failures.ts';
import { isApiClientSeries } from '../../record/live-state.ts';
import { asError, EnvironmentError } from '../../util/errors.ts';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { createSeriesPrograms } from '../prober/programs/index.ts';
import type { ProbeReading } from '../prober/series.ts';
import { type TlsMaterial, parseTlsMaterial } from '../prober/transport/tls-material.ts';
import { scaleSeriesToPace, BASELINE_TIMEOUT_MS, findSustainablePace } from '../probes/baseline.ts';
import { readableObjectPath, type ReadableObject } from '../probes/probe.ts';
import type { ClusterWatchConfig } from '../probes/protocol.ts';
import { selectProbes } from '../probes/selection.ts';

export interface WatchedCluster {
  readonly topology: Description;
  readonly pace: ProbePace;
  readonly definitions: readonly ProbeDefinition[];
  /** The settings of the cluster watch. It is undefined if the user may not list nodes, pods and leases, or the server has no HTTP/2. */
  readonly clusterWatch: ClusterWatchConfig | undefined;
  /** Notes for the user on what is not measured, and why. */
  readonly notes: readonly string[];
}

/** The Service "kubernetes" exists in every cluster. */
const KUBERNETES_SERVICE_OBJECT = { collection: '/api/v1/namespaces/default/services', name: 'kubernetes' };
const SYSTEM_PODS_PATH = '/api/v1/namespaces/kube-system/pods';

/** @throws EnvironmentError if the API does not answer, rejects the credentials, or lets the user measure nothing */
export async function discoverWatchedCluster(
  access: KubeconfigConnection,
  wanted: RequestedProbePace = {},
): Promise<WatchedCluster> {
  const { server, config, client } = access;
  const tls = parseTlsMaterial({ ...config, probes: [], maxDurationMs: 0 });
  const version = await fetchKubernetesVersion(access);
  // Apiservers are probed directly only if they can be verified with the cluster's CA, so that the user's credentials never go to a
  // stranger.
  const isDirect = server.caPem !== undefined && config.connect === undefined;
  const [apiservers, readOnly] = await Promise.all([
    isDirect ? discoverApiservers(client) : undefined,
    findReadableObject(access),
  ]);
  const topology = describeThroughApi(server, version, apiservers);
  const all = selectProbes({ topology, readOnly }).map((one) => withKubeconfigLogin(one, server));
  const pace = await measurePaceThroughApi(all, tls, wanted);
  const tried = await Promise.all(
    all
      .map((one) => scaleSeriesToPace(one, pace))
      .map(async (definition) => ({ definition, problem: await findSeriesProblem(definition, tls) })),
  );
  const definitions = tried.filter(({ problem }) => !problem).map(({ definition }) => definition);
  if (!definitions.some(({ capability }) => CAPABILITIES_THROUGH_VIP.has(capability))) {
    throw new EnvironmentError(
      `context ${server.context}: nothing can be measured: ${tried[0]?.problem ?? ''}`,
      {
        hint: `holdfast needs the right to read pods, Services or ConfigMaps in the namespace ${server.namespace}, and an answer within its timeout`,
      },
    );
  }
  const { clusterWatch, notes } = await planClusterWatch(access, topology, definitions);
  return {
    topology,
    definitions,
    pace,
    clusterWatch: clusterWatch && { ...clusterWatch, timeoutMs: pace.timeoutMs },
    notes: [
      ...tried.flatMap(({ definition: { name }, problem }) =>
        problem && !name.endsWith('-livez') ? [`not measured: ${name}: ${problem}`] : [],
      ),
      ...notes,
    ],
  };
}

/**
 * Returns a series of writes that pass authorization and admission, and store nothing.
 * @throws EnvironmentError if these writes fail now
 */
export async function planDryRunWrites(
  { server, config }: KubeconfigConnection,
  { topology, pace }: WatchedCluster,
): Promise<ProbeDefinition> {
  const records = `/api/v1/namespaces/${server.namespace}/configmaps?dryRun=All`;
  const [writer] = selectProbes({ topology, records }, { only: ['api-write'] }) as [ProbeDefinition];
  const definition = scaleSeriesToPace(withKubeconfigLogin({ ...writer, task: 'dry-run' }, server), pace);
  const problem = await findSeriesProblem(
    definition,
    parseTlsMaterial({ ...config, probes: [], maxDurationMs: 0 }),
  );
  if (problem === undefined) return definition;
  throw new EnvironmentError(
    `context ${server.context}: your limit covers writes, and a write as a dry run fails: ${problem}`,
    {
      hint: `holdfast needs the right to create ConfigMaps in the namespace ${server.namespace}; to judge only reads, limit api and api-read`,
    },
  );
}

/** Adapts an authenticated series to the user's kubeconfig: its login can expire, and the endpoint may have a TLS server name. */
export function withKubeconfigLogin(
  series: ProbeDefinition,
  { serverName }: KubeconfigServer,
): ProbeDefinition {
  if (!series.authenticated) return series;
  return { ...series, loginExpires: true, ...(series.host === undefined && { serverName }) };
}

/** @throws EnvironmentError if the API does not answer, or rejects the credentials */
async function fetchKubernetesVersion({
  client,
  server: { context, url },
}: KubeconfigConnection): Promise<string> {
  try {
    return (await requestJson<VersionInfo>(client, 'GET', '/version')).gitVersion;
  } catch (thrown) {
    const status = thrown instanceof ApiStatusError ? thrown.answer.status : undefined;
    if (status === 401) {
      throw new EnvironmentError(`context ${context}: ${url} rejects the credentials (HTTP status 401)`, {
        hint: 'log in again; kubectl has to work with this context',
      });
    }
    const { message } = asError(thrown);
    const why =
      status === undefined
        ? message.replace(/^connect ECONNREFUSED.*/, 'refused')
        : status < 400
          ? message
          : `HTTP status ${status}`;
    throw new EnvironmentError(`context ${context}: ${url} does not answer: ${why}`, {
      hint: 'check the server and the proxy of this context; kubectl has to work with it',
    });
  }
}

/** Returns the first of a few candidate objects that the user may read. */
async function findReadableObject({
  client,
  server: { namespace },
}: KubeconfigConnection): Promise<ReadableObject> {
  const own = ['services', 'configmaps', 'pods'].map(
    (kind) =>
      ({ collection: `/api/v1/namespaces/${namespace}/${kind}`, name: 'holdfast', isListed: true }) as const,
  );
  for (const object of [KUBERNETES_SERVICE_OBJECT, ...own]) {
    const answer = await client.request('GET', readableObjectPath(object)).catch(() => undefined);
    if (![403, 404].includes(answer?.status ?? 0)) return object;
  }
  return { ...KUBERNETES_SERVICE_OBJECT, isForbidden: true };
}

async function measurePaceThroughApi(
  all: readonly ProbeDefinition[],
  tls: TlsMaterial,
  wanted: RequestedProbePace,
): Promise<ProbePace> {
  const main = all.filter(isApiClientSeries).map((one) => ({ ...one, timeoutMs: BASELINE_TIMEOUT_MS }));
  const pace = await findSustainablePace(async (atOnce) => {
    const readings = await Promise.all(
      Array.from({ length: atOnce }).flatMap(() => main.map((one) => sampleOnce(one, tls))),
    );
    return readings.flatMap((one) =>
      one?.firstByteMs === undefined ? [] : { roundTripMs: one.firstByteMs, usualMs: one.durationMs },
    );
  }, wanted);
  if (pace) return pace;
  throw new EnvironmentError(`nothing can be measured: ${main[0]?.url ?? ''} does not answer`, {
    hint: 'kubectl has to work with this context',
  });
}

async function sampleOnce(series: ProbeDefinition, tls: TlsMaterial): Promise<ProbeReading | undefined> {
  // The trial uses a new connection, because a persistent connection would stay open afterwards.
  const definition = { ...series, connection: 'new' as const };
  const [program] = createSeriesPrograms([
    { definition, config: { probes: [], maxDurationMs: 0 }, tls, say: () => undefined },
  ]);
  const reading = await program?.take({ startNs: process.hrtime.bigint(), lateMs: 0, lost: 0 });
  await program?.stop?.();
  return reading;
}

/** Tries a series before the measurement starts. Returns why it fails, or undefined if an attempt succeeds. */
async function findSeriesProblem(
  definition: ProbeDefinition,
  tls: TlsMaterial,
  attempts = 3,
): Promise<string | undefined> {
  const reading = definition.capability === 'control' ? undefined : await sampleOnce(definition, tls);
  // A busy API, or one that is not ready, is worth measuring.
  const isWorthMeasuring =
    reading?.status === 429 || (definition.capability === 'apiserver' && reading?.status === 500);
  if (reading?.failure === undefined || isWorthMeasuring) return undefined;
  // A series to a single apiserver is not retried, because this machine often has no route to it.
  if (attempts > 1 && definition.host === undefined) return findSeriesProblem(definition, tls, attempts - 1);
  return describeSampleFailure(reading, definition.timeoutMs);
}

interface ApiserverEndpoints {
  readonly port: number;
  readonly hosts: readonly HostPlan[];
}

async function discoverApiservers(api: KubeApi): Promise<ApiserverEndpoints | undefined> {
  // Errors are ignored, because the user may not be allowed to read EndpointSlices or nodes.
  const [slice, nodes] = await Promise.all([
    callTypedApi(api, ({ discovery }) =>
      discovery.readNamespacedEndpointSlice({ namespace: 'default', name: 'kubernetes' }),
    ).catch(() => undefined),
    listNodes(api, 'node-role.kubernetes.io/control-plane').catch(() => []),
  ]);
  const port = slice?.ports?.[0]?.port;
  if (port === undefined) return undefined;
  const addresses = (slice?.endpoints ?? []).flatMap((endpoint) => endpoint.addresses);
  const nameOf = (address: string): string =>
    nodes.find(({ status }) => status?.addresses?.some((one) => one.address === address))?.metadata?.name ??
    address;
  return { port, hosts: addresses.map((address) => ({ name: nameOf(address), address, roles: ['master'] })) };
}

/** Describes a cluster of which only the API is known. Its only hosts are the addresses of its apiservers, if they are given. */
export function describeThroughApi(
  { context, url }: KubeconfigServer,
  version: string,
  apiservers?: ApiserverEndpoints,
): Description {
  const server = new URL(url);
  return {
    name: context,
    vip: { address: hostnameOfUrl(server), prefixLength: 0 },
    hosts: apiservers?.hosts ?? [],
    observer: { name: 'this machine', address: '127.0.0.1', local: true },
    cluster: {
      isLab: false,
      kubernetesVersion: version,
      components: [],
      apiPort: apiservers?.port ?? Number(server.port || 443),
      endpointUrl: url,
      health: 'authenticated',
      etcd: { servers: {} },
      timers: {},
      unknown: [],
      vip: { by: 'other' },
      runtime: 'containerd',
      hasWorkload: false,
    },
  };
}

/**
 * Configures the cluster watch. It connects directly to the reachable apiservers, because the endpoint is under test. The endpoint is the
 * last resort, because an upgrade may replace all apiservers.
 */
export async function planClusterWatch(
  { client, server: { url, serverName } }: KubeconfigConnection,
  topology: Description,
  definitions: readonly ProbeDefinition[],
): Promise<Pick<WatchedCluster, 'clusterWatch' | 'notes'>> {
  const { elections } = releaseFactsOf(topology);
  const paths = ['/api/v1/nodes', SYSTEM_PODS_PATH, elections];
  const watchable = areWatchable(client, Object.values(REPLICATED_WORKLOAD_PATHS));
  const [seesAll, withLeases = false, withHeartbeats = false, ...answers] = await Promise.all(
    ['/api/v1/pods', NON_NODE_LEASES_PATH, NODE_LEASES_PATH, ...paths].map((path) =>
      isListable(client, path),
    ),
  );
  const refused = paths.find((_, index) => !answers[index]);
  const speaksHttp2 = definitions.some(({ httpVersion }) => httpVersion === '2');
  if (refused !== undefined || !speaksHttp2) {
    const why = refused === undefined ? 'the server does not support HTTP/2' : `${refused} is not readable`;
    return { clusterWatch: undefined, notes: [`what happens on the cluster is not recorded: ${why}`] };
  }
  const direct = topology.hosts
    .filter(({ name }) => definitions.some((one) => one.name === `apiserver-${name}`))
    .map(({ name, address }) => ({
      host: name,
      url: `https://${bracketIfIpv6(address)}:${topology.cluster.apiPort}`,
    }));

  const withReplicas = await watchable;
  const servers = [...direct, { host: new URL(url).host, url, serverName }];
  return {
    clusterWatch: {
      servers,
      elections,
      ...(!seesAll && { pods: SYSTEM_PODS_PATH }),
      withHeartbeats,
      withLeases,
      withReplicas,
      withVersion: true,
    },
    notes: [
      ...(withReplicas
        ? []
        : [
            'scaling may be reported as an outage: telling them apart needs the right to list and watch deployments and statefulsets',
          ]),
      ...(seesAll && withLeases
        ? []
        : [
            'not all bystanders are recorded: that needs the right to list and watch pods and leases in all namespaces',
          ]),
    ],
  };
}
