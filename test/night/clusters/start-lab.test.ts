// The handle of startLab() on one kept lab: its faults and scenarios, tests that fail or are cancelled, and a worker that is killed.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { CoreV1Api, KubeConfig } from '@kubernetes/client-node';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { destroy, startLab } from '../../../harness/index.ts';
import type { ScenarioRecord } from '../../../harness/record/events.ts';
import { readRun } from '../../../harness/record/journal.ts';
import { findNamedCluster, withTestbed } from '../../../harness/run/testbeds/find.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { examine } from '../../support/verdicts.ts';
import { faultsOn, watchesOn } from '../../support/clusters/machine-remains.ts';

const LIBRARY = new URL('../../../bin/library.mjs', import.meta.url).href;
const HARMLESS = {
  fault: 'kill-process',
  target: 'standby',
  params: { process: 'kubelet', stays: true },
} as const;
const reports = keptFolder('start-lab');
const lab = await startLab({ keep: true, reports }, { note: console.log });

afterAll(async () => {
  await lab.stop().finally(() => destroy({ cluster: lab.cluster, force: true }));
});

async function onHosts<T>(read: (testbed: Testbed) => Promise<T>): Promise<T> {
  return withTestbed(await findNamedCluster(lab.cluster, () => undefined), read);
}

function problemsOfLastScenario(): readonly string[] {
  const record = readRun(join(lab.folder, 'journal.jsonl')).scenarios.at(-1);
  return record ? examine(record).problems : ['no scenario'];
}

/** Each request has its own connection, so that kube-proxy chooses a pod each time. */
async function isAnswered(url: string): Promise<boolean> {
  const options = { headers: { connection: 'close' }, signal: AbortSignal.timeout(1_000) };
  return fetch(`${url}/healthz`, options).then(
    ({ ok }) => ok,
    () => false,
  );
}

function listNodes(): Promise<number> {
  const config = new KubeConfig();
  config.loadFromFile(lab.kubeconfig);
  return config
    .makeApiClient(CoreV1Api)
    .listNode()
    .then(({ items }) => items.length);
}

/** The PIDs of the recorders that descend from this process. */
function recorders(): readonly string[] {
  const children = (pid: string | number, pattern: string): readonly string[] =>
    execFileSync('pgrep', ['-P', String(pid), '-f', pattern], { encoding: 'utf8' })
      .trim()
      .split('\n');
  return children(process.pid, '^holdfast-lab').flatMap((owner) => children(owner, 'program.mjs recorder'));
}
const firstRecorders = recorders();

test.each<[string, () => Promise<unknown>]>([
  ['did you mean power-off', () => lab.during({ fault: 'power-of' as never, target: 'standby' }, () => 1)],
  ['optionally, a function', () => lab.during(HARMLESS, 'orders' as never)],
  ['did you mean power-off-vip-holder', () => lab.run('power-of-vip-holder')],
  ['no Service logapi in the namespace shop', () => lab.url('logapi.shop:8080')],
  ['which has 8080', () => lab.url('logapi:80')],
  ['expected a Service', () => lab.url('http://logapi')],
])('bad input is refused, and the lab stays usable: %s', async (message, call) => {
  await expect(call()).rejects.toMatchObject({
    name: 'UsageError',
    message: expect.stringContaining(message),
  });
});

