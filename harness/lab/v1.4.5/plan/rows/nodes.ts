// The steps of chapters 3.3.5 and 3.3.6 of the design document, which join the workers and label all nodes.
import { chapter, command } from '../row.ts';
import { NO_FIREWALLD } from './etcd.ts';

const ROLE = 'kubeadm.alpha.kubernetes.io/role';
const SEEDS_JOIN = 'kubeadm join --token=6c7750.6c759069627a3c78 10.10.102.21';

const JOIN = chapter('3.3.5', [
  {
    id: 'join',
    seed: [SEEDS_JOIN],
    on: 'nodes',
    actions: [
      command('kubeadm join --token={{token}} {{vip}}', {
        unless: 'test -s /etc/kubernetes/kubelet.conf',
        expect: 'Node join complete:',
        timeoutS: 300,
      }),
    ],
    note: 'kubeadm retries by itself; holdfast watches its output for the known error.',
  },
  {
    id: 'repair-no-route',
    seed: ['setenforce 0', 'systemctl stop firewalld', 'systemctl disable firewalld'],
    on: 'every host',
    fate: 'repair',
    error: { during: 'join', message: /failed to request cluster info.*: no route to host/, isRetried: true },
    actions: [
      command('setenforce 0', { acceptExitCodes: [0, 1, 127] }),
      command('systemctl stop firewalld', { unless: NO_FIREWALLD }),
      command('systemctl disable firewalld', { unless: NO_FIREWALLD }),
    ],
    finding:
      'The cause is the firewall of the master. SELinux is not involved, and setenforce only lasts until the next reboot.',
    note: 'If kubeadm join reports "no route to host" for the discovery service. holdfast does this on every host, because the document does not say where. setenforce fails if SELinux is disabled.',
  },
  {
    id: 'join-log',
    seed: [SEEDS_JOIN],
    on: 'nodes',
    note: 'The document repeats the command with its output. The running join continues once the firewall is stopped.',
  },
  {
    id: 'nodes-ready',
    seed: ['kubectl get nodes', 'kubectl get pods -n kube-system'],
    on: 'first master',
    actions: [
      command('kubectl get nodes', { expect: '{{everyoneReady}}', repeated: true, timeoutS: 300 }),
      command('kubectl get pods -n kube-system', {
        expect: 'kube-apiserver-[\\s\\S]*kube-discovery-[\\s\\S]*kube-dns-',
      }),
    ],
  },
]);

/**
 * Returns a command that succeeds if the node already has the role label. The check is needed because `kubectl label` fails if the label
 * exists, and kubeadm already labels the first control-plane node.
 */
function labelled(role: string): string {
  return `kubectl get nodes -l ${ROLE}=${role} | grep -q '^{{each}} '`;
}

const LABELS = chapter('3.3.6', [
  {
    id: 'label-masters',
    seed: [
      `kubectl label node 10-10-102-91.node ${ROLE}=master`,
      `kubectl label node 10-10-102-92.node ${ROLE}=master`,
      `kubectl label node 10-10-102-93.node ${ROLE}=master`,
    ],
    on: 'first master',
    fate: 'mended',
    actions: [
      command(`kubectl label node {{each}} ${ROLE}=master`, {
        forEach: 'masters',
        unless: labelled('master'),
      }),
    ],
    finding: 'The masters are named 10-10-102-91.master and so on; a node 10-10-102-91.node does not exist.',
  },
  {
    id: 'label-nodes',
    seed: [
      `kubectl label node 10-10-103-96.node ${ROLE}=node`,
      `kubectl label node 10-10-103-97.node ${ROLE}=node`,
    ],
    on: 'first master',
    actions: [
      command(`kubectl label node {{each}} ${ROLE}=node`, { forEach: 'nodes', unless: labelled('node') }),
    ],
  },
]);

export const NODE_ROWS = [...JOIN, ...LABELS];
