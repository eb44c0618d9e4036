// holdfast watch against real apiservers: draining, far away, frozen, rejecting a login; and its kubeconfig beside kubectl's.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { readLeasesAndBudgets } from '../../../harness/cluster/inspection/workloads.ts';
import { lintDisruptionBudgets, lintHeldLeases } from '../../../harness/lint/cluster/workloads.ts';
import { longestOutageOf } from '../../../harness/judge/timeline/streaks.ts';
import { requestJson } from '../../../harness/kube/calls.ts';
import { connectWithKubeconfig } from '../../../harness/kube/login/access.ts';
import { type Running, TOKEN } from '../remedies/programs.ts';
import {
  finalizeNamespaces,
  FOLDER,
  kubeconfigText,
  kubectl,
  PEM,
  startApiserver,
  startEtcd,
  startRelay,
  stored,
} from './cluster.ts';

import { type Lie, startLyingProxy } from './lying-proxy.ts';
import { watch } from './watching.ts';

const [FIRST, SECOND] = [7001, 7002];
const DIRECT = `https://127.0.0.1:${FIRST}`;
const ADMIN = `token: ${TOKEN}`;
const running: Running[] = [];

beforeAll(async () => {
  running.push(startEtcd(), await startApiserver(FIRST, ['member']));
  const admin = stored(kubeconfigText(DIRECT, ADMIN));
  for (const what of [
    'namespace team',
    'role pods --verb=get,list,watch --resource=pods',
    'rolebinding pods --role=pods --user=member',
  ])
    kubectl(admin, `create ${what}`);
});
afterAll(() => Promise.all(running.map(({ stop }) => stop())));

test('an apiserver that drains for 20 s behind a balancer costs nothing', async () => {
  const second = await startApiserver(
    SECOND,
    [],
    '--shutdown-delay-duration=20s',
    '--shutdown-watch-termination-grace-period=1s',
  );
  onTestFinished(second.stop);
  // So that all kept connections lead there.
  const relay = await startRelay([SECOND]);
  const { exitCode, text, outages } = await watch(
    kubeconfigText(relay.url, ADMIN),
    ['--limit', 'api outage 1s'],
    async () => {
      relay.ports = [FIRST, SECOND];
      second.child.kill('SIGTERM');
      await sleep(2_000);
      relay.ports = [FIRST];
      await once(second.child, 'exit');
    },
  );
  expect(outages).toEqual([]);
  expect(text).toMatch(/no outage.*draining for at least (19|20)\.\d s \(HTTP 500: \[-\]shutdown failed\)/);
  expect(exitCode).toBe(0);
});

test('a round trip of 600 ms is no outage', async () => {
  const { url } = await startRelay([FIRST], 600);
  const { exitCode, text, outages, pace } = await watch(kubeconfigText(url, ADMIN), [
    '--for',
    '10s',
    '--limit',
    'api outage 1s',
  ]);
  expect([outages, exitCode]).toEqual([[], 0]);
  expect(pace?.roundTripMs).toBeGreaterThanOrEqual(595);
  expect(text).not.toMatch(/not measured|not recorded/);
});

test.each([
  [0, []],
  [600, []],
  [0, ['--interval', '2s']],
])(
  'nine seconds of SIGSTOP are within the bounds, at a round trip of %d ms with %j',
  async (roundTripMs, flags) => {
    const { url } = await startRelay([FIRST], roundTripMs);
    const { exitCode, text, outages } = await watch(
      kubeconfigText(url, ADMIN),
      [...flags, '--limit', 'api outage 3s'],
      async () => {
        running[1]?.child.kill('SIGSTOP');
        await sleep(9_000);
        running[1]?.child.kill('SIGCONT');
      },
    );
    const outage = longestOutageOf(outages.filter(({ probe }) => probe === 'api-vip-new'));
    expect(outage?.lowerMs).toBeLessThanOrEqual(9_000);
    expect(outage?.upperMs).toBeGreaterThanOrEqual(9_000);
    expect(text).toContain('the API did not answer for');
    expect(exitCode).toBe(1);
  },
);

test('a user with one namespace sees that the login was rejected for six seconds', async () => {
  onTestFinished((await startApiserver(SECOND, [])).stop);
  const relay = await startRelay([FIRST]);
  const { exitCode, text } = await watch(
    kubeconfigText(relay.url, 'token: member'),
    ['--limit', 'api outage 3s'],
    async () => {
      relay.ports = [SECOND];
      await sleep(6_000);
      relay.ports = [FIRST];
    },
  );
  expect(text).toContain('can measure: api, api-read, api-watch');
  expect(text).toMatch(
    /the API refused requests for [56](\.\d)? s; your limit is 3 s.* Reason: credentials rejected, HTTP 401/,
  );
  expect(exitCode).toBe(1);
});

test.each<[string, RegExp, Lie]>([
  ['is honest', /^pass: \d+ reads and \d+ watched changes/, {}],
  ['caches reads', /^fail: A stale read/, { caches: true }],
  [
    'drops deletions',
    /^fail: A missed change.*: the deletion/,
    { event: (line) => (line.includes('"type":"DELETED"') ? [] : [0]) },
  ],
  [
    'repeats updates',
    /^fail: A repeated change.*: the update/,
    { event: (line) => (line.includes('"type":"MODIFIED"') ? [0, 0] : [0]) },
  ],
  [
    'delays updates',
    /^fail: .*A change out of order/,
    { event: (line) => [line.includes('"type":"MODIFIED"') ? 1_000 : 0] },
  ],
])('behind a proxy that %s, the answers get %s', async (_, expected, lie) => {
  const config = kubeconfigText(await startLyingProxy(FIRST, lie), ADMIN);
  onTestFinished(finalizeNamespaces(DIRECT));
  const { result, exitCode } = await watch(config, ['--writes', '--for', '6s', '--limit', 'api outage 1s']);
  const { verdict, explanation } = result?.checks.find(({ name }) => name === 'answers-right') ?? {};
  expect(`${verdict}: ${explanation}`).toMatch(expected);
  expect(exitCode).toBe(verdict === 'pass' ? 0 : 1);
});

