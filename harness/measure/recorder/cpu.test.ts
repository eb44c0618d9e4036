import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, expect, it } from 'vitest';
import { measureCpu } from './cpu.ts';

describe('CPU use', () => {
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