test('a Service and the kubeconfig outlast a failover, whose summary has the broken limit', async () => {
  expect(statSync(lab.kubeconfig).mode & 0o077).toBe(0);
  const before = await lab.url('logapi:8080');
  expect(await isAnswered(before)).toBe(true);
  const wanted = { fault: 'power-off', target: 'vip-holder', checks: ['vip-moved-within-budget'] } as const;
  const result = await lab.during({ ...wanted, limits: ['api outage 1s'] }, async ({ targets }) => {
    await expect(onHosts((hosts) => hosts.power(targets.join()).state())).resolves.toBe('off');
    expect(await lab.url('logapi:8080')).toBe(before);
    for (let request = 0; request < 20; request += 1) expect(await isAnswered(before)).toBe(true);
    await expect.poll(listNodes, { timeout: 30_000 }).toBe(5);
  });
  console.log(result.summary);
  expect(problemsOfLastScenario().filter((problem) => !problem.includes('limits-kept'))).toEqual([]);
  expect(result.summary).toMatch(/^during-power-off-vip-holder: fail, clean\n.*limit.* 1(\.0+)? s/s);
  expect(result.summary).toContain(`report: ${result.report}`);
  expect(readFileSync(result.report, 'utf8')).toContain('a Service and the kubeconfig outlast a failover');
});

test('calls take turns, and a callback that throws or hangs leaves no fault', async () => {
  const [mistake, order] = [new Error('no order came'), new Array<string>()];
  await listNodes();
  const throwing = lab.during({ ...HARMLESS, name: 'It throws' }, async () => {
    await expect(lab.run('kill-kubelet-on-standby')).rejects.toThrow('cannot start another scenario');
    order.push('first callback');
    throw mistake;
  });
  const hanging = lab.during({ ...HARMLESS, name: 'It hangs', timeoutMs: 1_000 }, ({ signal }) => {
    order.push('second callback');
    signal.addEventListener('abort', () => order.push('told to end'));
    return new Promise(() => undefined);
  });
  await expect(throwing.finally(() => order.push('first end'))).rejects.toBe(mistake);
  await expect(hanging).rejects.toThrow('the callback of during() timed out');
  expect(order).toEqual(['first callback', 'first end', 'second callback', 'told to end']);
  expect(await onHosts(faultsOn)).toEqual([]);
  expect(readFileSync(join(lab.folder, 'report.md'), 'utf8')).toContain('no order came');
});

test('a scenario checks the cluster again only if the test has used the API since the last one', () => {
  const isReused = ({ events }: ScenarioRecord): boolean =>
    events.find(({ type }) => type === 'steady')?.atMs ===
    events.find(({ type }) => type === 'fingerprint')?.atMs;
  expect(readRun(join(lab.folder, 'journal.jsonl')).scenarios.slice(-2).map(isReused)).toEqual([false, true]);
});

test('a function that fails beforehand prevents the fault', async () => {
  onTestFinished(lab.probe('orders', () => Promise.reject(new Error('wrong port'))));
  const result = await lab.during({ ...HARMLESS, name: 'It never worked', limits: ['orders outage 1s'] });
  expect(result).toMatchObject({ verdict: 'invalid', faults: [] });
  expect(result.summary).toMatch(/your probe orders failed .* before the fault: wrong port/);
});

test('a fault lasts until a function has recovered, and keeps a connection through its target', async () => {
  const url = await lab.url('logapi');
  const idle = connect(Number(new URL(url).port), '127.0.0.1').resume();
  onTestFinished(() => void idle.on('error', () => undefined).destroy());
  // The outage begins when the least duration of the fault is over.
  let fromMs = Infinity;
  const order = (): void => expect(Date.now() > fromMs && Date.now() < fromMs + 4_000).toBe(false);
  onTestFinished(lab.probe('orders', order));
  const wanted = {
    ...HARMLESS,
    target: 'master3',
    name: 'It recovers',
    limits: ['orders outage 10s'],
  } as const;
  const { outages, impact, caveats } = await lab.during(wanted, () => (fromMs = Date.now() + 6_000));
  expect(problemsOfLastScenario()).toEqual([]);
  expect(impact?.[0]?.clients.find(({ client }) => client === 'orders')?.outage?.end).toBe('by itself');
  const { lowerMs = 0, upperMs = 0 } = outages.find(({ probe }) => probe === 'orders') ?? {};
  expect([lowerMs <= 4_000, upperMs >= 4_000]).toEqual([true, true]);
  expect([idle.readyState, caveats]).toEqual(['open', [expect.stringContaining('led through 10-10-102-93')]]);
});

