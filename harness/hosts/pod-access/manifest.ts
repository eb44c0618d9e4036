// The Kubernetes objects that `holdfast attach --context` creates in a cluster.
import { readFile } from 'node:fs/promises';
import { affinityForNodes } from '../../domain/workloads/node-affinity.ts';
import { shellQuote } from '../host.ts';
import { ACCESS_PORT } from './host-access.ts';

export const ACCESS_NAMESPACE = 'holdfast-access';
/** The label that marks a namespace whose pods keep running until `holdfast down`. */
export const PERSISTENT_PODS_LABEL = 'holdfast.stays';
/** The name of the pod in which holdfast runs. Its container has the same name. */
export const COMMAND_POD = 'holdfast-command';
/** holdfast's state folder inside the command pod. */
export const POD_STATE_FOLDER = '/var/lib/holdfast';
const SERVICE_ACCOUNT = 'holdfast-access';
/** The deadline of a pod that starts an SSH server. It is longer than an image pull should take. */
const SETUP_POD_DEADLINE_S = 300;

/**
 * Runs the script in $0 in the namespaces of the host. The output becomes the pod's termination message, so reading it needs no further
 * RBAC permissions.
 */
const ENTER_HOST_SCRIPT = `exec > /dev/termination-log 2>&1
[ -d /proc/1/root/run/systemd/system ] || { echo 'the host does not run systemd, which heals faults when holdfast cannot'; exit 1; }
exec nsenter -t 1 -m -u -i -n -p sh -c "$0"`;

const HOST_NETWORK_POD_SPEC = {
  tolerations: [{ operator: 'Exists' }],
  hostNetwork: true,
  serviceAccountName: SERVICE_ACCOUNT,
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

export interface PodAccessPlan {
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

export function hasPersistentPods({
  staying,
  fromNode,
}: Pick<PodAccessPlan, 'staying' | 'fromNode'>): boolean {
  return staying.length > 0 || fromNode !== undefined;
}

/** Returns the objects in the order in which they must be created. */
export async function podAccessManifests(plan: PodAccessPlan): Promise<readonly KubeObject[]> {
  const { opened, staying, fromNode, image, publicKey } = plan;
  const read = (name: string): Promise<string> => readFile(new URL(name, import.meta.url), 'utf8');
  const settings = `port=${ACCESS_PORT}\nkey=${shellQuote([publicKey])}\n`;
  const open = `${settings}${await read('open.sh')}`;
  const stay = `${settings}units=$(cat << 'UNITS'\n${await read('units.sh')}UNITS\n)\n${await read('stay.sh')}`;
  const labels = {
    'pod-security.kubernetes.io/enforce': 'privileged',
    ...(hasPersistentPods(plan) && { [PERSISTENT_PODS_LABEL]: 'true' }),
  };
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: ACCESS_NAMESPACE, labels } },
    // The "default" service account appears some time after its namespace, and pods that use it are rejected until then.
    {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { name: SERVICE_ACCOUNT, namespace: ACCESS_NAMESPACE },
      automountServiceAccountToken: false,
    },
    ...opened.map((node) => sshdSetupPod(node, image, open)),
    ...(staying.length > 0 ? [sshdDaemonSet(staying, image, stay)] : []),
    ...(fromNode === undefined ? [] : [commandPod(fromNode, image)]),
  ];
}

function privilegedContainer(image: string, command: readonly string[]): object {
  const securityContext = { privileged: true };
  return { name: 'access', image, imagePullPolicy: 'IfNotPresent', command, securityContext };
}

function sshdSetupPod(node: string, image: string, script: string): KubeObject {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: node, namespace: ACCESS_NAMESPACE },
    spec: {
      // Setting nodeName bypasses the scheduler, so the pod also runs on a cordoned node.
      nodeName: node,
      ...HOST_NETWORK_POD_SPEC,
      hostPID: true,
      restartPolicy: 'Never',
      activeDeadlineSeconds: SETUP_POD_DEADLINE_S,
      terminationGracePeriodSeconds: 0,
      containers: [privilegedContainer(image, ['sh', '-c', ENTER_HOST_SCRIPT, script])],
    },
  };
}

/** Uses a DaemonSet, because its pods stay on drained nodes and return after a node has been shut down. */
function sshdDaemonSet(nodes: readonly string[], image: string, script: string): KubeObject {
  const labels = { app: ACCESS_NAMESPACE };
  const container = {
    ...privilegedContainer(image, ['sh', '-c', script]),
    terminationMessagePolicy: 'FallbackToLogsOnError',
    volumeMounts: [{ name: 'host', mountPath: '/host', mountPropagation: 'HostToContainer' }],
  };
  const spec = {
    affinity: affinityForNodes(nodes),
    ...HOST_NETWORK_POD_SPEC,
    // The kubelet does not evict pods with this priority class.
    priorityClassName: 'system-node-critical',
    hostPID: true,
    containers: [container],
    volumes: [{ name: 'host', hostPath: { path: '/' } }],
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: ACCESS_NAMESPACE, namespace: ACCESS_NAMESPACE },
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
    volumeMounts: [{ name: 'state', mountPath: POD_STATE_FOLDER }],
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: COMMAND_POD, namespace: ACCESS_NAMESPACE },
    spec: {
      nodeName: node,
      ...HOST_NETWORK_POD_SPEC,
      containers: [container],
      volumes: [{ name: 'state', emptyDir: {} }],
    },
  };
}
