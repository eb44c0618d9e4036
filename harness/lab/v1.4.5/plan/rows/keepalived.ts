// The steps of chapter 3.3.10 of the design document (keepalived), and of the installation chapters that have no number.
import { HAS_VIP_COMMAND } from '../names.ts';
import { stepsOfChapter, commandAction } from '../row.ts';

const HEALTH_CHECK_COMMAND = 'curl -k http://127.0.0.1:8080/healthz';

const KEEPALIVED_SETUP_STEPS = stepsOfChapter('3.3.10', [
  {
    id: 'health',
    on: 'masters',
    actions: [commandAction(HEALTH_CHECK_COMMAND, { expect: 'ok', repeated: true, timeoutS: 120 })],
    note: 'Runs the health check once before keepalived depends on it.',
  },
  {
    id: 'keepalived-install',
    seed: ['yum install -y keepalived'],
    on: 'masters',
    when: { keepalived: 'repository' },
    actions: [commandAction('yum install -y keepalived', { unless: 'rpm -q keepalived', timeoutS: 300 })],
  },
  {
    id: 'keepalived-localinstall',
    on: 'masters',
    when: { keepalived: 'rpm' },
    actions: [
      { kind: 'bring', from: 'keepalived', to: '/root' },
      commandAction('cd ~\nyum localinstall keepalived-*.rpm -y', {
        unless: 'rpm -q keepalived',
        timeoutS: 300,
      }),
    ],
    note: 'For hosts without access to a repository. The document only uses "yum install".',
  },
  {
    id: 'keepalived-conf',
    seed: ['vi /etc/keepalived/keepalived.conf', '2个从节点参考主节点相应配置即可'],
    on: 'masters',
    actions: [{ kind: 'write', path: '/etc/keepalived/keepalived.conf', file: 'keepalived.conf' }],
    finding: `The check "${HEALTH_CHECK_COMMAND}" lacks -f, so an apiserver that answers HTTP 500 counts as healthy, and -m, so a hanging apiserver blocks the check. This profile keeps both errors; the embedded one corrects them.`,
    note: 'The other masters get state BACKUP and their own priority.',
  },
  {
    id: 'keepalived-start',
    seed: ['systemctl restart keepalived', 'systemctl enable keepalived'],
    on: 'masters',
    actions: [commandAction('systemctl restart keepalived'), commandAction('systemctl enable keepalived')],
  },
  {
    id: 'nodes-ready-again',
    seed: ['kubectl get nodes'],
    on: 'first master',
    actions: [
      commandAction('kubectl get nodes', { expect: '{{everyoneReady}}', repeated: true, timeoutS: 120 }),
    ],
  },
]);

const KUBELET_DNS_STEPS = stepsOfChapter('其他的一些设置', [
  {
    id: 'kubelet-dns',
    seed: ['vi /etc/systemd/system/kubelet.service.d/10-kubeadm.conf'],
    on: 'every host',
    actions: [
      { kind: 'edit', path: '/etc/systemd/system/kubelet.service.d/10-kubeadm.conf', edit: 'cluster-dns' },
      commandAction('systemctl daemon-reload'),
      commandAction('systemctl restart kubelet'),
    ],
    finding:
      'The document omits daemon-reload and the restart of kubelet, without which the change has no effect.',
  },
]);

const ETCD_TROUBLESHOOTING_STEPS = stepsOfChapter('etcd排错', [
  {
    id: 'etcd-wipe',
    seed: ['删除每一个节点的/var/lib/etcd/etcd0x ...等目录', 'systemctl restart etcd', 'etcdctl member list'],
    on: 'etcd hosts',
    fate: 'not-run',
    finding:
      'Deleting the data of every member deletes the whole state of the cluster, as the document itself says in 3.2.',
    note: 'To replace a lost member, use "etcdctl member remove" and "member add" (scenario etcd-member-replaced).',
  },
]);

const KEEPALIVED_LOGGING_STEPS = stepsOfChapter('keepalived日志重定向', [
  {
    id: 'keepalived-options',
    seed: ['修改 /etc/sysconfig/keepalived'],
    on: 'masters',
    actions: [{ kind: 'edit', path: '/etc/sysconfig/keepalived', edit: 'keepalived-options' }],
  },
  {
    id: 'keepalived-again',
    seed: ['service keepalived restart'],
    on: 'masters',
    actions: [commandAction('service keepalived restart')],
  },
  {
    id: 'keepalived-syslog',
    seed: ['修改/etc/syslog.conf'],
    on: 'masters',
    fate: 'mended',
    actions: [
      { kind: 'write', path: '/etc/rsyslog.d/keepalived.conf', file: 'keepalived-syslog.conf' },
      commandAction('systemctl restart rsyslog'),
    ],
    finding: 'CentOS 7 uses rsyslog, which does not read /etc/syslog.conf and needs a restart after changes.',
  },
  {
    id: 'vip-returned',
    on: 'first master',
    actions: [
      commandAction(`for _ in $(seq 20) ; do if ${HAS_VIP_COMMAND} ; then break ; fi ; sleep 1 ; done`),
    ],
    note: 'After the restart of keepalived, another master can hold the VIP for a moment. With nopreempt it keeps it.',
  },
  {
    id: 'kubelet-reconnect',
    on: 'masters',
    actions: [
      commandAction('systemctl restart kubelet', {
        unless: `${HAS_VIP_COMMAND} || ! ss -tnp src {{vip}} | grep -q kubelet`,
      }),
    ],
    note: 'A kubelet that connected in that moment did so from the VIP. No answer reaches it, and its node would be NotReady for minutes.',
  },
]);

export const KEEPALIVED_INSTALL_STEPS = [
  ...KEEPALIVED_SETUP_STEPS,
  ...KUBELET_DNS_STEPS,
  ...ETCD_TROUBLESHOOTING_STEPS,
  ...KEEPALIVED_LOGGING_STEPS,
];
