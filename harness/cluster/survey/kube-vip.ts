// kube-vip on a surveyed cluster: how it manages an address (ARP or BGP), and its times.
import type { BalancerTimes, ClusterDescription, KubeVipLease } from '../../model/description.ts';
import { KUBE_VIP_LEASE, KUBE_VIP_TIMES, kubeVipDefaults, usesService } from '../../model/kube-vip.ts';
import { hasProgram } from './components.ts';
import type { HostSurvey } from './host-survey.ts';
import { flagOf, podRunning, type StaticPod } from './manifests.ts';

/** In seconds (kube-vip, cmd/kube-vip.go). */
const BGP_DEFAULTS = { hold: 30, period: 5, timeout: 3, failures: 3 } as const;

/** The address of the VIP in its settings. */
export function addressOfKubeVip(survey: HostSurvey): string | undefined {
  const { env } = settingsOf(survey);
  return env['address'] ?? env['vip_address'];
}

export interface FoundKubeVip {
  readonly facts: ClusterDescription['vip'];
  /** How long routers send clients to a node that fails, in BGP mode. */
  readonly routers?: BalancerTimes;
}

/** undefined when kube-vip does not manage the address, or in another mode. */
export function kubeVipWith(surveys: readonly HostSurvey[], address: string): FoundKubeVip | undefined {
  const survey = surveys.find((one) => hasProgram(one, 'kube-vip'));
  if (!survey || addressOfKubeVip(survey) !== address) return undefined;
  const settings = settingsOf(survey);
  const { env } = settings;
  const where = `kube-vip on ${survey.name}`;
  // With both, kube-vip uses ARP.
  if (isOn(env['vip_arp'])) {
    const isThroughService = !podRunning(survey.pods, 'kube-vip') && usesService(env);
    const lease = { ...leaseOf(settings, where), ...(isThroughService && { isThroughService }) };
    return { facts: { by: 'kube-vip', lease } };
  }
  if (!isOn(env['bgp_enable'])) return undefined;
  if (isOn(env['vip_leaderelection'])) return { facts: { by: 'other', bgp: 'leader' } };
  return { facts: { by: 'other', bgp: 'all' }, routers: routersOf(settings, where) };
}

/** As Go's strconv.ParseBool reads it. */
function isOn(value = ''): boolean {
  return ['1', 't', 'T', 'true', 'True', 'TRUE'].includes(value);
}

type Settings = Pick<StaticPod, 'words' | 'env' | 'images'>;

/** Of its process, and of its static pod if it has one. Most run it as a DaemonSet on RKE2 and k3s. */
function settingsOf({ pods, programs }: HostSurvey): Settings {
  const pod = podRunning(pods, 'kube-vip');
  const { words = [], env: own } = programs['kube-vip'] ?? pod ?? {};
  return { words, env: { ...pod?.env, ...own }, images: pod?.images ?? [] };
}

function leaseOf({ words, env, images }: Settings, where: string): KubeVipLease {
  const image = images.find((one) => one.includes('kube-vip')) ?? '';
  // A configuration file can replace the defaults.
  const defaults = flagOf({ words }, 'config-file') === undefined ? kubeVipDefaults(image) : undefined;
  // Variables take precedence over flags (kube-vip, cmd/kube-vip.go).
  const duration = env['vip_leaseduration'] ?? flagOf({ words }, 'leaseDuration');
  const retryPeriod = env['vip_retryperiod'] ?? flagOf({ words }, 'leaseRetry');
  const renewDeadline =
    env['vip_renewdeadline'] ?? flagOf({ words }, 'leaseRenewDuration') ?? defaults?.renewDeadlineS;
  const isSet = duration !== undefined && retryPeriod !== undefined;
  const isGuess = !isSet && !defaults;
  const { durationS, retryPeriodS } = defaults ?? KUBE_VIP_TIMES;
  return {
    name: env['vip_leasename'] ?? flagOf({ words }, 'leaseName') ?? KUBE_VIP_LEASE,
    durationS: Number(duration ?? durationS),
    retryPeriodS: Number(retryPeriod ?? retryPeriodS),
    ...(renewDeadline !== undefined && { renewDeadlineS: Number(renewDeadline) }),
    from: isSet
      ? `${where} (its variables and flags)`
      : `${where} (${isGuess ? 'not set, and its version is unknown' : 'defaults of its version'}${image && `: ${image}`})`,
    ...(isGuess && { isGuess }),
  };
}

/**
 * Routers drop the route of a silent node after the hold time, which both sides agree on: the shorter one counts. kube-vip withdraws the
 * route of a failed apiserver only if it has a health check (kube-vip, pkg/cluster: bgpHealthCheckLoop).
 */
function routersOf({ words, env }: Settings, where: string): BalancerTimes {
  const seconds = (variable: string, otherwise: number): number => Number(env[variable] ?? otherwise);
  const check = 'control_plane_health_check';
  const hold = seconds('bgp_hold_time', Number(flagOf({ words }, 'bgpHoldTimer') ?? BGP_DEFAULTS.hold));
  const period = seconds(`${check}_period_seconds`, BGP_DEFAULTS.period);
  const timeout = seconds(`${check}_timeout_seconds`, BGP_DEFAULTS.timeout);
  const failures = seconds(`${check}_failure_threshold`, BGP_DEFAULTS.failures);
  const isChecked = env[`${check}_address`] !== undefined;
  const withdrawn = period + (failures - 1) * Math.max(period, timeout) + timeout;
  return {
    from: `${where} (bgp_hold_time${isChecked ? `, ${check}` : `; no ${check}_address`})`,
    noticeMs: hold === 0 ? 'never' : 1000 * hold,
    hungMs: isChecked ? 1000 * withdrawn : 'never',
  };
}
