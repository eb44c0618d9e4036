// Draws a set of nodes and workloads, and the nodes that it loses. Sets share a cluster: each has its own namespace, region and nodes.
import { microTime } from '../../fixtures/stand-in-kubelets.ts';
import { ZONE_LABEL } from '../../../harness/domain/zones.ts';
import { seededRandom } from '../../../harness/util/random.ts';

const HOSTNAME = 'kubernetes.io/hostname';
const REGION = 'topology.kubernetes.io/region';
const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
const DEDICATED = { key: 'dedicated', value: 'db', effect: 'NoSchedule' };
export const PRIORITY_CLASS = 'important';

/** The path of its collection, and the object. */
export type Manifest = readonly [path: string, object: object];

export interface DrawnSet {
  readonly name: string;
  readonly nodes: readonly string[];
  readonly lost: readonly string[];
  readonly cordoned: readonly string[];
  readonly manifests: readonly Manifest[];
  /** Created when the pods run, because it may reject its own. */
  readonly webhook: Manifest | undefined;
}

export interface Backend {
  readonly port: number;
  readonly caBundle: string;
}

class Dice {
  readonly #random: () => number;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  chance(share: number): boolean {
    return this.#random() < share;
  }

  oneOf<T>(...all: readonly T[]): T {
    return all[Math.floor(this.#random() * all.length)] as T;
  }
}

interface Place {
  readonly dice: Dice;
  readonly set: string;
  readonly nodes: readonly { readonly name: string; readonly zone: string }[];
}

export function drawSet(set: string, seed: number, backend: Backend): DrawnSet {
  const dice = new Dice(seed);
  const zones = dice.oneOf(1, 2, 3);
  const nodes = Array.from({ length: dice.oneOf(2, 3, 3, 4, 5, 6) }, (_, index) => ({
    name: `${set}-n${index}`,
    zone: `${set}-z${index % zones}`,
  }));
  const place = { dice, set, nodes };
  const apps = Array.from({ length: dice.oneOf(3, 4, 5, 6) }, (_, index) => `app${index}`);
  const [one, other] = [dice.oneOf(...nodes), dice.oneOf(...nodes)];
  const zone = zones > 1 ? nodes.filter((node) => node.zone === one.zone) : [one];
  const lost = dice
    .oneOf([one], [one], [one], [one], zone, [...new Set([one, other])])
    .map(({ name }) => name);
  const hasWebhook = dice.chance(0.2);
  const service = {
    metadata: { name: 'hook' },
    spec: { selector: { app: 'app0' }, ports: [{ port: 443, targetPort: backend.port }] },
  };
  return {
    name: set,
    nodes: nodes.map(({ name }) => name),
    lost,
    cordoned: nodes.flatMap(({ name }) => (dice.chance(0.07) ? name : [])),
    manifests: [
      ['/api/v1/namespaces', { metadata: { name: set } }],
      ...nodes.flatMap((node) => nodeOf(place, node)),
      ...apps.flatMap((app, index) => workloadOf(place, app, apps.slice(0, index))),
      ...(hasWebhook ? [[`/api/v1/namespaces/${set}/services`, service] as const] : []),
    ],
    webhook: hasWebhook ? webhookOf(place, backend) : undefined,
  };
}

/** Adds random disruption budgets to a set. Some budgets cover two workloads, so a pod can have two budgets. */
export function withDrawnBudgets(set: DrawnSet, seed: number): DrawnSet {
  const dice = new Dice(seed);
  const budget = (apps: readonly string[]): Manifest => [
    `/apis/policy/v1/namespaces/${set.name}/poddisruptionbudgets`,
    {
      metadata: { name: apps.join('-') },
      spec: {
        selector: { matchExpressions: [{ key: 'app', operator: 'In', values: apps }] },
        [dice.oneOf('minAvailable', 'maxUnavailable', 'maxUnavailable')]: dice.oneOf<number | string>(
          1,
          1,
          1,
          2,
          '50%',
        ),
      },
    },
  ];
  const own = ['app0', 'app1', 'app2', 'app3'].flatMap((app) => (dice.chance(0.4) ? [budget([app])] : []));
  return {
    ...set,
    manifests: [...set.manifests, ...own, ...(dice.chance(0.15) ? [budget(['app1', 'app2'])] : [])],
  };
}

function nodeOf({ dice, set }: Place, { name, zone }: Place['nodes'][number]): readonly Manifest[] {
  const size = { cpu: dice.oneOf('2', '4', '4', '8'), memory: dice.oneOf('4Gi', '8Gi', '16Gi'), pods: '110' };
  const labels = { [HOSTNAME]: name, [ZONE_LABEL]: zone, [REGION]: set, disk: dice.oneOf('ssd', 'hdd') };
  const conditions = [{ type: 'Ready', status: 'True' }];
  const lease = { holderIdentity: name, leaseDurationSeconds: 40, renewTime: microTime() };
  return [
    [
      '/api/v1/nodes',
      {
        metadata: { name, labels },
        spec: { taints: dice.chance(0.15) ? [DEDICATED] : [] },
        status: { capacity: size, allocatable: size, conditions },
      },
    ],
    ['/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases', { metadata: { name }, spec: lease }],
  ];
}

function workloadOf(place: Place, app: string, earlier: readonly string[]): readonly Manifest[] {
  const { dice, set } = place;
  const kind = dice.oneOf(
    'pods',
    'daemonsets',
    'statefulsets',
    'statefulsets',
    ...Array<string>(8).fill('deployments'),
  );
  const metadata = { name: app, labels: { app } };
  const hasVolume = kind === 'deployments' && dice.chance(0.15);
  const volumes = hasVolume ? [{ name: 'data', persistentVolumeClaim: { claimName: app } }] : [];
  const spec = { ...podOf(place, app, earlier), volumes };
  if (kind === 'pods') return [[`/api/v1/namespaces/${set}/pods`, { metadata, spec }]];
  const controller = {
    ...(kind !== 'daemonsets' && { replicas: dice.oneOf(1, 1, 2, 2, 3, 4) }),
    selector: { matchLabels: { app } },
    template: { metadata: { labels: { app } }, spec },
  };
  return [
    ...(hasVolume ? volumeOf(place, app) : []),
    [`/apis/apps/v1/namespaces/${set}/${kind}`, { metadata, spec: controller }],
  ];
}

function podOf({ dice, set, nodes }: Place, app: string, earlier: readonly string[]): object {
  const requests = {
    cpu: dice.oneOf('0', '100m', '250m', '500m', '1', '1500m'),
    memory: dice.oneOf('0', '128Mi', '512Mi', '1Gi', '3Gi'),
  };
  const term = (of: string): object => ({
    labelSelector: { matchLabels: { app: of } },
    topologyKey: dice.oneOf(HOSTNAME, HOSTNAME, ZONE_LABEL),
  });
  const elsewhere = {
    key: ZONE_LABEL,
    operator: dice.oneOf('In', 'NotIn'),
    values: [dice.oneOf(...nodes).zone],
  };
  const spread = {
    ...term(app),
    maxSkew: dice.oneOf(1, 1, 2),
    whenUnsatisfiable: dice.oneOf('DoNotSchedule', 'DoNotSchedule', 'ScheduleAnyway'),
    nodeTaintsPolicy: dice.oneOf('Honor', 'Ignore'),
  };
  const unreachable = { key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute' };
  return {
    containers: [
      {
        name: 'main',
        image: 'main',
        resources: { requests },
        ports: dice.chance(0.07) ? [{ containerPort: 80, hostPort: 80 }] : [],
      },
    ],
    initContainers: dice.chance(0.1)
      ? [{ name: 'init', image: 'init', resources: { requests: { cpu: '2' } } }]
      : [],
    nodeSelector: { [REGION]: set, ...(dice.chance(0.15) && { disk: 'ssd' }) },
    affinity: {
      ...(dice.chance(0.1) && {
        nodeAffinity: { [REQUIRED]: { nodeSelectorTerms: [{ matchExpressions: [elsewhere] }] } },
      }),
      ...(dice.chance(0.25) && {
        podAntiAffinity: { [REQUIRED]: [term(dice.oneOf(app, app, app, earlier[0] ?? app))] },
      }),
      ...(dice.chance(0.1) && { podAffinity: { [REQUIRED]: [term(dice.oneOf(app, ...earlier))] } }),
    },
    topologySpreadConstraints: dice.chance(0.25) ? [spread] : [],
    tolerations: [
      ...(dice.chance(0.3) ? [DEDICATED] : []),
      ...(dice.chance(0.15)
        ? [{ ...unreachable, ...dice.oneOf({}, { tolerationSeconds: 0 }, { tolerationSeconds: 12 }) }]
        : []),
    ],
    ...(dice.chance(0.05) && { priorityClassName: PRIORITY_CLASS }),
  };
}

function volumeOf({ dice, set, nodes }: Place, app: string): readonly Manifest[] {
  const { name: node, zone } = dice.oneOf(...nodes);
  const [key, value] = dice.oneOf([HOSTNAME, node], [ZONE_LABEL, zone]);
  const [name, accessModes, size] = [`${set}-${app}`, ['ReadWriteOnce'], { storage: '1Gi' }];
  const nodeAffinity = {
    required: { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: 'In', values: [value] }] }] },
  };
  return [
    [
      '/api/v1/persistentvolumes',
      { metadata: { name }, spec: { capacity: size, accessModes, local: { path: '/data' }, nodeAffinity } },
    ],
    [
      `/api/v1/namespaces/${set}/persistentvolumeclaims`,
      { metadata: { name: app }, spec: { volumeName: name, accessModes, resources: { requests: size } } },
    ],
  ];
}

/** The pods of app0 serve it. */
function webhookOf({ dice, set }: Place, { caBundle }: Backend): Manifest {
  const webhook = {
    name: `${set}.example.test`,
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    timeoutSeconds: 10,
    clientConfig: { caBundle, service: { namespace: set, name: 'hook' } },
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': set } },
    objectSelector: dice.chance(0.6)
      ? { matchExpressions: [{ key: 'app', operator: 'NotIn', values: ['app0'] }] }
      : {},
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
  };
  return [
    '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations',
    { metadata: { name: set }, webhooks: [webhook] },
  ];
}
