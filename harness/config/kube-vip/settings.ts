// Reads kube-vip's settings from its flags and environment variables, as kube-vip does (cmd/kube-vip.go and pkg/kubevip). It works for both
// manifests and running processes.
import type { KubeVipLease } from '../../domain/description.ts';
import {
  KUBE_VIP_LEASE_NAME,
  DEFAULT_KUBE_VIP_TIMES,
  kubeVipDefaults,
  type KubeVipTimes,
} from '../../domain/kube-vip.ts';
import { isPlaceholderValue } from '../placeholders.ts';

/** kube-vip's settings, keyed by the name of the environment variable. */
export type KubeVipSettings = Readonly<Record<string, string>>;

/** Maps each boolean flag to the equivalent environment variable. */
const BOOLEAN_FLAG_VARIABLES: KubeVipSettings = {
  ...{ arp: 'vip_arp', bgp: 'bgp_enable', table: 'vip_routingtable', wireguard: 'vip_wireguard' },
  ...{ controlplane: 'cp_enable', services: 'svc_enable', leaderElection: 'vip_leaderelection' },
  ...{ autodetectcp: 'cp_detect', ddns: 'vip_ddns', enableLoadBalancer: 'lb_enable' },
};
const NUMERIC_FLAG_VARIABLES: KubeVipSettings = {
  ...{ leaseDuration: 'vip_leaseduration', leaseRenewDuration: 'vip_renewdeadline' },
  ...{ leaseRetry: 'vip_retryperiod', port: 'port', lbPort: 'lb_port', log: 'vip_loglevel' },
  ...{ localAS: 'bgp_as', peerAS: 'bgp_peeras', bgpHoldTimer: 'bgp_hold_time' },
  controlPlaneHealthCheckPeriodSeconds: 'control_plane_health_check_period_seconds',
  controlPlaneHealthCheckTimeoutSeconds: 'control_plane_health_check_timeout_seconds',
  controlPlaneHealthCheckFailureThreshold: 'control_plane_health_check_failure_threshold',
};
const STRING_FLAG_VARIABLES: KubeVipSettings = {
  ...{ address: 'address', vip: 'vip_address', vipSubnet: 'vip_subnet', nodeName: 'vip_nodename' },
  ...{ leaseName: 'vip_leasename', namespace: 'cp_namespace', leaderElectionType: 'leaderElectionType' },
  ...{ k8sConfigPath: 'k8s_config_file', 'config-file': 'config_file' },
  controlPlaneHealthCheckAddress: 'control_plane_health_check_address',
  controlPlaneHealthCheckCAPath: 'control_plane_health_check_ca_path',
};

export const KUBE_VIP_MODE_VARIABLES = [
  'vip_arp',
  'bgp_enable',
  'vip_routingtable',
  'vip_wireguard',
] as const;
export const LEASE_TIME_VARIABLES = {
  durationS: 'vip_leaseduration',
  renewDeadlineS: 'vip_renewdeadline',
  retryPeriodS: 'vip_retryperiod',
} as const;

/** The spellings of true and false that Go's strconv.ParseBool accepts. */
const [GO_TRUE_PATTERN, GO_FALSE_PATTERN] = [/^(1|t|T|true|True|TRUE)$/, /^(0|f|F|false|False|FALSE)$/];

/** Environment variables take precedence over flags, unless they are empty. */
export function parseKubeVipSettings(words: readonly string[], env: KubeVipSettings): KubeVipSettings {
  const flags = words.flatMap((word, at) => {
    const [, flag = '', value] = /^--([\w-]+)(?:=(.*))?$/s.exec(word) ?? [];
    const name = [BOOLEAN_FLAG_VARIABLES, NUMERIC_FLAG_VARIABLES, STRING_FLAG_VARIABLES].find((variables) =>
      Object.hasOwn(variables, flag),
    )?.[flag];
    return name === undefined
      ? []
      : [[name, value ?? (flag in BOOLEAN_FLAG_VARIABLES ? 'true' : (words[at + 1] ?? ''))] as const];
  });
  return Object.fromEntries([...flags, ...Object.entries(env)].filter(([, value]) => value !== ''));
}

export function isGoFalse(value = ''): boolean {
  return GO_FALSE_PATTERN.test(value);
}

export function isGoTrue(value = ''): boolean {
  return GO_TRUE_PATTERN.test(value);
}

export function vipFromSettings(settings: KubeVipSettings): string | undefined {
  return settings['address'] ?? settings['vip_address'];
}

/** Returns true if holdfast's checks use the value of this variable. */
export function isCheckedKubeVipVariable(name: string): boolean {
  return [BOOLEAN_FLAG_VARIABLES, NUMERIC_FLAG_VARIABLES, STRING_FLAG_VARIABLES].some((kind) =>
    Object.values(kind).includes(name),
  );
}

/** Returns the variables whose values kube-vip cannot parse, each with the expected format. */
export function findUnparsableVariables(
  settings: KubeVipSettings,
): readonly (readonly [name: string, expected: string])[] {
  return Object.entries(settings).flatMap(([name, value]): (readonly [string, string])[] => {
    if (isPlaceholderValue(value)) return [];
    if (
      Object.values(BOOLEAN_FLAG_VARIABLES).includes(name) &&
      !GO_TRUE_PATTERN.test(value) &&
      !isGoFalse(value)
    )
      return [[name, '"true" or "false"']];
    return Object.values(NUMERIC_FLAG_VARIABLES).includes(name) && !/^[+-]?\d+$/.test(value)
      ? [[name, 'a whole number without a unit']]
      : [];
  });
}

export type PartialKubeVipTimes = { readonly [Key in keyof KubeVipTimes]?: number | undefined };

/** Reads the leader-election times. A time is undefined if it is not a number, or if it is not set and has no known default. */
export function leaseTimesFromSettings(
  settings: KubeVipSettings,
  defaults: KubeVipTimes | undefined,
): PartialKubeVipTimes {
  const time = (key: keyof KubeVipTimes): number | undefined => {
    const text = settings[LEASE_TIME_VARIABLES[key]];
    if (text !== undefined) return /^[+-]?\d+$/.test(text) ? Number(text) : undefined;
    // The defaults are not used if there is a configuration file, because that file may override them.
    return settings['config_file'] === undefined ? defaults?.[key] : undefined;
  };
  return {
    durationS: time('durationS'),
    renewDeadlineS: time('renewDeadlineS'),
    retryPeriodS: time('retryPeriodS'),
  };
}

export function leaseFromSettings(settings: KubeVipSettings, image: string, where: string): KubeVipLease {
  const { durationS, renewDeadlineS, retryPeriodS } = leaseTimesFromSettings(
    settings,
    kubeVipDefaults(image),
  );
  const isGuess = durationS === undefined || retryPeriodS === undefined;
  const isSet = LEASE_TIME_VARIABLES.durationS in settings && LEASE_TIME_VARIABLES.retryPeriodS in settings;
  return {
    name: settings['vip_leasename'] ?? KUBE_VIP_LEASE_NAME,
    durationS: durationS ?? DEFAULT_KUBE_VIP_TIMES.durationS,
    retryPeriodS: retryPeriodS ?? DEFAULT_KUBE_VIP_TIMES.retryPeriodS,
    ...(renewDeadlineS !== undefined && { renewDeadlineS }),
    from: isSet
      ? `${where} (its variables and flags)`
      : `${where} (${isGuess ? 'not set, and its version is unknown' : 'defaults of its version'}${image && `: ${image}`})`,
    ...(isGuess && { isGuess }),
  };
}
