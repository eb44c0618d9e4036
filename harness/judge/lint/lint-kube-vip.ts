// Finds settings of kube-vip with which two hosts hold the VIP after a network failure, or one whose apiserver has failed.
import type { Description } from '../../model/description.ts';
import { kubeVipDefaults, type KubeVipTimes, releasedWithinS, usesService } from '../../model/kube-vip.ts';
import type { LintFinding } from '../../model/lint.ts';
import { BETTER_SETTINGS, ownApiserverSettings } from '../causes/vip/kube-vip-settings.ts';

/** kubeadm's certificate is valid for the name "kubernetes", which kube-vip's manifest maps to the host itself. */
const HEALTH_CHECK =
  'control_plane_health_check_address=https://kubernetes:6443/livez, and control_plane_health_check_ca_path to a mounted /etc/kubernetes/pki/ca.crt';

export interface KubeVipManifest {
  readonly file: string;
  readonly image: string;
  /** Its environment variables. */
  readonly env: Readonly<Record<string, string>>;
  /** Whether its container has /etc/kubernetes/admin.conf. */
  readonly hasKubeconfig: boolean;
}

export function lintKubeVip({ file, image, env, hasKubeconfig }: KubeVipManifest): readonly LintFinding[] {
  if (env['vip_arp'] !== 'true') {
    const isUnchecked = env['control_plane_health_check_address'] === undefined;
    return env['bgp_enable'] === 'true' && env['cp_enable'] === 'true' && isUnchecked
      ? [unchecked(file)]
      : [];
  }
  const defaults = kubeVipDefaults(image);
  const time = (variable: string, key: keyof KubeVipTimes): number | undefined =>
    env[variable] === undefined ? defaults?.[key] : Number(env[variable]);
  return lintLease(
    {
      durationS: time('vip_leaseduration', 'durationS'),
      renewDeadlineS: time('vip_renewdeadline', 'renewDeadlineS'),
      retryPeriodS: time('vip_retryperiod', 'retryPeriodS'),
      isThroughService: env['cp_enable'] === 'true' && !hasKubeconfig && usesService(env),
    },
    file,
  );
}

/** Of a running cluster. */
export function lintRoutes({ cluster }: Pick<Description, 'cluster'>): readonly LintFinding[] {
  const { vip, balancer } = cluster;
  return vip.bgp && balancer?.hungMs === 'never' ? [unchecked(balancer.from ?? 'kube-vip')] : [];
}

function unchecked(where: string): LintFinding {
  return {
    id: 'kube-vip-announces-unchecked',
    severity: 'weakness',
    where,
    what: 'kube-vip announces the VIP by BGP without checking the apiserver (control_plane_health_check_address is not set)',
    consequence: 'routers send a part of all clients to an apiserver that has failed or is still starting',
    remedy: `set ${HEALTH_CHECK} (kube-vip v1.2 or newer)`,
  };
}

type KnownTimes = { readonly [Key in keyof KubeVipTimes]?: number | undefined };

/** @param lease undefined: unknown */
export function lintLease(
  lease: (KnownTimes & { readonly isThroughService?: boolean }) | undefined,
  where: string,
): readonly LintFinding[] {
  return [...(lease?.isThroughService ? [throughService(where)] : []), ...lintTimes(lease ?? {}, where)];
}

function throughService(where: string): LintFinding {
  return {
    id: 'kube-vip-keeps-lease',
    severity: 'weakness',
    where,
    what: 'kube-vip renews its lease through the Service "kubernetes", which leads to any apiserver',
    consequence: 'the VIP stays with a host whose apiserver has failed, and clients have no API',
    remedy: `set ${ownApiserverSettings()}`,
  };
}

function lintTimes(
  { durationS, renewDeadlineS, retryPeriodS }: KnownTimes,
  where: string,
): readonly LintFinding[] {
  if (durationS === undefined || renewDeadlineS === undefined || retryPeriodS === undefined) return [];
  const releasedS = releasedWithinS({ renewDeadlineS, retryPeriodS });
  if (releasedS < durationS) return [];
  return [
    {
      id: 'kube-vip-releases-late',
      severity: 'weakness',
      where,
      what: `a holder that is cut off keeps the VIP for up to ${releasedS} s (vip_renewdeadline ${renewDeadlineS} twice, and vip_retryperiod ${retryPeriodS}), but its lease expires after ${durationS} s`,
      consequence: 'after a network failure, two hosts hold the VIP for seconds, and connections break',
      remedy: `set ${BETTER_SETTINGS}`,
    },
  ];
}
