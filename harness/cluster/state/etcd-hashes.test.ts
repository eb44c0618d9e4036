import { describe, expect, test } from 'vitest';
import { fakeLab, type FakeLab } from '../../../test/support/hosts/fake-lab.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { compareEtcdMembers } from './etcd-hashes.ts';

const { topology } = loadTopology('fixtures/topologies/three-etcd.yaml');
const MEMBERS = hostsWithRole(topology, 'etcd').map(({ name }) => name);
const [E1 = '', E2 = '', E3 = ''] = MEMBERS;

interface Member {
  readonly revision: number;
  /** One for each time that it is asked, and the last one from then on. */
  readonly hashes: readonly number[];
}

/** As etcd answers: 64-bit numbers are strings. */
function labWith(members: Readonly<Record<string, Member | undefined>>): FakeLab {
  const lab = fakeLab(topology);
  for (const [host, member] of Object.entries(members)) {
    const left = [...(member?.hashes ?? [])];
    lab.host(host).when('sh -c', ({ argv }) => {
      const script = argv.join(' ');
      if (!member) return { exitCode: 0, stdout: '' };
      const header = { revision: String(member.revision) };
      if (script.includes('maintenance/status')) return { stdout: JSON.stringify({ header }) };
      const asked = Number(/"revision": "(\d+)"/.exec(script)?.[1]);
      if (asked > member.revision) return { stdout: '{"message": "required revision is a future revision"}' };
      const hash = left.length > 1 ? left.shift() : left[0];
      return { stdout: JSON.stringify({ header, hash, compact_revision: '7' }) };
    });
  }
  return lab;
}

describe('the data of etcd members', () => {
  test('is compared at the newest revision that all of them have', async () => {
    const lab = labWith({
      [E1]: { revision: 31, hashes: [5] },
      [E2]: { revision: 29, hashes: [5] },
      [E3]: { revision: 30, hashes: [5] },
    });
    expect(await compareEtcdMembers(lab, 1)).toEqual({
      revision: 29,
      members: MEMBERS.map((host) => ({ host, hash: 5, compacted: 7 })),
    });
  });

  test('is compared again while it differs, because a compaction may be under way', async () => {
    const lab = labWith({
      [E1]: { revision: 31, hashes: [5] },
      [E2]: { revision: 31, hashes: [6, 6, 5] },
      [E3]: { revision: 31, hashes: [5] },
    });
    expect((await compareEtcdMembers(lab, 1))?.members.map(({ hash }) => hash)).toEqual([5, 5, 5]);
  });

  test('stays different if it is, and is unknown for a member that does not answer', async () => {
    const lab = labWith({
      [E1]: { revision: 31, hashes: [5] },
      [E2]: { revision: 31, hashes: [6] },
      [E3]: undefined,
    });
    expect((await compareEtcdMembers(lab, 1))?.members).toEqual([
      { host: E1, hash: 5, compacted: 7 },
      { host: E2, hash: 6, compacted: 7 },
      { host: E3, unknown: 'no answer' },
    ]);
  });

  test('is not compared if no member answers', async () => {
    expect(
      await compareEtcdMembers(labWith({ [E1]: undefined, [E2]: undefined, [E3]: undefined }), 1),
    ).toBeUndefined();
  });
});
