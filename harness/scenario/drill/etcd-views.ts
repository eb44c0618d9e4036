// Asks each etcd member directly which cluster it belongs to and whose data it has, because the API may be down or see only one side.
import { createHash } from 'node:crypto';
import { hostsWithRole } from '../../domain/description.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { isEncrypted } from '../../kube/etcd-objects.ts';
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

interface Read {
  readonly value?: string;
  readonly revision: number;
  /** Set if the read failed. */
  readonly message?: string;
}

/** @param secretKey the key of the drill's Secret */
export async function readEtcdViews(testbed: Testbed, secretKey: string): Promise<readonly EtcdMemberView[]> {
  const hosts = hostsWithRole(testbed.descriptor.topology, 'etcd').map(({ name }) => name);
  // All first reads end before a second one begins, so that the revisions of members can be compared.
  const origins = await Promise.all(
    hosts.map(async (host) => ({ host, origin: await readKey(testbed, host, ORIGIN_KEY) })),
  );
  return Promise.all(origins.map(({ host, origin }) => readView(testbed, host, origin, secretKey)));
}

/** A range is linearizable, so an answer proves a quorum. */
async function readKey(testbed: Testbed, host: string, key: string): Promise<Read> {
  const {
    kvs: [found] = [],
    header,
    message,
  } = await queryEtcdGateway<{ kvs: { value: string }[]; header: { revision: string } }>(
    testbed,
    host,
    'kv/range',
    JSON.stringify({ key: btoa(key) }),
  );
  return { ...found, revision: Number(header?.revision), ...(message !== undefined && { message }) };
}

async function readView(
  testbed: Testbed,
  host: string,
  origin: Read,
  secretKey: string,
): Promise<EtcdMemberView> {
  if (origin.message !== undefined) return { host, unknown: origin.message };
  const [secret, list] = await Promise.all([
    readKey(testbed, host, secretKey),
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
    secret.value === undefined ? 'absent' : isEncrypted(atob(secret.value)) ? 'encrypted' : 'plain';
  return {
    host,
    clusterId: list.header?.cluster_id,
    peers,
    revisions: [origin.revision, secret.revision],
    origin: origin.value && createHash('sha256').update(origin.value).digest('hex').slice(0, 12),
    secret: stored,
  };
}
