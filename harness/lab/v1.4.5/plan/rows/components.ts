// The steps of chapters 3.3.7 to 3.3.9 of the design document: kube-dns and kube-discovery on the control-plane nodes, and leader election.
import { chapter, command } from '../row.ts';

const KUBE_DNS = 'deployment kube-dns -n kube-system';
const ON_MASTERS = `kubectl get ${KUBE_DNS} -o yaml | grep -q 'kubeadm.alpha.kubernetes.io/role: master'`;

const AS_DEPLOYMENT = chapter('3.3.7', [
  {
    id: 'dns-deployment-export',
    seed: [`kubectl get ${KUBE_DNS} -o yaml > kube-dns-deployment.yaml`],
    on: 'first master',
    when: { dns: 'deployment' },
    actions: [
      command(`cd ~\nkubectl get ${KUBE_DNS} -o yaml > kube-dns-deployment.yaml`, {
        unless: 'test -s ~/kube-dns-deployment.yaml',
      }),
    ],
  },
  {
    id: 'dns-deployment-edit',
    seed: ['改变其nodeSelector'],
    on: 'first master',
    when: { dns: 'deployment' },
    actions: [{ kind: 'edit', path: '/root/kube-dns-deployment.yaml', edit: 'kube-dns-on-masters' }],
    note: 'Also removes fields that the server has set (status, uid, resourceVersion …).',
  },
  {
    id: 'dns-deployment-exchange',
    seed: [
      `kubectl delete ${KUBE_DNS}`,
      'kubectl apply -f kube-dns-deployment.yaml',
      `kubectl scale ${KUBE_DNS} --replicas=3`,
    ],
    on: 'first master',
    when: { dns: 'deployment' },
    actions: [
      command(`kubectl delete ${KUBE_DNS}`, { unless: `! kubectl get ${KUBE_DNS} || ${ON_MASTERS}` }),
      command('cd ~\nkubectl apply -f kube-dns-deployment.yaml'),
      command(`kubectl scale ${KUBE_DNS} --replicas={{masterCount}}`),
    ],
    finding:
      'The cluster has no DNS between delete and apply. Nothing ensures that the three replicas run on different masters.',
  },
]);

const AS_DAEMONSET = chapter('3.3.7', [
  {
    id: 'dns-daemonset-export',
    seed: [`kubectl get ${KUBE_DNS} -o yaml > kube-dns-daemonset.yaml`],
    on: 'first master',
    when: { dns: 'daemonset' },
    actions: [
      command(`cd ~\nkubectl get ${KUBE_DNS} -o yaml > kube-dns-daemonset.yaml`, {
        unless: 'test -s ~/kube-dns-daemonset.yaml',
      }),
    ],
  },
  {
    id: 'dns-daemonset-edit',
    seed: ['改造为DaemonSet'],
    on: 'first master',
    when: { dns: 'daemonset' },
    actions: [{ kind: 'edit', path: '/root/kube-dns-daemonset.yaml', edit: 'kube-dns-as-daemonset' }],
    note: 'The "pitfalls" that the document mentions are fields that a DaemonSet does not have: replicas, strategy, status.',
  },
  {
    id: 'dns-daemonset-exchange',
    seed: [`kubectl delete ${KUBE_DNS}`],
    on: 'first master',
    when: { dns: 'daemonset' },
    actions: [command(`kubectl delete ${KUBE_DNS}`, { unless: `! kubectl get ${KUBE_DNS}` })],
  },
  {
    id: 'dns-daemonset-apply',
    seed: ['kube-dns-daemonset.yaml'],
    on: 'first master',
    fate: 'mended',
    when: { dns: 'daemonset' },
    actions: [command('cd ~\nkubectl apply -f kube-dns-daemonset.yaml')],
    finding: 'Only the file name is given; "kubectl apply -f" is missing.',
  },
]);

const DISCOVERY = chapter('3.3.8', [
  {
    id: 'discovery-scale',
    seed: ['对其扩容，指定replicas=3'],
    on: 'first master',
    actions: [command('kubectl scale deployment kube-discovery -n kube-system --replicas={{masterCount}}')],
    note: 'The document describes this without a command. The deployment already has an affinity to the masters.',
  },
]);

const LEADER_ELECTION = chapter('3.3.9', [
  {
    id: 'controller-manager-manifest',
    seed: ['vi /etc/kubernetes/manifests/kube-controller-manager.json'],
    on: 'masters',
    actions: [
      {
        kind: 'edit',
        path: '/etc/kubernetes/manifests/kube-controller-manager.json',
        edit: 'leader-elect',
      },
    ],
    note: 'Adds "--leader-elect" if it is missing. This version of kubeadm already sets it.',
  },
  {
    id: 'scheduler-manifest',
    seed: ['vi /etc/kubernetes/manifests/kube-scheduler.json'],
    on: 'masters',
    actions: [{ kind: 'edit', path: '/etc/kubernetes/manifests/kube-scheduler.json', edit: 'leader-elect' }],
  },
]);

export const COMPONENT_ROWS = [...AS_DEPLOYMENT, ...AS_DAEMONSET, ...DISCOVERY, ...LEADER_ELECTION];
