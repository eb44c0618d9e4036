import { expect, test } from 'vitest';
import { fakeLab } from '../../test/support/hosts/fake-lab.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { loadTopology } from '../config/read-topology.ts';
import { restoreEtcd, saveEtcd } from './restore-etcd.ts';

const { topology } = loadTopology();
const MEMBERS = ['10-10-103-96.node', '10-10-103-97.node'];
const SNAPSHOT = '/var/lib/holdfast/etcd-restore/snapshot.db';
const STEPS = ['snapshot save', 'snapshot restore /', 'mv member'];

interface Answers {
  readonly revisionAfterwards?: number;
  readonly listed?: readonly string[];
  readonly missing?: string;
}

function clusterOf(answers: Answers): { readonly cluster: Cluster; readonly log: string[] } {
  const { revisionAfterwards = 1_000_004_711, listed = ['etcd01', 'etcd02'], missing = '' } = answers;
  const lab = fakeLab(topology);
  const log: string[] = [];
  const members = listed.map((name) => ({ name, peerURLs: [`http://${name}:2380`] }));
  for (const name of MEMBERS) {
    lab.host(name).when('sh', ({ argv }) => {
      const script = argv.at(-1) ?? '';
      if (script.includes('member/list')) return { stdout: JSON.stringify({ header: {}, members }) };
      const step = STEPS.find((part) => script.includes(part));
      if (step === undefined) return { stdout: missing };
      log.push(`${step} on ${name}`);
      const revision = step === 'mv member' ? revisionAfterwards : 4_711;
      return { stdout: `some text\n{"hash":1,"revision":${revision},"totalKey":2,"totalSize":3}\n` };
    });
  }
  lab.host(MEMBERS[0] ?? '').files.set(SNAPSHOT, { content: Buffer.from('data'), mode: 0 });
  return { cluster: { testbed: lab, topology } as unknown as Cluster, log };
}

test('every member gets the same snapshot, and none uses it before all are ready', async () => {
  const { cluster, log } = clusterOf({});
  const restore = restoreEtcd(cluster, await saveEtcd(cluster));
  expect(restore).toMatchObject({ host: MEMBERS, effect: { etcdRestoredTo: 4_711 }, changes: [] });
  await restore.begin();
  expect(log).toEqual([
    `snapshot save on ${MEMBERS[0]}`,
    ...MEMBERS.map((name) => `snapshot restore / on ${name}`),
    ...MEMBERS.map((name) => `mv member on ${name}`),
  ]);
  const copy = await cluster.testbed.host(MEMBERS[1] ?? '').download(SNAPSHOT);
  expect(copy.toString()).toBe('data');
  expect((await restore.finish()).map(({ holds }) => holds)).toEqual([true, true]);
});

test('a revision that clients have seen before is no evidence of a correct restore', async () => {
  const { cluster } = clusterOf({ revisionAfterwards: 4_712 });
  const restore = restoreEtcd(cluster, await saveEtcd(cluster));
  await restore.begin();
  expect((await restore.finish()).map(({ holds }) => holds)).toEqual([false, false]);
});

test.each<[Answers, string]>([
  [{ missing: 'etcdutl is missing\n' }, 'etcdutl is missing'],
  [{ listed: ['etcd01', 'etcd02', 'etcd03'] }, 'etcd has the members etcd01, etcd02, etcd03'],
])('no snapshot is taken that could not be restored: %j', async (answers, reason) => {
  const { cluster, log } = clusterOf(answers);
  expect(await restoreEtcd(cluster).obstacles?.()).toContainEqual(expect.stringContaining(reason));
  await expect(saveEtcd(cluster)).rejects.toThrow(reason);
  expect(log).toEqual([]);
});
