// Which changes are refused. Whole runs: test/night/clusters/change.test.ts.
import { expect, test } from 'vitest';
import type { ChangeRequest } from '../run/options/options.ts';
import { UsageError } from '../util/errors.ts';
import { tryChange } from './try-change.ts';

const changes = ['keepalived.advertInterval=500ms'];

test.each<[request: ChangeRequest, message: string]>([
  [{ changes: [] }, 'no change given'],
  [{ changes: ['keepalived.priority=1'] }, 'unknown setting "keepalived.priority"'],
  [{ changes: ['keepalived.advertInterval=1s'] }, 'changes nothing: reference already has this value'],
  [
    { changes: ['etcd.electionTimeout=300ms'] },
    'etcd.electionTimeoutMs: found 300, expected at least 5 heartbeat',
  ],
  [{ changes, topology: 'kube-vip' }, 'keepalived does not manage the VIP of kube-vip'],
  [{ changes, cluster: 'prod' }, '--change cannot be combined with --cluster prod'],
  [{ changes, keep: true }, '--change cannot be combined with --keep'],
  [{ changes, workers: 2 }, '--change cannot be combined with --workers 2'],
  [{ changes, shard: { current: 1, total: 2 } }, '--change cannot be combined with --shard'],
  [{ changes, profile: 'v1.4.5' }, '--change cannot be combined with --profile v1.4.5'],
])('tryChange(%j) is refused before anything is touched', async (request, message) => {
  const refused = tryChange(request, { note: () => expect.unreachable() });
  await expect(refused).rejects.toThrow(message);
  await expect(refused).rejects.toBeInstanceOf(UsageError);
});
