// Preparation, reading and removal of the ledger, with a store that pages like an apiserver.
import { describe, expect, it, vi } from 'vitest';
import type { KubeApi } from '../../kube/client.ts';
import { removeLedgerNamespace, prepareLedger, readLedger, removeLedger } from './ledger.ts';

type ApiCall = KubeApi['request'];

interface Stored {
  readonly name: string;
  readonly resourceVersion: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Supports creating objects, and listing and deleting with label selector, limit and continue. */
class Store {
  readonly created: string[] = [];
  objects: Stored[] = [];
  /** Number of continued pages that fail with an expired revision. */
  expired = 0;
  requests = 0;

  readonly ask: ApiCall = (method, path, body) => {
    this.requests += 1;
    const url = new URL(path, 'https://apiserver');
    if (method === 'POST') return this.#create(`${url.pathname}/${nameIn(body)}`);
    const [label = '', value] = (url.searchParams.get('labelSelector') ?? '').split('=');
    const from = Number(url.searchParams.get('continue') ?? 0);
    if (from > 0 && this.expired > 0) {
      this.expired -= 1;
      return Promise.resolve({ status: 410, body: 'too old', host: 'm1' });
    }
    const selected = this.objects.filter(
      ({ labels }) => label in labels && (value === undefined || labels[label] === value),
    );
    const to = from + Number(url.searchParams.get('limit') ?? Infinity);
    const page = selected.slice(from, to);
    if (method === 'DELETE') this.objects = this.objects.filter((one) => !page.includes(one));
    const metadata = to < selected.length ? { continue: String(to) } : {};
    const items = page.map((one) => ({ metadata: one }));
    return Promise.resolve({ status: 200, body: JSON.stringify({ metadata, items }), host: 'm1' });
  };

  fill(id: string, records: number): void {
    for (let record = 1; record <= records; record += 1) {
      const labels = {
        'holdfast.ledger': id,
        'holdfast.key': `k${record % 4}`,
        'holdfast.record': String(record),
      };
      this.objects.push({ name: `${id}-${record}`, resourceVersion: String(100 + record), labels });
    }
  }

  #create(path: string): ReturnType<ApiCall> {
    const isThere = this.created.includes(path);
    if (!isThere) this.created.push(path);
    return Promise.resolve({ status: isThere ? 409 : 201, body: '{}' });
  }
}

function nameIn(body: object | undefined): string {
  return (body as { metadata: { name: string } }).metadata.name;
}

/** Reads the ledger without waiting between attempts. */
function read(request: ApiCall, id: string): ReturnType<typeof readLedger> {
  return withoutPauses(() => readLedger({ request }, 'holdfast', id));
}

async function withoutPauses<T>(work: () => Promise<T>): Promise<T> {
  vi.useFakeTimers();
  try {
    const working = work();
    let isDone = false;
    void Promise.allSettled([working]).then(() => (isDone = true));
    // The first call loads the library, which takes real time.
    while (!isDone) await Promise.all([vi.runAllTimersAsync(), vi.dynamicImportSettled()]);
    return await working;
  } finally {
    vi.useRealTimers();
  }
}

