// test/night/workloads/admission.test.ts has the cases that a real apiserver can play. These are the others.
import { expect, test } from 'vitest';
import { podsOf } from '../../../../test/support/workloads.ts';
import type { KubeApi } from '../../../kube/client.ts';
import { type ClusterPods, mapPods, type PodAdmission } from '../../../domain/workloads/pods.ts';
import { omit } from '../../../util/omit.ts';
import { checkAdmission } from './check.ts';

const [EARLY, CREATED, LATE] = ['2026-01-01T00:00:00Z', '2026-02-01T00:00:00Z', '2026-03-01T00:00:00Z'];
const OWNER = { metadata: { uid: '1' }, spec: { template: { spec: { containers: [] } } } };

interface Script {
  readonly version?: string;
  readonly mayCreate?: boolean;
  readonly dryRun?: readonly [status: number, message: string] | Error;
  /** The objects of each resource, or the HTTP status of its list. */
  readonly lists?: Readonly<Record<string, readonly object[] | number>>;
}

async function check(
  script: Script,
  pods: ClusterPods = podsOf({ web: { on: 'w-3' } }),
): Promise<{ readonly all: readonly PodAdmission[]; readonly created: readonly string[] }> {
  const { version = 'v1.34.3', mayCreate = true, dryRun = [201, ''], lists } = script;
  const created: string[] = [];
  const answer = (status: number, body: object) => Promise.resolve({ status, body: JSON.stringify(body) });
  const request: KubeApi['request'] = (method, path) => {
    if (path === '/version') return answer(200, { gitVersion: version });
    if (path.includes('accessreviews')) return answer(201, { status: { allowed: mayCreate } });
    if (method !== 'GET') {
      created.push(path);
      return dryRun instanceof Error ? Promise.reject(dryRun) : answer(dryRun[0], { message: dryRun[1] });
    }
    const all: Script['lists'] = { replicasets: [OWNER], ...lists };
    const items = all[/\w+(?=\?|$)/.exec(path)?.[0] ?? ''] ?? [];
    return typeof items === 'number' ? answer(items, {}) : answer(200, { items });
  };
  const dated = mapPods(pods, (pod) => ({ createdMs: Date.parse(CREATED), ...omit(pod, 'admission') }));
  const { workloads } = await checkAdmission({ request }, dated, ['w-3']);
  return { all: workloads.flatMap((one) => one.pods.flatMap(({ admission }) => admission ?? [])), created };
}

const restrictedAt = (time: string): Script['lists'] => ({
  namespaces: [
    {
      metadata: {
        name: 'shop',
        labels: { 'pod-security.kubernetes.io/enforce': 'restricted' },
        managedFields: [{ time, fieldsV1: { 'f:pod-security.kubernetes.io/enforce': {} } }],
      },
    },
  ],
});
const webhookWrittenLate = (field: string): Script['lists'] => ({
  mutatingwebhookconfigurations: [
    {
      metadata: {
        creationTimestamp: EARLY,
        generation: 2,
        managedFields: [{ time: LATE, fieldsV1: { [field]: {} } }],
      },
      webhooks: [{ name: 'mesh', rules: [{ apiGroups: [''], resources: ['pods'], operations: ['CREATE'] }] }],
    },
  ],
});
const NO_DRY_RUN = [400, 'admission webhook "old" does not support dry run'] as const;
const FULL = [403, 'pods "web-1" is forbidden: exceeded quota: team'] as const;

test.each<[string, PodAdmission['outcome'], Script]>([
  [
    'a denial by RBAC',
    'unchecked',
    { dryRun: [403, 'pods is forbidden: User "a" cannot create resource "pods"'] },
  ],
  ['a denial by a proxy', 'doubtful', { dryRun: [403, 'access denied'] }],
  [
    'a denial by a webhook, with any status',
    'refused',
    { dryRun: [500, 'admission webhook "a" denied the request'] },
  ],
  ['a webhook without dry runs', 'unchecked', { dryRun: NO_DRY_RUN }],
  ['the same, and a newer label', 'doubtful', { dryRun: NO_DRY_RUN, lists: restrictedAt(LATE) }],
  ['a timeout', 'doubtful', { dryRun: new Error('no answer within 10 s') }],
  [
    'a quota without a status',
    'doubtful',
    { dryRun: [403, 'pods "a" is forbidden: status unknown for quota: team'] },
  ],
  ['a full quota', 'admitted', { dryRun: FULL }],
  ['a full quota that cannot be read', 'doubtful', { dryRun: FULL, lists: { resourcequotas: 403 } }],
  ['a template that cannot be read', 'unchecked', { lists: { replicasets: 403 } }],
  ['a role without the newer rights', 'unchecked', { mayCreate: false, lists: { limitranges: 403 } }],
  ['a list that fails', 'doubtful', { mayCreate: false, lists: { limitranges: 500 } }],
  ['a label of the same second', 'unchecked', { mayCreate: false, lists: restrictedAt(CREATED) }],
  ['a renewed CA bundle', 'unchecked', { mayCreate: false, lists: webhookWrittenLate('f:caBundle') }],
  ['new rules of a webhook', 'doubtful', { mayCreate: false, lists: webhookWrittenLate('f:rules') }],
])('%s: %s', async (_name, outcome, script) => {
  expect((await check(script)).all).toMatchObject([{ outcome }]);
});

test.each<Script>([{ version: 'v1.4.5' }, { version: '' }, { mayCreate: false }])(
  'no pod is submitted with %j',
  async (script) => {
    expect(await check(script)).toMatchObject({ all: [{ outcome: 'unchecked' }], created: [] });
  },
);

test('replicas share one dry run, and the pods of other nodes and of DaemonSets get none', async () => {
  const pods = podsOf({
    web: { on: 'w-3 w-3 w-1' },
    far: { on: 'w-1' },
    agent: { on: 'w-3', kind: 'DaemonSet' },
  });
  expect(await check({}, pods)).toEqual({
    all: [{ outcome: 'admitted' }, { outcome: 'admitted' }],
    created: ['/api/v1/namespaces/shop/pods?dryRun=All'],
  });
});

test('beyond 250 dry runs, the workloads that keep serving are not checked', async () => {
  const singles = Array.from({ length: 250 }, (_, index) => [`app${index}`, { on: 'w-3' }] as const);
  const { all, created } = await check(
    {},
    podsOf({ spread: { on: 'w-1 w-3' }, ...Object.fromEntries(singles) }),
  );
  expect([created.length, all[0]?.outcome, all[1]?.outcome]).toEqual([250, 'unchecked', 'admitted']);
});

test('a replica that was admitted after the change clears the doubt', async () => {
  const pods = mapPods(podsOf({ web: { on: 'w-1 w-3' } }), (pod) =>
    pod.node === 'w-1' ? { ...pod, createdMs: Date.parse(LATE) + 1000 } : pod,
  );
  const { all } = await check({ mayCreate: false, lists: restrictedAt(LATE) }, pods);
  expect(all).toMatchObject([{ outcome: 'unchecked' }]);
});
