// Takes a snapshot of a running cluster through its API alone. The cluster is not modified.
import { once } from 'node:events';
import { TLSSocket } from 'node:tls';
import type * as k8s from '@kubernetes/client-node';
import type { ApiserverAccess } from '../cluster/inspection/apiservers.ts';
import { pickUsedCertificate } from '../cluster/inspection/certificates.ts';
import { InspectionCoverage } from '../cluster/inspection/coverage.ts';
import { etcdStatusFromPods, readDatabaseSize } from '../cluster/inspection/etcd-status.ts';
import { readApiserverEndpoints } from '../cluster/inspection/objects.ts';
import {
  readApiserverCheckResults,
  readNodesAndPrograms,
  readApiObjectSections,
  readWebhooksAndWorkloads,
} from '../cluster/snapshot/api-sections.ts';
import {
  apiserversFromObjects,
  descriptionFromObjects,
  etcdMembersOfDeletedNodes,
  isManagedControlPlane,
  NO_APISERVERS_MESSAGE,
  type ControlPlaneObjects,
  clusterStateFromObjects,
} from '../cluster/snapshot/from-objects.ts';
import { isPodReady } from '../cluster/state/readiness.ts';
import { listPods, requestJson, ignoreHttpStatus } from '../kube/calls.ts';
import { type KubeApi, type ApiConnection, KubeClient } from '../kube/client.ts';
import { type KubeconfigConnection, connectWithKubeconfig } from '../kube/login/access.ts';
import type { KubeconfigChoice } from '../kube/login/kubeconfig-choice.ts';
import { openApiProxyTunnel } from '../kube/login/proxy.ts';
import { createSocketFactory } from '../measure/prober/transport/target.ts';
import { parseTlsMaterial } from '../measure/prober/transport/tls-material.ts';
import { describeThroughApi } from '../measure/recorder/api-series.ts';
import { bracketIfIpv6 } from '../domain/facts.ts';
import type { ApiserverAddress, TestedApiserver, CertificateInUse } from '../domain/inspection.ts';
import {
  type ClusterState,
  type SnapshotWithDesign,
  type Health,
  type VipHostState,
  valueIfRead,
  isUnread,
} from '../domain/snapshot.ts';
import { asError, EnvironmentError } from '../util/errors.ts';
import { filterAsync } from '../util/filter-async.ts';
import { hostnameOfUrl } from '../util/host-of-url.ts';
import { withTimeout } from '../util/wait.ts';

const TLS_HANDSHAKE_TIMEOUT_MS = 10_000;
const NEEDS_HOST_ACCESS_TEXT = 'needs the hosts; run holdfast attach, then holdfast lint --cluster';
const HOST_ONLY_CHECKS_TEXT = 'the way to the API, keys, files, paths between hosts and reboots';

/**
 * Opens an API client from a kubeconfig for the duration of `work`.
 * @throws UsageError or EnvironmentError if holdfast cannot log in
 */
export async function withKubeconfig<T>(
  choice: KubeconfigChoice,
  work: (read: () => Promise<SnapshotWithDesign>, api: KubeApi) => Promise<T>,
): Promise<T> {
  const access = await connectWithKubeconfig(choice);
  const { url, serverName } = access.server;
  const client = new KubeClient({ ...access.config, url, serverName, sockets: 4 });
  const read = async (): Promise<SnapshotWithDesign> => {
    const coverage = new InspectionCoverage();
    const snapshot = await readSnapshotThroughApi({ ...access, client }, coverage);
    const { checked, gaps } = coverage;
    return { access: 'kubeconfig', takenAtMs: Date.now(), endpoint: url, ...snapshot, checked, gaps };
  };
  try {
    return await work(read, client);
  } finally {
    client.close();
    access.close();
  }
}

