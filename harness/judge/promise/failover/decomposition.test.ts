import { describe, expect, test } from 'vitest';
import { without } from '../../../../test/fixtures/runs/altered.ts';
import { decomposed, delayed, failing, termOf } from '../../../../test/fixtures/runs/failover-runs.ts';
import { goodRun, HOLDER, MOMENTS, SUCCESSOR } from '../../../../test/fixtures/runs/good-run.ts';
import type { JournalEvent } from '../../../record/events.ts';

const {
  faultFromMs,
  faultToMs,
  lastAdvertMs,
  takenOverMs,
  controllerLeaderMs,
  apiserverBackMs,
  takenBackMs,
} = MOMENTS;

describe('the return of the VIP', () => {
  const name = `VIP back on ${HOLDER}`;
  const isBack = (event: JournalEvent): boolean =>
    event.type === 'vip.address' && event.host === HOLDER && event.present && event.atMs >= takenBackMs;

  test('is measured from when the apiserver of the holder is ready again', () => {
    const ready = termOf(goodRun(), `apiserver of ${HOLDER} ready again`).moment;
    expect(ready?.fromMs).toBeLessThanOrEqual(apiserverBackMs);
    expect(ready?.toMs).toBeGreaterThanOrEqual(apiserverBackMs);
    expect(ready?.toMs).toBeLessThan(apiserverBackMs + 120);
    expect(termOf(goodRun(), name).moment).toEqual({ fromMs: takenBackMs, toMs: takenBackMs });
  });

  test('is reported if it never happens', () => {
    expect(termOf(without(isBack), name)).toMatchObject({ detail: 'not before the end of the record' });
  });

  test('is not expected if the holder does not preempt or the fault was not healed', () => {
    const nonPreempting = goodRun().map((event): JournalEvent =>
      event.type === 'vrrp.configured'
        ? { ...event, instances: event.instances.map((one) => ({ ...one, preempt: false })) }
        : event,
    );
    const unhealed = without(({ type }) => type === 'fault.healed');
    for (const events of [nonPreempting, unhealed]) {
      expect(decomposed(events).terms.map((term) => term.name)).not.toContain(name);
    }
  });
});

describe('a normal failover', () => {
  test('has all terms in order', () => {
    const { terms } = decomposed(goodRun());
    expect(terms.map(({ name }) => name)).toEqual([
      `last advert of ${HOLDER} seen`,
      `master-down timer of ${SUCCESSOR} expired`,
      `address added on ${SUCCESSOR}`,
      'gratuitous ARP on the wire',
      `observer's ARP entry points to ${SUCCESSOR}`,
      'first new connection through the VIP',
      'kept connection back',
      'first acknowledged write',
      'controller leader',
      'scheduler leader',
      `node ${HOLDER} NotReady`,
      `apiserver of ${HOLDER} ready again`,
      `VIP back on ${HOLDER}`,
    ]);
  });

  test('has bounds that contain the true time of each term', () => {
    const moments = decomposed(goodRun()).terms.map(({ moment }) => moment);
    const trueTimesMs = [
      lastAdvertMs,
      takenOverMs,
      takenOverMs,
      takenOverMs + 1,
      takenOverMs + 2,
      takenOverMs + 15,
      takenOverMs + 15,
      takenOverMs + 15,
      controllerLeaderMs,
      MOMENTS.schedulerLeaderMs,
    ];
    trueTimesMs.forEach((trueMs, index) => {
      const { fromMs = NaN, toMs = NaN } = moments[index] ?? {};
      expect(trueMs).toBeGreaterThanOrEqual(fromMs);
      // The successor's first advert is recorded two milliseconds before its address.
      expect(trueMs).toBeLessThanOrEqual(toMs + 2);
      expect(toMs - fromMs).toBeLessThanOrEqual(120);
    });
  });

  test('explains why the node did not become NotReady', () => {
    const { detail } = termOf(goodRun(), `node ${HOLDER} NotReady`);
    expect(detail).toMatch(/^not seen: the fault stood for [\d.]+ s, and a node is given 40.0 s$/);
  });

  test('shows if the takeover was earlier than the timer allows', () => {
    const events = delayed(['vip.address', 'vrrp.advert', 'arp.gratuitous', 'arp.entry'], -400);
    expect(termOf(events, `master-down timer of ${SUCCESSOR} expired`)).toMatchObject({
      moment: { fromMs: takenOverMs - 402, toMs: takenOverMs - 402 },
      detail: 'expired 402 ms earlier than the configured 3.6 s',
    });
  });

  test('shows how long before the fault the last advert was sent', () => {
    const term = termOf(goodRun(), `last advert of ${HOLDER} seen`);
    expect(term.detail).toBe('priority 100, 149–191 ms before the fault');
    expect(term).not.toHaveProperty('sincePrevious');
  });
});

