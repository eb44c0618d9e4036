// Checks a running cluster as far as its API alone shows it. Changes nothing.
import { once } from 'node:events';
import { TLSSocket } from 'node:tls';
import type * as k8s from '@kubernetes/client-node';
import type { ApiserverAccess } from '../cluster/inspection/apiservers.ts';
import { usedCertificate } from '../cluster/inspection/certificates.ts';
import type { Coverage } from '../cluster/inspection/coverage.ts';
import { listedApiservers } from '../cluster/inspection/objects.ts';
import { askedHosts } from '../judge/defects/answers.ts';
import { defectsIn } from '../judge/defects/index.ts';
import { databaseSize, lintEtcd, lintSize } from '../judge/lint/lint-etcd.ts';
import { listPods, sendTo, unless } from '../kube/calls.ts';
import { type ApiConnection, KubeClient } from '../kube/client.ts';
import { type ApiAccess, openAccess } from '../kube/login/access.ts';
import type { KubeconfigChoice } from '../kube/login/kubeconfig-choice.ts';
import { openTunnel } from '../kube/login/proxy.ts';
import { opener } from '../measure/prober/transport/target.ts';
import { tlsMaterial } from '../measure/prober/transport/tls-material.ts';
import { inUrl } from '../model/facts.ts';
import type { Apiserver, EtcdMemberState, UsedCertificate } from '../model/inspection.ts';
import { type Inspection, inspectThroughApi, readNodes } from '../run/defects.ts';
import { asError, EnvironmentError } from '../util/errors.ts';
import { filterAsync } from '../util/filter-async.ts';
import { hostOf } from '../util/host-of-url.ts';
import { withTimeout } from '../util/wait.ts';
import { inspect, lintApiWebhooks, lintUsed, membersInWords, type Part } from './lint-cluster.ts';
import type { LintReport } from './lint-files.ts';
import { lintWorkloads } from './lint-workloads.ts';

/** Its name changed in v1.26 and v1.28. */
const SIZE =
  /^(?:etcd_db_total_size_in_bytes|apiserver_storage_db_total_size_in_bytes|apiserver_storage_size_bytes)\{[^}]*\} (\S+)$/gm;
/** etcd's default. */
const QUOTA_BYTES = 2 * 1024 ** 3;
const HANDSHAKE_MS = 10_000;
const WITH_HOSTS =
  'keys, files, the addresses that kubelets use, paths between hosts and reboots: needs the hosts; run holdfast attach, then holdfast lint --cluster';
const ONE_ADDRESS =
  'each apiserver: needs their addresses, but the Service kubernetes does not list several. The control plane is managed, or has one node';

/** @throws UsageError or EnvironmentError without access to the API */
export async function lintKubeconfig(choice: KubeconfigChoice): Promise<LintReport> {
  const access = await openAccess(choice);
  const { url, serverName } = access.server;
  const client = new KubeClient({ ...access.config, url, serverName, sockets: 4 });
  try {
    return await inspect(
      access.server.context,
      (coverage) => defectsThrough({ ...access, client }, coverage),
      {
        certificates: async () => lintUsed(await visibleCertificates(access)),
        etcd: () => etcdBehind(client),
        webhooks: () => lintApiWebhooks(client),
        workloads: () => lintWorkloads(client),
      },
    );
  } finally {
    client.close();
    access.close();
  }
}