async function readSnapshotThroughApi(
  access: KubeconfigConnection,
  coverage: InspectionCoverage,
): Promise<SnapshotWithDesign> {
  const { client: api, server } = access;
  const [certificates, versionResponse] = await Promise.all([
    coverage.of('certificates').read('certificates', () => readVisibleCertificates(access)),
    coverage
      .of('apiservers')
      .read('the API', () =>
        requestJson<k8s.VersionInfo>(api, 'GET', '/version').catch(ignoreHttpStatus(403, 404)),
      ),
  ]);
  const version = valueIfRead(versionResponse)?.gitVersion ?? '';
  const known = describeThroughApi(server, version);
  // If the API is unreachable, stop here, so that the report shows the reason only once.
  if (versionResponse && isUnread(versionResponse))
    return {
      design: known,
      certificates,
      apiservers: versionResponse,
      etcd: versionResponse,
      pods: versionResponse,
    };
  const [basics, listed] = await Promise.all([
    readNodesAndPrograms(api, coverage),
    coverage
      .of('apiservers')
      .read('each apiserver', () => readApiserverEndpoints(api), 'get endpoints in default'),
  ]);
  const objects = { ...basics, listed, version };
  const [controlPlane, ofObjects, others, size] = await Promise.all([
    isManagedControlPlane(objects)
      ? { isManaged: true as const }
      : readControlPlane(access, objects, coverage),
    readApiObjectSections(api, basics, coverage),
    readWebhooksAndWorkloads(api, coverage, basics.nodes),
    coverage
      .of('etcdStatus')
      .readOptional("the size of etcd's database", () => readDatabaseSize(api), 'get /metrics'),
  ]);
  for (const name of etcdMembersOfDeletedNodes(objects))
    coverage
      .of('nodes')
      .needs(`whether etcd still counts the member ${name}, whose Node is gone: ${NEEDS_HOST_ACCESS_TEXT}`);
  const etcdStatus = etcdStatusFromPods(valueIfRead(basics.programs) ?? [], size);
  return {
    design: descriptionFromObjects(objects, known),
    certificates,
    programs: basics.programs,
    ...(etcdStatus.members.length > 0 || size ? { etcdStatus } : {}),
    ...controlPlane,
    ...ofObjects,
    ...others,
  };
}

async function readControlPlane(
  access: KubeconfigConnection,
  objects: ControlPlaneObjects,
  coverage: InspectionCoverage,
): Promise<
  Pick<SnapshotWithDesign, keyof ClusterState | 'answers' | 'hosts' | 'paths' | 'vrrp' | 'balancers'>
> {
  const all = apiserversFromObjects(objects).map(({ isListed, ...apiserver }) => ({ isListed, apiserver }));
  const listed = all.filter(({ isListed }) => isListed).map(({ apiserver }) => apiserver);
  const unread = coverage.needs(`${HOST_ONLY_CHECKS_TEXT}: ${NEEDS_HOST_ACCESS_TEXT}`);
  if (all.length === 0 && !isUnread(objects.listed)) coverage.of('apiservers').needs(NO_APISERVERS_MESSAGE);
  else if (access.server.isInsecure && all.length > 1)
    coverage.of('answers').needs('each apiserver: needs a kubeconfig that verifies certificates');
  else if (listed.length === 0 && all.length > 1)
    coverage
      .of('answers')
      .needs('each apiserver: needs their addresses, which the Service kubernetes does not list');
  const { asked, holder } = access.server.isInsecure
    ? { asked: [] }
    : await queryEachApiserver(access, listed, objects, coverage);
  const answers = all.map(
    ({ apiserver }) =>
      asked.find(({ host }) => host === apiserver.host) ?? { ...apiserver, version: undefined, answers: [] },
  );
  const hosts = answers.map(({ host }) => host);
  const holders =
    holder === undefined
      ? []
      : await coverage
          .of('holders')
          .read(
            'the pods that move the VIP',
            () => readVipCandidates(access.client, holder, hosts),
            'list pods in kube-system',
          );
  return {
    ...clusterStateFromObjects(objects, answers),
    holders,
    answers,
    hosts: unread,
    paths: unread,
    vrrp: unread,
    balancers: unread,
  };
}

async function queryEachApiserver(
  { client: api, server, config }: KubeconfigConnection,
  apiservers: readonly ApiserverAddress[],
  objects: ControlPlaneObjects,
  coverage: InspectionCoverage,
): Promise<{ readonly asked: readonly TestedApiserver[]; readonly holder?: string | undefined }> {
  const urlOf = ({ address, port }: ApiserverAddress): string => `https://${bracketIfIpv6(address)}:${port}`;
  const { proxy } = server;
  const tunnels =
    proxy === undefined
      ? []
      : await Promise.all(
          apiservers.map((one) => openApiProxyTunnel(proxy, new URL(urlOf(one))).catch(asError)),
        );
  const connectionTo = ({ host, ...place }: ApiserverAddress): ApiConnection => {
    const url = urlOf({ host, ...place });
    const tunnel = tunnels[apiservers.findIndex((one) => one.host === host)];
    if (tunnel instanceof Error) return { ...config, url, from: { dial: () => Promise.reject(tunnel) } };
    return { ...config, url, connect: tunnel && { path: tunnel.path } };
  };
  const name = server.serverName ?? hostnameOfUrl(new URL(server.url));
  // If the endpoint has the name or address of one apiserver, the certificates of the other apiservers need not contain that name.
  const isShared = apiservers.every(({ host, address }) => name !== host && name !== address);
  const clientOf: ApiserverAccess['clientOf'] = (one, how) =>
    new KubeClient({ ...connectionTo(one), ...how });
  try {
    const endpointNames = isShared ? [name] : [];
    const asked =
      valueIfRead(
        await readApiserverCheckResults({ api, apiservers, endpointNames, clientOf }, objects, coverage),
      ) ?? [];
    const reached = asked.filter(
      ({ answers }) => isShared && answers.some(({ outcome }) => outcome === 'ok'),
    );
    const connections = new Map(reached.map((one) => [one.host, connectionTo(one)]));
    return {
      asked,
      holder: await findVipHolderByCertificate(connections, {
        ...config,
        url: server.url,
        serverName: server.serverName,
      }),
    };
  } finally {
    for (const tunnel of tunnels) if (!(tunnel instanceof Error)) tunnel.close();
  }
}

