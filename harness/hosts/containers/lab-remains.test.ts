import type Docker from 'dockerode';
import { expect, onTestFinished, test, vi } from 'vitest';
import { removeLab } from './lab-remains.ts';

test('one call also removes a container that the engine creates meanwhile for a killed run', async () => {
  // Without iptables, the firewall of this machine is left alone, and the call fails for that reason only.
  vi.stubEnv('PATH', '/nowhere');
  onTestFinished(() => void vi.unstubAllEnvs());
  const containers = new Set(['first']);
  const docker = {
    listContainers: () => Promise.resolve([...containers].map((Id) => ({ Id, Names: [`/${Id}`] }))),
    getContainer: (id: string) => ({
      remove: () => {
        containers.delete(id);
        if (id === 'first') containers.add('late');
        return Promise.resolve();
      },
    }),
    listNetworks: () => Promise.resolve([]),
  } as unknown as Docker;
  await expect(removeLab(docker, 'run')).rejects.toMatchObject({
    cause: { message: 'firewall rules could not be removed' },
  });
  expect([...containers]).toEqual([]);
});
