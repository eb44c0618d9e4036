// Takes a snapshot of a running cluster through its API alone. The cluster is not modified.
import { once } from 'node:events';
import { TLSSocket } from 'node:tls';
import type * as k8s from '@kubernetes/client-node';
import type { ApiserverAccess } from '../cluster/inspection/apiservers.ts';
import { usedCertificate } from '../cluster/inspection/certificates.ts';
import { Coverage } from '../cluster/inspection/coverage.ts';
import { etcdStatusIn, readDatabaseSize } from '../cluster/inspection/etcd-status.ts';
import { listedApiservers } from '../cluster/inspection/objects.ts';
import {
  readAnswers,
  readBasics,
  readObjects,
  readWebhooksAndWorkloads,
} from '../cluster/snapshot/api-sections.ts';
import {
  apiserversIn,
  designIn,
  isManaged,
  NO_APISERVERS,
  type Objects,
  stateIn,
} from '../cluster/snapshot/from-objects.ts';
import { isPodReady } from '../cluster/state/readiness.ts';
import { listPods, sendTo, unless } from '../kube/calls.ts';
import { type Api, type ApiConnection, KubeClient } from '../kube/client.ts';
import { type ApiAccess, openAccess } from '../kube/login/access.ts';
import type { KubeconfigChoice } from '../kube/login/kubeconfig-choice.ts';
import { openTunnel } from '../kube/login/proxy.ts';
import { opener } from '../measure/prober/transport/target.ts';
import { tlsMaterial } from '../measure/prober/transport/tls-material.ts';
import { describeThroughApi } from '../measure/recorder/api-series.ts';
import { inUrl } from '../domain/facts.ts';
import type { Apiserver, AskedApiserver, UsedCertificate } from '../domain/inspection.ts';
import {
  type ClusterState,
  type DescribedSnapshot,
  type Health,
  type Holder,
  ifRead,
  isUnread,
} from '../domain/snapshot.ts';
import { asError, EnvironmentError } from '../util/errors.ts';
import { filterAsync } from '../util/filter-async.ts';
import { hostOf } from '../util/host-of-url.ts';
import { withTimeout } from '../util/wait.ts';

const HANDSHAKE_MS = 10_000;
const WITH_HOSTS = 'needs the hosts; run holdfast attach, then holdfast lint --cluster';
const OF_HOSTS = 'the way to the API, keys, files, paths between hosts and reboots';

/**
 * Opens an API client from a kubeconfig for the duration of `work`.
 * @throws UsageError or EnvironmentError if holdfast cannot log in
 */