describe('the ledger', () => {
  it('can be prepared repeatedly', async () => {
    const store = new Store();
    await prepareLedger({ request: store.ask });
    await prepareLedger({ request: store.ask });
    expect(store.created).toEqual([
      '/api/v1/namespaces/holdfast',
      '/api/v1/namespaces/holdfast/configmaps/holdfast-probe',
    ]);
  });

  describe('is dismantled', () => {
    const namespace = (metadata: object) => ({ status: 200, body: JSON.stringify({ metadata }) });
    /** @param found by each GET, and the last from then on */
    const against = async (...found: { status: number; body: string }[]): Promise<string[]> => {
      const asked: string[] = [];
      const request: ApiCall = (method, path) => {
        asked.push(`${method} ${path}`);
        const answer = method === 'GET' && (found.length > 1 ? found.shift() : found[0]);
        return Promise.resolve(answer || { status: 200, body: '{ "metadata": {} }' });
      };
      await removeLedgerNamespace({ request });
      return asked;
    };
    const GET = 'GET /api/v1/namespaces/holdfast';
    const ours = { labels: { 'holdfast.purpose': 'ledger' } };

    it('with its namespace, which takes some time', async () => {
      const [gone, DELETE] = [{ status: 404, body: '' }, 'DELETE /api/v1/namespaces/holdfast'];
      const going = namespace({ ...ours, deletionTimestamp: '2026-01-01T00:00:00Z' });
      expect(await against(namespace(ours), going, gone)).toEqual([GET, DELETE, GET, DELETE, GET]);
      expect(await against(gone)).toEqual([GET]);
    });

    it('but keeps a namespace that already existed', async () => {
      const requests = [
        GET,
        'DELETE /api/v1/namespaces/holdfast/configmaps/holdfast-probe',
        'DELETE /api/v1/namespaces/holdfast/configmaps?labelSelector=holdfast.ledger&limit=25',
      ];
      expect(await against(namespace({ labels: { team: 'a' } }))).toEqual(requests);
      expect(await against(namespace({}))).toEqual(requests);
    });
  });

  it('reports why it cannot be prepared', async () => {
    const ask: ApiCall = () => Promise.resolve({ status: 500, body: 'etcdserver: request timed out' });
    await expect(prepareLedger({ request: ask })).rejects.toThrow(
      'POST /api/v1/namespaces: HTTP 500 etcdserver: request timed out',
    );
  });

  it('is read completely over several pages, without other records', async () => {
    const store = new Store();
    store.fill('other', 3);
    store.fill('mine', 1201);
    const { entries, host } = await read(store.ask, 'mine');
    expect(host).toBe('m1');
    expect(entries).toHaveLength(1201);
    expect(entries.map(({ record }) => record)).toEqual(Array.from({ length: 1201 }, (_, i) => i + 1));
    expect(entries[6]).toEqual({ key: 'k3', record: 7, revision: 107 });
  });

  it('is read again if its revision has expired, without duplicates', async () => {
    const store = new Store();
    store.fill('mine', 900);
    store.expired = 2;
    expect((await read(store.ask, 'mine')).entries).toHaveLength(900);
  });

  it('starts without records of killed runs, and keeps other objects', async () => {
    const store = new Store();
    store.fill('killed', 60);
    store.objects.push({ name: 'kube-root-ca.crt', resourceVersion: '7', labels: {} });
    await prepareLedger({ request: store.ask });
    expect(store.objects.map(({ name }) => name)).toEqual(['kube-root-ca.crt']);
  });

  it('is an error if it cannot be read completely', async () => {
    const store = new Store();
    store.fill('mine', 900);
    store.expired = 100;
    await expect(read(store.ask, 'mine')).rejects.toThrow('the list expired 4 times');
    const ask: ApiCall = (method, path) =>
      path.includes('continue') ? Promise.resolve({ status: 504, body: 'late' }) : store.ask(method, path);
    await expect(read(ask, 'mine')).rejects.toThrow('HTTP 504 late');
  });

  it('rejects objects with invalid record labels', async () => {
    const store = new Store();
    store.objects.push({ name: 'x', resourceVersion: '7', labels: { 'holdfast.ledger': 'mine' } });
    await expect(read(store.ask, 'mine')).rejects.toThrow('x is labelled as a ledger record');
  });

  it('is removed completely over several pages, without other objects', async () => {
    const store = new Store();
    store.fill('other', 3);
    store.fill('mine', 30);
    await removeLedger({ request: store.ask }, 'holdfast', 'mine');
    expect(store.objects.map(({ name }) => name)).toEqual(['other-1', 'other-2', 'other-3']);
    expect(store.requests).toBe(2);
    await removeLedger({ request: store.ask }, 'holdfast', 'mine');
  });

  it('reports why it cannot be removed', async () => {
    const ask: ApiCall = () => Promise.resolve({ status: 403, body: 'forbidden' });
    await expect(removeLedger({ request: ask }, 'holdfast', 'mine')).rejects.toThrow('HTTP 403 forbidden');
  });
});
