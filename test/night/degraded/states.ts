// Ways in which the test cluster (variant balanced) is degraded before a host is lost. cp-a has the VIP, and cp-b is next.
export interface DegradedState {
  readonly what: string;
  /** Host → script with the functions of test/night/defects/helpers.sh. */
  readonly put?: Readonly<Record<string, string>>;
  /** Host → what a boot takes back, and must be done again. */
  readonly afterBoot?: Readonly<Record<string, string>>;
  /** A host that is switched off already. */
  readonly off?: string;
  /** The API does not show it, so the answer with a kubeconfig alone says that it is not about this. */
  readonly needsHosts?: true;
}

const withoutPod = (
  name: string,
): string => `mv manifests/${name}.yaml /root/; undo mv /root/${name}.yaml $PWD/manifests/
  is_gone() { ! pkill -9 -f '^${name} -'; }; sleep 2; eventually is_gone`;
const withoutUnit = (name: string): string =>
  `systemctl disable --now ${name}; undo systemctl enable --now ${name}`;
const onStandbys = (script: string): Record<string, string> => ({ 'cp-b': script, 'cp-c': script });
const CUT = 'INPUT -s $(at cp-c) -p tcp -m multiport --ports 2380 -j DROP';

export const STATES: Readonly<Record<string, DegradedState>> = {
  'member-down': { what: 'etcd is stopped on cp-c', put: { 'cp-c': withoutPod('etcd') } },
  'host-off': { what: 'cp-c is switched off', off: 'cp-c' },
  'member-never-started': {
    what: 'a fourth member of etcd has never started',
    put: {
      'cp-a': `eventually ask_etcd member add spare --peer-urls https://$(at worker-2):2380
      undo "eventually ask_etcd member remove $(ask_etcd member list | grep unstarted | cut -d , -f 1)"`,
    },
    needsHosts: true,
  },
  'followers-apart': {
    what: 'the members on cp-b and cp-c cannot connect',
    put: {
      'cp-a':
        'ask_etcd --endpoints $(at cp-a):2379,$(at cp-b):2379,$(at cp-c):2379 move-leader $(ask_etcd member list | grep cp-a | cut -d , -f 1)',
      'cp-b': `iptables -I ${CUT}; undo "iptables -D ${CUT}"`,
    },
    afterBoot: { 'cp-b': `iptables -I ${CUT}` },
    needsHosts: true,
  },
  'one-apiserver-down': {
    what: 'the apiserver is stopped on cp-b',
    put: { 'cp-b': withoutPod('kube-apiserver') },
  },
  'two-apiservers-down': {
    what: 'the apiservers are stopped on cp-b and cp-c',
    put: onStandbys(withoutPod('kube-apiserver')),
  },
  'two-schedulers-down': {
    what: 'the schedulers are stopped on cp-b and cp-c',
    put: onStandbys(withoutPod('kube-scheduler')),
  },
  'no-standby': {
    what: 'keepalived is stopped on cp-b and cp-c',
    put: onStandbys(withoutUnit('keepalived')),
    needsHosts: true,
  },
  'one-proxy-down': { what: 'HAProxy is stopped on cp-b', put: { 'cp-b': withoutUnit('haproxy') } },
  'two-proxies-down': {
    what: 'HAProxy is stopped on cp-b and cp-c',
    put: onStandbys(withoutUnit('haproxy')),
    needsHosts: true,
  },
};

/** Each is a part of the night. */
export const HALVES: Readonly<Record<string, readonly string[]>> = {
  etcd: Object.keys(STATES).slice(0, 5),
  programs: Object.keys(STATES).slice(5),
};
