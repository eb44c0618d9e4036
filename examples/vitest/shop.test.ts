import { setTimeout as sleep } from 'node:timers/promises';
import { AppsV1Api, KubeConfig } from '@kubernetes/client-node';
import { startLab } from 'holdfast';
import { afterAll, expect, test } from 'vitest';

const lab = await startLab({ topology: 'shop.yaml' }, { note: console.log });
afterAll(() => lab.stop());

async function placeOrders(shop: string): Promise<void> {
  for (let order = 1; order <= 40; order += 1) {
    const answer = await fetch(`${shop}/orders`, { method: 'POST', signal: AbortSignal.timeout(2_000) });
    expect(answer.status, `order ${order}`).toBe(201);
    await sleep(200);
  }
}

test('orders survive a failover', async ({ signal }) => {
  const result = await lab.during({ fault: 'power-off', target: 'vip-holder', signal }, async () => {
    await placeOrders(await lab.url('checkout.shop:80'));
  });
  expect(result.verdict, result.summary).toBe('pass');
});

test('checkout has both replicas afterwards', async () => {
  const config = new KubeConfig();
  config.loadFromFile(lab.kubeconfig);
  const apps = config.makeApiClient(AppsV1Api);
  const { status } = await apps.readNamespacedDeployment({ namespace: 'shop', name: 'checkout' });
  expect(status?.readyReplicas).toBe(2);
});
