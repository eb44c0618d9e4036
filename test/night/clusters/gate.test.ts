// The script of docs/without.md reboots a kubeadm lab, from a laptop that reaches only the balancer.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { keptFolder } from '../../support/kept-folder.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { blockOfManual, type Laptop, openLaptop } from './laptop.ts';

const folder = keptFolder('gate');
const lab = { run: '', kubeconfig: '' };
const opened: { laptop?: Laptop } = {};

async function onLaptop(script: string, exitCode = 0): Promise<string> {
  const ended = await opened.laptop?.run(script);
  expect(ended?.exitCode, ended?.output).toBe(exitCode);
  return ended?.output ?? '';
}

const asAdmin = (script: string): Promise<string> =>
  onLaptop(`export KUBECONFIG=${lab.kubeconfig}\n${script}`);

function deployment(app: string, replicas: number): object {
  const containers = [{ name: 'idle', image: 'k8s.gcr.io/pause:3.2', imagePullPolicy: 'Never' }];
  const template = { metadata: { labels: { app } }, spec: { containers } };
  const spec = { replicas, selector: { matchLabels: { app } }, template };
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: app }, spec };
}

beforeAll(async () => {
  const up = await startHoldfast(folder, 'up', '--topology', 'kubeadm', '--json').ended;
  expect(up.exitCode, up.stderr).toBe(0);
  Object.assign(lab, JSON.parse(up.stdout));
  const laptop = await openLaptop(folder, lab.kubeconfig);
  opened.laptop = laptop;
  const items = [deployment('controller', 1), deployment('web', 2)];
  laptop.write('shop.json', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await asAdmin(`kubectl create poddisruptionbudget web --selector app=web --max-unavailable 1
    kubectl create -f shop.json
    for app in controller web; do kubectl rollout status --timeout 2m deployment/$app; done`);
});

afterAll(async () => {
  opened.laptop?.close();
  if (lab.run !== '') await startHoldfast(folder, 'down', '--cluster', lab.run).ended;
});

test('the gate names what the laptop cannot check about a control-plane node', async () => {
  expect(await onLaptop('holdfast lint --without cp-2 --drain', 2)).toMatch(
    /keeps its quorum[^]*direct connection[^]*accept failover-not-checked for cp-2/,
  );
});

test('with the one entry of the manual, its script reboots every node', async () => {
  opened.laptop?.write('holdfast.yaml', blockOfManual('# holdfast.yaml'));
  const output = await onLaptop('./roll.sh');
  console.log(output);
  const drained = [...output.matchAll(/^Yes: you can drain ([\w-]+)/gm)].map(([, node]) => node);
  expect(drained).toEqual(['cp-1', 'cp-2', 'cp-3', 'worker-1', 'worker-2']);
  await asAdmin(`kubectl wait --for condition=Ready --timeout 2m nodes --all
    kubectl wait --for condition=Available --timeout 2m deployments --all --all-namespaces`);
});
