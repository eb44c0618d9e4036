// Version, size, quota, alarms and members of etcd, through its JSON gateway. Each host queries its own member.
import type { Testbed } from '../../hosts/provider.ts';
import { alarmsOn, askEtcd } from '../../kube/etcd.ts';
import { hostsWithRole } from '../../model/description.ts';
import { etcdCurl, NEEDS_CURL } from '../../model/etcd-shell.ts';
import type { EtcdMemberState, EtcdState } from '../../model/inspection.ts';

interface Status {
  readonly version: string;
  readonly dbSize: string;
  readonly dbSizeInUse: string;
}
interface Members {
  readonly members?: readonly {
    readonly name?: string;
    readonly peerURLs?: readonly string[];
    readonly isLearner?: boolean;
  }[];
}

/** @throws HoldfastError if a host cannot run a command */
export async function readEtcdState(testbed: Testbed): Promise<EtcdState> {
  const hosts = hostsWithRole(testbed.descriptor.topology, 'etcd').map(({ name }) => name);
  const answers = await Promise.all(hosts.map((host) => askMember(testbed, host)));
  const found = answers.filter((answer) => answer !== undefined);
  const asked = found[0]?.state.host;
  const [list, raised] =
    asked === undefined
      ? []
      : await Promise.all([
          askEtcd<Members>(testbed, asked, 'cluster/member/list'),
          alarmsOn(testbed, asked),
        ]);
  const [listed, alarms] = [list?.members ?? [], raised?.alarms ?? []];
  const unread = Object.entries({ members: list, alarms: raised }).flatMap(([what, answer]) =>
    answer?.header ? [] : `the ${what} of etcd: ${answer?.message ?? 'no member answers'}`,
  );
  return {
    members: found.map(({ state }) => state),
    alarms: alarms.map(({ alarm = '', memberID }) => ({
      alarm,
      host: memberID && found.find(({ id }) => id === memberID)?.state.host,
    })),
    silent: hosts.filter((_, index) => answers[index] === undefined),
    learners: listed.flatMap(({ name = '', isLearner }) => (isLearner ? [name] : [])),
    unstarted: listed.flatMap(({ name, peerURLs = [] }) => (name ? [] : [peerURLs.join(', ')])),
    ...(unread.length > 0 && { unread }),
  };
}

/** undefined if the member does not answer. */
async function askMember(
  testbed: Testbed,
  host: string,
): Promise<{ id: string | undefined; state: EtcdMemberState } | undefined> {
  const metric = `${NEEDS_CURL}\n${etcdCurl(testbed.descriptor.topology, host, 'metrics')} | awk '/^etcd_server_quota_backend_bytes / { print $2 }'`;
  const [{ header, version, dbSize, dbSizeInUse }, quota] = await Promise.all([
    askEtcd<Status>(testbed, host, 'maintenance/status'),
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