test('lint names a short lease and a budget that blocks a drain', async () => {
  const access = await connectWithKubeconfig({ kubeconfig: stored(kubeconfigText(DIRECT, ADMIN)) });
  onTestFinished(() => access.close());
  const { client } = access;
  const renewTime = new Date().toISOString().replace('Z', '000Z');
  for (const [name, leaseDurationSeconds] of Object.entries({ hasty: 15, patient: 137 }))
    await requestJson(client, 'POST', '/apis/coordination.k8s.io/v1/namespaces/team/leases', {
      metadata: { name },
      spec: { holderIdentity: 'a', leaseDurationSeconds, renewTime },
    });
  const budgets = '/apis/policy/v1/namespaces/team/poddisruptionbudgets';
  const budget = await requestJson<object>(client, 'POST', budgets, {
    metadata: { name: 'db' },
    spec: { minAvailable: 1 },
  });
  await requestJson(client, 'PUT', `${budgets}/db/status`, {
    ...budget,
    status: { expectedPods: 1, desiredHealthy: 1, currentHealthy: 1 },
  });
  const read = await readLeasesAndBudgets(client);
  const findings = [...lintHeldLeases(read.leases, 20_000), ...lintDisruptionBudgets(read.budgets)];
  expect(findings.map(({ where }) => where)).toEqual(['Lease team/hasty', 'PodDisruptionBudget team/db']);
});

test('a workload that restarts during a watch is named', async () => {
  const config = kubeconfigText(DIRECT, ADMIN);
  const report = (restartCount: number): string => {
    const containerStatuses = [{ name: 'db', restartCount }];
    const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }], containerStatuses };
    return kubectl(stored(config), `patch pod db --subresource=status -p ${JSON.stringify({ status })}`);
  };
  for (const words of ['create serviceaccount default', 'run db --image=db']) kubectl(stored(config), words);
  report(0);
  const { text, exitCode } = await watch(config, ['--limit', 'bystanders outage 0s'], () =>
    Promise.resolve(report(1)),
  );
  expect(text).toContain('Side effects Pod team/db restarted');
  expect(exitCode).toBe(1);
});

describe('a kubeconfig means the same as for kubectl', () => {
  const plain = kubeconfigText(DIRECT, 'token: member');
  const exec = (command: string): string =>
    `exec: {apiVersion: client.authentication.k8s.io/v1, command: ${command}, interactiveMode: Never, provideClusterInfo: true}`;
  const extension = 'extensions: [{name: client.authentication.k8s.io/exec, extension: {token: member}}]';
  const certificate = 'client-certificate: own.pem, client-key: own.pem';
  const plugin = `#!${process.execPath}
    const { spec: { cluster }, ...rest } = JSON.parse(process.env.KUBERNETES_EXEC_INFO);
    console.log(JSON.stringify({ ...rest, status: cluster['certificate-authority-data'] && cluster.config }));`;
  const files = {
    'an unused context without a cluster': `${plain}- {name: typo, context: {cluster: "", user: ""}}\n`,
    'a repeated key': `current-context: gone\n${plain}`,
    'a closing ---': `${plain}---\n`,
    'UTF-16': Buffer.from(`\uFEFF${plain}`, 'utf16le'),
    'a merge key': kubeconfigText(DIRECT, '<<: {token: member}'),
    'a file with the token': kubeconfigText(DIRECT, 'tokenFile: token'),
    impersonation: kubeconfigText(
      DIRECT,
      `${ADMIN}, as: other, as-uid: "7", as-groups: [a, b], as-user-extra: {example.com/scope: [c, d]}`,
    ),
    'a token beside a plugin': kubeconfigText(DIRECT, `token: member, ${exec('/bin/false')}`),
    'a certificate beside a plugin': kubeconfigText(DIRECT, `${certificate}, ${exec('/bin/false')}`),
    'a plugin that needs the cluster': kubeconfigText(
      DIRECT,
      exec('./plugin'),
      `certificate-authority: own.pem, ${extension}`,
    ),
    'another name of the server': kubeconfigText(
      `https://127.0.0.2:${FIRST}`,
      certificate,
      `certificate-authority: ${PEM}, tls-server-name: kubernetes`,
    ),
  };

  test.each(Object.entries(files))('%s', async (_, content) => {
    writeFileSync(`${FOLDER}/plugin`, plugin, { mode: 0o755 });
    writeFileSync(`${FOLDER}/token`, 'member\n');
    const kubeconfig = stored(content);
    const { status } = JSON.parse(kubectl(kubeconfig, 'auth whoami -o json')) as { status: unknown };
    const access = await connectWithKubeconfig({ kubeconfig });
    onTestFinished(() => access.close());
    expect(
      await requestJson(access.client, 'POST', '/apis/authentication.k8s.io/v1/selfsubjectreviews', {}),
    ).toHaveProperty('status', status);
  });

  test('the probes have the groups too', async () => {
    const { text } = await watch(
      kubeconfigText(DIRECT, `${ADMIN}, as: other, as-groups: [a, "system:masters"]`),
      ['--for', '1s'],
    );
    expect(text).not.toMatch(/not measured|not recorded|forbidden/);
  });
});
