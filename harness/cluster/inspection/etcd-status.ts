// Reads the version, size, quota and alarms of etcd. With host access, each host queries its own member through the JSON gateway; otherwise
// the data comes from the Kubernetes API.
import type { Testbed } from '../../hosts/provider.ts';
import { ApiStatusError } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import { readEtcdAlarms, queryEtcdGateway } from '../../kube/etcd.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { etcdCurlCommand, REQUIRE_CURL_SCRIPT } from '../../domain/etcd-shell.ts';
import type { EtcdMemberState, EtcdStatus, ProgramFacts } from '../../domain/inspection.ts';
import { EnvironmentError } from '../../util/errors.ts';

interface EtcdStatusResponse {
  readonly version: string;
  readonly dbSize: string;
  readonly dbSizeInUse: string;
}

/** Matches the apiserver's metric for the size of the etcd database. The metric was renamed in v1.26 and again in v1.28. */
const DATABASE_SIZE_METRIC =
  /^(?:etcd_db_total_size_in_bytes|apiserver_storage_db_total_size_in_bytes|apiserver_storage_size_bytes)\{[^}]*\} (\S+)$/gm;
const DEFAULT_QUOTA_BYTES = 2 * 1024 ** 3;

/**
 * @param away unreachable hosts, which are skipped to avoid waiting for a timeout
 * @throws HoldfastError if a host cannot run a command
 */
export async function readEtcdStatus(testbed: Testbed, away: readonly string[] = []): Promise<EtcdStatus> {
  const hosts = hostsWithRole(testbed.descriptor.topology, 'etcd').filter(({ name }) => !away.includes(name));
  const answers = await Promise.all(hosts.map(({ name }) => readMemberStatus(testbed, name)));
  const found = answers.filter((answer) => answer !== undefined);
  const alarmResponse = found[0] && (await readEtcdAlarms(testbed, found[0].state.host));
  return {
    members: found.map(({ state }) => state),
    alarms: (alarmResponse?.alarms ?? []).map(({ alarm = '', memberID }) => ({
      alarm,
      host: memberID && found.find(({ id }) => id === memberID)?.state.host,
    })),
    ...(!alarmResponse?.header && {
      unread: [`the alarms of etcd: ${alarmResponse?.message ?? 'no member answers'}`],
    }),
  };
}

/** Reads the size of the etcd database from the metrics of an apiserver. */
export async function readDatabaseSize(api: KubeApi): Promise<{ readonly sizeBytes: number }> {
  const answer = await api.request('GET', '/metrics');
  if (answer.status !== 200) throw new ApiStatusError('GET', '/metrics', answer);
  const sizeBytes = Math.max(
    ...[...answer.body.matchAll(DATABASE_SIZE_METRIC)].map(([, value]) => Number(value)),
  );
  if (!Number.isFinite(sizeBytes)) throw new EnvironmentError("the API's metrics do not contain its size");
  return { sizeBytes };
}

/** Derives the status of etcd from the image versions and flags of its static pods. */
export function etcdStatusFromPods(
  programs: readonly ProgramFacts[],
  size: { readonly sizeBytes: number } | undefined,
): EtcdStatus {
  const members = programs
    .filter(({ name }) => name === 'etcd')
    .map(({ host, version = 'of unknown version', flags }) => ({
      host,
      version: version.replace(/^v/, ''),
      quotaBytes: Number(flags['quota-backend-bytes'] ?? 0) || DEFAULT_QUOTA_BYTES,
    }));
  const quota = members.length > 0 && {
    quotaBytes: Math.min(...members.map(({ quotaBytes }) => quotaBytes)),
  };
  return { members, alarms: [], ...(size && { database: { host: 'etcd', version: '', ...size, ...quota } }) };
}

/** Reads the status of the etcd member on a host. Returns undefined if the member does not respond. */
async function readMemberStatus(
  testbed: Testbed,
  host: string,
): Promise<{ id: string | undefined; state: EtcdMemberState } | undefined> {
  const metric = `${REQUIRE_CURL_SCRIPT}\n${etcdCurlCommand(testbed.descriptor.topology, host, 'metrics')} | awk '/^etcd_server_quota_backend_bytes / { print $2 }'`;
  const [{ header, version, dbSize, dbSizeInUse }, quota] = await Promise.all([
    queryEtcdGateway<EtcdStatusResponse>(testbed, host, 'maintenance/status'),
    testbed.host(host).run(['sh', '-c', metric], { timeoutMs: 30_000 }),
  ]);
  if (version === undefined) return undefined;
  const quotaBytes = Number(quota.stdout);
  const sizes = {
    ...(dbSizeInUse !== undefined && { usedBytes: Number(dbSizeInUse) }),
    ...(quotaBytes > 0 && { quotaBytes }),
  };
  return { id: header?.member_id, state: { host, version, sizeBytes: Number(dbSize ?? 0), ...sizes } };
}
