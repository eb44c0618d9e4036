import { expect, test } from 'vitest';
import { type App, asked, big, LOCAL, NAMES, node, podsOf, term } from '../../../test/support/workloads.ts';
import { UNREACHABLE_TAINT_KEY } from '../../domain/workloads/pods.ts';
import type { SnapshotWithDesign } from '../../domain/snapshot.ts';
import { applyRules } from '../../lint/index.ts';
import { assessHostRemoval, awaitsHeartbeats } from '../../lint/without.ts';
import { renderLintWithoutReport } from './without.ts';

const textOf = (...question: Parameters<typeof asked>): string =>
  renderLintWithoutReport(assessHostRemoval(...asked(...question))).replaceAll(/\s+/g, ' ');
const ZONAL = [
  { nodeTerms: [{ matchExpressions: [{ key: 'topology.gke.io/zone', operator: 'In', values: ['c'] }] }] },
];
const SPREAD = { ...term('a'), maxSkew: 1, minDomains: 1, honoursSelectors: true, honoursTaints: false };

test.each<[string, Record<string, App>]>([
  [
    'No: without w-3, 1 workload stops serving. The control plane is not affected. shop/a down for about 6 min both pods run there → drain it first, and spread',
    { a: { on: 'w-3 w-3' } },
  ],
  ['its volume is bound to that zone', { a: { on: 'w-3', volumes: ZONAL } }],
  ['down until it returns its volume is local', { a: { on: 'w-3', kind: 'StatefulSet', volumes: LOCAL } }],
  [
    'down until it returns a StatefulSet does not replace a pod on a dead node → drain it first',
    { a: { on: 'w-3', kind: 'StatefulSet' } },
  ],
  [
    'its volume stays attached to the dead node → drain it first',
    { a: { on: 'w-3', volumes: [{ isExclusive: true }] } },
  ],
  ['down until it returns no controller replaces it', { a: { on: 'w-3', kind: 'Pod' } }],
  ['down until it returns no other node has room for it', { a: big('w-3'), b: big('w-1'), c: big('w-2') }],
  ['down for about 90 s', { a: { on: 'w-3', tolerations: [] } }],
  [
    'it tolerates a dead node for ever',
    { a: { on: 'w-3', tolerations: [{ key: UNREACHABLE_TAINT_KEY, operator: 'Exists' }] } },
  ],
  [
    'down; cannot tell for how long it uses the scheduler volcano',
    { a: { on: 'w-3', unsupported: 'it uses the scheduler volcano' } },
  ],
  ['cannot tell for how long it competes', { a: big('w-3'), b: big('w-3'), c: big('w-1') }],
  [
    'Yes: without w-3, no workload stops serving. The control plane is not affected. 1 workload keeps serving',
    { a: { on: 'w-1 w-3' }, agent: { on: 'w-1 w-2 w-3', kind: 'DaemonSet' } },
  ],
  [
    '2 of 3 pods until it returns an anti-affinity rules out',
    { a: { on: 'w-1 w-2 w-3', antiAffinity: [term('a')] } },
  ],
  [
    '2 of 3 pods until it returns its spread constraint rules out',
    { a: { on: 'w-1 w-2 w-3', spread: [SPREAD] } },
  ],
  ['Unknown: shop/a may preempt other workloads', { a: big('w-3 w-1', 1000), b: big('w-2') }],
])('%s', (text, apps) => {
  expect(textOf('w-3', { pods: podsOf(apps) })).toContain(text);
});

test.each<[string, string, Record<string, App>]>([
  [
    'a pod that a webhook rejects preempts nothing',
    'shop/a down until it returns the webhook guard has no pod',
    { hook: { on: 'w-3', kind: 'Pod' }, a: big('w-3', 1000) },
  ],
  [
    'a pod may return if its webhook may make room for itself',
    'shop/a down; cannot tell for how long it needs the webhook guard',
    { hook: big('w-3', 1000), a: { on: 'w-3' } },
  ],
])('%s', (_, text, apps) => {
  const guard = {
    name: 'guard',
    namespaces: ['shop'],
    selector: { matchLabels: { app: 'a' } },
    isConditional: false,
    backends: ['shop/hook-0'],
  };
  const pods = podsOf({ ...apps, b: big('w-1 w-2') }, { webhooks: [guard] });
  expect(textOf('w-3', { pods })).toContain(text);
});

test('a template that could not be read may bind the pods to their node', () => {
  const pods = podsOf({ a: { on: 'w-3' } });
  const workloads = pods.workloads.map((one) => ({ ...one, unreadTemplate: 'no right' }));
  expect(textOf('w-3', { pods: { ...pods, workloads } })).toContain('cannot tell for how long no right');
});

test.each([
  ['cp-a cp-b w-1', 'w-2 w-3', 'down for about'],
  ['cp-a', 'w-1 w-2 w-3', 'Kubernetes evicts nothing'],
  ['cp-a cp-b cp-c w-1', 'w-2 w-3', 'Kubernetes evicts nothing'],
])('nodes with exclude-disruption (%s) do not count when %s are lost', (excluded, lost, text) => {
  const nodes = NAMES.map((name) => ({
    ...node(name),
    taints: [],
    labels: excluded.includes(name) ? { 'node.kubernetes.io/exclude-disruption': '' } : {},
  }));
  expect(textOf(lost, { pods: podsOf({ a: { on: 'w-3' } }, { nodes }) })).toContain(text);
});

