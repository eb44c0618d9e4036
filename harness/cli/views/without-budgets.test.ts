import { expect, test } from 'vitest';
import {
  type Answer,
  ask,
  budget,
  type Cluster,
  pinned,
  stateful,
  testCases,
} from '../../../test/support/removal-cases.ts';
import { big, LOCAL, podsOf, term } from '../../../test/support/workloads.ts';
import type { PodDisruptionBudgetFacts } from '../../domain/workloads/pods.ts';
import { renderLintWithoutReport } from './without.ts';

const ALL = 'w-1 w-2 w-3';
const [WORKLOADS, BUDGETS] = ['workload-on-one-node: *', 'budget-blocks-drain: *'];
const BROKERS: Cluster = { apps: { a: { on: ALL, kind: 'PodSet' } }, budgets: [budget('a', 2, 3)] };
const GUARDED: Cluster = { ...BROKERS, budgets: [budget('a', 3, 3)] };
const MONITORS: Cluster = {
  apps: { 'mon-a': pinned('w-1'), 'mon-b': pinned('w-2'), 'mon-c': pinned('w-3') },
  budgets: [budget('mon-a mon-b mon-c', 2, 3)],
};

// The cases about workloads.
testCases(
  [
    [
      'a single replica',
      'no',
      'yes',
      'shop/a down for about 30 s its only pod',
      { apps: { a: { on: 'w-3' } } },
    ],
    [
      'a local volume',
      'no',
      'no',
      'is local [workload-on-one-node]',
      { apps: { a: stateful('w-3', { volumes: LOCAL }) } },
    ],
    ['an accepted one', 'yes', 'yes', 'accepted: known', { apps: { a: pinned('w-3') }, accept: [WORKLOADS] }],
    [
      'a replica on each node',
      'yes',
      'yes',
      '2 of 3 pods until',
      { apps: { a: { on: ALL, antiAffinity: [term('a')] } } },
    ],
    ['full nodes', 'yes', 'no', 'no room for 1 workload', { apps: { a: big('w-3 w-1'), b: big('w-2') } }],
    [
      'a bare pod',
      'yes',
      'no',
      'Pod shop/a-0 it has no',
      { apps: { a: { on: 'w-3', kind: 'Pod' } }, accept: [WORKLOADS] },
    ],
    [
      'a virtual machine',
      'no',
      'cannot tell',
      'controller of VM',
      { apps: { a: { on: 'w-3', kind: 'VM' } } },
    ],
    ['a majority that moves', 'no', 'yes', 'may need a majority', { apps: { a: stateful('w-1 w-3 w-3') } }],
    [
      'a majority that stays',
      'no',
      'no',
      'its pods, and its volume',
      { apps: { a: stateful('w-1 w-3 w-3', { volumes: LOCAL }) } },
    ],
    ['a group', 'yes', 'yes', 'other members', MONITORS],
    [
      'strangers under one budget',
      'no',
      'no',
      'shop/cart',
      { apps: { web: { on: 'w-1 w-2' }, cart: pinned('w-3') }, budgets: [budget('web cart', 2, 3)] },
    ],
  ],
  renderLintWithoutReport,
);

// The cases about budgets.
testCases(
  [
    ['healthy brokers', 'yes', 'yes', '2 of 3 pods', BROKERS],
    [
      'a missing broker',
      'no',
      'no',
      'it needs 2 of 3 pods, and 2 are ready',
      { ...BROKERS, apps: { a: { on: 'w-1 w-3' } }, accept: [WORKLOADS, BUDGETS] },
    ],
    [
      'a silent monitor',
      'no',
      'no',
      'would have 1',
      { ...MONITORS, silent: 'w-2', accept: [WORKLOADS, BUDGETS, 'node-not-ready: *'] },
    ],
    ['no eviction', 'no', 'no', '[budget-blocks-drain]', { ...GUARDED, accept: [WORKLOADS] }],
    ['an operator that lifts it', 'yes', 'yes', 'accepted: known', { ...GUARDED, accept: [BUDGETS] }],
    [
      'pacing',
      'no',
      'yes',
      '1 workload keeps serving',
      { apps: { a: { on: 'w-3 w-3' } }, budgets: [budget('a', 1, 2)] },
    ],
    [
      'pacing of pods that cannot move',
      'no',
      'no',
      'so a pod must move, but its volume is local',
      {
        apps: { a: stateful('w-1 w-3 w-3', { volumes: LOCAL }) },
        budgets: [budget('a', 2, 3)],
        accept: [BUDGETS],
      },
    ],
    [
      'a pod that may use up the budget',
      'yes',
      'cannot tell',
      'first evicts a pod that cannot move',
      {
        apps: { a: pinned('w-3'), b: { on: 'w-1 w-3' } },
        budgets: [budget('a b', 1, 3, { disruptionsAllowed: 1 })],
        accept: [WORKLOADS],
      },
    ],
    [
      'two budgets',
      'yes',
      'no',
      'with two budgets',
      { ...BROKERS, budgets: [budget('a', 2, 3), budget('a b', 2, 3)], accept: [BUDGETS] },
    ],
    [
      'a status that failed',
      'yes',
      'no',
      'its status allows no',
      { ...BROKERS, budgets: [budget('a', 0, 0, { disruptionsAllowed: 0 })], accept: [BUDGETS] },
    ],
    [
      'an unready pod',
      'yes',
      'no',
      'would not end',
      { apps: { a: { on: 'w-3!!' } }, budgets: [budget('a', 1, 1)] },
    ],
    [
      'AlwaysAllow',
      'yes',
      'yes',
      '0 of its 1 pod',
      { apps: { a: { on: 'w-3!!' } }, budgets: [budget('a', 1, 1, { evictsUnready: true })] },
    ],
    [
      'a DaemonSet',
      'no',
      'no',
      'a drain does not move 1',
      { ...GUARDED, apps: { a: { on: ALL, kind: 'DaemonSet' } } },
    ],
  ],
  renderLintWithoutReport,
);

test('a drain is not advised where a budget forbids it', () => {
  const apps = { a: { on: 'w-3' } };
  expect(renderLintWithoutReport(ask({ apps }, false))).toContain('drain it first');
  expect(renderLintWithoutReport(ask({ apps, budgets: [budget('a', 1, 1)] }, false))).not.toContain(
    'drain it first',
  );
});

test('a webhook that admits its own pods survives a drain only if a budget keeps one of them', () => {
  const webhooks = [
    { name: 'policy', namespaces: ['shop'], isConditional: false, backends: ['shop/a-0', 'shop/a-1'] },
  ];
  const answerWith = (...budgets: readonly PodDisruptionBudgetFacts[]): Answer =>
    ask({ more: { pods: podsOf({ a: { on: 'w-3 w-3' } }, { webhooks, budgets }) } }, true).answer;
  expect([answerWith(), answerWith(budget('a', 1, 2))]).toEqual(['no', 'yes']);
});

testCases(
  [
    [
      'replicas that must share a node, and may only go one by one',
      'no',
      'cannot tell',
      'its affinity may tie it to the pods that the budget keeps',
      { apps: { web: { on: 'w-3 w-3 w-3', affinity: [term('web')] } }, budgets: [budget('web', 2, 3)] },
    ],
  ],
  renderLintWithoutReport,
);
