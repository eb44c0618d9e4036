// Open-loop ticks with a real clock and a blocked event loop.
import { expect, it } from 'vitest';
import { startFixedRateTimer, type Tick } from './cadence.ts';

const INTERVAL_MS = 50;

it('ticks on schedule and never early', async () => {
  const firstNs = process.hrtime.bigint() + 20_000_000n;
  const ticks: Tick[] = [];
  const end = startFixedRateTimer(firstNs, INTERVAL_MS, (tick) => ticks.push(tick));
  await expect.poll(() => ticks.length).toBeGreaterThan(9);
  end();
  for (const { startNs, lateMs } of ticks) {
    expect(lateMs).toBeGreaterThanOrEqual(0);
    const sinceDueMs = (Number(startNs - firstNs) / 1e6 - lateMs) % INTERVAL_MS;
    expect(Math.min(sinceDueMs, INTERVAL_MS - sinceDueMs)).toBeLessThan(0.01);
  }
});

it('fires a late tick at once with its delay and the number of skipped ticks, and keeps the schedule', async () => {
  const firstNs = process.hrtime.bigint();
  const ticks: Tick[] = [];
  const end = startFixedRateTimer(firstNs, INTERVAL_MS, (tick) => ticks.push(tick));
  await expect.poll(() => ticks.length).toBeGreaterThan(0);
  const before = ticks.length;
  // Blocks the event loop without using the CPU.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, INTERVAL_MS * 3 + 10);
  await expect.poll(() => ticks.length).toBeGreaterThan(before + 2);
  end();
  const afterStall = ticks[before];
  expect(afterStall?.lost).toBeGreaterThanOrEqual(2);
  expect(afterStall?.lateMs).toBeGreaterThan(0);
  expect(afterStall?.lateMs).toBeLessThan(INTERVAL_MS);
  const last = ticks.at(-1);
  expect(Number((last?.startNs ?? 0n) - firstNs) / 1e6 - (last?.lateMs ?? 0)).toBeCloseTo(
    (ticks.length - 1 + ticks.reduce((sum, { lost }) => sum + lost, 0)) * INTERVAL_MS,
    1,
  );
});