test('a Service stays reachable without the node that led to it, and a signal heals that node', async () => {
  const url = await lab.url('logapi');
  const [timeout, reason] = [new AbortController(), new Error('the test timed out')];
  const idle = connect(Number(new URL(url).port), '127.0.0.1').resume();
  onTestFinished(() => void idle.on('error', () => undefined).destroy());
  const cancelled = lab.during(
    { fault: 'power-off', target: 'master3', signal: timeout.signal },
    async () => {
      await expect.poll(() => isAnswered(url), { timeout: 20_000 }).toBe(true);
      expect(idle.readyState).toBe('open');
      timeout.abort(reason);
      await new Promise(() => undefined);
    },
  );
  await expect(cancelled).rejects.toBe(reason);
  expect(await onHosts(faultsOn)).toEqual([]);
});

test('the next scenario waits for the recovery', async () => {
  await lab.run('kill-kubelet-on-standby', { durationMs: 3_000 });
  expect(problemsOfLastScenario()).toEqual([]);
});

test('stop returns one run with all scenarios, and leaves only the kept lab', async () => {
  expect(firstRecorders).toHaveLength(1);
  expect(recorders()).toEqual(firstRecorders);
  const { result, folder } = await lab.stop();
  expect(result.run.interrupted).toBeUndefined();
  expect(result.scenarios.map(({ name }) => name)).toEqual([
    ...['during-power-off-vip-holder', 'it-throws', 'it-hangs', 'it-never-worked', 'it-recovers'],
    'during-power-off-master3',
    'kill-kubelet-on-standby',
  ]);
  expect(result.scenarios.slice(1, 3).map(({ verdict }) => verdict)).toEqual(['fail', 'fail']);
  expect(result.scenarios[5]).toMatchObject({ verdict: 'invalid', aborted: 'the test timed out' });
  expect(JSON.parse(readFileSync(join(folder, 'result.json'), 'utf8'))).toEqual(result);
  expect(existsSync(lab.kubeconfig)).toBe(false);
  await expect(lab.url('logapi')).rejects.toThrow('has been stopped');
  await expect(lab.run('kill-kubelet-on-standby')).rejects.toThrow('has been stopped');
  await expect.poll(() => onHosts(watchesOn), { timeout: 20_000 }).toEqual([]);
});

test('after a killed worker, the next handle gets the same lab without a fault, and does not remove it', async () => {
  const program = `const { startLab } = await import(${JSON.stringify(LIBRARY)});
const lab = await startLab({ reports: ${JSON.stringify(reports)} });
await lab.during({ fault: 'isolate-host', target: 'standby' }, () => {
  console.log(lab.folder);
  return new Promise(() => undefined);
});`;
  const worker = spawn(process.execPath, ['--input-type=module', '--eval', program], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void worker.kill('SIGKILL'));
  const [folder] = await Promise.race([once(worker.stdout, 'data'), once(worker, 'exit')]);
  expect(await onHosts(faultsOn)).not.toEqual([]);
  const notes: string[] = [];
  const starting = startLab({ reports }, { note: (text) => notes.push(text) });
  onTestFinished(async () => void (await (await starting).stop()));
  await expect
    .poll(() => notes.join('\n'), { timeout: 60_000 })
    .toContain('waiting, because another startLab()');
  worker.kill('SIGKILL');
  const next = await starting;
  expect(next.cluster).toBe(lab.cluster);
  const killed = JSON.parse(readFileSync(join(String(folder).trim(), 'result.json'), 'utf8'));
  expect(killed.run.interrupted).toBe('the tests have ended without stop()');
  expect(killed.scenarios[0].faults[0].healedAtMs).toBeDefined();
  await next.stop();
  expect(await onHosts(faultsOn)).toEqual([]);
});
