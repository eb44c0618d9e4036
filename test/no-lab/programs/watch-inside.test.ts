// What `holdfast watch` does on the cluster itself, if it is asked to, with a server on loopback.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { createBatchFormatter } from '../../../harness/measure/prober/pod-batches.ts';
import { LEDGER_RECORD_LABEL } from '../../../harness/measure/probes/protocol.ts';
import { renderTerminal } from '../../../harness/report/reporters/terminal.ts';
import type { WatchRequest } from '../../../harness/run/options/options.ts';
import { runWatch, type WatchOutcome } from '../../../harness/run/watch.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import type { ScriptedApi } from '../../support/probes/scripted-api.ts';
import { makeCertificate } from '../../support/probes/scripted-servers.ts';
import { startWatchedApi, writeKubeconfig } from '../../support/probes/watched-api.ts';

const NAMESPACES = '/api/v1/namespaces';
const RECORDS = 10;
const LIMIT = { timeout: 90_000 };
const folder = mkdtempSync(join(tmpdir(), 'holdfast-watch-inside-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function start(): Promise<{ api: ScriptedApi; request: WatchRequest }> {
  const certificate = await makeCertificate(folder, 'api');
  const api = await startWatchedApi(certificate);
  onTestFinished(() => api.close());
  api.token = 'secret';
  const kubeconfig = await writeKubeconfig(folder, api.url, certificate);
  return { api, request: { kubeconfig, reports: join(folder, 'reports') } };
}

/** @param meanwhile gets the path and the names of the records as soon as there are some */
async function watchWrites(
  api: ScriptedApi,
  request: WatchRequest,
  meanwhile: (path: string, records: readonly string[]) => void = () => undefined,
): Promise<WatchOutcome> {
  const ending = new AbortController();
  const outcome = runWatch({ ...request, writes: true }, { signal: ending.signal });
  const { path, names } = await waitFor('records', { timeoutMs: 60_000 }, () => {
    const [namespace] = api.objects(NAMESPACES).map(({ metadata }) => metadata.name);
    const place = `${NAMESPACES}/${namespace ?? ''}/configmaps`;
    // The object for the comparison of answers is no record, and the newest records may not be acknowledged yet.
    const records = api
      .objects(place)
      .filter(({ metadata }) => metadata.labels?.[LEDGER_RECORD_LABEL] !== undefined);
    const done = { path: place, names: records.map(({ metadata }) => metadata.name) };
    return Promise.resolve(records.length > 2 * RECORDS ? { done } : { missing: 'some' });
  });
  meanwhile(path, names);
  ending.abort();
  return outcome;
}

test('writes are measured in a namespace that is removed afterwards', LIMIT, async () => {
  const { api, request } = await start();
  const { result, failure } = await watchWrites(api, { ...request, limits: ['api-write outage 1s'] });
  expect(failure).toBeUndefined();
  const [scenario] = result.scenarios;
  expect(scenario?.checks.map(({ name, verdict }) => [name, verdict])).toContainEqual([
    'acknowledged-writes-kept',
    'pass',
  ]);
  expect(scenario?.probes.find(({ name }) => name === 'api-write')).toMatchObject({ failures: 0 });
  expect(scenario?.writes?.acknowledged).toBeGreaterThan(RECORDS);
  expect(result.cleanupFailures).toBeUndefined();
  expect(api.objects(NAMESPACES)).toEqual([]);
});

test('a lost write is reported', LIMIT, async () => {
  const { api, request } = await start();
  const { result, report } = await watchWrites(api, request, (path, records) => {
    api.remove(path, records[3] ?? '');
  });
  expect(result.scenarios[0]?.writes?.lost).toHaveLength(1);
  expect(report.scenarios).toHaveLength(1);
});

test('without the right to write, nothing is created or recorded', LIMIT, async () => {
  const { api, request } = await start();
  api.denied.add('create configmaps');
  await expect(runWatch({ ...request, writes: true })).rejects.toThrow(
    '--writes needs rights that you do not have on this cluster: create configmaps',
  );
  expect(api.objects(NAMESPACES)).toEqual([]);
  expect(api.creates).toBe(0);
});

/** A probe pod on a node with its log, in which the API fails for a while. */
async function addPod(api: ScriptedApi, node: string): Promise<{ setFailing(isFailing: boolean): void }> {
  const namespace = await waitFor('the DaemonSet', { timeoutMs: 60_000 }, () => {
    const [found] = api.objects(NAMESPACES).map(({ metadata }) => metadata.name);
    const sets = api.objects(`/apis/apps/v1/namespaces/${found ?? ''}/daemonsets`);
    return Promise.resolve(sets.length > 0 ? { done: `${NAMESPACES}/${found ?? ''}` } : { missing: 'it' });
  });
  const format = createBatchFormatter();
  const log: string[] = [];
  let isFailing = false;
  const writing = setInterval(() => {
    const t = String(process.hrtime.bigint());
    const lines = ['kubernetes', 'dns', 'service'].map((what) => {
      const ok = what !== 'kubernetes' || !isFailing;
      const result = ok ? { ok } : { ok, failure: 'timeout' };
      return JSON.stringify({
        t,
        type: 'sample',
        probe: `${what}-from-${node}`,
        lateMs: 0,
        durationMs: 1,
        ...result,
      });
    });
    log.push(format(`${lines.join('\n')}\n`));
  }, 200);
  onTestFinished(() => clearInterval(writing));
  const state = { running: {} };
  api.put(`${namespace}/pods`, {
    metadata: { name: 'probe', labels: { app: 'holdfast-probes' } },
    spec: { nodeName: node },
    status: { containerStatuses: [{ state }] },
  });
  api.texts.set(`${namespace}/pods/probe/log`, () => log.join(''));
  return { setFailing: (is) => (isFailing = is) };
}

test('pods show what nodes see, and are removed afterwards', { ...LIMIT, tags: ['night'] }, async () => {
  const { api, request } = await start();
  const ending = new AbortController();
  const watching = runWatch({ ...request, fromNodes: true }, { signal: ending.signal });
  const pod = await addPod(api, 'cp-1');
  await sleep(6_000);
  pod.setFailing(true);
  await sleep(1_500);
  pod.setFailing(false);
  await sleep(1_500);
  ending.abort();
  const { result, report } = await watching;
  const [scenario] = result.scenarios;
  const inPods = scenario?.probes.filter(({ from }) => from === 'cp-1') ?? [];
  expect(inPods.map(({ name, failures }) => [name, failures > 0])).toEqual([
    ['kubernetes-from-cp-1', true],
    ['dns-from-cp-1', false],
    ['service-from-cp-1', false],
  ]);
  const [outage, ...others] = scenario?.outages.filter(({ probe }) => probe.includes('-from-')) ?? [];
  expect(others).toEqual([]);
  expect(outage?.lowerMs).toBeLessThanOrEqual(1_700);
  expect(outage?.upperMs).toBeGreaterThanOrEqual(1_300);
  expect(renderTerminal(report)).toContain('pods on cp-1 could not reach the API for');
  expect(api.objects(NAMESPACES)).toEqual([]);
});

test('a cluster that cannot pull the image is one error, and nothing is left', LIMIT, async () => {
  const { api, request } = await start();
  const watching = runWatch({ ...request, fromNodes: true, probeImage: 'registry.local/node:26' });
  const failed = expect(watching).rejects.toThrow(
    'no probe pod with the image registry.local/node:26 runs: cp-1: ImagePullBackOff: not found',
  );
  await addPod(api, 'cp-1');
  const [namespace] = api.objects(NAMESPACES).map(({ metadata }) => metadata.name);
  api.put(`${NAMESPACES}/${namespace ?? ''}/pods`, {
    metadata: { name: 'probe', labels: { app: 'holdfast-probes' } },
    spec: { nodeName: 'cp-1' },
    status: {
      containerStatuses: [{ state: { waiting: { reason: 'ImagePullBackOff', message: 'not found' } } }],
    },
  });
  await failed;
  expect(api.objects(NAMESPACES)).toEqual([]);
});
