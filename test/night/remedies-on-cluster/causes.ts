// For every cause: the words of its remedy, and what following them means.
import { ALL_MEMBERS, onMasters, type Scripts } from './findings.ts';

export interface CauseRemedy {
  /** A part of its text. */
  readonly says: string;
  /** A recorded run that has the cause, if need be with a limit. Without one, the words are looked up in the rule. */
  readonly shownBy?: readonly [run: string, limit?: string];
  /** On the test cluster. */
  readonly follow?: Scripts;
  /** A note of lint that is the price of following it, and that the remedy names. */
  readonly brings?: string;
  /** A finding of lint that advises the same change, and is tried with it. */
  readonly like?: string;
  /** Why it changes no setting. */
  readonly nothingToSet?: string;
}

const flags = (program: string, ...pairs: readonly string[]): string =>
  [...pairs.map((pair) => `set_flag ${program} ${pair}`), `restart ${program}`].join('; ');

/** Ends the changes of their files. */
export const RESTART = onMasters('restart kubelet; restart keepalived');

const CONF = '/etc/keepalived/keepalived.conf';
const LEASE = [
  'leader-elect-lease-duration 15s',
  'leader-elect-renew-deadline 10s',
  'leader-elect-retry-period 1s',
];
const USE_ALL_MEMBERS: CauseRemedy = {
  says: 'List all etcd members in --etcd-servers',
  shownBy: ['v1.34.3-stacked-etcd'],
  follow: onMasters(flags('kube-apiserver', `etcd-servers ${ALL_MEMBERS}`)),
};