/**
 * Identifies the VIP holder as the host whose certificate is served on every connection to the endpoint. Returns undefined behind a load
 * balancer, which spreads the connections.
 */
async function findVipHolderByCertificate(
  hosts: ReadonlyMap<string, ApiConnection>,
  endpoint: ApiConnection,
): Promise<string | undefined> {
  if (hosts.size === 0) return undefined;
  const served = (connection: ApiConnection): Promise<string> =>
    fetchServedCertificate(connection).catch(() => '');
  const [only, ...others] = new Set(
    await Promise.all(Array.from({ length: 2 * hosts.size }, () => served(endpoint))),
  );
  const same = await filterAsync([...hosts], async ([, connection]) => (await served(connection)) === only);
  // An empty text stands for a failed connection, and so identifies no host.
  return only !== '' && others.length === 0 && same.length === 1 ? same[0]?.[0] : undefined;
}

/** Determines which hosts could take over the VIP. The API shows this only if kube-vip or keepalived runs in pods. */
async function readVipCandidates(
  api: KubeApi,
  holder: string,
  hosts: readonly string[],
): Promise<readonly VipHostState[]> {
  const isVipManagerPod = ({ spec }: k8s.V1Pod): boolean =>
    spec?.containers.some(({ image = '' }) => /(kube-vip|keepalived)(:|@|$)/.test(image)) ?? false;
  const pods = await Promise.all(
    hosts.map(async (host) =>
      (await listPods(api, { namespace: 'kube-system', fieldSelector: `spec.nodeName=${host}` })).filter(
        isVipManagerPod,
      ),
    ),
  );
  const isInPods = Boolean(pods[hosts.indexOf(holder)]?.length);
  return hosts.map((host, index) => {
    const isCandidate = !isInPods || (pods[index]?.some(isPodReady) ?? false);
    const ofPod: Health = isCandidate ? 'healthy' : { broken: 'has no ready pod that could take the VIP' };
    return {
      host,
      holds: host === holder,
      isCandidate,
      health: isInPods ? ofPod : { unread: `whether it can take the VIP ${NEEDS_HOST_ACCESS_TEXT}` },
    };
  });
}

/**
 * Returns the certificates that are visible without access to the hosts: the serving certificate of the API, and the client certificate of
 * the kubeconfig.
 */
async function readVisibleCertificates({
  server: { url, serverName },
  config,
  credentials,
}: KubeconfigConnection): Promise<readonly CertificateInUse[]> {
  const served = await fetchServedCertificate({ ...config, url, serverName });
  const found = [
    ...pickUsedCertificate(url, served),
    ...pickUsedCertificate('kubeconfig', credentials.certPem ?? ''),
  ];
  if (found.length === 0) throw new EnvironmentError('none found');
  return found;
}

/** Returns the certificate that the server presents, in PEM format, even if it has expired. */
async function fetchServedCertificate({ url, serverName, ...config }: ApiConnection): Promise<string> {
  const connect = { ...config.connect, rejectUnauthorized: false as const };
  const tls = parseTlsMaterial({ ...config, connect, probes: [], maxDurationMs: 0 });
  const socket = createSocketFactory({ kind: 'https', url, authenticated: true, serverName }, tls)();
  try {
    await withTimeout(`the certificate of ${url}`, TLS_HANDSHAKE_TIMEOUT_MS, once(socket, 'secureConnect'));
    return (socket instanceof TLSSocket && socket.getPeerX509Certificate()?.toString()) || '';
  } finally {
    socket.destroy();
  }
}