async function defectsThrough(access: ApiAccess, coverage: Coverage): Promise<Inspection> {
  const { client: api, server, config } = access;
  // Without an API, one reason is enough.
  await sendTo(api, 'GET', '/version').catch(unless(403, 404));
  const nodes = await readNodes(api, coverage);
  const listed = await coverage.part(
    'each apiserver',
    () => listedApiservers(api, nodes),
    'get endpoints in default',
  );
  const apiservers = server.isInsecure ? [] : (listed ?? []);
  coverage.needsAccess.push(WITH_HOSTS);
  if (server.isInsecure)
    coverage.needsAccess.push('each apiserver: needs a kubeconfig that verifies certificates');
  else if (listed && listed.length < 2) coverage.needsAccess.push(ONE_ADDRESS);
  const urlOf = ({ address, port }: Apiserver): string => `https://${inUrl(address)}:${port}`;
  const { proxy } = server;
  const tunnels =
    proxy === undefined
      ? []
      : await Promise.all(apiservers.map((one) => openTunnel(proxy, new URL(urlOf(one))).catch(asError)));
  const wayTo = (one: Apiserver): ApiConnection => {
    const tunnel = tunnels[apiservers.indexOf(one)];
    if (tunnel instanceof Error)
      return { ...config, url: urlOf(one), from: { dial: () => Promise.reject(tunnel) } };
    return { ...config, url: urlOf(one), connect: tunnel && { path: tunnel.path } };
  };
  const name = server.serverName ?? hostOf(new URL(server.url));
  // The certificates of the others need not have the name of one host.
  const isShared = apiservers.every(({ host, address }) => name !== host && name !== address);
  const clientOf: ApiserverAccess['clientOf'] = (one, how) => new KubeClient({ ...wayTo(one), ...how });
  try {
    const found = await inspectThroughApi(
      { api, apiservers, endpointNames: isShared ? [name] : [], clientOf },
      nodes,
      coverage,
    );
    const asked = isShared
      ? apiservers.filter(({ host }) => askedHosts(found.apiservers).includes(host))
      : [];
    const etcdHosts = found.programs.filter((one) => one.name === 'etcd').map(({ host }) => host);
    const holder = await holderAmong(new Map(asked.map((one) => [one.host, wayTo(one)])), {
      ...config,
      url: server.url,
      serverName: server.serverName,
    });
    const inspected = { ...found, endpoint: server.url, holder, etcdHosts, hosts: [], paths: [] };
    return { ...inspected, defects: defectsIn(inspected) };
  } finally {
    for (const tunnel of tunnels) if (!(tunnel instanceof Error)) tunnel.close();
  }
}

/** The host whose certificate every connection of a client gets. A balancer would spread them. */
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

/** That of the API, and the user's own. */
async function visibleCertificates({
  server: { url, serverName },
  config,
  credentials,
}: ApiAccess): Promise<readonly UsedCertificate[]> {
  const served = await servedCertificate({ ...config, url, serverName });
  return [...usedCertificate(url, served), ...usedCertificate('kubeconfig', credentials.certPem ?? '')];
}

/** In PEM, also if it has expired. */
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

async function etcdBehind(client: KubeClient): Promise<Part> {
  const pods = await listPods(client, { namespace: 'kube-system', labelSelector: 'component=etcd' });
  const { status, body } = await client.request('GET', '/metrics');
  if (status !== 200) throw new EnvironmentError(`the API's metrics: HTTP status ${status}`);
  const members = pods.map(memberIn);
  const sizeBytes = Math.max(...[...body.matchAll(SIZE)].map(([, value]) => Number(value)));
  if (!Number.isFinite(sizeBytes)) throw new EnvironmentError("the API's metrics do not contain its size");
  const quotas = members.flatMap(({ quotaBytes }) => quotaBytes ?? []);
  const database = {
    ...{ host: 'etcd', version: '', sizeBytes },
    ...(quotas.length > 0 && { quotaBytes: Math.min(...quotas) }),
  };
  const named = members.length === 0 ? 'etcd' : membersInWords(members);
  const state = { members, alarms: [], silent: [], learners: [], unstarted: [] };
  return {
    checked: `${named}; database: ${databaseSize(database)}`,
    findings: [...lintEtcd(state), ...lintSize(database)],
  };
}

/** As kubeadm's static pod describes it. */
function memberIn({ metadata, spec }: k8s.V1Pod): EtcdMemberState {
  const [container] = spec?.containers ?? [];
  const words = [...(container?.command ?? []), ...(container?.args ?? [])].join(' ');
  const [, version = 'of unknown version'] = /:v?(\d+\.\d+\.\d+)/.exec(container?.image ?? '') ?? [];
  const [, quota] = /--quota-backend-bytes[= ](\d+)/.exec(words) ?? [];
  return {
    host: spec?.nodeName ?? metadata?.name ?? '',
    version,
    quotaBytes: Number(quota ?? 0) || QUOTA_BYTES,
  };
}
