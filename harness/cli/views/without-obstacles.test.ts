import { expect, test } from 'vitest';
import { type Cluster, pinned, service, stateful, testCases } from '../../../test/support/removal-cases.ts';
import { asked, LOCAL, NAMES } from '../../../test/support/workloads.ts';
import { awaitsHeartbeats } from '../../lint/without.ts';
import { renderLintWithoutReport } from './without.ts';

const ALL = 'w-1 w-2 w-3';
const WORKLOADS = 'workload-on-one-node: *';
const PRIMARY: Cluster = {
  apps: { db: stateful('w-3 w-1 w-2') },
  services: [{ ...service('write', 'db-0'), namesPod: true }],
};

// The cases about Services and volumes.
testCases(
  [
    ['a primary', 'no', 'yes', 'Service shop/write its only endpoint is db-0, so', PRIMARY],
    [
      'a primary that stays',
      'no',
      'no',
      'db-0, and its volume',
      { ...PRIMARY, apps: { db: stateful('w-3 w-1 w-2', { volumes: LOCAL }) } },
    ],
    [
      'an accepted primary',
      'yes',
      'yes',
      'accepted',
      { ...PRIMARY, accept: ['workload-on-one-node: shop/db'] },
    ],
    [
      'a role that may fail over',
      'cannot tell',
      'yes',
      'shop/rw cannot tell: its only endpoint is db-0, and only the application',
      { apps: { db: stateful('w-3 w-1') }, services: [service('rw', 'db-0'), service('ro', 'db-1')] },
    ],
    [
      'a Service for each pod',
      'yes',
      'yes',
      '',
      { ...PRIMARY, services: [0, 1, 2].map((n) => service(`db-${n}-external`, `db-${n}`)) },
    ],
    [
      'a program on the node',
      'no',
      'no',
      'no endpoint',
      { services: [{ name: 'shop/ldap', endpoints: [{ node: 'w-3' }] }] },
    ],
    [
      'a second one outside',
      'yes',
      'yes',
      '',
      { services: [{ name: 'shop/ldap', endpoints: [{ node: 'w-3' }, {}] }] },
    ],
    [
      'the only address',
      'no',
      'no',
      'no external address',
      { services: [{ ...service('edge'), exposedBy: ['w-3'] }] },
    ],
    [
      'one of two addresses',
      'yes',
      'yes',
      '',
      { services: [{ ...service('edge'), exposedBy: ['w-1', 'w-3'] }] },
    ],
    [
      'an NFS server',
      'no',
      'no',
      'served by w-3',
      { apps: { a: { on: 'w-1 w-2', volumes: [{ servedBy: ['w-3'] }] } } },
    ],
    [
      'a hostPath',
      'no',
      'cannot tell',
      'stay behind',
      { apps: { a: { on: 'w-3', volumes: [{ hostPath: '/srv' }] } } },
    ],
    [
      'a storage system',
      'yes',
      'yes',
      'Not checked: on which nodes disks.test',
      { apps: { a: { on: 'w-1', volumes: [{ driver: 'disks.test' }] } } },
    ],
  ],
  renderLintWithoutReport,
);

// The cases about recovery.
testCases(
  [
    ['a member that is not back', 'no', 'no', '1 of 3 pods', { apps: { a: stateful('w-1 w-2!! w-3') } }],
    [
      'a pod that was not created',
      'yes',
      'no',
      '2 of its 3 pods are ready',
      { apps: { a: { on: 'w-1 w-3', wanted: 3 } } },
    ],
    ['a new pod elsewhere', 'yes', 'no', 'still waiting for shop/a', { apps: { a: { on: 'w-1!' } } }],
    ['an old defect elsewhere', 'yes', 'yes', 'that is not new', { apps: { a: { on: 'w-1!!' } } }],
    [
      'an old defect in the group',
      'no',
      'no',
      'waiting for shop/osd-1',
      { apps: { 'osd-1': { on: 'w-1!!' }, 'osd-2': { on: 'w-3' } } },
    ],
    ['a node that is down', 'yes', 'no', 'w-2 it is down [node-not-ready]', { silent: 'w-2' }],
    [
      'an accepted node',
      'yes',
      'yes',
      '',
      { apps: { a: { on: ALL, kind: 'DaemonSet' } }, silent: 'w-2', accept: ['node-not-ready: w-2'] },
    ],
  ],
  renderLintWithoutReport,
);

// The cases about control plane.
testCases(
  [
    [
      'DNS that moves',
      'no',
      'yes',
      '',
      {
        host: 'w-1',
        stored: 'dns-on-one-node',
        apps: { dns: { on: 'w-1', namespace: 'kube-system', labels: { 'k8s-app': 'kube-dns' } } },
      },
    ],
    [
      'DNS that stays',
      'no',
      'no',
      'now: names do not resolve',
      {
        host: 'w-1',
        stored: 'dns-on-one-node',
        apps: { dns: { ...pinned('w-1'), namespace: 'kube-system', labels: { 'k8s-app': 'kube-dns' } } },
        accept: [WORKLOADS],
      },
    ],
    [
      'a laptop',
      'cannot tell',
      'cannot tell',
      'etcd keeps its quorum',
      { host: 'cp-a', stored: 'laptop', accept: ['failover-not-checked: cp-b'] },
    ],
    [
      'an accepted laptop',
      'yes',
      'yes',
      'Not checked: the apiserver on',
      { host: 'cp-a', stored: 'laptop', accept: ['failover-not-checked: *'] },
    ],
    [
      'a laptop and a silent member',
      'no',
      'no',
      'no quorum',
      { host: 'cp-a', stored: 'laptop', silent: 'cp-b', accept: ['failover-not-checked: *', 'host-down: *'] },
    ],
    [
      'a laptop that does not see etcd',
      'cannot tell',
      'cannot tell',
      'no pods',
      {
        host: 'cp-a',
        stored: 'laptop',
        more: { etcd: { unread: 'no pods' } },
        accept: ['failover-not-checked: *'],
      },
    ],
  ],
  renderLintWithoutReport,
);

test('a drain waits for the heartbeat of every node', () => {
  const heartbeats = { alive: NAMES.filter((name) => name !== 'w-1'), silent: [], awaited: ['w-1'] };
  const [snapshot, question] = asked('w-3', { heartbeats });
  expect([false, true].map((drain) => awaitsHeartbeats(snapshot, { ...question, drain }))).toEqual([
    false,
    true,
  ]);
});
