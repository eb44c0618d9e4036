// The steps of chapters 3.3.5 and 3.3.6 of the design document, which join the workers and label all nodes.
import { stepsOfChapter, commandAction } from '../row.ts';
import { HAS_NO_FIREWALLD_COMMAND } from './etcd.ts';

const NODE_ROLE_LABEL = 'kubeadm.alpha.kubernetes.io/role';
const DOCUMENTED_JOIN_COMMAND = 'kubeadm join --token=6c7750.6c759069627a3c78 10.10.102.21';

const NODE_JOIN_STEPS = stepsOfChapter('3.3.5', [
  {
    id: 'join',
    seed: [DOCUMENTED_JOIN_COMMAND],
    on: 'nodes',
    actions: [
      commandAction('kubeadm join --token={{token}} {{vip}}', {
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
      commandAction('setenforce 0', { acceptExitCodes: [0, 1, 127] }),
      commandAction('systemctl stop firewalld', { unless: HAS_NO_FIREWALLD_COMMAND }),
      commandAction('systemctl disable firewalld', { unless: HAS_NO_FIREWALLD_COMMAND }),
    ],
    finding:
      'The cause is the firewall of the master. SELinux is not involved, and setenforce only lasts until the next reboot.',
    note: 'If kubeadm join reports "no route to host" for the discovery service. holdfast does this on every host, because the document does not say where. setenforce fails if SELinux is disabled.',
  },
  {
    id: 'join-log',
    seed: [DOCUMENTED_JOIN_COMMAND],
    on: 'nodes',
    note: 'The document repeats the command with its output. The running join continues once the firewall is stopped.',
  },
  {
    id: 'nodes-ready',
    seed: ['kubectl get nodes', 'kubectl get pods -n kube-system'],
    on: 'first master',
    actions: [
      commandAction('kubectl get nodes', { expect: '{{everyoneReady}}', repeated: true, timeoutS: 300 }),
      commandAction('kubectl get pods -n kube-system', {
        expect: 'kube-apiserver-[\\s\\S]*kube-discovery-[\\s\\S]*kube-dns-',
      }),
    ],
  },
]);

/**
 * Returns a command that succeeds if the node already has the role label. The check is needed because `kubectl label` fails if the label
 * exists, and kubeadm already labels the first control-plane node.
 */
function hasRoleLabelCommand(role: string): string {
  return `kubectl get nodes -l ${NODE_ROLE_LABEL}=${role} | grep -q '^{{each}} '`;
}

const NODE_LABEL_STEPS = stepsOfChapter('3.3.6', [
  {
    id: 'label-masters',
    seed: [
      `kubectl label node 10-10-102-91.node ${NODE_ROLE_LABEL}=master`,
      `kubectl label node 10-10-102-92.node ${NODE_ROLE_LABEL}=master`,
      `kubectl label node 10-10-102-93.node ${NODE_ROLE_LABEL}=master`,
    ],
    on: 'first master',
    fate: 'mended',
    actions: [
      commandAction(`kubectl label node {{each}} ${NODE_ROLE_LABEL}=master`, {
        forEach: 'masters',
        unless: hasRoleLabelCommand('master'),
      }),
    ],
    finding: 'The masters are named 10-10-102-91.master and so on; a node 10-10-102-91.node does not exist.',
  },
  {
    id: 'label-nodes',
    seed: [
      `kubectl label node 10-10-103-96.node ${NODE_ROLE_LABEL}=node`,
      `kubectl label node 10-10-103-97.node ${NODE_ROLE_LABEL}=node`,
    ],
    on: 'first master',
    actions: [
      commandAction(`kubectl label node {{each}} ${NODE_ROLE_LABEL}=node`, {
        forEach: 'nodes',
        unless: hasRoleLabelCommand('node'),
      }),
    ],
  },
]);

export const NODE_INSTALL_STEPS = [...NODE_JOIN_STEPS, ...NODE_LABEL_STEPS];
