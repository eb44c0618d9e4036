// Reads the log of a pod on a node with another clock. The API that serves it can fail.
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { KubeApiResponse } from '../../kube/client.ts';
import type { JournalEvent, ProbeDefinition, Sample } from '../../record/events.ts';
import { clockOriginNow, createRunClock } from '../../util/clock.ts';
import { PodLog } from './pod-log.ts';

/** The clock of the node is so far ahead. */
const AHEAD_NS = 5_000_000_000_000n;
const DEFINITION: ProbeDefinition = {
  ...({ name: 'dns-from-worker-1', kind: 'dns', url: 'dns://x/y', connection: 'new' } as const),
  ...({ intervalMs: 20, timeoutMs: 1_000, capability: 'dns', from: 'worker-1' } as const),
};

/** Writes a batch with one sample every 20 ms. The duration of a sample is its true time in the run. */
class FakePod {
  readonly clock = createRunClock(clockOriginNow());
  readonly events: JournalEvent[] = [];
  status = 200;
  #life = 1;
  #number = 0;
  #log: string[] = [];
  #former: string[] = [];
  readonly log = new PodLog({
    api: { request: (_, path) => Promise.resolve(this.#answer(new URL(path, 'https://api').searchParams)) },
    path: '/pod',
    node: 'worker-1',
    definitions: [DEFINITION],
    journal: { append: (event) => void this.events.push(event) },
    clock: this.clock,
    // The clock of the node is not known exactly.
    fromMs: -1_000,
  });

  write(): void {
    const nowNs = process.hrtime.bigint();
    const t = String(nowNs + AHEAD_NS);
    const durationMs = this.clock.fromMonotonicNs(nowNs);
    const lines = [{ t, type: 'sample', probe: DEFINITION.name, ok: true, lateMs: 0, durationMs }];
    this.#number += 1;
    this.#log.push(JSON.stringify({ life: String(this.#life), number: this.#number, t, lines }));
  }

  restart(): void {
    [this.#former, this.#log, this.#number] = [this.#log, [], 0];
    this.#life += 1;
  }

  rotate(): void {
    this.#log = [];
  }

  get samples(): readonly Sample[] {
    return this.events.filter((event) => event.type === 'sample');
  }

  get written(): number {
    return this.#number;
  }

  #answer(query: URLSearchParams): KubeApiResponse {
    const lines = (query.has('previous') ? this.#former : this.#log).slice(-Number(query.get('tailLines')));
    return { status: this.status, body: this.status === 200 ? `${lines.join('\n')}\n` : 'scripted' };
  }
}

function startPod(): FakePod {
  const pod = new FakePod();
  const writing = setInterval(() => pod.write(), 20);
  onTestFinished(() => clearInterval(writing));
  return pod;
}

async function read(pod: FakePod, times: number): Promise<void> {
  for (let done = 0; done < times; done += 1) {
    await sleep(35);
    await pod.log.read();
  }
}

function expectAllOnce(pod: FakePod): void {
  const times = pod.samples.map(({ durationMs }) => durationMs);
  expect(times).toEqual([...new Set(times)].toSorted((one, other) => one - other));
  expect(times).toHaveLength(pod.written);
}

test('samples have the time of the run, within their uncertainty', async () => {
  const pod = startPod();
  await read(pod, 15);
  expectAllOnce(pod);
  for (const { atMs, uncertaintyMs = 0, durationMs } of pod.samples) {
    expect(Math.abs(atMs - durationMs)).toBeLessThanOrEqual(uncertaintyMs);
  }
  expect(pod.samples.at(-1)?.uncertaintyMs).toBeLessThan(100);
  expect(pod.events[0]).toMatchObject({ type: 'probes.started', probes: [DEFINITION] });
});

test('what the API did not serve is read afterwards', async () => {
  const pod = startPod();
  await read(pod, 3);
  pod.status = 503;
  await read(pod, 10);
  expect(pod.log.problem).toBe('HTTP 503 scripted');
  expect(pod.samples.length).toBeLessThan(pod.written);
  pod.status = 200;
  await read(pod, 1);
  expect(pod.log.problem).toBeUndefined();
  expectAllOnce(pod);
});

test('the log of a container that ended is read to its end', async () => {
  const pod = startPod();
  await read(pod, 3);
  await sleep(100);
  const before = pod.written;
  pod.restart();
  await read(pod, 3);
  expect(pod.samples).toHaveLength(before + pod.written);
  const states = pod.events.filter(({ type }) => type.startsWith('probes.'));
  expect(states.map(({ type }) => type)).toEqual(['probes.started', 'probes.stopped', 'probes.started']);
});

test('samples that are missing are named', async () => {
  const pod = startPod();
  await read(pod, 3);
  await sleep(100);
  pod.rotate();
  await read(pod, 1);
  expect(pod.events.filter(({ type }) => type === 'note')).toMatchObject([
    { text: expect.stringContaining('some samples from worker-1 are missing') as string },
  ]);
});
