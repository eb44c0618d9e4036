// Checks a running cluster as far as its API alone shows it. Changes nothing.
import { once } from 'node:events';
import { TLSSocket } from 'node:tls';
import type * as k8s from '@kubernetes/client-node';
import { usedCertificate } from '../cluster/inspection/certificates.ts';
import { databaseSize, lintEtcd, lintSize } from '../judge/lint/lint-etcd.ts';
import { listPods } from '../kube/calls.ts';
import type { KubeClient } from '../kube/client.ts';
import { type ApiAccess, openAccess } from '../kube/login/access.ts';
import type { KubeconfigChoice } from '../kube/login/kubeconfig-choice.ts';
import { opener } from '../measure/prober/transport/target.ts';
import { tlsMaterial } from '../measure/prober/transport/tls-material.ts';
import type { EtcdMemberState, UsedCertificate } from '../model/inspection.ts';
import { EnvironmentError } from '../util/errors.ts';
import { withTimeout } from '../util/wait.ts';
import { inspect, lintApiWebhooks, lintUsed, membersInWords, type Part } from './lint-cluster.ts';
import type { LintReport } from './lint-files.ts';

/** Its name changed in v1.26 and v1.28. */
const SIZE =
  /^(?:etcd_db_total_size_in_bytes|apiserver_storage_db_total_size_in_bytes|apiserver_storage_size_bytes)\{[^}]*\} (\S+)$/gm;
/** etcd's default. */
const QUOTA_BYTES = 2 * 1024 ** 3;
const HANDSHAKE_MS = 10_000;

/** @throws UsageError or EnvironmentError without access to the API */
export async function lintKubeconfig(choice: KubeconfigChoice): Promise<LintReport> {
  const access = await openAccess(choice);
  const { client } = access;
  try {
    return await inspect(access.server.context, {
      certificates: async () => lintUsed(await visibleCertificates(access)),
      etcd: () => etcdBehind(client),
      webhooks: () => lintApiWebhooks(client),
    });
  } finally {
    access.close();
  }
}

/** That of the API, and the user's own. */
async function visibleCertificates({
  server,
  config,
  credentials,
}: ApiAccess): Promise<readonly UsedCertificate[]> {
  const { url, serverName } = server;
  // An expired certificate is what this looks for.
  const connect = { ...config.connect, rejectUnauthorized: false as const };
  const tls = tlsMaterial({ ...config, connect, probes: [], maxDurationMs: 0 });
  const socket = opener({ kind: 'https', url, authenticated: true, serverName }, tls)();
  try {
    await withTimeout(`the certificate of ${url}`, HANDSHAKE_MS, once(socket, 'secureConnect'));
    const served = socket instanceof TLSSocket ? socket.getPeerX509Certificate() : undefined;
    return [
      ...usedCertificate(url, served?.toString() ?? ''),
      ...usedCertificate('kubeconfig', credentials.certPem ?? ''),
    ];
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
