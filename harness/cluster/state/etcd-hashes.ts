// Compares the data of the etcd members by hash. Each host queries its own member.
import type { Testbed } from '../../hosts/provider.ts';
import { queryEtcdGateway } from '../../kube/etcd.ts';
import { hostsWithRole } from '../../domain/description.ts';
import type { EtcdHashes } from '../../record/observations.ts';
import { sleepFor } from '../../util/wait.ts';

type MemberHashesAtRevision = Pick<EtcdHashes, 'revision' | 'members'>;

/** The comparison is retried, because hashes also differ briefly while only some members have compacted. */
const MAX_HASH_ATTEMPTS = 5;
const RETRY_DELAY_MS = 1_000;

interface HashKvResponse {
  readonly hash?: number;
  readonly compact_revision?: string;
}

/** @returns undefined if there is nothing to compare, as with a single member */
export async function compareEtcdMembers(
  testbed: Testbed,
  pauseMs = RETRY_DELAY_MS,
): Promise<MemberHashesAtRevision | undefined> {
  const hosts = hostsWithRole(testbed.descriptor.topology, 'etcd').map(({ name }) => name);
  if (hosts.length < 2) return undefined;
  for (let attempt = 1; ; attempt += 1) {
    const compared = await readMemberHashes(testbed, hosts);
    const hashes = compared?.members.flatMap(({ hash }) => hash ?? []) ?? [];
    if (new Set(hashes).size <= 1 || attempt === MAX_HASH_ATTEMPTS) return compared;
    await sleepFor(pauseMs);
  }
}

async function readMemberHashes(
  testbed: Testbed,
  hosts: readonly string[],
): Promise<MemberHashesAtRevision | undefined> {
  const states = await Promise.all(
    hosts.map((host) => queryEtcdGateway(testbed, host, 'maintenance/status')),
  );
  const revisions = states.flatMap(({ header }) => (header?.revision ? [Number(header.revision)] : []));
  // The hashes are taken at the newest revision that all members have. Kubernetes before v1.6 stores nothing in etcd's v3 store, so the
  // revision stays at 1.
  const revision = Math.min(...revisions);
  if (revisions.length === 0 || revision <= 1) return undefined;
  const members = await Promise.all(
    hosts.map(async (host, index): Promise<EtcdHashes['members'][number]> => {
      const state = states[index];
      if (!state?.header) return { host, unknown: state?.message ?? 'no answer' };
      const answer = await queryEtcdGateway<HashKvResponse>(
        testbed,
        host,
        'maintenance/hashkv',
        `{"revision": "${revision}"}`,
      );
      const { hash, compact_revision: compacted, message = 'no answer' } = answer;
      return hash === undefined ? { host, unknown: message } : { host, hash, compacted: Number(compacted) };
    }),
  );
  return { revision, members };
}
