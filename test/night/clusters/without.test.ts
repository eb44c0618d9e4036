// lint --without on a lab, held against a real power cut.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runResultSchema } from '../../../harness/judge/result/result.ts';
import type { HostRemovalReport } from '../../../harness/lint/without.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { NO_RETRIES } from '../../support/clusters/expect-passed.ts';
import { type Ended, startHoldfast } from '../../support/holdfast-command.ts';

const folder = keptFolder('without');
const reports = join(folder, 'reports');
const lab = { run: '', kubeconfig: '' };
const TOPOLOGY = ['--topology', 'stacked'];

const holdfast = (...words: readonly string[]): Promise<Ended> => startHoldfast(folder, ...words).ended;

async function kubectl(script: string): Promise<void> {
  const { exitCode, stderr } = await holdfast('exec', 'cp-1', '--', 'sh', '-ec', script);
  expect(exitCode, stderr).toBe(0);
}

async function without(hosts: string, ...flags: readonly string[]): Promise<HostRemovalReport & Ended> {
  // A kubeconfig does not show etcd and keepalived, which run outside of pods here.
  const access = hosts.startsWith('cp') ? ['--cluster', 'stacked'] : ['--kubeconfig', lab.kubeconfig];
  const ended = await holdfast('lint', ...access, '--without', hosts, '--json', ...flags);
  expect(ended.stdout, ended.stderr).not.toBe('');
  return { ...ended, ...(JSON.parse(ended.stdout) as HostRemovalReport) };
}

function workload(kind: string, app: string, replicas?: number, tolerationSeconds?: number): string {
  const tolerations = [
    { key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute', tolerationSeconds },
  ];
  const spec = {
    nodeSelector: { 'kubeadm.alpha.kubernetes.io/role': 'node' },
    containers: [{ name: 'idle', image: 'k8s.gcr.io/pause:3.2', imagePullPolicy: 'Never' }],
    ...(tolerationSeconds !== undefined && { tolerations }),
  };
  const template = { metadata: { labels: { app } }, spec };
  const object = {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name: app },
    spec: { replicas, selector: { matchLabels: { app } }, template },
  };
  return `echo '${JSON.stringify(object)}' | kubectl -n shop create -f -; kubectl -n shop rollout status ${kind}/${app}`;
}

beforeAll(async () => {
  const up = await holdfast('up', ...TOPOLOGY, '--json');
  expect(up.exitCode, up.stderr).toBe(0);
  Object.assign(lab, JSON.parse(up.stdout));
  await kubectl(`kubectl create namespace shop; kubectl cordon worker-2
    ${[workload('Deployment', 'ingress', 2, 20), workload('Deployment', 'cart', 1), workload('Deployment', 'web', 1, 60), workload('StatefulSet', 'db', 1)].join('\n')}
    kubectl uncordon worker-2; kubectl cordon worker-1
    kubectl -n shop scale deployment web --replicas 2; kubectl -n shop rollout status deployment/web
    kubectl uncordon worker-1`);
});

afterAll(async () => {
  if (lab.run !== '') await holdfast('down', '--cluster', lab.run);
});

test('a control-plane node may go, unless another one is cordoned', async () => {
  expect(await without('cp-2')).toMatchObject({ exitCode: 0, affectsControlPlane: true, unknown: [] });
  expect(await without('cp-2,cp-3')).toMatchObject({ exitCode: 1, costs: ['etcd has no quorum'] });
  await kubectl('kubectl cordon cp-3');
  const { exitCode, unknown } = await without('cp-2').finally(() => kubectl('kubectl uncordon cp-3'));
  expect([exitCode, unknown]).toEqual([2, [expect.stringContaining('cp-3 is cordoned')]]);
});

test('an unknown host is bad input', async () => {
  const { exitCode, stderr } = await holdfast('lint', '--cluster', 'stacked', '--without', 'wroker-1');
  expect([exitCode, stderr]).toEqual([3, expect.stringContaining('did you mean worker-1?')]);
});

test('plain lint, the gate and the preview name the workloads that would stop', async () => {
  const { stdout: plain } = await holdfast('lint', '--kubeconfig', lab.kubeconfig);
  expect(plain).toMatch(/without worker-1: shop.ingress, shop.cart and shop.db/);
  const { stdout: gate, exitCode } = await holdfast('lint', '--cluster', 'stacked', '--without', 'worker-1');
  console.log(gate);
  expect([exitCode, gate]).toEqual([
    1,
    expect.stringContaining('No: without worker-1, 3 workloads stop serving.'),
  ]);
  const { stdout: preview } = await holdfast('run', 'power-off-node1', ...TOPOLOGY, '--dry-run');
  expect(preview).toMatch(/may stop +shop.cart, shop.db, shop.ingress/);
});

test('accepted workloads do not hold the gate', async () => {
  const settings = join(folder, 'holdfast.yaml');
  writeFileSync(
    settings,
    'accept: [{ id: workload-on-one-node, where: "shop/*", reason: The shop closes at night. }]',
  );
  expect(await without('worker-1', '--settings', settings)).toMatchObject({ exitCode: 0, answer: 'yes' });
});

test('after a power cut, each workload is back within the predicted time, or not at all', async () => {
  const { workloads: predicted } = await without('worker-1');
  const { stdout, stderr } = await holdfast(
    'run',
    'power-off-node1',
    ...TOPOLOGY,
    '--for',
    '7m',
    '--reports',
    reports,
    ...NO_RETRIES,
  );
  console.log(stdout);
  const { scenarios } = runResultSchema.parse(
    JSON.parse(readFileSync(join(reports, 'latest/result.json'), 'utf8')),
  );
  const measured = (name: string) =>
    scenarios[0]?.workloads?.find(({ workload: one }) => one.endsWith(` shop/${name}`));
  for (const [name, key, atLeastS] of [
    ['ingress', 'downMs', 50],
    ['cart', 'downMs', 330],
    ['web', 'belowMs', 90],
  ] as const) {
    const limitMs = predicted.find((one) => one.name === `shop/${name}`)?.withinMs ?? 0;
    console.log(`${name}: ${measured(name)?.[key]} ms, predicted ${limitMs} ms`);
    expect(measured(name)?.[key], stderr).toBeGreaterThan(1000 * atLeastS);
    expect(measured(name)?.[key]).toBeLessThanOrEqual(limitMs);
    expect(measured(name)?.predicted?.withinMs).toBe(limitMs);
  }
  expect(measured('web')).toMatchObject({ downMs: 0, fewestReady: 1 });
  expect(measured('db')).toMatchObject({ predicted: { text: 'down until the node is back' } });
  expect(measured('db')?.downMs).toBeGreaterThan(7 * 60_000);
});

test('a node that has just died is still Ready, but does not count', async () => {
  await kubectl(workload('DaemonSet', 'agent'));
  const cut = startHoldfast(folder, 'inject', 'power-off', 'worker-2', '--for', '40s');
  const isOff = async (): Promise<boolean> =>
    (await holdfast('exec', 'worker-2', '--', 'true')).exitCode !== 0;
  await expect.poll(isOff, { timeout: 60_000 }).toBe(true);
  const { down, workloads } = await without('worker-1');
  await kubectl('kubectl wait --for condition=Ready --timeout 0 node/worker-2').finally(() => cut.ended);
  expect(down).toEqual(['worker-2']);
  expect(workloads.find(({ name }) => name === 'shop/agent')).toMatchObject({ ready: 1, left: 0 });
});
