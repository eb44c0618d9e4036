// The steps of chapters 3.3.2 to 3.3.4 of the design document: the VIP, kubeadm init and its errors, the other control-plane nodes, and the
// pod network.
import { HAS_VIP_COMMAND, KUBEADM_INIT_LOG, V145_VERSION } from '../names.ts';
import { stepsOfChapter, commandAction } from '../row.ts';

const KUBEADM_INIT_COMMAND = `kubeadm init --api-advertise-addresses={{vip}} --external-etcd-endpoints={{etcdEndpoints}} --use-kubernetes-version ${V145_VERSION}`;
const DOCUMENTED_INIT_COMMAND = `kubeadm init --api-advertise-addresses=10.10.102.21 --external-etcd-endpoints=http://10.10.103.96:2379,http://10.10.103.97:2379 --use-kubernetes-version ${V145_VERSION}`;
const PRINT_ETCD_IMAGE_ID = 'docker images -q gcr.io/google_containers/etcd-amd64';
const INIT_SUCCESS_MESSAGE = 'Kubernetes master initialised successfully!';
/** This archive of /etc/kubernetes contains private keys, so it is deleted after the copy. */
const ETC_KUBERNETES_ARCHIVE = '/root/etc-kubernetes.tar.gz';

/** This command succeeds if the host has the VIP, or if keepalived already manages the VIP. */
const IS_VIP_SET_UP_COMMAND = `${HAS_VIP_COMMAND} || systemctl --quiet is-active keepalived`;

const KUBE_PROXY_DAEMONSET_ARGS = 'daemonset kube-proxy-amd64 -n kube-system';
const NO_CONNTRACK_LIMIT_FLAG = '--conntrack-max-per-core=0';

const FIRST_MASTER_STEPS = stepsOfChapter('3.3.2', [
  {
    id: 'vip-ip',
    seed: ['ip addr add 10.10.102.21/24 dev eth0'],
    on: 'first master',
    when: { vip: 'ip' },
    actions: [commandAction('ip addr add {{vipCidr}} dev {{interface}}', { unless: IS_VIP_SET_UP_COMMAND })],
  },
  {
    id: 'vip-ifconfig',
    seed: ['ifconfig eth0:0 10.10.102.21 netmask 255.255.255.0 up'],
    on: 'first master',
    when: { vip: 'ifconfig' },
    actions: [
      commandAction('ifconfig {{interface}}:0 {{vip}} netmask {{vipNetmask}} up', {
        unless: IS_VIP_SET_UP_COMMAND,
      }),
    ],
  },
  {
    id: 'vip-down',
    seed: ['sudo ifconfig eth0:0 down'],
    on: 'first master',
    fate: 'not-run',
    note: 'keepalived takes over the address in 3.3.10. Removing it by hand would disconnect the cluster from its API.',
  },
  {
    id: 'init',
    seed: [DOCUMENTED_INIT_COMMAND],
    on: 'first master',
    actions: [
      commandAction(KUBEADM_INIT_COMMAND, {
        unless: `grep -q '${INIT_SUCCESS_MESSAGE}' ${KUBEADM_INIT_LOG}`,
        expect: `${INIT_SUCCESS_MESSAGE}[\\s\\S]*kubeadm join --token=\\w+\\.\\w+ {{vip}}`,
        timeoutS: 600,
        keepIn: KUBEADM_INIT_LOG,
      }),
    ],
    note: 'holdfast reads the token from the output and keeps it in a file on the host that only root can read, because the document says to note it ("记录token").',
  },
  {
    id: 'repair-kubernetes-not-empty',
    seed: ['rm -rf /etc/kubernetes'],
    on: 'first master',
    fate: 'repair',
    error: { during: 'init', message: /\/etc\/kubernetes is not empty/ },
    actions: [commandAction('rm -rf /etc/kubernetes')],
    note: 'If kubeadm init reports "/etc/kubernetes is not empty".',
  },
  {
    id: 'repair-etcd-not-empty',
    seed: ['rm -rf /var/lib/etcd'],
    on: 'first master',
    fate: 'repair',
    error: { during: 'init', message: /\/var\/lib\/etcd is not empty/, deletesEtcdData: true },
    actions: [commandAction('rm -rf /var/lib/etcd')],
    note: 'If kubeadm init reports "/var/lib/etcd is not empty". holdfast refuses this on hosts that run an etcd member.',
  },
  {
    id: 'repair-port-in-use',
    seed: ['docker rmi etcd_imageid'],
    on: 'first master',
    fate: 'repair',
    error: { during: 'init', message: /Port 2379 is in use/ },
    actions: [
      commandAction(`docker ps -aq --filter ancestor=$(${PRINT_ETCD_IMAGE_ID}) | xargs -r docker rm -f`),
      commandAction(`docker rmi $(${PRINT_ETCD_IMAGE_ID})`),
    ],
    finding:
      'The port is in use because a container of the image runs. Docker refuses to remove an image whose container runs.',
    note: 'If kubeadm init reports "Port 2379 is in use". holdfast first removes the container.',
  },
  {
    id: 'init-log',
    seed: [DOCUMENTED_INIT_COMMAND],
    on: 'first master',
    note: 'The document repeats the command with its output, which holdfast compares.',
  },
  {
    id: 'kube-proxy-limit',
    on: 'first master',
    actions: [
      commandAction(
        `cd ~
kubectl get ${KUBE_PROXY_DAEMONSET_ARGS} -o yaml --export | sed 's|^\\( *- \\)--kubeconfig=.*|&\\n\\1${NO_CONNTRACK_LIMIT_FLAG}|' > kube-proxy.yaml
kubectl replace --force --cascade -f kube-proxy.yaml -n kube-system`,
        {
          // A lab's host can write its private copy of that setting, but its pods cannot.
          unless: `! systemd-detect-virt --container --quiet || kubectl get ${KUBE_PROXY_DAEMONSET_ARGS} -o yaml | grep -q -e ${NO_CONNTRACK_LIMIT_FLAG}`,
        },
      ),
    ],
    note: 'Only on hosts that are containers: there kube-proxy ends because it may not write nf_conntrack_max.',
  },
]);

