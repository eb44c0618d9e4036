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

/** Records a function, as the recorder does for one scenario. */
async function record(
  call: ProbeFunction,
  scenario: (sampler: FunctionSampler) => Promise<unknown> = () => sleep(100),
) {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-functions-'));
  const sampler = new FunctionSampler(join(folder, 'socket'));
  onTestFinished(() => {
    sampler.close();
    rmSync(folder, { recursive: true });
  });
  sampler.add(ORDERS, call);
  const [events, offered] = [new Array<JournalEvent>(), await sampler.offer()];
  if (!offered) throw new Error('no probe is offered');
  const recording = await recordFunctionSamples(offered, { append: (event) => events.push(event) }, clock);
  await scenario(sampler);
  await recording.close();
  return { events, samples: events.filter((event): event is Sample => event.type === 'sample') };
}

test('calls overlap, have the time of their start, and those in flight are waited for', async () => {
  const startsMs: number[] = [];
  const { samples } = await record(() => (startsMs.push(clock.now()), sleep(200)));
  expect(samples.length).toBeGreaterThan(2);
  for (const [index, { ok, atMs, durationMs }] of samples.entries()) {
    expect([ok, durationMs > 190]).toEqual([true, true]);
    expect(Math.abs(atMs - (startsMs[index] ?? NaN))).toBeLessThan(50);
  }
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
    () => sleep(100),
    async () => {
      await sleep(200);
      execFileSync('sleep', ['0.7']);
      await sleep(200);
    },
  );
  expect(samples.filter(({ ok }) => !ok)).toEqual([]);
  expect(events.map(({ type }) => type)).toContain('sample.discarded');
  const gapsMs = samples.map(({ atMs }, index) => atMs - (samples[index - 1]?.atMs ?? atMs));
  expect(Math.max(...gapsMs)).toBeGreaterThan(690);
});

test('failures count again soon after a stall', async () => {
  const { samples } = await record(
    () => Promise.reject(new Error('down')),
    async () => {
      execFileSync('sleep', ['0.7']);
      await sleep(600);
    },
  );
  expect(samples.at(-1)?.atMs).toBeGreaterThan(clock.now() - 300);
});

test('a second function of the same name replaces the first, and a new name waits for the next scenario', async () => {
  let calls = 0;
  const { samples } = await record(
    () => (calls += 1),
    async (sampler) => {
      sampler.add(ORDERS, () => Promise.reject(new Error('second')));
      sampler.add({ ...ORDERS, name: 'later' }, () => undefined);
      calls = 0;
      await sleep(100);
    },
  );
  expect([calls, samples.at(-1)?.detail]).toEqual([0, 'second']);
  expect(samples.filter(({ probe }) => probe !== 'orders')).toEqual([]);
});
