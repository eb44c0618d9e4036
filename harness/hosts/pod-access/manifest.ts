// What `holdfast attach --context` creates on a cluster.
import { readFile } from 'node:fs/promises';
import { onlyOn } from '../../domain/node-affinity.ts';
import { shellQuote } from '../host.ts';
import { ACCESS_PORT } from './host-access.ts';

export const NAMESPACE = 'holdfast-access';
/** Label of a namespace whose pods stay until `holdfast down`. */
export const STAYS = 'holdfast.stays';
/** Name of the pod in which holdfast runs, and of its container. */
export const COMMAND_POD = 'holdfast-command';
/** Its state folder. */
export const STATE_IN_POD = '/var/lib/holdfast';
const ACCOUNT = 'holdfast-access';
/** Longer than pulling an image should take. */
const DEADLINE_S = 300;

/** $0 is the script for the host. Its output becomes the status of the pod, so reading it needs no further rights. */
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
  /** Nodes on which a pod starts the host's SSH server, and ends. */
  readonly opened: readonly string[];
  /** Nodes on which the pod is the SSH server. */
  readonly staying: readonly string[];
  /** The node on which holdfast itself runs. */
  readonly fromNode?: string | undefined;
  readonly image: string;
  /** Of holdfast. */
  readonly publicKey: string;
}

export function podsStay({ staying, fromNode }: Pick<AccessPlan, 'staying' | 'fromNode'>): boolean {
  return staying.length > 0 || fromNode !== undefined;
}

/** Each after those that it needs. */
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
    // The account "default" appears some time after its namespace, and pods are rejected until then.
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
      // Not scheduled, so that it also runs on nodes that are cordoned.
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

/** A DaemonSet, because its pods stay on drained nodes, and return after a shutdown. */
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
    // kubelet does not evict such pods.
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

/** It waits for commands. On the host's network, so that it needs neither the network of pods nor the cluster's DNS. */
function commandPod(node: string, image: string): KubeObject {
  const container = {
    name: COMMAND_POD,
    image,
    imagePullPolicy: 'IfNotPresent',
    command: ['tini', '--', 'sleep', 'infinity'],
    // Without a request, every other pod would delay its samples.
    resources: { requests: { cpu: '500m' } },
    // For tcpdump.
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
