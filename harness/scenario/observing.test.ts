import { describe, expect, test } from 'vitest';
import { BALANCED, FOUND, STACKED } from '../../test/fixtures/runs/found-topology.ts';
import type { SnapshotWithDesign } from '../domain/snapshot.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import { steadyCluster } from '../model/steady-cluster.ts';
import type { FaultEffect, ProbeDefinition } from '../record/events.ts';
import { type LiveFault, type LiveSeries, LiveState } from '../record/live-state.ts';
import { awaitVipMove, waitForOutageToEnd, waitForNewPodsToRun } from './observing.ts';

const lease = { name: 'plndr-cp-lock', durationS: 0.2, retryPeriodS: 0.01 };
const KUBE_VIP: DescribedTopology = { ...STACKED, cluster: { ...FOUND, vip: { by: 'kube-vip', lease } } };
const { signal } = new AbortController();

test('the VIP may take as long to move as the lease of kube-vip allows', async () => {
  const wait = (topology: DescribedTopology): Promise<string | undefined> => {
    const startMs = performance.now();
    const live = {
      get vipHolders() {
        return [performance.now() - startMs >= 400 ? 'cp-2' : 'cp-1'];
      },
    };
    return awaitVipMove({ live, signal, topology }, ['cp-1'], 50);
  };
  expect(await wait(KUBE_VIP)).toBeUndefined();
  expect(await wait(STACKED)).toContain('waiting for move of the VIP away from cp-1');
});

describe('a fault stays in force', () => {
  /** @returns until when, on a clock that advances a second whenever it is read */
  async function lastedMs(
    effect: FaultEffect,
    fromMs: number,
    failingUntilMs: number,
    injectionMs = 0,
    {
      cluster = { design: BALANCED },
      clientProbes = [],
      failingSinceMs = 0,
    }: {
      cluster?: SnapshotWithDesign;
      clientProbes?: readonly ProbeDefinition[];
      failingSinceMs?: number;
    } = {},
  ): Promise<number> {
    let nowMs = fromMs;
    const live = {
      instances: [],
      clientProbes,
      series: new Map(clientProbes.map(({ name }) => [name, { failingSinceMs } as LiveSeries])),
      faults: new Map([['fault', { effect, injectedMs: 0, injectionMs } as LiveFault]]),
      get clientFailedMs() {
        return Math.min(nowMs, failingUntilMs);
      },
    };
    await waitForOutageToEnd({ live, signal }, cluster, () => (nowMs += 1_000));
    return nowMs;
  }

  test('until clients are served again, also if the timers of the balancer are unknown', async () => {
    expect(await lastedMs({ hostsDown: ['cp-1'] }, 15_000, 44_000)).toBe(47_000);
  });

  test('no longer than the limit', async () => {
    expect(await lastedMs({ hostsDown: ['cp-1'] }, 103_000, Infinity)).toBe(104_000);
  });

  test.each([
    ['beyond the limit, while an outage that began late covers most of it', 30_000, 109_000],
    ['no longer for an outage that has only just begun', 100_000, 104_000],
  ])('%s', async (_, failingSinceMs, untilMs) => {
    const clientProbes = [
      { name: 'api-write', intervalMs: 100, timeoutMs: 1_000, connection: 'new' } as ProbeDefinition,
    ];
    expect(
      await lastedMs({ hostsDown: ['cp-1'] }, 103_000, 106_000, 0, { clientProbes, failingSinceMs }),
    ).toBe(untilMs);
  });

  test('longer by the time of its injection, which the judge does not count', async () => {
    expect(await lastedMs({ hostsDown: ['cp-1'] }, 103_000, 106_000, 9_000)).toBe(109_000);
  });

  test.each([
    ['until two samples of each client were due after the last failure', 15_000, 44_000, 51_000],
    ['until a hanging request would have failed', 0, 0, 14_000],
    [
      'beyond the limit, by the time that probes need to see the end of the outage',
      103_000,
      104_000,
      111_000,
    ],
  ])('at a slow pace, %s', async (_, fromMs, failingUntilMs, untilMs) => {
    const clientProbes = [{ intervalMs: 3_500, timeoutMs: 7_000, connection: 'reused' } as ProbeDefinition];
    expect(await lastedMs({ hostsDown: ['cp-1'] }, fromMs, failingUntilMs, 0, { clientProbes })).toBe(
      untilMs,
    );
  });

  test('not at all if it takes the quorum because a member is only a learner', async () => {
    const etcd = ['cp-1', 'cp-2', 'cp-3'].map(
      (host) => ({ id: host, name: host, host, isVoter: host !== 'cp-3', health: 'healthy' }) as const,
    );
    const cluster = steadyCluster(BALANCED, { etcd });
    expect(await lastedMs({ hostsDown: ['cp-1'] }, 15_000, Infinity, 0, { cluster })).toBe(16_000);
  });

  test('not at all if the design promises clients nothing', async () => {
    expect(await lastedMs({ hostsDown: ['cp-1', 'cp-2'] }, 15_000, Infinity)).toBe(16_000);
  });
});

describe('a scenario that was healed at 10 s goes on', () => {
  const pods = {
    name: 'new-pod',
    task: 'new-pod',
    capability: 'scheduling',
    intervalMs: 5_000,
  } as ProbeDefinition;

  /** @returns until when, on a clock that advances by one pod whenever it is read */
  async function lastedMs(ran: (atMs: number) => boolean | undefined, probes = [pods]): Promise<number> {
    const live = new LiveState();
    live.see({ type: 'probes.started', atMs: 0, probes });
    let atMs = 0;
    await waitForNewPodsToRun({ live, signal, topology: STACKED }, 10_000, () => {
      atMs += pods.intervalMs;
      const ok = ran(atMs);
      if (ok !== undefined)
        live.see({ type: 'sample', probe: pods.name, atMs, ok, lateMs: 0, durationMs: 1 });
      return atMs;
    });
    return atMs;
  }

  test('while the pods since then are pending', async () => {
    expect(await lastedMs((atMs) => atMs < 10_000 || atMs >= 25_000 || undefined)).toBe(25_000);
  });

  test('while pods are pending after one has run', async () => {
    const live = new LiveState();
    const see = (atMs: number): void =>
      live.see({ type: 'sample', probe: pods.name, atMs, ok: true, lateMs: 0, durationMs: 1 });
    live.see({ type: 'probes.started', atMs: 0, probes: [pods] });
    see(10_000);
    let nowMs = 15_000;
    await waitForNewPodsToRun({ live, signal, topology: STACKED }, 10_000, () => {
      nowMs += pods.intervalMs;
      if (nowMs === 35_000) see(nowMs);
      return nowMs;
    });
    expect(nowMs).toBe(35_000);
  });

  test('until their promise is broken, if none runs', async () => {
    expect(await lastedMs(() => false)).toBe(95_000);
  });

  test('not at all without that probe', async () => {
    expect(await lastedMs(() => false, [])).toBe(0);
  });
});
