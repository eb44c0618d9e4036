import { describe, expect, test } from 'vitest';
import { without } from '../../../../test/fixtures/runs/altered.ts';
import {
  advert,
  apiServedFrom,
  decomposed,
  decompositionOfRun,
  delayed,
  termOf,
  withFaultEffect,
} from '../../../../test/fixtures/runs/failover-runs.ts';
import { goodRun, HOLDER, MOMENTS, SUCCESSOR, THIRD } from '../../../../test/fixtures/runs/good-run.ts';
import type { JournalEvent } from '../../../record/events.ts';

const { faultFromMs, lastAdvertMs, takenOverMs } = MOMENTS;

describe('the decomposition of a failover', () => {
  test('uses the skew time after an advert with priority 0', () => {
    const releasedMs = faultFromMs + 20;
    const events = withFaultEffect(
      { processesDown: [{ host: HOLDER, process: 'keepalived', how: 'stopped' }] },
      [
        ...apiServedFrom(
          releasedMs + 640,
          delayed(
            ['vip.address', 'vrrp.advert', 'arp.gratuitous', 'arp.entry'],
            releasedMs + 629 - takenOverMs,
          ),
        ),
        advert(releasedMs, HOLDER, 0),
      ],
    );
    const { terms } = decomposed(events);
    expect(terms.slice(0, 3)).toMatchObject([
      { name: `priority-0 advert of ${HOLDER} seen`, detail: 'priority 0, 0–20 ms after the fault' },
      { name: `skew timer of ${SUCCESSOR} expired`, sincePrevious: { lowerMs: 627, upperMs: 627 } },
      { name: `address added on ${SUCCESSOR}`, moment: { fromMs: releasedMs + 629 } },
    ]);
    expect(decomposed(events.filter((event) => event.type !== 'vrrp.advert')).terms[0]?.detail).toBe(
      'not seen: no advert with priority 0 was captured',
    );
  });

  test('after a failing check starts at the last advert with full priority', () => {
    // The check fails 2.5 s after the injection; the lower adverts that follow are discarded.
    const lastFullMs = lastAdvertMs + 2_000;
    const events = withFaultEffect({ processesDown: [{ host: HOLDER, process: 'kube-apiserver' }] }, [
      ...delayed(['vip.address', 'vrrp.advert', 'arp.gratuitous', 'arp.entry'], 2_000),
      ...[1_000, 2_000].map((afterMs) => advert(lastAdvertMs + afterMs, HOLDER, 100)),
      ...[3_000, 4_000, 5_000].map((afterMs) => advert(lastAdvertMs + afterMs, HOLDER, 80)),
    ]);
    const { terms } = decomposed(events);
    expect(terms[0]).toMatchObject({
      name: `last advert of ${HOLDER} seen`,
      moment: { fromMs: lastFullMs, toMs: lastFullMs },
      detail: 'priority 100, 1.8–1.9 s after the fault',
    });
    expect(terms[2]).toMatchObject({ moment: { fromMs: takenOverMs + 2_000 } });
  });

  test('after an isolation starts at the last advert that others may have received', () => {
    const cuts = [SUCCESSOR, THIRD].map((to) => ({ from: HOLDER, to, traffic: 'vrrp' as const }));
    const events = withFaultEffect({ cuts }, [
      ...goodRun(),
      advert(faultFromMs + 20, HOLDER, 100),
      advert(faultFromMs + 1_020, HOLDER, 100),
    ]);
    expect(decomposed(events).terms[0]).toMatchObject({
      moment: { fromMs: lastAdvertMs, toMs: faultFromMs + 20 },
      detail: 'priority 100, while the fault was injected',
    });
  });

  test('names the new leader if the old one used the lost apiserver', () => {
    const events = withFaultEffect(
      { processesDown: [{ host: HOLDER, process: 'kube-apiserver' }] },
      goodRun(),
    );
    expect(termOf(events, 'controller leader').detail).toBe(`${SUCCESSOR} after ${HOLDER}`);
  });

  test('shows the actual successor if VRRP should have elected another host', () => {
    const events = goodRun().map((event): JournalEvent =>
      'host' in event && event.host === SUCCESSOR && event.type !== 'cluster.watch'
        ? { ...event, host: THIRD }
        : event,
    );
    const address = termOf(events, `address added on ${THIRD}`);
    expect(address.detail).toBe(`the kernel told, although ${SUCCESSOR} should take over`);
  });
});

describe('a fault that does not move the VIP', () => {
  test('has only terms for what it affected', () => {
    const events = withFaultEffect(
      { processesDown: [{ host: HOLDER, process: 'kube-scheduler' }] },
      goodRun(),
    );
    const names = decomposed(events).terms.map(({ name }) => name);
    expect(names).toContain('scheduler leader');
    expect(names).not.toContain('controller leader');
    expect(names).not.toContain(`address added on ${SUCCESSOR}`);
  });

  test('has no decomposition if it affected nothing or was not injected', () => {
    const withoutSamples = goodRun().filter((event) => event.type !== 'sample');
    const standby = withFaultEffect(
      { processesDown: [{ host: THIRD, process: 'keepalived' }] },
      withoutSamples,
    );
    expect(decompositionOfRun(standby)).toBeUndefined();
    expect(decompositionOfRun(without(({ type }) => type === 'fault.injected'))).toBeUndefined();
  });
});
