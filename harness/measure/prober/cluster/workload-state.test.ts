import { expect, test } from 'vitest';
import { workloadStateOfPod, type WorkloadPod } from './workload-state.ts';

function pod(path: string, kind: string, owner: string, restartPolicy = 'Always'): WorkloadPod {
  const [namespace = '', name = ''] = path.split('/');
  const ownerReferences = [{ kind, name: owner, controller: true }];
  return {
    metadata: { namespace, name, ownerReferences, labels: { 'pod-template-hash': '7d4' } },
    spec: { nodeName: 'cp-1', restartPolicy },
  };
}

test.each([
  ['Deployment/shop', pod('a/shop-7d4-x', 'ReplicaSet', 'shop-7d4')],
  ['StatefulSet/etcd', pod('a/etcd-0', 'StatefulSet', 'etcd')],
  ['Pod/my-scheduler', pod('kube-system/my-scheduler-cp-1', 'Node', 'cp-1')],
  [undefined, pod('kube-system/kube-scheduler-cp-1', 'Node', 'cp-1')],
  [undefined, pod('a/backup-x', 'Job', 'backup', 'OnFailure')],
  [undefined, pod('holdfast/client-x', 'DaemonSet', 'client')],
])('the owner is %s', (owner, found) => {
  expect(workloadStateOfPod(found)?.owner).toBe(owner);
});

test.each([
  [5, 60, true],
  [5, 300, false],
  [1, 60, false],
])('%d restarts, the last %d s ago after a life of a minute: in a loop: %s', (restartCount, agoS, isLoop) => {
  const terminated = { exitCode: 2, startedAt: '2026-01-01T00:00:00Z', finishedAt: '2026-01-01T00:01:00Z' };
  const status = { containerStatuses: [{ restartCount, lastState: { terminated } }] };
  const found = workloadStateOfPod(
    { ...pod('a/b-0', 'StatefulSet', 'b'), status },
    Date.parse(terminated.finishedAt) + 1000 * agoS,
  );
  expect([found?.ended, found?.loopedAt !== undefined]).toEqual(['exit code 2', isLoop]);
});
