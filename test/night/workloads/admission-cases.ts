// Workloads whose namespace or cluster changes after their pods were admitted. Each case has a namespace and two nodes of its own.
import { microTime, NODE_LEASES } from '../../fixtures/stand-in-kubelets.ts';
import type { WithoutReport } from '../../../harness/library.ts';
import type { Backend } from './draw.ts';

export type ApiCall = readonly [method: string, path: string, body?: object];

export interface AdmissionCase {
  readonly name: string;
  /** Whether the controller really gets a new pod admitted after a drain. */
  readonly isAdmitted: boolean;
  /** The answers about the drain, to an administrator and to the role holdfast-read. */
  readonly answers: readonly [WithoutReport['answer'], WithoutReport['answer']];
  /** What the reasons of the two answers contain. */
  readonly says?: readonly [string, string];
  readonly kind?: 'statefulsets';
  readonly pod?: object;
  readonly before?: readonly ApiCall[];
  readonly after?: readonly ApiCall[];
}

const ADMISSION = '/apis/admissionregistration.k8s.io/v1';
const PRIORITY_CLASSES = '/apis/scheduling.k8s.io/v1/priorityclasses';
const RUNTIME_CLASSES = '/apis/node.k8s.io/v1/runtimeclasses';
const POD_RULES = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }];
const REFUSED = { isAdmitted: false, answers: ['no', 'cannot tell'] } as const;
const ADMITTED = { isAdmitted: true, answers: ['yes', 'yes'] } as const;

const inNamespace = (name: string, resource = ''): string =>
  `/api/v1/namespaces/${name}${resource && `/${resource}`}`;
const selecting = (name: string): object => ({ matchLabels: { 'kubernetes.io/metadata.name': name } });
const create = (path: string, name: string, rest: object = {}): ApiCall => [
  'POST',
  path,
  { metadata: { name }, ...rest },
];
const label = (name: string, labels: object): ApiCall => [
  'PATCH',
  inNamespace(name),
  { metadata: { labels } },
];
const enforce = (name: string, level: string): ApiCall =>
  label(name, { 'pod-security.kubernetes.io/enforce': level });
const quota = (name: string, hard: object): ApiCall =>
  create(inNamespace(name, 'resourcequotas'), 'team', { spec: { hard } });
const limits = (name: string, limit: object): ApiCall =>
  create(inNamespace(name, 'limitranges'), 'sizes', { spec: { limits: [{ type: 'Container', ...limit }] } });

function policy(name: string, expression: string): readonly ApiCall[] {
  const matchConstraints = { resourceRules: POD_RULES, namespaceSelector: selecting(name) };
  return [
    create(`${ADMISSION}/validatingadmissionpolicies`, name, {
      spec: { matchConstraints, validations: [{ expression }] },
    }),
    create(`${ADMISSION}/validatingadmissionpolicybindings`, name, {
      spec: { policyName: name, validationActions: ['Deny'] },
    }),
  ];
}

function webhook(
  name: string,
  path: string,
  { port, caBundle }: Backend,
  namespaceSelector = selecting(name),
): ApiCall {
  const own = {
    name: `${name}.example.test`,
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    clientConfig: { caBundle, url: `https://127.0.0.1:${port}${path}` },
    namespaceSelector,
    rules: POD_RULES,
  };
  return create(`${ADMISSION}/validatingwebhookconfigurations`, name, { webhooks: [own] });
}

function policyCases(backend: Backend): readonly AdmissionCase[] {
  return [
    {
      name: 'security',
      ...REFUSED,
      says: ['violates PodSecurity', 'Pod Security labels'],
      after: [enforce('security', 'restricted')],
    },
    { name: 'members', ...REFUSED, kind: 'statefulsets', after: [enforce('members', 'restricted')] },
    {
      name: 'policy',
      ...REFUSED,
      says: ['denied request', 'ValidatingAdmissionPolicy policy'],
      after: policy('policy', 'false'),
    },
    {
      name: 'hook',
      ...REFUSED,
      says: ['denied the request', 'webhook hook.example.test'],
      after: [webhook('hook', '/deny', backend)],
    },
    {
      name: 'opted-in',
      ...REFUSED,
      before: [webhook('opted-in', '/deny', backend, { matchLabels: { checked: 'yes' } })],
      after: [label('opted-in', { checked: 'yes' })],
    },
    {
      name: 'silent',
      isAdmitted: false,
      answers: ['cannot tell', 'cannot tell'],
      says: ['the dry run failed', 'webhook silent.example.test'],
      after: [webhook('silent', '/', { ...backend, port: 1 })],
    },
    {
      name: 'limits',
      ...REFUSED,
      says: ['minimum cpu', 'LimitRange sizes'],
      after: [limits('limits', { min: { cpu: '200m' } })],
    },
  ];
}

