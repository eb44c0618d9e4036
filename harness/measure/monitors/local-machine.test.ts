import { expect, test } from 'vitest';
import type { JournalEvent } from '../../record/events.ts';
import { clockOriginNow, createRunClock } from '../../util/clock.ts';
import { SleepAwareClock } from '../clock/sleep-aware-clock.ts';
import { LocalMachineMonitor } from './local-machine.ts';

const VIP = '127.0.0.9';

async function eventsFor(routes: readonly string[]): Promise<readonly JournalEvent[]> {
  const events: JournalEvent[] = [];
  const left = [...routes];
  const machine = new LocalMachineMonitor({
    clock: new SleepAwareClock(createRunClock(clockOriginNow())),
    journal: { append: (event) => void events.push(event) },
    target: VIP,
    route: () => Promise.resolve(left.shift() ?? ''),
  });
  while (left.length > 1) await machine.look();
  await machine.stop();
  return events;
}

test.each([
  ['the same network', ['127.0.0.1', '127.0.0.1', '127.0.0.1'], 0],
  ['a lost network', ['127.0.0.1', 'none', 'none', '127.0.0.1'], 2],
  ['another network', ['127.0.0.1', '127.0.0.2', '127.0.0.2'], 1],
  ['a node that gets and loses the VIP', ['127.0.0.1', VIP, VIP, '127.0.0.1'], 0],
  ['a node that has the VIP at the start', [VIP, '127.0.0.1', '127.0.0.1'], 0],
])('%s', async (_, routes, changes) => {
  const events = await eventsFor(routes);
  expect(events.map((event) => event.type === 'away' && event.why)).toEqual(
    Array.from({ length: changes }, () => 'network'),
  );
});
