// An API on loopback whose pods run after a while.
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { ProbeDefinition } from '../../../record/events.ts';
import { NEW_PODS_API_PATH } from '../../workload/new-pod.ts';
import type { ProbeReading, SeriesProgram } from '../series.ts';
import { parseTlsMaterial } from '../transport/tls-material.ts';
import { createSeriesPrograms } from './index.ts';

class PodApi {
  /** Name → phase. */
  readonly pods = new Map<string, string>();
  /** The name of every pod that was ever created. */
  readonly created: string[] = [];
  phases = ['Pending', 'Pending', 'Running'];
  refuses: string | undefined;
  readonly #server: Server;

  constructor() {
    this.#server = createServer((request, response) => {
      const answer = (status: number, body: object): void =>
        void response.writeHead(status).end(JSON.stringify(body));
      const name = request.url?.slice(NEW_PODS_API_PATH.length + 1) ?? '';
      if (request.method === this.refuses) answer(403, { message: 'exceeded quota' });
      else if (request.method === 'POST')
        void json(request).then((pod) => {
          const { metadata } = pod as { metadata: { name: string } };
          this.created.push(metadata.name);
          this.pods.set(metadata.name, 'Pending');
          answer(201, pod as object);
        });
      else if (!this.pods.has(name)) answer(404, { message: 'not found' });
      else if (request.method === 'DELETE') answer(200, { deleted: this.pods.delete(name) });
      else {
        const phase = this.phases.length > 1 ? this.phases.shift() : this.phases[0];
        answer(200, { status: { phase } });
      }
    });
  }

  async start(
    timeoutMs: number,
  ): Promise<{ program: SeriesProgram; take: () => Promise<ProbeReading | undefined> }> {
    await new Promise((resolve) => this.#server.listen(0, '127.0.0.1', () => resolve(undefined)));
    onTestFinished(() => void this.#server.close());
    const url = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}${NEW_PODS_API_PATH}`;
    const definition: ProbeDefinition = {
      ...{ name: 'new-pod', kind: 'http', url, connection: 'new', capability: 'scheduling' },
      ...{ task: 'new-pod', intervalMs: 100, timeoutMs },
    };
    const newPods = { image: 'pause', owner: { name: 'holdfast-probe', uid: '1' } };
    const config = { probes: [definition], newPods, maxDurationMs: 60_000 };
    const [program] = createSeriesPrograms([
      { definition, config, tls: parseTlsMaterial(config), say: () => undefined },
    ]);
    if (!program) throw new Error('no program');
    const take = (): ReturnType<SeriesProgram['take']> =>
      program.take({ startNs: process.hrtime.bigint(), lateMs: 0, lost: 0 });
    return { program, take };
  }
}

describe('a new pod', () => {
  test('is measured until it runs, and deleted', async () => {
    const api = new PodApi();
    const { program, take } = await api.start(10_000);
    await program.warmUp?.();
    expect(api.created).toEqual([]);
    const reading = await take();
    expect(reading?.failure).toBeUndefined();
    // Three looks.
    expect(reading?.durationMs).toBeGreaterThan(290);
    await expect.poll(() => api.pods.size).toBe(0);
    expect(api.created).toHaveLength(1);
  });

  test('fails with the reason if it is refused or does not run in time', async () => {
    const api = new PodApi();
    api.phases = ['Pending'];
    const { take } = await api.start(400);
    expect(await take()).toMatchObject({ failure: 'timeout', detail: 'the pod is Pending' });
    api.refuses = 'POST';
    expect(await take()).toMatchObject({ failure: 'status', status: 403 });
  });

  test('is deleted later if the API refuses that at first', async () => {
    const api = new PodApi();
    api.phases = ['Running'];
    api.refuses = 'DELETE';
    const { program, take } = await api.start(10_000);
    await take();
    await new Promise((resolve) => setTimeout(resolve, 200));
    expect(api.pods.size).toBe(1);
    api.refuses = undefined;
    await program.stop?.();
    expect(api.pods.size).toBe(0);
  });

  test('is gone when the program has stopped, even if its sample has only just ended', async () => {
    const api = new PodApi();
    const { program, take } = await api.start(10_000);
    await take();
    await program.stop?.();
    expect(api.pods.size).toBe(0);
  });
});
