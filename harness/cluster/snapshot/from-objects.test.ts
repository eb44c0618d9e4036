import { expect, test } from 'vitest';
import { valueIfRead, isUnread } from '../../domain/snapshot.ts';
import {
  type ControlPlaneObjects,
  clusterStateFromObjects,
  etcdMembersOfDeletedNodes,
} from './from-objects.ts';

const HOSTS = ['a', 'b', 'c'];
const addressOf = (host: string): string => `192.0.2.${HOSTS.indexOf(host) + 1}`;

/** The node c and its pod of etcd are Ready, but its apiserver has dropped out of the Service. */
function objectsWith(isApiserverPodReady: boolean): ControlPlaneObjects {
  return {
    version: 'v1.34.3',
    listed: ['a', 'b'].map((host) => ({ address: addressOf(host), port: 6443 })),
    nodes: HOSTS.map((name) => ({
      metadata: { name, labels: { 'node-role.kubernetes.io/control-plane': '' } },
      status: {
        addresses: [{ type: 'InternalIP', address: addressOf(name) }],
        conditions: [{ type: 'Ready', status: 'True' }],
      },
    })),
    programs: HOSTS.flatMap((host) => [
      { host, name: 'etcd', isRunning: true, version: undefined, flags: {} },
      {
        host,
        name: 'kube-apiserver',
        isRunning: host !== 'c' || isApiserverPodReady,
        version: undefined,
        flags: {},
      },
    ]),
  };
}

test.each([true, false])(
  'the member on a host that may have just died is unknown, whatever its kubelet reported last (%s)',
  (isApiserverPodReady) => {
    const members = valueIfRead(clusterStateFromObjects(objectsWith(isApiserverPodReady), []).etcd) ?? [];
    const healths = members.map(({ health }) => (isUnread(health) ? 'unknown' : health));
    expect(healths).toEqual(['healthy', 'healthy', 'unknown']);
  },
);

test.each([
  ['cloud://1', {}, ['a', 'a b', 'a b lost c'], ['lost']],
  ['cloud://1', {}, ['a', 'a removed b', 'a b c'], []],
  ['cloud://1', { 'cluster.x-k8s.io/machine': 'm' }, ['a', 'a b', 'a b replaced c'], []],
  ['', {}, ['a', 'a b', 'a b removed c'], []],
])(
  'nodes of "%s" with %j, whose members joined %j, may have lost %j',
  (providerID, annotations, lists, expected) => {
    const nodes = (valueIfRead(objectsWith(true).nodes) ?? []).map(({ metadata }) => ({
      metadata: { ...metadata, annotations },
      spec: { providerID },
    }));
    const programs = HOSTS.map((host, index) => {
      const members = (lists[index] ?? '').split(' ').map((name) => `${name}=https://${name}:2380`);
      return { host, name: 'etcd', isRunning: true, flags: { 'initial-cluster': members.join() } };
    });
    expect(etcdMembersOfDeletedNodes({ nodes, programs })).toEqual(expected);
  },
);