export const CAUSE_REMEDIES: Readonly<Record<string, CauseRemedy>> = {
  // First, because etcd takes minutes to restart without it.
  'own-apiserver-without-etcd': USE_ALL_MEMBERS,
  'lost-own-etcd-member': USE_ALL_MEMBERS,
  'kube-vip-keeps-lease': {
    says: 'status.hostIP',
    shownBy: ['v1.34.3-kube-vip-daemon-set'],
    like: 'kube-vip-keeps-lease',
  },
  'kube-vip-releases-late': {
    says: 'vip_renewdeadline=11',
    shownBy: ['v1.34.3-kube-vip-failures'],
    like: 'kube-vip-releases-late',
  },
  'kube-vip-misses-renewal': {
    says: '--election-timeout=1000 (now 2500) and --heartbeat-interval=100',
    shownBy: ['v1.34.3-kube-vip-failures'],
    follow: onMasters(
      `${flags('etcd', 'election-timeout 1000', 'heartbeat-interval 100')}; eventually ask_etcd endpoint health`,
    ),
  },
  'kube-vip-asks-lost-member': {
    says: 'only the etcd member of its own host',
    nothingToSet: 'the test cluster begins so',
  },
  'holders-lose-each-other': {
    says: 'Configure the VIP as 10.10.102.21/32',
    shownBy: ['../cases/two-holders-and-a-mask'],
    like: 'vip-mask',
  },
  'etcd-connects-from-the-vip': {
    says: 'Configure the VIP as 10.10.102.21/32',
    shownBy: ['../cases/etcd-from-the-vip'],
    like: 'vip-mask',
  },
  'member-returns-without-leader': {
    says: 'only the etcd member of its own host',
    shownBy: ['v1.34.3-member-returns'],
    nothingToSet: 'the test cluster begins so',
  },
  'apiserver-keeps-silent-member': {
    says: 'only the etcd member of its own host',
    shownBy: ['../cases/apiserver-keeps-silent-member', 'api-read outage 2s'],
    nothingToSet: 'the test cluster begins so',
  },
  'endpoint-on-one-host': {
    says: 'move an unused address',
    shownBy: ['../cases/only-balancer-off'],
    nothingToSet: 'the test cluster has a VIP',
  },
  'no-other-master': { says: 'Add two control-plane nodes', nothingToSet: 'the test cluster has three' },
  'vip-waits-for-lease': {
    says: 'Let keepalived manage the VIP',
    nothingToSet: 'it does so on the test cluster',
  },
  'etcd-without-quorum': {
    says: 'Run 3 etcd members',
    shownBy: ['v1.36.2-etcd-member-down', 'api-write outage 5s'],
    like: 'etcd-tolerates-nothing',
  },
  'etcd-elects-no-leader': { says: 'reach each other on the peer port', like: 'path-between-members' },
  'ready-without-etcd': {
    says: 'request /livez',
    shownBy: ['v1.36.2-etcd-member-down'],
    follow: onMasters('edit /etc/keepalived/check_apiserver.sh s/healthz/livez/g'),
  },
  'vip-does-not-move': { says: 'finding.remedy', like: 'weight-too-small' },
  'vip-stays-without-balancer': {
    says: '/readyz with curl -fk',
    shownBy: ['../cases/nginx-hangs-unnoticed'],
    like: 'check-ignores-balancer',
  },
  'blind-health-check': { says: 'Add -f to curl', like: 'check-ignores-errors' },
  'check-kept-succeeding': {
    says: 'exit with an error',
    shownBy: ['../cases/check-always-succeeds'],
    like: 'no-check',
  },
  'check-never-ran': {
    says: 'LF line ends',
    shownBy: ['../cases/check-never-runs'],
    like: 'check-cannot-start',
  },
  'check-was-disabled': {
    says: 'set script_user',
    shownBy: ['../cases/check-never-runs'],
    like: 'no-script-user',
  },
  'hanging-health-check': {
    says: 'keepalived.check.interval=1s',
    shownBy: ['v1.34.3-hang-apiserver'],
    follow: onMasters(`edit ${CONF} 's/interval 2/interval 1/'`),
  },
  'holder-cut-from-etcd': {
    says: 'Shorten the health check',
    follow: onMasters(`edit ${CONF} 's/interval 2/interval 1/'`),
  },
  'slow-health-check': {
    says: 'advertInterval=1s (now 2s), keepalived.check.interval=1s (now 2s), keepalived.check.fall=2',
    shownBy: ['v1.33.4-upgrade'],
    follow: onMasters(
      `edit ${CONF} 's/(advert_int|interval) 2/\\1 1/; s/fall 3/fall 2/'; restart keepalived`,
    ),
  },
  'missed-gratuitous-arp': {
    says: 'garp_master_refresh 10',
    shownBy: ['v1.36.2-drop-vrrp-only'],
    follow: onMasters(`edit ${CONF} '/advert_int/a garp_master_refresh 10'`),
  },
  'standbys-take-over-together': {
    says: 'garp_lower_prio_delay 1',
    follow: onMasters(`edit ${CONF} '/advert_int/a garp_lower_prio_delay 1'`),
  },
  'brief-takeover': {
    says: 'garp_lower_prio_delay 1',
    follow: onMasters(`edit ${CONF} '/advert_int/a garp_lower_prio_delay 1'`),
  },
  'connections-from-the-vip': {
    says: 'use the address of its own host',
    follow: onMasters('edit kubelet.conf "s/$VIP/$(at $(hostname))/"'),
  },
  'connection-outlasts-check': { says: 'on-marked-down shutdown-sessions', like: 'balancer-keeps-sessions' },
  'balancer-keeps-lost-server': { says: 'option httpchk GET /readyz', like: 'balancer-checks-port-only' },
  'balancer-uses-unready-apiserver': {
    says: 'option httpchk GET /readyz',
    like: 'balancer-checks-port-only',
  },
  'missed-changes': {
    says: 'HTTP2_READ_IDLE_TIMEOUT_SECONDS=5 (default 30) and HTTP2_PING_TIMEOUT_SECONDS=3',
    shownBy: ['v1.34.3-roll-after-vip-moved'],
    follow: {
      'cp-a': `eventually kubectl -n kube-system set env daemonset kube-proxy HTTP2_READ_IDLE_TIMEOUT_SECONDS=5 HTTP2_PING_TIMEOUT_SECONDS=3`,
    },
  },
  'pods-of-a-dead-node': {
    says: '--node-monitor-grace-period=20s',
    shownBy: ['v1.34.3-webhook', 'service outage 5s'],
    follow: onMasters(flags('kube-controller-manager', 'node-monitor-grace-period 20s')),
  },
  'leader-lease-not-expired': {
    says: 'lease-duration=15s (now 90s), --leader-elect-renew-deadline=10s (now 60s), --leader-elect-retry-period=1s',
    shownBy: ['v1.34.3-long-lease'],
    follow: onMasters(`${flags('kube-controller-manager', ...LEASE)}; ${flags('kube-scheduler', ...LEASE)}`),
  },
  'restart-back-off': {
    says: 'crashLoopBackOff.maxContainerRestartPeriod',
    // The gate is on from v1.35, which the remedy names as its condition.
    follow: onMasters(`edit /var/lib/kubelet/config.yaml /^crashLoopBackOff/d
      add /var/lib/kubelet/config.yaml 'crashLoopBackOff: {maxContainerRestartPeriod: 10s}\nfeatureGates: {KubeletCrashLoopBackOffMax: true}'`),
  },
  'rejected-certificate': {
    says: 'kubeadm init phase certs apiserver --config',
    follow: {
      'cp-b': `eventually is_ready
      { echo "apiServer: {certSANs: [$VIP]}"; kubectl --server https://$(at cp-b):6443 -n kube-system get configmap kubeadm-config -o jsonpath={.data.ClusterConfiguration} | grep -v ^apiServer; } > /root/cluster.yaml
      add /root/cluster.yaml "---\n$(grep ^apiVersion /root/cluster.yaml)\nkind: InitConfiguration\nlocalAPIEndpoint: {advertiseAddress: $(at cp-b)}"
      mv pki/apiserver.{crt,key} /root; kubeadm init phase certs apiserver --config /root/cluster.yaml`,
    },
  },
  'unreachable-webhook': { says: 'at least two replicas', like: 'dns-on-one-node' },
  'node-cannot-reach-api': {
    says: 'Open port 8443 on cp-2',
    shownBy: ['../cases/workers-cut-off-by-a-firewall'],
    like: 'vip-blocked',
  },
  'node-keeps-lost-server': {
    says: 'HTTP2_READ_IDLE_TIMEOUT_SECONDS=5 and HTTP2_PING_TIMEOUT_SECONDS=5',
    shownBy: ['../cases/kubelet-keeps-dead-connection'],
    follow: onMasters(`mkdir -p /etc/systemd/system/kubelet.service.d
      printf '[Service]\\nEnvironment=HTTP2_READ_IDLE_TIMEOUT_SECONDS=5 HTTP2_PING_TIMEOUT_SECONDS=5\\n' > /etc/systemd/system/kubelet.service.d/ping.conf
      systemctl daemon-reload`),
  },
  'second-holder-cannot-serve': {
    says: 'Remove the weight from the health check',
    brings: 'check-without-weight',
    follow: onMasters(`edit ${CONF} '/^ *weight /d'`),
  },
  'vip-returns-too-early': {
    says: 'Put a load balancer behind the VIP',
    shownBy: ['../cases/vip-returns-too-early'],
    nothingToSet: 'it needs another program',
  },
  'impaired-holder-keeps-vip': {
    says: 'Put a load balancer on other hosts',
    nothingToSet: 'it needs more hosts',
  },
  'slow-etcd-leader': { says: 'etcdctl move-leader', nothingToSet: 'it is about hardware and alerts' },
  'all-pods-on-one-node': { says: 'topologySpreadConstraints', nothingToSet: 'it is about the application' },
  'unreachable-pods-stay-ready': {
    says: 'internalTrafficPolicy',
    nothingToSet: 'it is about the application',
  },
  'busy-machine': { says: 'Run the scenario again', nothingToSet: 'it is about the machine' },
};
