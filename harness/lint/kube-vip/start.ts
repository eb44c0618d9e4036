// Finds settings that prevent kube-vip from starting (kube-vip, cmd/kube-vip.go).
import {
  isGoTrue,
  KUBE_VIP_MODE_VARIABLES,
  findUnparsableVariables,
  vipFromSettings,
} from '../../config/kube-vip/settings.ts';
import { isPlaceholderValue } from '../../config/placeholders.ts';
import type { LintFinding } from '../../domain/finding.ts';
import { isKubeVipAtLeast, type KubeVipManifest } from '../../domain/kube-vip.ts';

type KubeVipStartupError = readonly [what: string, remedy: string];

export function lintKubeVipStartup(manifest: KubeVipManifest, where: string): readonly LintFinding[] {
  const { settings, unquoted, misplaced = [] } = manifest;
  const refusals: readonly KubeVipStartupError[] = [
    ...misplaced.map((key): KubeVipStartupError => [
      `${key} is a key of the container instead of the pod`,
      `indent ${key} like containers`,
    ]),
    ...unquoted.map((name): KubeVipStartupError => [
      `the value of ${name} is no string, so Kubernetes rejects the pod`,
      `put the value of ${name} in quotes`,
    ]),
    ...findUnparsableVariables(settings).map(([name, expected]): KubeVipStartupError => [
      `${name} is "${settings[name] ?? ''}"`,
      `set ${name} to ${expected}`,
    ]),
    ...(isKubeVipModeKnown(manifest)
      ? [...modeStartupErrors(manifest), ...addressStartupErrors(manifest)]
      : []),
  ];
  return refusals.map(([what, remedy]) => kubeVipDoesNotStartFinding(where, what, remedy));
}

export function kubeVipDoesNotStartFinding(where: string, what: string, remedy: string): LintFinding {
  return {
    id: 'kube-vip-does-not-start',
    severity: 'mistake',
    where,
    what,
    consequence: 'kube-vip does not run, so no host has the VIP',
    remedy,
  };
}

/** Whether the files show kube-vip's mode and purpose: no settings are unread, and none of its switches is a placeholder or invalid. */
export function isKubeVipModeKnown({ settings, unread }: KubeVipManifest): boolean {
  const switches: readonly string[] = [...KUBE_VIP_MODE_VARIABLES, 'cp_enable', 'svc_enable'];
  return (
    unread.length === 0 &&
    !switches.some((name) => isPlaceholderValue(settings[name])) &&
    !findUnparsableVariables(settings).some(([name]) => switches.includes(name))
  );
}

function modeStartupErrors({ settings, image }: KubeVipManifest): readonly KubeVipStartupError[] {
  const modes = KUBE_VIP_MODE_VARIABLES.filter((name) => isGoTrue(settings[name]));
  if (!isGoTrue(settings['cp_enable']) && !isGoTrue(settings['svc_enable']))
    return [['neither cp_enable nor svc_enable is true', 'set cp_enable to "true"']];
  if (modes.length === 0)
    return [['no mode is enabled', 'set vip_arp to "true", if all control-plane nodes are in one subnet']];
  if (modes.length === 1 || !isKubeVipAtLeast(image, '1.2.2')) return [];
  return [
    [
      `${modes.join(' and ')} are true, and kube-vip accepts only one mode since v1.2.2`,
      'set the mode that your network does not use to "false"',
    ],
  ];
}

function addressStartupErrors({ settings, image }: KubeVipManifest): readonly KubeVipStartupError[] {
  if (!isGoTrue(settings['cp_enable'])) return [];
  const name = 'address' in settings ? 'address' : 'vip_address';
  const [address, prefix] = vipFromSettings(settings)?.split('/') ?? [];
  if (address === undefined) return [['cp_enable is true without an address', 'set address to the VIP']];
  if (prefix !== undefined)
    return [
      [`${name} has a prefix length, so kube-vip takes it for a DNS name`, `set ${name} to ${address}`],
    ];
  if (name === 'address' || 'vip_subnet' in settings || !isKubeVipAtLeast(image, '1.2.0')) return [];
  const former = 'vip_cidr' in settings ? ', which has replaced vip_cidr' : '';
  return [
    [
      `vip_address is set without vip_subnet${former}`,
      `set vip_subnet to "${address.includes(':') ? 128 : 32}"`,
    ],
  ];
}
