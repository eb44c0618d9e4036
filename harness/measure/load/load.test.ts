// The clients of --load against a server on loopback.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { ScriptedApi } from '../../../test/support/probes/scripted-api.ts';
import { makeCertificate } from '../../../test/support/probes/scripted-servers.ts';
import { LocalHost } from '../../hosts/local-host.ts';
import { waitFor } from '../../util/wait.ts';
import { AdaptiveRequestRate } from './clients/pace.ts';
import { parseLoad, type LoadReport } from './levels.ts';
import { startLoadClients } from './start-clients.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-load-'));
afterAll(() => rmSync(folder, { recursive: true }));
const MAPS = '/api/v1/namespaces/own/configmaps';
const SECRETS = '/api/v1/namespaces/own/secrets';
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/own/leases';

test('clients keep objects, leases and watches, and stop with the run', { timeout: 90_000 }, async () => {
  const certificate = await makeCertificate(folder, 'api');
  const api = await ScriptedApi.start(certificate);
  onTestFinished(() => api.close());
  const host = new LocalHost('this machine', '127.0.0.1');
  const reports: LoadReport[] = [];
  const config = {
    ...{
      perS: 20,
      objects: 10,
      stored: 7,
      watches: 2,
      namespace: 'own',
      url: api.url,
      maxDurationMs: 60_000,
    },
    ...{ caPem: certificate.cert, client: { headers: { Authorization: 'Bearer one' } } },
  };
  const places = { programs: folder, notes: { host, folder } };
  const clients = await startLoadClients({ observer: host, places }, config, (report) =>
    reports.push(report),
  );
  onTestFinished(() => clients.stop());
  const seen = (method: string): boolean => api.urls.some((url) => url.startsWith(method));
  await waitFor('all kinds of requests', { timeoutMs: 60_000, intervalMs: 100 }, () => {
    const isComplete = seen(`${MAPS}/object-`) && seen(`${MAPS}?resourceVersion=0`) && api.openWatches === 2;
    return Promise.resolve(isComplete && reports.length > 3 ? { done: true } : { missing: 'some' });
  });
  // Objects are replaced, so that their number stays the same.
  expect(Math.abs(api.objects(MAPS).length - config.objects)).toBeLessThan(5);
  expect(api.objects(LEASES).length).toBeGreaterThan(0);
  expect(api.objects(SECRETS)).toHaveLength(config.stored);
  expect(reports.at(-1)?.objects).toBeGreaterThan(config.stored);
  const sum = (of: (report: LoadReport) => number): number =>
    reports.reduce((total, one) => total + of(one), 0);
  expect(sum(({ requests }) => requests)).toBeGreaterThan(10);
  // On a busy machine, some may take longer than clients wait.
  expect(sum(({ failures }) => failures)).toBeLessThan(sum(({ requests }) => requests) / 2);

  await clients.stop();
  const before = api.urls.length;
  await new Promise((resolve) => setTimeout(resolve, 300));
  expect(api.urls.length).toBe(before);
});

test('a load is a level or a rate, with as many objects as the user wants', () => {
  expect(parseLoad('busy')).toEqual({ name: 'busy', perS: 50, objects: 1_000, stored: 0, watches: 20 });
  expect(parseLoad('200/s', 50_000)).toEqual({
    ...{ name: '200/s', perS: 200, objects: 4_000, stored: 46_000, watches: 50 },
  });
  expect(parseLoad('heavy', 300)).toMatchObject({ objects: 300, stored: 0 });
  expect(() => parseLoad('bussy')).toThrow('busy');
  expect(() => parseLoad('0/s')).toThrow('expected 1/s to 2000/s');
});

test('clients do less while the machine is busy', () => {
  const idle = { share: 0.02 };
  const pace = new AdaptiveRequestRate(100, () => idle.share);
  const after = (seconds: number): number => {
    for (let second = 0; second < seconds; second += 1) pace.adapt();
    return Math.round(pace.perS);
  };
  expect(after(1)).toBe(70);
  expect(after(30)).toBe(10);
  idle.share = 0.5;
  expect(after(30)).toBe(100);
});