const OTHER_MASTER_STEPS = stepsOfChapter('3.3.3', [
  {
    id: 'masters-in-order',
    seed: ['按照以上顺序安装master2节点以及master3节点'],
    on: 'other masters',
    note: 'holdfast performs chapter 3.3.1 on every host.',
  },
  {
    id: 'masters-pack',
    on: 'first master',
    actions: [commandAction(`umask 077\ntar -C /etc/kubernetes -czf ${ETC_KUBERNETES_ARCHIVE} .`)],
    note: 'Prepares the next step.',
  },
  {
    id: 'masters-copy',
    seed: [
      '复制master1 的/etc/kubernetes/并启动kubelet',
      'scp -r /etc/kubernetes/* root@10.10.102.92:/etc/kubernetes/',
      'scp -r /etc/kubernetes/* root@10.10.102.93:/etc/kubernetes/',
    ],
    on: 'other masters',
    fate: 'replaced',
    actions: [
      { kind: 'hand-over', path: ETC_KUBERNETES_ARCHIVE },
      commandAction(`mkdir -p /etc/kubernetes\ntar -C /etc/kubernetes -xzf ${ETC_KUBERNETES_ARCHIVE}`, {
        unless: 'test -s /etc/kubernetes/admin.conf',
      }),
      commandAction(`rm -f ${ETC_KUBERNETES_ARCHIVE}`),
      commandAction('systemctl start kubelet'),
    ],
    finding:
      "All masters share master1's keys and certificates, including those of its kubelet. If one master is compromised, all are.",
    note: 'holdfast copies the files, so the masters need no SSH access to each other.',
  },
  {
    id: 'masters-unpack',
    on: 'first master',
    actions: [commandAction(`rm -f ${ETC_KUBERNETES_ARCHIVE}`)],
    note: 'Deletes the copied keys.',
  },
]);

const POD_NETWORK_STEPS = stepsOfChapter('3.3.4', [
  {
    id: 'network-images',
    on: 'every host',
    actions: [
      { kind: 'bring', from: 'network', to: '/root' },
      commandAction(
        'cd ~\nfor tar in network/*.tar ; do\n  if test -e $tar ; then docker load -i $tar ; fi\ndone',
        { timeoutS: 300 },
      ),
    ],
    note: 'Loads the images of the pod network, for hosts without access to a registry.',
  },
  {
    id: 'network',
    seed: ['部署网络方案'],
    on: 'first master',
    fate: 'mended',
    actions: [commandAction('cd ~\nkubectl apply -f network')],
    finding: 'The chapter has no commands. A later list of pods shows weave-net.',
    note: 'holdfast applies the manifests of the bundle, of weave or another pod network.',
  },
]);

export const MASTER_INSTALL_STEPS = [...FIRST_MASTER_STEPS, ...OTHER_MASTER_STEPS, ...POD_NETWORK_STEPS];
