// The capture with a scripted tcpdump. The format of real lines is tested in tcpdump-lines.test.ts.
import { describe, expect, it } from 'vitest';
import { ScriptedHost } from '../../../test/support/hosts/scripted-host.ts';
import { sharedClocks } from '../../../test/support/probes/shared-clocks.ts';
import type { JournalEvent } from '../../record/events.ts';
import { clockOriginNow, createRunClock } from '../../util/clock.ts';
import { waitFor } from '../../util/wait.ts';
import type { Monitor } from './stream.ts';
import { startPacketCapture } from './packet-capture.ts';

const VIP = '10.10.102.21';
const LISTENING = 'listening on eth0, link-type EN10MB (Ethernet), snapshot length 256 bytes';
const LINK = '02:42:0a:0a:66:5b';

const advert = (source: string): string =>
  `${(Date.now() / 1000).toFixed(6)} ${LINK} > 01:00:5e:00:00:12, ethertype IPv4 (0x0800), length 54: ${source} > 224.0.0.18: VRRPv2, Advertisement, vrid 51, prio 100, authtype simple, intvl 1s, length 20`;
const gratuitous = (link: string): string =>
  `${(Date.now() / 1000).toFixed(6)} ${link} > ff:ff:ff:ff:ff:ff, ethertype ARP (0x0806), length 42: Request who-has ${VIP} (ff:ff:ff:ff:ff:ff) tell ${VIP}, length 28`;

interface Capture {
  readonly monitor: Monitor;
  readonly events: readonly JournalEvent[];
}

async function capture(host: ScriptedHost): Promise<Capture> {
  host.lastWords ??= [];
  host.opening = () => [
    'tcpdump: verbose output suppressed, use -v[v]... for full protocol decode',
    LISTENING,
  ];
  const events: JournalEvent[] = [];
  const clock = createRunClock(clockOriginNow());
  const monitor = await startPacketCapture({
    host,
    vip: VIP,
    owners: new Map(['10.10.102.91', LINK].map((address) => [address, { host: 'a.master' }])),
    journal: { append: (event) => void events.push(event) },
    clock,
    clocks: sharedClocks(clock),
  });
  return { monitor, events };
}

async function told(events: readonly JournalEvent[], count: number): Promise<readonly JournalEvent[]> {
  return waitFor(`${count} events`, { timeoutMs: 15_000, intervalMs: 10 }, () =>
    Promise.resolve(events.length >= count ? { done: events } : { missing: JSON.stringify(events) }),
  );
}

describe('startPacketCapture', () => {
  it('identifies the sender of adverts and gratuitous ARP, unless it is unknown', async () => {
    const host = new ScriptedHost('observer');
    const { monitor, events } = await capture(host);
    host.say(advert('10.10.102.91'));
    host.say(advert('10.10.102.99'));
    host.say(gratuitous(LINK));
    host.say(gratuitous('02:42:0a:0a:66:99'));
    expect(await told(events, 5)).toMatchObject([
      { type: 'capture', state: 'started' },
      { type: 'vrrp.advert', host: 'a.master', virtualRouterId: 51, priority: 100, advertIntervalS: 1 },
      { type: 'vrrp.advert', source: '10.10.102.99' },
      { type: 'arp.gratuitous', host: 'a.master', linkAddress: LINK },
      { type: 'arp.gratuitous', linkAddress: '02:42:0a:0a:66:99' },
    ]);
    expect(events[2]).not.toHaveProperty('host');
    expect(events[4]).not.toHaveProperty('host');
    for (const { atMs } of events) expect(Math.abs(atMs)).toBeLessThan(5000);
    await monitor.stop();
  });

  it('records the number of dropped packets at the end, if tcpdump reports it', async () => {
    const host = new ScriptedHost('observer');
    host.lastWords = ['3 packets captured', '7 packets dropped by kernel'];
    const { monitor, events } = await capture(host);
    await monitor.stop();
    await monitor.stop();
    expect(events.slice(1)).toMatchObject([{ type: 'capture', state: 'stopped', dropped: 7 }]);
    expect(host.attempts).toBe(1);
  });

  it('records the gap and the messages if tcpdump ends by itself, and restarts it', async () => {
    const host = new ScriptedHost('observer');
    const { monitor, events } = await capture(host);
    host.say('tcpdump: pcap_loop: The interface disappeared');
    host.ends({ exitCode: 1, stderr: '' });
    expect(await told(events, 3)).toMatchObject([
      { type: 'capture', state: 'started' },
      {
        type: 'capture',
        state: 'stopped',
        detail: expect.stringMatching(/exit code 1.*The interface disappeared/) as string,
      },
      { type: 'capture', state: 'started' },
    ]);
    expect(host.attempts).toBe(2);
    await monitor.stop();
  });
});
