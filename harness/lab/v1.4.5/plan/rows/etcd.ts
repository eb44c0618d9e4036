// The steps of chapter 3.2 of the design document, which installs the external etcd.
import { stepsOfChapter, commandAction } from '../row.ts';

/** This command succeeds on a host without firewalld, where the steps that stop firewalld are skipped. */
export const HAS_NO_FIREWALLD_COMMAND = '! systemctl cat firewalld.service';

export const ETCD_INSTALL_STEPS = stepsOfChapter('3.2', [
  {
    id: 'etcd-bring',
    on: 'etcd hosts',
    when: { etcd: 'rpm' },
    actions: [
      { kind: 'bring', from: 'etcd', to: '/root' },
      commandAction('cd ~\nyum localinstall etcd-*.rpm -y', { unless: 'rpm -q etcd', timeoutS: 300 }),
    ],
    note: 'For hosts without access to a repository. The document assumes that etcd is installed.',
  },
  {
    id: 'etcd-install',
    on: 'etcd hosts',
    when: { etcd: 'repository' },
    actions: [commandAction('yum install -y etcd', { unless: 'rpm -q etcd', timeoutS: 300 })],
    note: 'The document assumes that etcd is installed.',
  },
  {
    id: 'etcd-conf',
    seed: ['vi /etc/etcd/etcd.conf'],
    on: 'etcd hosts',
    actions: [{ kind: 'write', path: '/etc/etcd/etcd.conf', file: 'etcd.conf' }],
    note: 'holdfast writes the file instead of editing it, with the name and addresses of each member.',
  },
  {
    id: 'etcd-firewall',
    seed: ['iptables -F'],
    on: 'etcd hosts',
    fate: 'replaced',
    actions: [
      commandAction('systemctl stop firewalld', { unless: HAS_NO_FIREWALLD_COMMAND }),
      commandAction('systemctl disable firewalld', { unless: HAS_NO_FIREWALLD_COMMAND }),
    ],
    finding:
      'Flushing the table also deletes the rules of kube-proxy, Docker and the pod network, and firewalld restores its own at the next start.',
    note: 'holdfast never flushes a table. It stops firewalld, which blocks etcd; the document does that only in 3.3.5.',
  },
  {
    id: 'etcd-restart',
    seed: ['systemctl restart etcd'],
    on: 'etcd hosts',
    actions: [
      commandAction('systemctl restart etcd', { timeoutS: 120 }),
      commandAction('systemctl enable etcd'),
    ],
    note: 'All members start together, because the first one waits for a majority. holdfast also enables the unit, which the document omits; otherwise etcd would not start after a reboot.',
  },
  {
    id: 'etcd-members',
    seed: ['etcdctl member list'],
    on: 'first etcd host',
    actions: [commandAction('etcdctl member list', { expect: '{{etcdMembers}}', repeated: true })],
    finding: 'Two members tolerate no failure: if one is down, the API cannot write (see holdfast lint).',
  },
]);
