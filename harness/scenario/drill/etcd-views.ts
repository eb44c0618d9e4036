// Asks each etcd member directly which cluster it belongs to and whose data it has, because the API may be down or see only one side.
import { createHash } from 'node:crypto';
import { hostsWithRole } from '../../domain/description.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { queryEtcdGateway } from '../../kube/etcd.ts';
import type { EtcdMemberView } from '../../record/events.ts';

const ORIGIN_KEY = '/registry/namespaces/kube-system';

interface MemberList {
  readonly header: { readonly cluster_id?: string };
  readonly members: readonly {
    readonly ID: string;
    readonly peerURLs: readonly string[];
    readonly isLearner?: boolean;
  }[];
}

/** @param secretKey the key of the drill's Secret */
export function readEtcdViews(testbed: Testbed, secretKey: string): Promise<readonly EtcdMemberView[]> {
  return Promise.all(
    hostsWithRole(testbed.descriptor.topology, 'etcd').map(({ name }) => readView(testbed, name, secretKey)),
  );
}

async function readView(testbed: Testbed, host: string, secretKey: string): Promise<EtcdMemberView> {
  // A range is linearizable, so an answer proves a quorum.
  const read = async (key: string): Promise<{ readonly value?: string; readonly message?: string }> => {
    const body = JSON.stringify({ key: btoa(key) });
    const { kvs: [found] = [], message } = await queryEtcdGateway<{ kvs: { value: string }[] }>(
      testbed,
      host,
      'kv/range',
      body,
    );
    return { ...found, ...(message !== undefined && { message }) };
  };
  const origin = await read(ORIGIN_KEY);
  if (origin.message !== undefined) return { host, unknown: origin.message };
  const [secret, list] = await Promise.all([
    read(secretKey),
    queryEtcdGateway<MemberList>(testbed, host, 'cluster/member/list'),
  ]);
  if (secret.message !== undefined || !list.members) return { host, unknown: secret.message ?? list.message };
  const { hosts } = testbed.descriptor.topology;
  const peers = list.members.map(({ ID: id, peerURLs: [url = ''], isLearner }) => {
    const { hostname } = new URL(url);
    const known = hosts.find(({ name, address }) => [name, address].includes(hostname));
    return { id, host: known?.name ?? hostname, isVoter: isLearner !== true };
  });
  const stored =
    secret.value === undefined ? 'absent' : atob(secret.value).startsWith('k8s:enc:') ? 'encrypted' : 'plain';
  return {
    host,
    clusterId: list.header?.cluster_id,
    peers,
    origin: origin.value && createHash('sha256').update(origin.value).digest('hex').slice(0, 12),
    secret: stored,
  };
}
