// The steps of chapters 3.3.7 to 3.3.9 of the design document: kube-dns and kube-discovery on the control-plane nodes, and leader election.
import { stepsOfChapter, commandAction } from '../row.ts';

const KUBE_DNS_DEPLOYMENT_ARGS = 'deployment kube-dns -n kube-system';
const IS_DNS_ON_MASTERS_COMMAND = `kubectl get ${KUBE_DNS_DEPLOYMENT_ARGS} -o yaml | grep -q 'kubeadm.alpha.kubernetes.io/role: master'`;

const DNS_DEPLOYMENT_STEPS = stepsOfChapter('3.3.7', [
  {
    id: 'dns-deployment-export',
    seed: [`kubectl get ${KUBE_DNS_DEPLOYMENT_ARGS} -o yaml > kube-dns-deployment.yaml`],
    on: 'first master',
    when: { dns: 'deployment' },
    actions: [
      commandAction(`cd ~\nkubectl get ${KUBE_DNS_DEPLOYMENT_ARGS} -o yaml > kube-dns-deployment.yaml`, {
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
      `kubectl delete ${KUBE_DNS_DEPLOYMENT_ARGS}`,
      'kubectl apply -f kube-dns-deployment.yaml',
      `kubectl scale ${KUBE_DNS_DEPLOYMENT_ARGS} --replicas=3`,
    ],
    on: 'first master',
    when: { dns: 'deployment' },
    actions: [
      commandAction(`kubectl delete ${KUBE_DNS_DEPLOYMENT_ARGS}`, {
        unless: `! kubectl get ${KUBE_DNS_DEPLOYMENT_ARGS} || ${IS_DNS_ON_MASTERS_COMMAND}`,
      }),
      commandAction('cd ~\nkubectl apply -f kube-dns-deployment.yaml'),
      commandAction(`kubectl scale ${KUBE_DNS_DEPLOYMENT_ARGS} --replicas={{masterCount}}`),
    ],
    finding:
      'The cluster has no DNS between delete and apply. Nothing ensures that the three replicas run on different masters.',
  },
]);

const DNS_DAEMONSET_STEPS = stepsOfChapter('3.3.7', [
  {
    id: 'dns-daemonset-export',
    seed: [`kubectl get ${KUBE_DNS_DEPLOYMENT_ARGS} -o yaml > kube-dns-daemonset.yaml`],
    on: 'first master',
    when: { dns: 'daemonset' },
    actions: [
      commandAction(`cd ~\nkubectl get ${KUBE_DNS_DEPLOYMENT_ARGS} -o yaml > kube-dns-daemonset.yaml`, {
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
    seed: [`kubectl delete ${KUBE_DNS_DEPLOYMENT_ARGS}`],
    on: 'first master',
    when: { dns: 'daemonset' },
    actions: [
      commandAction(`kubectl delete ${KUBE_DNS_DEPLOYMENT_ARGS}`, {
        unless: `! kubectl get ${KUBE_DNS_DEPLOYMENT_ARGS}`,
      }),
    ],
  },
  {
    id: 'dns-daemonset-apply',
    seed: ['kube-dns-daemonset.yaml'],
    on: 'first master',
    fate: 'mended',
    when: { dns: 'daemonset' },
    actions: [commandAction('cd ~\nkubectl apply -f kube-dns-daemonset.yaml')],
    finding: 'Only the file name is given; "kubectl apply -f" is missing.',
  },
]);

const KUBE_DISCOVERY_STEPS = stepsOfChapter('3.3.8', [
  {
    id: 'discovery-scale',
    seed: ['对其扩容，指定replicas=3'],
    on: 'first master',
    actions: [
      commandAction('kubectl scale deployment kube-discovery -n kube-system --replicas={{masterCount}}'),
    ],
    note: 'The document describes this without a command. The deployment already has an affinity to the masters.',
  },
]);

const LEADER_ELECTION_STEPS = stepsOfChapter('3.3.9', [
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

export const COMPONENT_INSTALL_STEPS = [
  ...DNS_DEPLOYMENT_STEPS,
  ...DNS_DAEMONSET_STEPS,
  ...KUBE_DISCOVERY_STEPS,
  ...LEADER_ELECTION_STEPS,
];
