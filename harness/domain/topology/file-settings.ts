// The settings that decide how a cluster behaves in a failure, and how to find each of them in the user's files.

export interface FileSetting {
  /** The programs whose files can contain the setting. A file belongs to a program if its path on the host contains that name. */
  readonly programs: readonly string[];
  /** Matches the setting with its value. Without a pattern, the files as a whole are meant. */
  readonly pattern?: RegExp;
}

const KEEPALIVED = ['keepalived'];
const BALANCERS = ['haproxy', 'nginx'];
const LEADERS = ['kube-controller-manager', 'kube-scheduler'];

/** Reports show the keys, and result.json stores them. */
export const FILE_SETTINGS = {
  'keepalived.conf': { programs: KEEPALIVED },
  advert_int: { programs: KEEPALIVED, pattern: /\badvert_int\s+\S+/ },
  preempt_delay: { programs: KEEPALIVED, pattern: /\bpreempt_delay\s+\S+/ },
  'interval, fall and timeout of vrrp_script': {
    programs: KEEPALIVED,
    pattern: /(?<![\w-])(interval|fall|timeout)\s+[\d.]+/,
  },
  'check of keepalived': {
    programs: KEEPALIVED,
    pattern: /\b(curl|wget|nc|ncat|killall|pidof|pgrep|systemctl|ss)(?=\s)/,
  },
  garp_master_refresh: { programs: KEEPALIVED, pattern: /\b(vrrp_)?garp_master_refresh\s+\S+/ },
  'health checks of the balancer': {
    programs: BALANCERS,
    pattern: /\b(inter|fastinter|fall|timeout\s+(check|connect)|proxy_connect_timeout)\s+\d\w*/,
  },
  'manifest of kube-vip': { programs: ['kube-vip'] },
  'lease of kube-vip': {
    programs: ['kube-vip'],
    pattern: /\bvip_(leaseduration|renewdeadline|retryperiod)\b/,
  },
  'election-timeout of etcd': { programs: ['etcd'], pattern: /election[-_]timeout(=\d+)?/i },
  'etcd-servers': { programs: ['kube-apiserver'], pattern: /\betcd-servers\b/ },
  'leader-elect-lease-duration': {
    programs: LEADERS,
    pattern: /\b(leader-elect-(lease-duration|retry-period)(=\w+)?|(leaseDuration|retryPeriod):\s*\w+)/,
  },
  'node-monitor-grace-period': {
    programs: ['kube-controller-manager'],
    pattern: /\bnode-monitor-grace-period(=\w+)?/,
  },
} as const satisfies Record<string, FileSetting>;

export type FileSettingName = keyof typeof FILE_SETTINGS;

/** Where the user's files have a setting. */
export interface SettingPlace {
  /** The user's files, each as "path" or "path:line". */
  readonly files: readonly string[];
  /** The setting as it is written there, such as "advert_int 10". Empty if the files leave it at its default. */
  readonly values: readonly string[];
}
