// The ledger of a long watch, with a store that can lose records.
import { expect, test } from 'vitest';
import { PROBES } from '../../../test/fixtures/runs/good-run-plan.ts';
import type { KubeApiResponse } from '../../kube/client.ts';
import { newProcessNamespace, ManagedNamespace } from '../../kube/namespace.ts';
import type { JournalEvent, JournalWriter, LedgerRead } from '../../record/events.ts';
import { clockOriginNow, createRunClock } from '../../util/clock.ts';
import { waitFor } from '../../util/wait.ts';
import type { ScenarioBoundaryMark } from '../probes/protocol.ts';
import type { ProbesOptions } from '../probes/sampler.ts';
import { WriteLedger } from './ledger.ts';
import { Recorder } from './recorder.ts';

interface Store {
  readonly recorder: Recorder;
  readonly journal: JournalWriter;
  readonly readings: () => readonly LedgerRead[];
  readonly notes: () => readonly string[];
  /** By ledger, with the numbers of their records. */
  readonly records: Map<string, number[]>;
  status: number;
  /** That of new records. */
  ledger: string;
}

/** Each ledger has one record, which appears when the ledger begins. */
async function makeStore(): Promise<Store> {
  const events: JournalEvent[] = [];
  const records = new Map<string, number[]>();
  const request = (method: string, path: string): Promise<KubeApiResponse> => {
    const url = new URL(path, 'https://api');
    if (store.status !== 200) return Promise.resolve({ status: store.status, body: 'scripted' });
    if (!url.pathname.endsWith('/configmaps'))
      return Promise.resolve({ status: 200, body: '{"metadata":{}}' });
    const id = url.searchParams.get('labelSelector')?.split('=')[1] ?? '';
    const items = (records.get(id) ?? []).map((record) => {
      const labels = { 'holdfast.ledger': id, 'holdfast.key': 'k0', 'holdfast.record': String(record) };
      return { metadata: { name: `r${record}`, labels, resourceVersion: String(record) } };
    });
    if (method === 'DELETE') records.delete(id);
    return Promise.resolve({ status: 200, body: JSON.stringify({ metadata: {}, items }) });
  };
  const namespace = new ManagedNamespace({ request }, newProcessNamespace('watch'));
  const write = (id: string): void => {
    store.ledger = id;
    records.set(id, [(records.get(id) ?? []).length + nextRecord()]);
  };
  let last = 0;
  const nextRecord = (): number => (last += 1);
  const probes = {
    mark: ({ ledger: id }: ScenarioBoundaryMark) => {
      write(id);
      return Promise.resolve();
    },
    renew: () => undefined,
    stop: () => Promise.resolve(),
  };
  const clock = createRunClock(clockOriginNow());
  const store: Store = {
    recorder: new Recorder(
      clock,
      new WriteLedger({ api: { request }, namespace, clock, isContinuous: true }),
    ),
    records,
    journal: { append: (event) => void events.push(event) },
    readings: () => events.filter((event) => event.type === 'ledger.read'),
    notes: () => events.flatMap((event) => (event.type === 'note' ? [event.text] : [])),
    status: 200,
    ledger: '',
  };
  const group = { host: { name: 'observer' }, definitions: PROBES } as ProbesOptions;
  await store.recorder.startProbers([group], ({ ledger }) => {
    write(ledger?.id ?? '');
    return Promise.resolve(probes);
  });
  return store;
}

const LIMIT = { timeoutMs: 20_000, intervalMs: 10 };

test('records are read back and removed while others are written', async () => {
  const { recorder, journal, readings, records } = await makeStore();
  recorder.readBackEvery(20, journal);
  await waitFor('readings', LIMIT, () =>
    Promise.resolve(readings().length >= 3 ? { done: true } : { missing: 'some' }),
  );
  await recorder.stop();
  const numbers = readings().flatMap(({ entries }) => entries.map(({ record }) => record));
  expect(numbers).toEqual(numbers.map((_, index) => index + 1));
  expect(numbers.length).toBeGreaterThan(3);
  expect(records.size).toBeLessThanOrEqual(1);
});

test('what cannot be read during an outage is read afterwards, in the order of writing', async () => {
  const store = await makeStore();
  store.status = 500;
  store.recorder.readBackEvery(50, store.journal);
  await waitFor('the second ledger', LIMIT, () =>
    Promise.resolve(store.records.size > 1 ? { done: true } : { missing: 'one' }),
  );
  expect(store.readings()).toEqual([]);
  store.status = 200;
  await store.recorder.stop();
  const numbers = store.readings().flatMap(({ entries }) => entries.map(({ record }) => record));
  expect(numbers).toEqual(numbers.map((_, index) => index + 1));
  expect(numbers.length).toBeGreaterThan(1);
  expect(store.notes()).toEqual([]);
});
