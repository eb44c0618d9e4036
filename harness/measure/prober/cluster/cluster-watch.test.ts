// The cluster watch against HTTP/2 servers that end, hang, or fall behind etcd.
import { mkdtemp, rm } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ScriptedApi } from '../../../../test/support/probes/scripted-api.ts';
import { makeCertificate } from '../../../../test/support/probes/scripted-servers.ts';
import { waitFor } from '../../../util/wait.ts';
import type { ProberEvent } from '../../probes/protocol.ts';
import { parseTlsMaterial } from '../transport/tls-material.ts';
import { ClusterWatcher } from './cluster-watch.ts';

const NODES = '/api/v1/nodes';
const PODS = '/api/v1/pods';
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
/** No timeout expires because the machine is busy. */
const TIMING = {
  connectTimeoutMs: 10_000,
  pingIntervalMs: 50,
  pingTimeoutMs: 10_000,
  pageTimeoutMs: 10_000,
  leaseTimeoutMs: 10_000,
  unreachable: { baseMs: 20, maxMs: 50 },
  busy: { baseMs: 20, maxMs: 400 },
  stableMs: 100,
  leaseSilenceMs: 400,
  eventAllowanceMs: 50,
};

type Seen = ProberEvent;

describe('the watch on the cluster', () => {
  it('reports the initial state, then changes', async () => {
    const bench = await Bench.start(1);
    await bench.told(({ type }) => type === 'lease');
    expect(bench.seen).toMatchObject([
      { type: 'cluster.watch', host: 'm1', change: 'opened' },
      { type: 'node', node: 'n1', ready: 'True' },
      { type: 'pod', pod: 'default/a', ready: true },
      { type: 'lease', lease: 'kube-scheduler', holder: 'm1' },
    ]);
    bench.setNode('Unknown');
    await bench.told((seen) => seen.type === 'node' && seen.ready === 'Unknown');
    bench.all((api) => api.remove(PODS, 'a'));
    await bench.told((seen) => seen.type === 'pod' && seen.deleted === 'gone');
    bench.renew();
    await bench.told((seen) => seen.type === 'lease', 2);
    expect(bench.seen).toHaveLength(7);
  });

  it('continues with the next server if its own fails, and reports only differences', async () => {
    const bench = await Bench.start(2);
    await bench.opened('m1');
    const told = bench.seen.length;
    bench.setNode('False');
    await bench.told((seen) => seen.type === 'node' && seen.ready === 'False');
    await bench.api(0).close();
    await bench.opened('m2');
    expect(bench.seen.slice(told)).toMatchObject([
      { type: 'node', ready: 'False' },
      { type: 'cluster.watch', host: 'm1', change: 'closed' },
      {
        type: 'cluster.watch',
        host: 'm2',
        change: 'opened',
        detail: expect.stringMatching(/^after a gap of [\d.]+ m?s/) as string,
      },
    ]);
  });

  it('switches servers if PINGs are not answered', async () => {
    const bench = await Bench.start(2, undefined, { pingTimeoutMs: 900 });
    await bench.opened('m1');
    bench.freeze(0);
    await bench.opened('m2');
    expect(
      bench.seen.find((seen) => seen.type === 'cluster.watch' && seen.change === 'closed'),
    ).toMatchObject({
      host: 'm1',
      detail: 'PING not answered after 900 ms',
    });
  });

  it('leaves busy servers in peace, and reports failed attempts once it is connected again', async () => {
    const bench = await Bench.start(2, (api) => (api.listStatus = 429));
    const fromMs = performance.now();
    await expect.poll(() => bench.urls().length).toBeGreaterThanOrEqual(7);
    expect(bench.seen).toEqual([]);
    // Pauses of 20, 40, 80, 160, 320 and 400 ms, or down to half of that. Only the short list is requested.
    expect(performance.now() - fromMs).toBeGreaterThan(500);
    expect(new Set(bench.urls())).toEqual(new Set([`${LEASES}?limit=250`]));
    bench.all((api) => (api.listStatus = 200));
    await bench.told(({ type }) => type === 'cluster.watch');
    expect(bench.seen[0]).toMatchObject({
      detail: expect.stringMatching(/failed attempts, the last one: m\d: .*HTTP status 429$/) as string,
    });
  });

  it('waits as long as a busy server asks', async () => {
    const bench = await Bench.start(1, (api) => Object.assign(api, { listStatus: 503, retryAfterS: 1 }));
    const fromMs = performance.now();
    await expect.poll(() => bench.urls()).not.toEqual([]);
    bench.all((api) => (api.listStatus = 200));
    await bench.opened('m1');
    expect(performance.now() - fromMs).toBeGreaterThan(990);
  });

  it('reads the pods of a large cluster page by page, and again if their version expires', async () => {
    const bench = await Bench.start(1, (api) => {
      for (let pod = 0; pod < 5000; pod += 1) api.put(PODS, podObject(`p${pod}`));
      api.expiresNextPage = true;
    });
    await bench.told(({ type }) => type === 'lease');
    expect(bench.seen.filter(({ type }) => type === 'pod')).toHaveLength(5001);
    const pages = bench.urls().filter((url) => url.startsWith(PODS) && !url.includes('watch'));
    expect(pages.every((url) => url.includes('status.phase%3DRunning&limit=250'))).toBe(true);
    expect(pages).toHaveLength(2 + 21);
  });

  it('continues without new lists if a watch ends', async () => {
    const bench = await Bench.start(2);
    await bench.opened('m1');
    await sleep(TIMING.stableMs + 50);
    bench.api(0).endWatches('end');
    bench.all((api) => api.remove(PODS, 'a'));
    await bench.opened('m2');
    await bench.told((seen) => seen.type === 'pod' && seen.deleted === 'gone');
    const lists = bench.api(1).urls.filter((url) => !url.includes('watch'));
    expect(lists).toEqual([`${LEASES}?limit=250`]);
  });

  it('lists again if the version of a watch has expired', async () => {
    const bench = await Bench.start(2);
    await bench.opened('m1');
    await sleep(TIMING.stableMs + 50);
    bench.api(1).compacted = true;
    bench.api(0).endWatches('end');
    await bench.opened('m2');
    await bench.told((seen) => seen.type === 'cluster.watch' && seen.change === 'opened', 3);
    expect(bench.api(0).urls.filter((url) => url === `${NODES}?limit=250`)).toHaveLength(2);
  });

  it('keeps its server if there are no leaders and a list confirms that', async () => {
    const bench = await Bench.start(2);
    await bench.opened('m1');
    const lists = (): number => bench.urls().filter((url) => url === `${LEASES}?limit=250`).length;
    await expect.poll(lists).toBeGreaterThanOrEqual(4);
    expect(bench.seen.filter(({ type }) => type === 'cluster.watch')).toHaveLength(1);
  });

  it('switches servers if a list contains events that did not arrive', async () => {
    const bench = await Bench.start(2);
    await bench.opened('m1');
    bench.api(0).mute = true;
    bench.renew();
    await bench.opened('m2');
    expect(
      bench.seen.find((seen) => seen.type === 'cluster.watch' && seen.change === 'closed'),
    ).toMatchObject({
      detail: expect.stringContaining('the watch fell behind the list') as string,
    });
    await bench.told((seen) => seen.type === 'lease', 2);
  });

  it('switches servers if its own has lost etcd', async () => {
    const bench = await Bench.start(2);
    await bench.opened('m1');
    bench.api(0).listStatus = 500;
    await bench.opened('m2');
  });

  it('starts again with new lists when a watch ends early', async () => {
    const bench = await Bench.start(2);
    await bench.opened('m1');
    // The watch is reported as open as soon as it is requested.
    await waitFor('three watches', { timeoutMs: 15_000, intervalMs: 10 }, () => {
      const { openWatches } = bench.api(0);
      return Promise.resolve(
        openWatches === 3 ? { done: undefined } : { missing: `${openWatches} are open` },
      );
    });
    bench.api(0).endWatches('end');
    await bench.opened('m2');
  });
});

