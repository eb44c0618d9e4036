import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, expect, it } from 'vitest';
import type { Testbed } from '../../hosts/provider.ts';
import type { JournalEvent } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import { sleepFor } from '../../util/wait.ts';
import { measureCpu, startCpuMonitor } from './cpu.ts';

describe('CPU use', () => {
  it('of the lab’s machine is recorded until the end of a scenario', async () => {
    const events: JournalEvent[] = [];
    const readings = ['10.00 0\ncpu  0 0 0 1000 0', '12.00 0\ncpu  0 0 0 1080 20'];
    const run = (): Promise<object> =>
      Promise.resolve({ stdout: `other-kernel\n${readings.shift()}\ncpu0\ncpu1\ncpu2\nintr 0\n` });
    const end = startCpuMonitor({
      testbed: { observer: { run }, cpuSeconds: () => Promise.resolve(new Map()) } as unknown as Testbed,
      journal: { append: (event) => void events.push(event) },
      clock: { now: () => 0 } as RunClock,
      processes: { test: process.pid },
    });
    await sleepFor(600);
    await end();
    expect(events.at(-1)).toMatchObject({ type: 'machine', cores: 3, busyCores: 2.5, harnessCores: 0 });
  });

  it('is measured as a share of one core', () => {
    const [startedMs, before] = [performance.now(), process.cpuUsage()];
    const sharesUsed = measureCpu({ test: process.pid });
    const usedMs = (): number => {
      const { user, system } = process.cpuUsage(before);
      return (user + system) / 1000;
    };
    while (usedMs() < 300);
    const { test: share } = sharesUsed();
    // On a busy machine the process gets less than a core.
    expect(share).toBeCloseTo(usedMs() / (performance.now() - startedMs), 0.5);
  });

  it('leaves out processes that have ended', async () => {
    const child = spawn('sleep', ['0.05']);
    const sharesUsed = measureCpu({ child: child.pid ?? 0, test: process.pid });
    await once(child, 'close');
    expect(Object.keys(sharesUsed())).toEqual(['test']);
  });
});
