import { expect, test } from 'vitest';
import type { KubeconfigConnection } from '../../kube/login/access.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { describeThroughApi, planClusterWatch } from './api-series.ts';

test('a user who lacks two permissions gets a note about each', async () => {
  const request = (_method: string, path: string): Promise<{ status: number }> =>
    Promise.resolve({ status: /^\/api\/v1\/pods|deployments/.test(path) ? 403 : 200 });
  const server = { context: 'prod', url: 'https://127.0.0.1:6443' };
  const access = { client: { request }, server } as unknown as KubeconfigConnection;
  const topology = describeThroughApi(access.server, 'v1.34.3');
  const { notes } = await planClusterWatch(access, topology, [{ httpVersion: '2' } as ProbeDefinition]);
  expect(notes).toEqual([expect.stringContaining('scaling'), expect.stringContaining('bystanders')]);
});