class Bench {
  readonly seen: Seen[] = [];
  readonly #apis: ScriptedApi[] = [];
  readonly #proxies: Proxy[] = [];

  static async start(
    servers: number,
    prepare: (api: ScriptedApi) => void = () => undefined,
    timing: Partial<typeof TIMING> = {},
  ): Promise<Bench> {
    const bench = new Bench();
    const folder = await mkdtemp(join(tmpdir(), 'holdfast-cluster-'));
    const { cert, key } = await makeCertificate(folder, 'apiserver');
    for (let index = 0; index < servers; index += 1) {
      const api = await ScriptedApi.start({ cert, key });
      prepare(api);
      bench.#apis.push(api);
      bench.#proxies.push(await startProxy(api.port));
    }
    bench.setNode('True');
    bench.all((api) => api.put(PODS, podObject()));
    bench.renew();
    const client = { certPem: cert, keyPem: key };
    const tls = parseTlsMaterial({ probes: [], caPem: cert, client, maxDurationMs: 1000 });
    const config = {
      elections: LEASES,
      servers: bench.#proxies.map(({ port }, index) => ({
        host: `m${index + 1}`,
        url: `https://127.0.0.1:${port}`,
      })),
    };
    const watch = new ClusterWatcher(config, tls, (seen) => void bench.seen.push(seen), {
      ...TIMING,
      ...timing,
    });
    onTestFinished(async () => {
      await watch.stop();
      bench.#proxies.forEach((proxy) => proxy.close());
      await Promise.all(bench.#apis.map((api) => api.close().catch(() => undefined)));
      await rm(folder, { recursive: true });
    });
    return bench;
  }

  api(index: number): ScriptedApi {
    const api = this.#apis[index];
    if (!api) throw new Error(`no server ${index}`);
    return api;
  }

  all(change: (api: ScriptedApi) => unknown): void {
    this.#apis.forEach(change);
  }

  freeze(index: number): void {
    this.#proxies[index]?.freeze();
  }

  urls(): readonly string[] {
    return this.#apis.flatMap(({ urls }) => urls);
  }

  setNode(status: string): void {
    const conditions = [{ type: 'Ready', status }];
    this.all((api) => api.put(NODES, { metadata: { name: 'n1' }, status: { conditions } }));
  }

  renew(): void {
    const spec = { holderIdentity: 'm1_7d', leaseTransitions: 0, leaseDurationSeconds: 15 };
    this.all((api) =>
      api.put(LEASES, { metadata: { name: 'kube-scheduler', namespace: 'kube-system' }, spec }),
    );
  }

  opened(host: string): Promise<void> {
    const isIt = (seen: Seen): boolean =>
      seen.type === 'cluster.watch' && seen.change === 'opened' && seen.host === host;
    return this.told(isIt);
  }

  async told(isIt: (seen: Seen) => boolean, times = 1): Promise<void> {
    await waitFor('something told', { timeoutMs: 15_000, intervalMs: 10 }, () => {
      const found = this.seen.filter(isIt).length >= times;
      return Promise.resolve(found ? { done: undefined } : { missing: JSON.stringify(this.seen) });
    });
  }
}

function podObject(name = 'a'): Parameters<ScriptedApi['put']>[1] {
  return {
    metadata: { name, namespace: 'default' },
    spec: { nodeName: 'n1' },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
  };
}

interface Proxy {
  readonly port: number;
  /** Blocks all traffic without closing connections. */
  freeze(): void;
  close(): void;
}

async function startProxy(target: number): Promise<Proxy> {
  const sockets = new Set<Socket>();
  const server = createServer((near) => {
    const far = connect({ host: '127.0.0.1', port: target });
    for (const [socket, other] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(socket);
      socket.on('data', (chunk) => other.write(chunk));
      socket.on('error', () => undefined).once('close', () => other.destroy());
    }
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    port: (server.address() as AddressInfo).port,
    freeze: () => sockets.forEach((socket) => socket.pause()),
    close: () => {
      server.close();
      sockets.forEach((socket) => socket.destroy());
    },
  };
}