function admittedCases(backend: Backend): readonly AdmissionCase[] {
  return [
    {
      name: 'plain',
      ...ADMITTED,
      says: ['', 'whether the API admits new pods of plain/web'],
    },
    {
      name: 'named',
      ...ADMITTED,
      kind: 'statefulsets',
      before: policy('named', "object.metadata.name == 'web-0'"),
    },
    {
      name: 'old-rules',
      ...ADMITTED,
      says: ['', 'up to the webhook old-rules.example.test'],
      before: [
        enforce('old-rules', 'baseline'),
        webhook('old-rules', '/', backend),
        limits('old-rules', { max: { cpu: '1' } }),
      ],
      after: [
        [
          'PATCH',
          `${ADMISSION}/validatingwebhookconfigurations/old-rules`,
          { metadata: { labels: { release: '2' } } },
        ],
      ],
    },
    {
      name: 'harmless',
      isAdmitted: true,
      answers: ['yes', 'cannot tell'],
      after: [enforce('harmless', 'baseline')],
    },
  ];
}

const OBJECT_CASES: readonly AdmissionCase[] = [
  {
    name: 'account',
    ...REFUSED,
    says: ['"web" not found', 'ServiceAccount account/web does not exist'],
    pod: { serviceAccountName: 'web' },
    before: [create(inNamespace('account', 'serviceaccounts'), 'web')],
    after: [['DELETE', inNamespace('account', 'serviceaccounts/web')]],
  },
  {
    name: 'priority',
    ...REFUSED,
    pod: { priorityClassName: 'usual' },
    before: [create(PRIORITY_CLASSES, 'usual', { value: 0 })],
    after: [['DELETE', `${PRIORITY_CLASSES}/usual`]],
  },
  {
    name: 'runtime',
    ...REFUSED,
    pod: { runtimeClassName: 'sandbox' },
    before: [create(RUNTIME_CLASSES, 'sandbox', { handler: 'sandbox' })],
    after: [['DELETE', `${RUNTIME_CLASSES}/sandbox`]],
  },
  {
    name: 'unsized',
    ...REFUSED,
    says: ['must specify', 'ResourceQuota team'],
    after: [quota('unsized', { 'limits.memory': '1Gi' })],
  },
  {
    name: 'overdrawn',
    isAdmitted: false,
    answers: ['cannot tell', 'cannot tell'],
    after: [quota('overdrawn', { 'requests.cpu': '50m' })],
  },
  {
    name: 'grown',
    isAdmitted: false,
    answers: ['cannot tell', 'cannot tell'],
    after: [
      quota('grown', { 'requests.cpu': '100m' }),
      [
        'PATCH',
        '/apis/apps/v1/namespaces/grown/statefulsets/web',
        { spec: { template: { spec: { containers: containersWith('200m') } } } },
      ],
    ],
    kind: 'statefulsets',
  },
  { name: 'full', ...ADMITTED, before: [quota('full', { pods: '1', 'requests.cpu': '100m' })] },
  { name: 'counted', ...ADMITTED, kind: 'statefulsets', after: [quota('counted', { pods: '1' })] },
];

export function admissionCases(backend: Backend): readonly AdmissionCase[] {
  return [...policyCases(backend), ...admittedCases(backend), ...OBJECT_CASES];
}

function containersWith(cpu: string, volumeMounts: readonly object[] = []): readonly object[] {
  return [{ name: 'main', image: 'main', resources: { requests: { cpu } }, volumeMounts }];
}

/** The second node is cordoned, so that the pod starts on the first. */
export function placeOf({ name }: AdmissionCase): readonly ApiCall[] {
  const size = { cpu: '4', memory: '8Gi', pods: '110' };
  const status = { capacity: size, allocatable: size, conditions: [{ type: 'Ready', status: 'True' }] };
  return [
    create('/api/v1/namespaces', name),
    ...[`${name}-a`, `${name}-b`].flatMap((node, index): readonly ApiCall[] => [
      [
        'POST',
        '/api/v1/nodes',
        { metadata: { name: node, labels: { case: name } }, spec: { unschedulable: index > 0 }, status },
      ],
      create(NODE_LEASES, node, {
        spec: { holderIdentity: node, leaseDurationSeconds: 40, renewTime: microTime() },
      }),
    ]),
  ];
}

/** A StatefulSet mounts a claim, and keeps its pod when its template changes. */
export function workloadOf({ name, kind, pod }: AdmissionCase): readonly ApiCall[] {
  const labels = { app: 'web' };
  const containers = containersWith('100m', kind ? [{ name: 'data', mountPath: '/data' }] : []);
  const template = { metadata: { labels }, spec: { nodeSelector: { case: name }, containers, ...pod } };
  const spec = { replicas: 1, selector: { matchLabels: labels }, template };
  const path = `/apis/apps/v1/namespaces/${name}/${kind ?? 'deployments'}`;
  if (!kind) return [create(path, 'web', { spec })];
  const [accessModes, size] = [['ReadWriteMany'], { storage: '1Gi' }];
  const claim = {
    metadata: { name: 'data' },
    spec: { volumeName: name, accessModes, resources: { requests: size } },
  };
  return [
    create('/api/v1/persistentvolumes', name, {
      spec: { capacity: size, accessModes, nfs: { server: 'files.example.test', path: '/' } },
    }),
    create(path, 'web', {
      spec: { ...spec, updateStrategy: { type: 'OnDelete' }, volumeClaimTemplates: [claim] },
    }),
  ];
}
