// The Kubernetes objects that `holdfast attach --context` creates in a cluster.
import { readFile } from 'node:fs/promises';
import { onlyOn } from '../../domain/node-affinity.ts';
import { shellQuote } from '../host.ts';
import { ACCESS_PORT } from './host-access.ts';

export const NAMESPACE = 'holdfast-access';
/** The label that marks a namespace whose pods keep running until `holdfast down`. */
export const STAYS = 'holdfast.stays';
/** The name of the pod in which holdfast runs. Its container has the same name. */
export const COMMAND_POD = 'holdfast-command';
/** holdfast's state folder inside the command pod. */
export const STATE_IN_POD = '/var/lib/holdfast';
const ACCOUNT = 'holdfast-access';
/** The deadline of a pod that starts an SSH server. It is longer than an image pull should take. */
const DEADLINE_S = 300;

/**
 * Runs the script in $0 in the namespaces of the host. The output becomes the pod's termination message, so reading it needs no further
 * RBAC permissions.
 */
const ENTER_HOST = `exec > /dev/termination-log 2>&1
[ -d /proc/1/root/run/systemd/system ] || { echo 'the host does not run systemd, which heals faults when holdfast cannot'; exit 1; }
exec nsenter -t 1 -m -u -i -n -p sh -c "$0"`;

const ON_HOST = {
  tolerations: [{ operator: 'Exists' }],
  hostNetwork: true,
  serviceAccountName: ACCOUNT,
  automountServiceAccountToken: false,
};

export interface KubeObject {
  readonly apiVersion: 'v1' | 'apps/v1';
  readonly kind: 'Namespace' | 'ServiceAccount' | 'Pod' | 'DaemonSet';
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly [part: string]: unknown;
}

export interface AccessPlan {
  /** The nodes on which a pod starts an SSH server on the host and then exits. */
  readonly opened: readonly string[];
  /** The nodes on which the SSH server runs in a persistent pod. */
  readonly staying: readonly string[];
  /** The node on which holdfast itself runs. */
  readonly fromNode?: string | undefined;
  readonly image: string;
  /** holdfast's public SSH key. */
  readonly publicKey: string;
}

export function podsStay({ staying, fromNode }: Pick<AccessPlan, 'staying' | 'fromNode'>): boolean {
  return staying.length > 0 || fromNode !== undefined;
}

/** Returns the objects in the order in which they must be created. */
export async function accessObjects(plan: AccessPlan): Promise<readonly KubeObject[]> {
  const { opened, staying, fromNode, image, publicKey } = plan;
  const read = (name: string): Promise<string> => readFile(new URL(name, import.meta.url), 'utf8');
  const settings = `port=${ACCESS_PORT}\nkey=${shellQuote([publicKey])}\n`;
  const open = `${settings}${await read('open.sh')}`;
  const stay = `${settings}units=$(cat << 'UNITS'\n${await read('units.sh')}UNITS\n)\n${await read('stay.sh')}`;
  const labels = {
    'pod-security.kubernetes.io/enforce': 'privileged',
    ...(podsStay(plan) && { [STAYS]: 'true' }),
  };
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE, labels } },
    // The "default" service account appears some time after its namespace, and pods that use it are rejected until then.
    {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { name: ACCOUNT, namespace: NAMESPACE },
      automountServiceAccountToken: false,
    },
    ...opened.map((node) => openingPod(node, image, open)),
    ...(staying.length > 0 ? [stayingPods(staying, image, stay)] : []),
    ...(fromNode === undefined ? [] : [commandPod(fromNode, image)]),
  ];
}

function privileged(image: string, command: readonly string[]): object {
  const securityContext = { privileged: true };
  return { name: 'access', image, imagePullPolicy: 'IfNotPresent', command, securityContext };
}

function openingPod(node: string, image: string, script: string): KubeObject {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: node, namespace: NAMESPACE },
    spec: {
      // Setting nodeName bypasses the scheduler, so the pod also runs on a cordoned node.
      nodeName: node,
      ...ON_HOST,
      hostPID: true,
      restartPolicy: 'Never',
      activeDeadlineSeconds: DEADLINE_S,
      terminationGracePeriodSeconds: 0,
      containers: [privileged(image, ['sh', '-c', ENTER_HOST, script])],
    },
  };
}

/** Uses a DaemonSet, because its pods stay on drained nodes and return after a node has been shut down. */
function stayingPods(nodes: readonly string[], image: string, script: string): KubeObject {
  const labels = { app: NAMESPACE };
  const container = {
    ...privileged(image, ['sh', '-c', script]),
    terminationMessagePolicy: 'FallbackToLogsOnError',
    volumeMounts: [{ name: 'host', mountPath: '/host', mountPropagation: 'HostToContainer' }],
  };
  const spec = {
    affinity: onlyOn(nodes),
    ...ON_HOST,
    // The kubelet does not evict pods with this priority class.
    priorityClassName: 'system-node-critical',
    hostPID: true,
    containers: [container],
    volumes: [{ name: 'host', hostPath: { path: '/' } }],
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: NAMESPACE, namespace: NAMESPACE },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}

/**
 * Returns the idle pod in which holdfast's commands run. The pod uses the host network, so that it depends on neither the pod network nor
 * the cluster DNS.
 */
function commandPod(node: string, image: string): KubeObject {
  const container = {
    name: COMMAND_POD,
    image,
    imagePullPolicy: 'IfNotPresent',
    command: ['tini', '--', 'sleep', 'infinity'],
    // Without a CPU request, any other pod on the node could delay holdfast's samples.
    resources: { requests: { cpu: '500m' } },
    // tcpdump needs this capability.
    securityContext: { capabilities: { add: ['NET_RAW'] } },
    volumeMounts: [{ name: 'state', mountPath: STATE_IN_POD }],
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: COMMAND_POD, namespace: NAMESPACE },
    spec: {
      nodeName: node,
      ...ON_HOST,
      containers: [container],
      volumes: [{ name: 'state', emptyDir: {} }],
    },
  };
}
