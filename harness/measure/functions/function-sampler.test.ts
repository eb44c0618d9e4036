import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { JournalEvent, Sample } from '../../record/events.ts';
import { clockOriginNow, createRunClock } from '../../util/clock.ts';
import { defineFunctionProbe } from '../probes/user-probes.ts';
import { FunctionSampler, type ProbeFunction } from './function-sampler.ts';
import { recordFunctionSamples } from './function-samples.ts';

const ORDERS = defineFunctionProbe('orders', { intervalMs: 20, timeoutMs: 300 });
const clock = createRunClock(clockOriginNow());

/** Waits for that many samples which begin after the call. */
type Sampled = (count: number) => Promise<void>;

/** Records a function, as the recorder does for one scenario. */
async function record(
  call: ProbeFunction,
  scenario: (sampled: Sampled, sampler: FunctionSampler) => Promise<unknown> = (sampled) => sampled(3),
  timeoutMs = ORDERS.timeoutMs,
) {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-functions-'));
  const sampler = new FunctionSampler(join(folder, 'socket'));
  onTestFinished(() => {
    sampler.close();
    rmSync(folder, { recursive: true });
  });
  sampler.add({ ...ORDERS, timeoutMs }, call);
  const [events, offered] = [new Array<JournalEvent>(), await sampler.offer()];
  if (!offered) throw new Error('no probe is offered');
  const recording = await recordFunctionSamples(offered, { append: (event) => events.push(event) }, clock);
  const samples = (): Sample[] => events.filter((event) => event.type === 'sample');
  await scenario(async (count) => {
    const fromMs = clock.now();
    await expect
      .poll(() => samples().filter(({ atMs }) => atMs > fromMs).length)
      .toBeGreaterThanOrEqual(count);
  }, sampler);
  await recording.close();
  return { events, samples: samples() };
}

test('calls overlap, have the time of their start, and those in flight are waited for', async () => {
  const startsMs: number[] = [];
  const { samples } = await record(() => (startsMs.push(clock.now()), sleep(200)), undefined, 10_000);
  // The first calls may have ended before the recorder connected.
  const ofSamplesMs = startsMs.filter((startMs) => startMs >= (samples[0]?.atMs ?? NaN));
  for (const [index, { ok, atMs, durationMs }] of samples.entries()) {
    expect([ok, durationMs > 190]).toEqual([true, true]);
    expect(atMs).toBeLessThanOrEqual((ofSamplesMs[index] ?? NaN) + 0.001);
  }
  const overlaps = ({ atMs, durationMs }: Sample, index: number): boolean =>
    atMs + durationMs > (samples[index + 1]?.atMs ?? Infinity);
  expect(samples.some(overlaps)).toBe(true);
  expect(samples.length).toBeGreaterThan(3);
});

test.each<[string, ProbeFunction, Partial<Sample>]>([
  ['returns false', () => false, { ok: true }],
  ['throws', () => JSON.parse('') as unknown, { ok: false, detail: 'Unexpected end of JSON input' }],
  [
    'rejects with a cause',
    () => Promise.reject(new Error('fetch\nfailed', { cause: { code: 'ECONNRESET', message: '' } })),
    { ok: false, detail: 'fetch failed: ECONNRESET' },
  ],
  ['names a secret', () => Promise.reject(new Error('password=tulip1234')), { detail: 'password=***' }],
  ['hangs', () => new Promise(() => undefined), { ok: false, failure: 'timeout' }],
  ['ends with its signal', ({ signal }) => sleep(9_000, 0, { signal }), { ok: false, failure: 'timeout' }],
])('a function that %s', async (_, call, expected) => {
  expect((await record(call)).samples[0]).toMatchObject(expected);
});

test('a blocked process has missing samples, and none that failed', async () => {
  const { events, samples } = await record(
    () => sleep(40),
    async (sampled) => {
      await sampled(2);
      execFileSync('sleep', ['0.7']);
      await sampled(2);
    },
  );
  expect(samples.filter(({ ok }) => !ok)).toEqual([]);
  expect(events.map(({ type }) => type)).toContain('sample.discarded');
  const gapsMs = samples.map(({ atMs }, index) => atMs - (samples[index - 1]?.atMs ?? atMs));
  expect(Math.max(...gapsMs)).toBeGreaterThan(690);
});

test('failures count again after a stall', async () => {
  const { events } = await record(
    () => Promise.reject(new Error('down')),
    async (sampled) => {
      execFileSync('sleep', ['0.7']);
      await sampled(1);
    },
  );
  expect(events.map(({ type }) => type).join()).toMatch(/sample\.discarded,sample(,|$)/);
});

test('a second function of the same name replaces the first, and a new name waits for the next scenario', async () => {
  let calls = 0;
  const { samples } = await record(
    () => (calls += 1),
    async (sampled, sampler) => {
      sampler.add(ORDERS, () => Promise.reject(new Error('second')));
      sampler.add({ ...ORDERS, name: 'later' }, () => undefined);
      calls = 0;
      await sampled(3);
    },
  );
  expect([calls, samples.at(-1)?.detail]).toEqual([0, 'second']);
  expect(samples.filter(({ probe }) => probe !== 'orders')).toEqual([]);
});
