// Determines how kube-vip manages the VIP of a surveyed cluster (ARP or BGP), and with which timers.
import { usesKubernetesService } from '../../config/kube-vip/api-route.ts';
import {
  isGoTrue,
  type KubeVipSettings,
  parseKubeVipSettings,
  leaseFromSettings,
  vipFromSettings,
} from '../../config/kube-vip/settings.ts';
import type { BalancerTimes, ClusterDescription } from '../../domain/description.ts';
import { hasProgram } from './components.ts';
import type { HostSurvey } from './host-survey.ts';
import { findPodOfProgram } from './manifests.ts';

/** kube-vip's defaults for BGP and its health check, with times in seconds (kube-vip, cmd/kube-vip.go). */
const BGP_DEFAULTS = { hold: 30, period: 5, timeout: 3, failures: 3 } as const;

/** Returns the VIP from kube-vip's settings on this host. */
export function kubeVipAddress(survey: HostSurvey): string | undefined {
  return vipFromSettings(kubeVipSettingsOnHost(survey));
}

export interface KubeVipSurvey {
  readonly facts: ClusterDescription['vip'];
  /** In BGP mode, how long routers keep sending clients to a failed node. */
  readonly routers?: BalancerTimes;
}

/** Returns undefined if kube-vip does not manage this address, or uses neither ARP nor BGP. */
export function detectKubeVip(surveys: readonly HostSurvey[], address: string): KubeVipSurvey | undefined {
  const survey = surveys.find((one) => hasProgram(one, 'kube-vip'));
  if (!survey || kubeVipAddress(survey) !== address) return undefined;
  const env = kubeVipSettingsOnHost(survey);
  const where = `kube-vip on ${survey.name}`;
  // If both ARP and BGP are enabled, versions before v1.2.2 use ARP, and later versions do not start.
  if (isGoTrue(env['vip_arp'])) {
    const pod = findPodOfProgram(survey.pods, 'kube-vip');
    const own = [survey.name, ...survey.addresses.map((one) => one.replace(/\/.*/, ''))].filter(
      (one) => one !== address,
    );
    const isThroughService = !pod && usesKubernetesService(env, own);
    const image = pod?.images.find((one) => one.includes('kube-vip')) ?? '';
    const lease = { ...leaseFromSettings(env, image, where), ...(isThroughService && { isThroughService }) };
    return { facts: { by: 'kube-vip', lease } };
  }
  if (!isGoTrue(env['bgp_enable'])) return undefined;
  if (isGoTrue(env['vip_leaderelection'])) return { facts: { by: 'other', bgp: 'leader' } };
  return { facts: { by: 'other', bgp: 'all' }, routers: bgpFailoverTimes(env, where) };
}

/**
 * Merges the settings of kube-vip's process and of its static pod, if there is one. On RKE2 and k3s, kube-vip usually runs as a DaemonSet.
 */
function kubeVipSettingsOnHost({ pods, programs }: HostSurvey): KubeVipSettings {
  const pod = findPodOfProgram(pods, 'kube-vip');
  const { words = [], env: own } = programs['kube-vip'] ?? pod ?? {};
  return parseKubeVipSettings(words, { ...pod?.env, ...own });
}

/**
 * Routers drop the route of an unresponsive node after the BGP hold time, which is the shorter of the two sides' values. kube-vip withdraws
 * the route of a failed apiserver only if a health check is configured (kube-vip, pkg/cluster: bgpHealthCheckLoop).
 */
function bgpFailoverTimes(env: KubeVipSettings, where: string): BalancerTimes {
  const seconds = (variable: string, otherwise: number): number => Number(env[variable] ?? otherwise);
  const check = 'control_plane_health_check';
  const hold = seconds('bgp_hold_time', BGP_DEFAULTS.hold);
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
