// The watch on the observer's ARP entry when its monitor starts, ends and restarts. The format of the lines is tested in
// arp-view.test.ts.
import { describe, expect, it } from 'vitest';
import { ScriptedHost } from '../../../test/support/hosts/scripted-host.ts';
import { sharedClocks } from '../../../test/support/probes/shared-clocks.ts';
import type { JournalEvent } from '../../record/events.ts';
import { clockOriginNow, createRunClock } from '../../util/clock.ts';
import { waitFor } from '../../util/wait.ts';
import { startArpMonitor } from './arp.ts';

const VIP = '10.10.102.21';
const LINK = '02:42:0a:0a:66:5b';

describe('startArpMonitor', () => {
  it('reports the host of the entry, records interruptions, and restarts', async () => {
    const host = new ScriptedHost('observer');
    host.opening = () => [
      `snapshot ${(Date.now() / 1000).toFixed(6)}`,
      `${VIP} dev eth0 lladdr ${LINK} REACHABLE`,
      'snapshot end',
    ];
    const events: JournalEvent[] = [];
    const clock = createRunClock(clockOriginNow());
    const watch = await startArpMonitor({
      host,
      vip: VIP,
      owners: new Map([[LINK, { host: 'a.master' }]]),
      journal: { append: (event) => void events.push(event) },
      clock,
      clocks: sharedClocks(clock),
    });
    const stamp = new Date().toISOString().replace('Z', '000');
    host.say(`[${stamp}] ${VIP} dev eth0 lladdr 02:42:0a:0a:66:99 STALE`);
    await waitFor('the change', { timeoutMs: 15_000, intervalMs: 10 }, () =>
      Promise.resolve(events.length >= 2 ? { done: true } : { missing: JSON.stringify(events) }),
    );
    host.ends({ exitCode: 2, stderr: 'No buffer space available' });
    await waitFor('a second snapshot', { timeoutMs: 15_000, intervalMs: 10 }, () =>
      Promise.resolve(events.length >= 5 ? { done: true } : { missing: JSON.stringify(events) }),
    );
    await watch.stop();
    expect(events).toMatchObject([
      { type: 'arp.entry', source: 'snapshot', host: 'a.master', linkAddress: LINK, state: 'REACHABLE' },
      { type: 'arp.entry', source: 'event', linkAddress: '02:42:0a:0a:66:99', state: 'STALE' },
      { type: 'arp.entry', source: 'lost' },
      { type: 'note', text: 'observer: ARP monitor ended: exit code 2 No buffer space available' },
      { type: 'arp.entry', source: 'snapshot', host: 'a.master' },
      { type: 'arp.entry', source: 'lost' },
    ]);
    expect(events[1]).not.toHaveProperty('host');
  });
});
