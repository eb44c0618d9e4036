import { expect, test } from 'vitest';
import { loadTopology } from '../config/read-topology.ts';
import { UsageError } from '../util/errors.ts';
import { assumedRolesFromTopology } from './assumed-roles.ts';
import { resolveTargets, resolveTargetsOffline } from './targets.ts';

const { topology } = loadTopology(new URL('../../examples/database/default.yaml', import.meta.url).pathname);
const NODES: Record<string, string[]> = {
  'shop app=db': ['w-1', 'w-2', 'w-1'],
  'shop app=db,example.com/role!=replica': ['w-2'],
  'shop app=far': ['w-1', 'w-9'],
};
const cluster = {
  ...assumedRolesFromTopology(topology),
  nodesOfPods: (namespace: string, labels: string) => Promise.resolve(NODES[`${namespace} ${labels}`] ?? []),
};
const resolve = (target: string | string[], away: string[] = []) =>
  resolveTargets({ cluster, random: () => 0, away }, target);

test('labels stay together in a list of targets, also if YAML has split them', async () => {
  expect(await resolve('cp-1, pods:shop/app=db,example.com/role!=replica,cp-2')).toEqual([
    'cp-1',
    'w-2',
    'cp-2',
  ]);
  expect(await resolve(['pods:shop/app=db', 'example.com/role!=replica'])).toEqual(['w-2']);
});

test('each host counts once, and not while it is off', async () => {
  expect(await resolve('pods:shop/app=db')).toEqual(['w-1', 'w-2']);
  expect(await resolve('pods:shop/app=db', ['w-1'])).toEqual(['w-2']);
});

test('no match and an unknown node are errors', async () => {
  await expect(resolve('pods:shop/app=none')).rejects.toThrow('no running pod matches pods:shop/app=none');
  await expect(resolve('pods:shop/app=far')).rejects.toThrow('runs on w-9, which is not a host');
});

test.each(['pods:shop', 'pods:app=db', 'pods:shop/', 'pods:shop/db-0'])('%s is bad input', (target) => {
  expect(() => resolveTargetsOffline(topology, target)).toThrow(UsageError);
});