export async function withKubeconfig<T>(
  choice: KubeconfigChoice,
  work: (read: () => Promise<DescribedSnapshot>, api: Api) => Promise<T>,
): Promise<T> {
  const access = await openAccess(choice);
  const { url, serverName } = access.server;
  const client = new KubeClient({ ...access.config, url, serverName, sockets: 4 });
  const read = async (): Promise<DescribedSnapshot> => {
    const coverage = new Coverage();
    const snapshot = await readThrough({ ...access, client }, coverage);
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

async function readThrough(access: ApiAccess, coverage: Coverage): Promise<DescribedSnapshot> {
  const { client: api, server } = access;
  const [certificates, greeting] = await Promise.all([
    coverage.of('certificates').read('certificates', () => visibleCertificates(access)),
    coverage
      .of('apiservers')
      .read('the API', () => sendTo<k8s.VersionInfo>(api, 'GET', '/version').catch(unless(403, 404))),
  ]);
  const version = ifRead(greeting)?.gitVersion ?? '';
  const known = describeThroughApi(server, version);
  // If the API is unreachable, stop here, so that the report shows the reason only once.
  if (greeting && isUnread(greeting))
    return { design: known, certificates, apiservers: greeting, etcd: greeting, pods: greeting };
  const [basics, listed] = await Promise.all([
    readBasics(api, coverage),
    coverage.of('apiservers').read('each apiserver', () => listedApiservers(api), 'get endpoints in default'),
  ]);
  const objects = { ...basics, listed, version };
  const [controlPlane, ofObjects, others, size] = await Promise.all([
    isManaged(objects) ? { isManaged: true as const } : readControlPlane(access, objects, coverage),
    readObjects(api, basics, coverage),
    readWebhooksAndWorkloads(api, coverage, basics.nodes),
    coverage
      .of('etcdStatus')
      .part("the size of etcd's database", () => readDatabaseSize(api), 'get /metrics'),
  ]);
  const etcdStatus = etcdStatusIn(ifRead(basics.programs) ?? [], size);
  return {
    design: designIn(objects, known),
    certificates,
    programs: basics.programs,
    ...(etcdStatus.members.length > 0 || size ? { etcdStatus } : {}),
    ...controlPlane,
    ...ofObjects,
    ...others,
  };
}

async function readControlPlane(
  access: ApiAccess,
  objects: Objects,
  coverage: Coverage,
): Promise<
  Pick<DescribedSnapshot, keyof ClusterState | 'answers' | 'hosts' | 'paths' | 'vrrp' | 'balancers'>
> {
  const all = apiserversIn(objects).map(({ isListed, ...apiserver }) => ({ isListed, apiserver }));
  const listed = all.filter(({ isListed }) => isListed).map(({ apiserver }) => apiserver);
  const unread = coverage.needs(`${OF_HOSTS}: ${WITH_HOSTS}`);
  if (all.length === 0 && !isUnread(objects.listed)) coverage.of('apiservers').needs(NO_APISERVERS);
  else if (access.server.isInsecure && all.length > 1)
    coverage.of('answers').needs('each apiserver: needs a kubeconfig that verifies certificates');
  else if (listed.length === 0 && all.length > 1)
    coverage
      .of('answers')
      .needs('each apiserver: needs their addresses, which the Service kubernetes does not list');
  const { asked, holder } = access.server.isInsecure
    ? { asked: [] }
    : await askDirectly(access, listed, objects, coverage);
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
            () => holdersBeside(access.client, holder, hosts),
            'list pods in kube-system',
          );
  return {
    ...stateIn(objects, answers),
    holders,
    answers,
    hosts: unread,
    paths: unread,
    vrrp: unread,
    balancers: unread,
  };
}

async function askDirectly(
  { client: api, server, config }: ApiAccess,
  apiservers: readonly Apiserver[],
  objects: Objects,
  coverage: Coverage,
): Promise<{ readonly asked: readonly AskedApiserver[]; readonly holder?: string | undefined }> {
  const urlOf = ({ address, port }: Apiserver): string => `https://${inUrl(address)}:${port}`;
  const { proxy } = server;
  const tunnels =
    proxy === undefined
      ? []
      : await Promise.all(apiservers.map((one) => openTunnel(proxy, new URL(urlOf(one))).catch(asError)));
  const wayTo = ({ host, ...place }: Apiserver): ApiConnection => {
    const url = urlOf({ host, ...place });
    const tunnel = tunnels[apiservers.findIndex((one) => one.host === host)];
    if (tunnel instanceof Error) return { ...config, url, from: { dial: () => Promise.reject(tunnel) } };
    return { ...config, url, connect: tunnel && { path: tunnel.path } };
  };
  const name = server.serverName ?? hostOf(new URL(server.url));
  // If the endpoint has the name or address of one apiserver, the certificates of the other apiservers need not contain that name.
  const isShared = apiservers.every(({ host, address }) => name !== host && name !== address);
  const clientOf: ApiserverAccess['clientOf'] = (one, how) => new KubeClient({ ...wayTo(one), ...how });
  try {
    const endpointNames = isShared ? [name] : [];
    const asked =
      ifRead(await readAnswers({ api, apiservers, endpointNames, clientOf }, objects, coverage)) ?? [];
    const reached = asked.filter(
      ({ answers }) => isShared && answers.some(({ outcome }) => outcome === 'ok'),
    );
    const ways = new Map(reached.map((one) => [one.host, wayTo(one)]));
    return {
      asked,
      holder: await holderAmong(ways, { ...config, url: server.url, serverName: server.serverName }),
    };
  } finally {
    for (const tunnel of tunnels) if (!(tunnel instanceof Error)) tunnel.close();
  }
}

/**
 * Identifies the VIP holder as the host whose certificate is served on every connection to the endpoint. Returns undefined behind a load
 * balancer, which spreads the connections.
 */
async function holderAmong(
  hosts: ReadonlyMap<string, ApiConnection>,
  endpoint: ApiConnection,
): Promise<string | undefined> {
  if (hosts.size === 0) return undefined;
  const served = (way: ApiConnection): Promise<string> => servedCertificate(way).catch(() => '');
  const [only, ...others] = new Set(
    await Promise.all(Array.from({ length: 2 * hosts.size }, () => served(endpoint))),
  );
  const same = await filterAsync([...hosts], async ([, way]) => (await served(way)) === only);
  return others.length === 0 && same.length === 1 ? same[0]?.[0] : undefined;
}

/** Determines which hosts could take over the VIP. The API shows this only if kube-vip or keepalived runs in pods. */
async function holdersBeside(api: Api, holder: string, hosts: readonly string[]): Promise<readonly Holder[]> {
  const isKeeper = ({ spec }: k8s.V1Pod): boolean =>
    spec?.containers.some(({ image = '' }) => /(kube-vip|keepalived)(:|@|$)/.test(image)) ?? false;
  const pods = await Promise.all(
    hosts.map(async (host) =>
      (await listPods(api, { namespace: 'kube-system', fieldSelector: `spec.nodeName=${host}` })).filter(
        isKeeper,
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
      health: isInPods ? ofPod : { unread: `whether it can take the VIP ${WITH_HOSTS}` },
    };
  });
}

/**
 * Returns the certificates that are visible without access to the hosts: the serving certificate of the API, and the client certificate of
 * the kubeconfig.
 */
async function visibleCertificates({
  server: { url, serverName },
  config,
  credentials,
}: ApiAccess): Promise<readonly UsedCertificate[]> {
  const served = await servedCertificate({ ...config, url, serverName });
  const found = [
    ...usedCertificate(url, served),
    ...usedCertificate('kubeconfig', credentials.certPem ?? ''),
  ];
  if (found.length === 0) throw new EnvironmentError('none found');
  return found;
}

/** Returns the certificate that the server presents, in PEM format, even if it has expired. */
async function servedCertificate({ url, serverName, ...config }: ApiConnection): Promise<string> {
  const connect = { ...config.connect, rejectUnauthorized: false as const };
  const tls = tlsMaterial({ ...config, connect, probes: [], maxDurationMs: 0 });
  const socket = opener({ kind: 'https', url, authenticated: true, serverName }, tls)();
  try {
    await withTimeout(`the certificate of ${url}`, HANDSHAKE_MS, once(socket, 'secureConnect'));
    return (socket instanceof TLSSocket && socket.getPeerX509Certificate()?.toString()) || '';
  } finally {
    socket.destroy();
  }
}
