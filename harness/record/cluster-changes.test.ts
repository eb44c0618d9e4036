// What events of the watch on the API say about a cluster.
import { describe, expect, test } from 'vitest';
import { findClusterChanges } from './cluster-changes.ts';
import type { ClusterWatchEvent, JournalEvent, NodeStateEvent, PodStateEvent } from './events.ts';

function watch(atMs: number, change: ClusterWatchEvent['change'], version?: string): ClusterWatchEvent {
  return { type: 'cluster.watch', atMs, host: 'cp-a', change, version };
}

function apiserverPod(atMs: number, version: string, more: Partial<PodStateEvent> = {}): PodStateEvent {
  const pod = 'kube-system/kube-apiserver-cp-a';
  return { type: 'pod', atMs, pod, node: 'cp-a', phase: 'Running', ready: true, version, ...more };
}

function node(atMs: number, more: Partial<NodeStateEvent> = {}): NodeStateEvent {
  return { type: 'node', atMs, node: 'cp-a', ready: 'True', boot: 'b1', kubelet: 'v1.33.4', ...more };
}

describe('an apiserver', () => {
  // The times are those of a recorded upgrade with kubeadm.
  const upgrade: readonly JournalEvent[] = [
    watch(6_260, 'opened'),
    apiserverPod(6_260, 'v1.33.4', { started: '1' }),
    watch(22_150, 'closed'),
    watch(31_400, 'opened'),
    apiserverPod(68_040, 'v1.33.4', { deleted: 'begun' }),
    apiserverPod(68_050, 'v1.33.4', { deleted: 'gone', ready: false }),
    apiserverPod(68_080, 'v1.34.3', { phase: 'Pending', ready: false }),
    apiserverPod(93_660, 'v1.34.3', { started: '2' }),
  ];

  test('changes once when it is upgraded', () => {
    const version = {
      what: 'version',
      host: 'cp-a',
      program: 'kube-apiserver',
      was: 'v1.33.4',
      is: 'v1.34.3',
    };
    expect(findClusterChanges(upgrade)).toEqual([{ fromMs: 68_080, atMs: 68_080, ...version }]);
  });

  test('restarts without a new version', () => {
    const events = [
      watch(0, 'opened'),
      apiserverPod(0, 'v1', { started: '1' }),
      apiserverPod(9_000, 'v1', { started: '2' }),
    ];
    expect(findClusterChanges(events)).toMatchObject([
      { atMs: 9_000, what: 'restarted', program: 'kube-apiserver' },
    ]);
  });

  test('of a managed cluster shows its version when the watch connects', () => {
    const events = [watch(0, 'opened', 'v1'), watch(9_000, 'closed'), watch(9_500, 'opened', 'v2')];
    const version = { what: 'version', program: 'kube-apiserver', was: 'v1', is: 'v2' };
    expect(findClusterChanges(events)).toEqual([{ fromMs: 9_000, atMs: 9_500, ...version }]);
  });
});

describe('a node', () => {
  test.each([
    [{ cordoned: true } as const, [{ what: 'cordoned' }]],
    [{ ready: 'Unknown' } as const, [{ what: 'not ready' }]],
    [{ boot: 'b2' }, [{ what: 'rebooted' }]],
    [{ kubelet: 'v1.34.3' }, [{ what: 'version', program: 'kubelet', was: 'v1.33.4', is: 'v1.34.3' }]],
    [{ deleted: true } as const, [{ what: 'removed' }]],
    [{ node: 'cp-d' }, [{ what: 'joined', host: 'cp-d' }]],
    [{ reason: 'another' }, []],
  ])('%j', (changed, expected) => {
    expect(findClusterChanges([watch(0, 'opened'), node(1), node(5_000, changed)])).toEqual(
      expected.map((one) => ({ fromMs: 5_000, atMs: 5_000, host: 'cp-a', ...one })),
    );
  });

  test('may have changed at any time while the watch was closed', () => {
    const events = [
      watch(0, 'opened'),
      node(1),
      watch(5_000, 'closed'),
      watch(8_000, 'opened'),
      node(8_001, { boot: 'b2' }),
    ];
    expect(findClusterChanges(events)).toMatchObject([{ fromMs: 5_000, atMs: 8_001, what: 'rebooted' }]);
  });
});

test('a leader may have stopped leading at any time since its last renewal', () => {
  const lease = (atMs: number, holder?: string): JournalEvent => {
    const about = { type: 'lease', lease: 'kube-scheduler', transitions: 0, durationS: 15 } as const;
    return { ...about, atMs, ...(holder !== undefined && { holder }) };
  };
  expect(
    findClusterChanges([lease(0, 'cp-a'), lease(2_000, 'cp-a'), lease(3_000), lease(9_000, 'cp-b')]),
  ).toEqual([
    { fromMs: 3_000, atMs: 9_000, what: 'leader', program: 'kube-scheduler', was: 'cp-a', is: 'cp-b' },
  ]);
});
