import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { STACKED } from '../../../test/fixtures/runs/found-topology.ts';
import { fakeLab } from '../../../test/support/hosts/fake-lab.ts';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import { readEtcdStatus } from '../../cluster/inspection/etcd-status.ts';
import { UNDO_FOLDER } from '../undo/undo-script.ts';
import { etcdFull } from './etcd-full.ts';

const HEADER = '"header":{"cluster_id":"1", "member_id":"7"}';
const ERRORS = [
  '{"error":"etcdserver: no leader","code":14,"message":"etcdserver: no leader"}',
  '{"code":14, "message":"etcdserver: no leader"}',
  '{"code":14}',
  '',
];
const PLAN = { topology: STACKED, id: 'fault-1', targets: ['cp-1'], params: {}, limitMs: 1_000 };

test.each<[string, boolean]>([
  [`{${HEADER}}`, true],
  [`{${HEADER}, "alarms":[{"memberID":"77", "alarm":"NOSPACE"}]}`, true],
  [`{${HEADER}, "alarms":[{"memberID": "7", "alarm":"NOSPACE"}]}`, false],
  ...ERRORS.map((answer): [string, boolean] => [answer, false]),
])('the undo is done if etcd answers %s: %s', (answer, isDone) => {
  const { folder, program, shell } = workbench();
  const member = join(folder, 'fault-1.member');
  writeFileSync(member, '7\n');
  program('curl', `printf %s '${answer}'`);
  const [{ undo } = { undo: 'false' }] = etcdFull.scripts?.(PLAN) ?? [];
  const { status } = shell(undo.replaceAll(UNDO_FOLDER, folder));
  expect([status === 0, existsSync(member)]).toEqual([isDone, !isDone]);
});

test.each(ERRORS)('the answer %j does not mean that etcd has no alarm', async (stdout) => {
  const lab = fakeLab(STACKED);
  for (const host of lab.hosts)
    host.when('sh', ({ argv }) => ({
      stdout: argv.join().includes('maintenance/alarm') ? stdout : `{${HEADER}, "version":"3.6.5"}`,
    }));
  expect(await etcdFull.unavailable?.({ ...PLAN, testbed: lab })).toContain('etcd does not answer');
  expect((await readEtcdStatus(lab)).unread).toEqual([expect.stringContaining('the alarms of etcd')]);
});
