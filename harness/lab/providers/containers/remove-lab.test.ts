import type Docker from 'dockerode';
import { expect, test } from 'vitest';
import { removeLab } from './remove-lab.ts';

test('one call also removes a container that the engine creates meanwhile for a killed run', async () => {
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
    listVolumes: () => Promise.resolve({ Volumes: null }),
    listNetworks: () => Promise.resolve([]),
    listImages: () => Promise.resolve([]),
  } as unknown as Docker;
  expect(await removeLab(docker, 'run')).toEqual(['container first', 'container late']);
  expect([...containers]).toEqual([]);
});