test.each<[App, string]>([
  [
    { on: 'w-3', kind: 'StatefulSet' },
    'cannot tell for how long it is replaced only if the cloud deletes the Node',
  ],
  [{ on: 'w-3', kind: 'StatefulSet', volumes: LOCAL }, 'down until it returns its volume is local'],
  [{ on: 'w-3', kind: 'Pod' }, 'down until it returns no controller replaces it'],
])('a cloud may delete the Node of %j', (a, text) => {
  const nodes = NAMES.map((name) => ({ ...node(name), isInCloud: true as const }));
  expect(textOf('w-3', { pods: podsOf({ a }, { nodes }) })).toMatch(new RegExp(`^No: .*${text}`));
});

test('a lost webhook delays the pods that it admits, and blocks them if it must admit its own', () => {
  const webhook = { name: 'policy', namespaces: ['shop'], isConditional: false, backends: ['shop/hook-0'] };
  const lossOf = (selector = {}) => {
    const pods = podsOf(
      { hook: { on: 'w-3' }, web: { on: 'w-1 w-3' } },
      { webhooks: [{ ...webhook, selector }] },
    );
    return assessHostRemoval(...asked('w-3', { pods })).workloads;
  };
  const [hook, web] = lossOf({ matchLabels: { app: 'web' } });
  expect(web?.withinMs).toBeGreaterThan(hook?.withinMs ?? Infinity);
  expect(lossOf()).toMatchObject([
    { returns: false },
    { returns: false, because: expect.stringContaining('policy') as string },
  ]);
});

test('a disruption budget says how many pods a workload needs', () => {
  const budgets = [
    { namespace: 'shop', name: 'a', selector: { matchLabels: { app: 'a' } }, desiredHealthy: 2 },
  ];
  expect(textOf('w-3', { pods: podsOf({ a: { on: 'w-1 w-3' } }, { budgets }) })).toMatch(
    /^No.*too few pods are left for 1 disruption budget/,
  );
  expect(textOf('w-3', { pods: podsOf({ a: { on: 'w-1 w-2 w-3' } }, { budgets }) })).toMatch(/^Yes/);
});

test('an accepted workload stays in the list, and does not decide', () => {
  const [snapshot, question] = asked('w-3', { pods: podsOf({ a: { on: 'w-3' } }) });
  const accept = [{ id: 'workload-on-one-node', where: 'shop/a', reason: 'a cache' }];
  expect(assessHostRemoval(snapshot, { ...question, accept })).toMatchObject({
    answer: 'yes',
    workloads: [{ accepted: 'a cache' }],
  });
});

test.each([
  ['w-3', 'w-1', 'cannot tell', 'no'],
  ['cp-a', 'cp-b', 'cannot tell', 'no'],
  ['w-3', 'cp-b', 'yes', 'yes'],
])('without %s, a Ready %s that sends no heartbeat makes it %s, and then %s', (host, other, first, then) => {
  const alive = NAMES.filter((name) => name !== other);
  const pods = podsOf({ a: { on: 'w-1 w-3' }, unrelated: { on: other } });
  const early = asked(host, { pods, heartbeats: { alive, silent: [], awaited: [other] } });
  const late = asked(host, { pods, heartbeats: { alive, silent: [other], awaited: [] } });
  expect([assessHostRemoval(...early).answer, assessHostRemoval(...late).answer]).toEqual([first, then]);
  expect([awaitsHeartbeats(...early), awaitsHeartbeats(...late)]).toEqual([first !== 'yes', false]);
});

test('another control-plane node that is cordoned matters for the control plane alone', () => {
  const pods = podsOf({}, { nodes: NAMES.map((name) => ({ ...node(name), isCordoned: name === 'cp-b' })) });
  expect(['cp-a', 'cp-b', 'w-3'].map((host) => assessHostRemoval(...asked(host, { pods })).answer)).toEqual([
    'cannot tell',
    'yes',
    'yes',
  ]);
});

test.each([
  ['kubeadm-node-down', 'cp-a', 'no'],
  ['kubeadm-node-down', 'w-3', 'yes'],
  ['control-pinned-plugin', 'cp-a', 'no'],
  ['control-pinned-plugin', 'cp-b', 'yes'],
  ['dns-dead', 'w-3', 'yes'],
  ['dns-on-one-node', 'w-1', 'no'],
  ['webhook-one-replica', 'w-3', 'no'],
  ['webhook-dead', 'cp-a', 'yes'],
  ['laptop', 'w-3', 'yes'],
  ['laptop', 'cp-a', 'cannot tell'],
  ['managed', 'w-3', 'yes'],
])('%s without %s: %s', (stored, host, answer) => {
  expect(assessHostRemoval(...asked(host, {}, stored)).answer).toBe(answer);
});

test.each<Partial<SnapshotWithDesign>>([
  { pods: { unread: 'needs the right to list pods' } },
  { pods: podsOf({ a: { on: 'w-1 w-3' } }, { budgets: { unread: 'needs the right to list budgets' } }) },
  { routes: { unread: 'needs the right to list services' } },
  { pods: podsOf({ a: { on: 'w-1', volumes: [{ unread: 'needs the right to list volumes' }] } }) },
  { pods: podsOf({ a: { on: 'w-1 w-3' } }), heartbeats: { unread: 'needs the right to list leases' } },
])('what could not be read is never a yes', (more) => {
  expect(textOf('w-3', more)).toMatch(/^Cannot tell.*Unknown: needs the right/);
});

test('only several pods on one node are a finding', () => {
  const [snapshot] = asked('w-3', {
    pods: podsOf({ a: { on: 'w-3 w-3' }, b: { on: 'w-3' }, c: { on: 'w-1 w-3' } }),
  });
  expect(
    applyRules(snapshot).findings.flatMap(({ id, where }) => (id === 'workload-on-one-node' ? where : [])),
  ).toEqual(['shop/a']);
});
