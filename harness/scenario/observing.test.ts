import { expect, test } from 'vitest';
import { FOUND, STACKED } from '../../fixtures/runs/found-topology.ts';
import type { Topology } from '../design/topology.ts';
import type { ProbeDefinition } from '../record/events.ts';
import { LiveState } from '../record/live-state.ts';
import { awaitVipMove, observe } from './observing.ts';

const lease = { name: 'plndr-cp-lock', durationS: 0.2, retryPeriodS: 0.01 };
const KUBE_VIP: Topology = { ...STACKED, cluster: { ...FOUND, vip: { by: 'kube-vip', lease } } };
const { signal } = new AbortController();

/** The API is down, and the VIP moves from cp-1 to cp-2, this long after now. */
function moving(afterMs: number): Pick<LiveState, 'failingSinceMs' | 'vipHolders' | 'series'> {
  const startMs = performance.now();
  const hasMoved = (): boolean => performance.now() - startMs >= afterMs;
  return {
    get vipHolders() {
      return [hasMoved() ? 'cp-2' : 'cp-1'];
    },
    get series() {
      const failures = Math.min(afterMs, Math.round(performance.now() - startMs));
      return new Map([['reads', { capability: 'api-read', failures } as const]]);
    },
    failingSinceMs: () => (hasMoved() ? undefined : 0),
  };
}

test('the VIP may take as long to move as the lease of kube-vip allows', async () => {
  const wait = (topology: Topology): Promise<string | undefined> =>
    awaitVipMove({ live: moving(400), signal, topology }, ['cp-1'], 50);
  expect(await wait(KUBE_VIP)).toBeUndefined();
  expect(await wait(STACKED)).toContain('waiting for move of the VIP away from cp-1');
});

test('a fault stays in force while clients wait for the lease of kube-vip', async () => {
  const live = moving(400);
  await observe({ live, signal, topology: STACKED }, 50);
  expect(live.failingSinceMs()).toBe(0);
  await observe({ live, signal, topology: KUBE_VIP }, 50);
  expect(live.failingSinceMs()).toBeUndefined();
});

test(
  'a fault stays in force while a proxy sends some requests to the lost host',
  { timeout: 30_000 },
  async () => {
    const topology = { ...STACKED, cluster: { ...FOUND, balancer: { noticeMs: 25_000 } } };
    const live = new LiveState();
    live.see({
      type: 'probes.started',
      atMs: 0,
      probes: [{ name: 'new', capability: 'api' } as ProbeDefinition],
    });
    const sample = { type: 'sample', probe: 'new', lateMs: 0 } as const;
    let rounds = 0;
    // For four seconds. Each timeout is written after a newer request has succeeded.
    const sampler = setInterval(() => {
      const atMs = 1_000 + 100 * ++rounds;
      live.see({ ...sample, atMs, ok: true, durationMs: 5 });
      if (rounds <= 40)
        live.see({ ...sample, atMs: atMs - 1_000, ok: false, durationMs: 1_000, failure: 'timeout' });
    }, 100);
    await observe({ live, signal, topology }, 50).finally(() => clearInterval(sampler));
    expect(rounds).toBeGreaterThan(40);
  },
);

test('a fault stays in force while apiservers still use an etcd member on a lost control-plane node', async () => {
  const servers = { 'cp-1': ['cp-1', 'cp-2', 'cp-3'] };
  const topology = { ...STACKED, cluster: { ...FOUND, etcd: { ...FOUND.etcd, servers } } };
  const live = moving(400);
  await observe({ live, signal, topology }, 50);
  expect(live.failingSinceMs()).toBeUndefined();
});
