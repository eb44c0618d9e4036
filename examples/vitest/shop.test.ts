import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { startLab } from 'holdfast';
import { afterAll, expect, test } from 'vitest';

const lab = await startLab({ topology: 'shop.yaml' }, { note: console.log });
afterAll(() => lab.stop());

const shop = await lab.url('checkout.shop:80');

/** Returns the version of the pod that took the order. */
async function placeOrder(signal?: AbortSignal): Promise<string> {
  const answer = await fetch(`${shop}/orders`, { method: 'POST', signal });
  if (answer.status !== 201) throw new Error(`HTTP ${answer.status}`);
  return answer.text();
}

async function rollOut(version: string): Promise<void> {
  const kubectl = (...words: string[]) =>
    promisify(execFile)('kubectl', ['--kubeconfig', lab.kubeconfig, '--namespace', 'shop', ...words]);
  await kubectl('set', 'env', 'deployment/checkout', `VERSION=${version}`);
  await kubectl('rollout', 'status', 'deployment/checkout');
  await expect.poll(() => placeOrder(), { timeout: 30_000 }).toBe(version);
}

lab.probe('orders', ({ signal }) => placeOrder(signal));

test('no order fails while a worker is drained', async () => {
  const result = await lab.during({ fault: 'drain', target: 'worker-1', limits: ['orders outage 0s'] });
  expect(result.verdict, result.summary).toBe('pass');
});

test('no order fails during an update', async () => {
  const result = await lab.during({ limits: ['orders outage 0s'] }, () => rollOut('v2'));
  expect(result.verdict, result.summary).toBe('pass');
});

test('no order fails during an update with a control-plane node off', async () => {
  const fault = { fault: 'power-off', target: 'cp-2' } as const;
  const result = await lab.during({ ...fault, limits: ['orders outage 0s'] }, () => rollOut('v3'));
  expect(result.verdict, result.summary).toBe('pass');
});
