// The monitor on several hosts that go down and come back, with scripted monitors.
import { describe, expect, it } from 'vitest';
import { ScriptedHost } from '../../../test/support/hosts/scripted-host.ts';
import { sharedClocks } from '../../../test/support/probes/shared-clocks.ts';
import type { JournalEvent } from '../../record/events.ts';
import { createRunClock } from '../../util/clock.ts';
import { waitFor } from '../../util/wait.ts';
import type { Monitor } from './stream.ts';
import { startVipMonitor } from './vip.ts';

const VIP = '10.10.102.21';

/** A host with a scripted address monitor. */
class MonitoredHost extends ScriptedHost {
  holdsVip = false;
  override opening = (): readonly string[] => [
    `snapshot ${(Date.now() / 1000).toFixed(6)}`,
    ...(this.holdsVip ? [`3: eth0    inet ${VIP}/24 scope global eth0`] : []),
    'snapshot end',
  ];

  changes(what: 'adds' | 'deletes'): void {
    this.holdsVip = what === 'adds';
    const stamp = new Date().toISOString().replace('Z', '000');
    this.say(`[${stamp}] ${this.holdsVip ? '' : 'Deleted '}3: eth0    inet ${VIP}/24 scope global eth0`);
  }

  override powersOff(): void {
    this.holdsVip = false;
    super.powersOff();
  }
}

interface Watched {
  readonly hosts: readonly [MonitoredHost, MonitoredHost];
  readonly monitor: Monitor;
  readonly events: readonly JournalEvent[];
  /** Waits for this number of events and sorts them by host, because the order between hosts is undefined. */
  readonly told: (count: number) => Promise<readonly string[]>;
}

async function watchTwo(): Promise<Watched> {
  const hosts = [new MonitoredHost('a.master'), new MonitoredHost('b.master')] as const;
  hosts[0].holdsVip = true;
  const events: JournalEvent[] = [];
  const clock = createRunClock({ monotonicNs: String(process.hrtime.bigint()), epochMs: Date.now() });
  const journal = { append: (event: JournalEvent) => void events.push(event) };
  const monitor = await startVipMonitor({ hosts, vip: VIP, journal, clock, clocks: sharedClocks(clock) });
  const told = (count: number): Promise<readonly string[]> =>
    waitFor(`${count} events told`, { timeoutMs: 15_000, intervalMs: 10 }, () => {
      const lines = events.map(asLine).sort((one, other) => hostOf(one).localeCompare(hostOf(other)));
      return Promise.resolve(
        lines.length >= count ? { done: lines } : { missing: `only ${lines.join(', ')}` },
      );
    });
  return { hosts, monitor, events, told };
}

function asLine(event: JournalEvent): string {
  if (event.type === 'vip.address') return `${event.host} ${event.source} ${event.present}`;
  return event.type === 'note' ? event.text : event.type;
}

function hostOf(line: string): string {
  return line.slice(0, 'a.master'.length);
}

const BEGINNING = ['a.master snapshot true', 'b.master snapshot false'];

describe('startVipMonitor', () => {
  it('reports the initial VIP holder and every move, in run time', async () => {
    const { hosts, monitor, events, told } = await watchTwo();
    hosts[0].changes('deletes');
    await told(3);
    hosts[1].changes('adds');
    expect(await told(4)).toEqual([
      'a.master snapshot true',
      'a.master event false',
      'b.master snapshot false',
      'b.master event true',
    ]);
    for (const { atMs } of events) expect(Math.abs(atMs)).toBeLessThan(5000);
    await monitor.stop();
  });

  it('reports a powered-off host as lost, and takes a new snapshot when it is back', async () => {
    const { hosts, monitor, told } = await watchTwo();
    hosts[0].powersOff();
    await told(3);
    await waitFor('a second attempt', { timeoutMs: 15_000, intervalMs: 20 }, () =>
      Promise.resolve(hosts[0].attempts >= 2 ? { done: true } : { missing: `${hosts[0].attempts} attempts` }),
    );
    hosts[0].isOff = false;
    expect(await told(4)).toEqual([
      'a.master snapshot true',
      'a.master lost false',
      'a.master snapshot false',
      'b.master snapshot false',
    ]);
    await monitor.stop();
  });

  it('does not report the VIP as lost if only the monitor has ended', async () => {
    const { hosts, monitor, told } = await watchTwo();
    hosts[0].ends({ exitCode: 1, stderr: 'No buffer space available' });
    expect(await told(4)).toEqual([
      'a.master snapshot true',
      'a.master: address monitor ended: exit code 1 No buffer space available',
      'a.master snapshot true',
      'b.master snapshot false',
    ]);
    await monitor.stop();
  });

  it('records nothing when it is stopped, and does not restart', async () => {
    const { hosts, monitor, told } = await watchTwo();
    await monitor.stop();
    await monitor.stop();
    expect(await told(2)).toEqual(BEGINNING);
    expect(hosts.map(({ attempts }) => attempts)).toEqual([1, 1]);
  });
});