describe('missing data', () => {
  test('from the packet capture leaves the timer bounded by the configuration', () => {
    const events = without(({ type }) => ['capture', 'vrrp.advert', 'arp.gratuitous'].includes(type));
    const { terms } = decomposed(events);
    expect(terms[0]?.detail).toBe('not seen: the wire was not captured');
    expect(terms[3]?.detail).toBe('not seen: the wire was not captured');
    const { fromMs = NaN, toMs = NaN } = terms[1]?.moment ?? {};
    expect(fromMs).toBeCloseTo(faultFromMs - 1000 + 3628.9, 0);
    expect(toMs).toBe(takenOverMs);
    expect(terms[4]?.sincePrevious).toEqual({ lowerMs: 2, upperMs: 2 });
  });

  test('from a capture that lost packets leaves the last advert unknown', () => {
    const events = goodRun().map((event): JournalEvent =>
      event.type === 'capture' && event.state === 'stopped' ? { ...event, dropped: 7 } : event,
    );
    expect(decomposed(events).terms[0]?.detail).toBe('not seen: the capture lost 7 packets');
  });

  test.each<[string, (event: JournalEvent) => boolean, string]>([
    [
      `observer's ARP entry points to ${SUCCESSOR}`,
      ({ type }) => type === 'arp.entry',
      'the ARP entry was not watched',
    ],
    [
      'first acknowledged write',
      (event) => event.type === 'sample' && event.probe === 'api-write',
      'api-write has no samples',
    ],
    [
      'first new connection through the VIP',
      (event) => event.type === 'sample' && !event.ok && event.probe === 'api-vip-new',
      'api-vip-new saw no outage',
    ],
    ['controller leader', ({ type }) => type === 'lease', 'nobody was seen to lead before'],
    [`node ${HOLDER} NotReady`, ({ type }) => type === 'node', 'the node was not watched'],
    [
      `address added on ${SUCCESSOR}`,
      (event) => event.type === 'vip.address' && event.host === SUCCESSOR,
      `${SUCCESSOR} was not watched`,
    ],
  ])('leaves "%s" unobserved, with a reason', (name, drop, why) => {
    const events = without(drop);
    const term = termOf(events, name);
    expect(term).toMatchObject({ name, detail: `not seen: ${why}` });
    expect(term.moment).toBeUndefined();
  });

  test('about the VIP holder removes the terms for the VIP', () => {
    const names = decomposed(without(({ type }) => type === 'vip.address')).terms.map(({ name }) => name);
    expect(names[0]).toBe('first new connection through the VIP');
  });

  test('from an interrupted cluster watch widens the bounds of the next event', () => {
    const events = goodRun().map((event): JournalEvent =>
      event.type === 'cluster.watch' && event.host === SUCCESSOR
        ? { ...event, atMs: controllerLeaderMs - 40 }
        : event,
    );
    const { fromMs = NaN, toMs } = termOf(events, 'controller leader').moment ?? {};
    expect(toMs).toBe(controllerLeaderMs);
    expect(fromMs).toBeGreaterThan(faultToMs);
    expect(fromMs).toBeLessThan(faultToMs + 2_000);
  });
});

describe('a term that never happened', () => {
  const neverTakenOver = failing(
    /^api-/,
    Infinity,
    without((event) => {
      const isTaker = 'host' in event && event.host === SUCCESSOR;
      const isOfVip = event.type === 'vip.address' ? event.present : false;
      return (
        event.atMs > faultFromMs &&
        (['vrrp.advert', 'arp.gratuitous', 'arp.entry'].includes(event.type) || (isTaker && isOfVip))
      );
    }),
  );

  test('has no upper bound', () => {
    const { terms } = decomposed(neverTakenOver);
    const address = terms.find(({ name }) => name === `address added on ${SUCCESSOR}`);
    expect(address?.moment).not.toHaveProperty('toMs');
    expect(address?.sinceFault?.lowerMs).toBeGreaterThan(9_000);
    expect(address?.detail).toBe('not during the fault');
  });

  test('leaves later terms without an end', () => {
    const { terms } = decomposed(neverTakenOver);
    const client = terms.find(({ name }) => name === 'first new connection through the VIP');
    expect(client?.moment).not.toHaveProperty('toMs');
  });
});
