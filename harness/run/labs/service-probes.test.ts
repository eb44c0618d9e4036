import { expect, test } from 'vitest';
import { loadTopology } from '../../config/read-topology.ts';
import { outageLimitMs, parseLimit } from '../../judge/promise/limits.ts';
import { parseUserProbe } from '../../measure/probes/user-probes.ts';
import { probesPerWorker } from './service-probes.ts';

const ADDRESSES: Readonly<Record<string, string>> = { 'shop/checkout': '10.96.7.7', 'shop/db': 'None' };
const cluster = {
  topology: loadTopology('stacked').topology,
  serviceAddress: (namespace: string, name: string) => Promise.resolve(ADDRESSES[`${namespace}/${name}`]),
};
const seriesFor = (url: string) => probesPerWorker(parseUserProbe(`pay=${url}`), cluster);

test('a Service is probed from each worker, under the limits of its probe', async () => {
  const series = await seriesFor('https://checkout.shop.svc:8443/health');
  const same = { url: 'https://10.96.7.7:8443/health', serverName: 'checkout.shop.svc' };
  expect(series).toMatchObject([
    { ...same, name: 'pay-worker-1', from: 'worker-1' },
    { ...same, name: 'pay-worker-2', from: 'worker-2' },
  ]);
  expect(series.map((one) => outageLimitMs([parseLimit('pay outage 2s')], one))).toEqual([2000, 2000]);
});

test('other addresses stay on the observer', async () => {
  const url = 'http://checkout.shop.svc.example.com/';
  expect(await seriesFor(url)).toEqual([parseUserProbe(`pay=${url}`)]);
});

test.each(['tcp://db.shop.svc:5432', 'http://chekout.shop.svc.cluster.local'])(
  '%s is refused',
  async (url) => {
    await expect(seriesFor(url)).rejects.toThrow(/^probe pay: the lab has no Service/);
  },
);
