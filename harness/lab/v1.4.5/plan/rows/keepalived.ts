// The steps of chapter 3.3.10 of the design document (keepalived), and of the installation chapters that have no number.
import { HAS_VIP } from '../names.ts';
import { chapter, command } from '../row.ts';

const HEALTH = 'curl -k http://127.0.0.1:8080/healthz';

const KEEPALIVED = chapter('3.3.10', [
  {
    id: 'health',
    on: 'masters',
    actions: [command(HEALTH, { expect: 'ok', repeated: true, timeoutS: 120 })],
    note: 'Runs the health check once before keepalived depends on it.',
  },
  {
    id: 'keepalived-install',
    seed: ['yum install -y keepalived'],
    on: 'masters',
    when: { keepalived: 'repository' },
    actions: [command('yum install -y keepalived', { unless: 'rpm -q keepalived', timeoutS: 300 })],
  },
  {
    id: 'keepalived-localinstall',
    on: 'masters',
    when: { keepalived: 'rpm' },
    actions: [
      { kind: 'bring', from: 'keepalived', to: '/root' },
      command('cd ~\nyum localinstall keepalived-*.rpm -y', { unless: 'rpm -q keepalived', timeoutS: 300 }),
    ],
    note: 'For hosts without access to a repository. The document only uses "yum install".',
  },
  {
    id: 'keepalived-conf',
    seed: ['vi /etc/keepalived/keepalived.conf', '2个从节点参考主节点相应配置即可'],
    on: 'masters',
    actions: [{ kind: 'write', path: '/etc/keepalived/keepalived.conf', file: 'keepalived.conf' }],
    finding: `The check "${HEALTH}" lacks -f, so an apiserver that answers HTTP 500 counts as healthy, and -m, so a hanging apiserver blocks the check. This profile keeps both errors; the embedded one corrects them.`,
    note: 'The other masters get state BACKUP and their own priority.',
  },
  {
    id: 'keepalived-start',
    seed: ['systemctl restart keepalived', 'systemctl enable keepalived'],
    on: 'masters',
    actions: [command('systemctl restart keepalived'), command('systemctl enable keepalived')],
  },
  {
    id: 'nodes-ready-again',
    seed: ['kubectl get nodes'],
    on: 'first master',
    actions: [command('kubectl get nodes', { expect: '{{everyoneReady}}', repeated: true, timeoutS: 120 })],
  },
]);

const SETTINGS = chapter('其他的一些设置', [
  {
    id: 'kubelet-dns',
    seed: ['vi /etc/systemd/system/kubelet.service.d/10-kubeadm.conf'],
    on: 'every host',
    actions: [
      { kind: 'edit', path: '/etc/systemd/system/kubelet.service.d/10-kubeadm.conf', edit: 'cluster-dns' },
      command('systemctl daemon-reload'),
      command('systemctl restart kubelet'),
    ],
    finding:
      'The document omits daemon-reload and the restart of kubelet, without which the change has no effect.',
  },
]);

const ETCD_REPAIR = chapter('etcd排错', [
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

const LOG = chapter('keepalived日志重定向', [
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
    actions: [command('service keepalived restart')],
  },
  {
    id: 'keepalived-syslog',
    seed: ['修改/etc/syslog.conf'],
    on: 'masters',
    fate: 'mended',
    actions: [
      { kind: 'write', path: '/etc/rsyslog.d/keepalived.conf', file: 'keepalived-syslog.conf' },
      command('systemctl restart rsyslog'),
    ],
    finding: 'CentOS 7 uses rsyslog, which does not read /etc/syslog.conf and needs a restart after changes.',
  },
  {
    id: 'vip-returned',
    on: 'first master',
    actions: [command(`for _ in $(seq 20) ; do if ${HAS_VIP} ; then break ; fi ; sleep 1 ; done`)],
    note: 'After the restart of keepalived, another master can hold the VIP for a moment. With nopreempt it keeps it.',
  },
  {
    id: 'kubelet-reconnect',
    on: 'masters',
    actions: [
      command('systemctl restart kubelet', {
        unless: `${HAS_VIP} || ! ss -tnp src {{vip}} | grep -q kubelet`,
      }),
    ],
    note: 'A kubelet that connected in that moment did so from the VIP. No answer reaches it, and its node would be NotReady for minutes.',
  },
]);

export const KEEPALIVED_ROWS = [...KEEPALIVED, ...SETTINGS, ...ETCD_REPAIR, ...LOG];
