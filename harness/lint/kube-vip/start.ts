// Finds settings that prevent kube-vip from starting (kube-vip, cmd/kube-vip.go).
import { isOn, MODES, unparsable, vipIn } from '../../config/kube-vip/settings.ts';
import { isUnknown } from '../../config/placeholders.ts';
import type { LintFinding } from '../../domain/finding.ts';
import { isKubeVipFrom, type KubeVipManifest } from '../../domain/kube-vip.ts';

type Refusal = readonly [what: string, remedy: string];

export function lintStart(manifest: KubeVipManifest, where: string): readonly LintFinding[] {
  const { settings, unquoted, misplaced = [] } = manifest;
  const refusals: readonly Refusal[] = [
    ...misplaced.map((key): Refusal => [
      `${key} is a key of the container instead of the pod`,
      `indent ${key} like containers`,
    ]),
    ...unquoted.map((name): Refusal => [
      `the value of ${name} is no string, so Kubernetes rejects the pod`,
      `put the value of ${name} in quotes`,
    ]),
    ...unparsable(settings).map(([name, expected]): Refusal => [
      `${name} is "${settings[name] ?? ''}"`,
      `set ${name} to ${expected}`,
    ]),
    ...(isDecided(manifest) ? [...ofModes(manifest), ...ofAddress(manifest)] : []),
  ];
  return refusals.map(([what, remedy]) => doesNotStart(where, what, remedy));
}

export function doesNotStart(where: string, what: string, remedy: string): LintFinding {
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
export function isDecided({ settings, unread }: KubeVipManifest): boolean {
  const switches: readonly string[] = [...MODES, 'cp_enable', 'svc_enable'];
  return (
    unread.length === 0 &&
    !switches.some((name) => isUnknown(settings[name])) &&
    !unparsable(settings).some(([name]) => switches.includes(name))
  );
}

function ofModes({ settings, image }: KubeVipManifest): readonly Refusal[] {
  const modes = MODES.filter((name) => isOn(settings[name]));
  if (!isOn(settings['cp_enable']) && !isOn(settings['svc_enable']))
    return [['neither cp_enable nor svc_enable is true', 'set cp_enable to "true"']];
  if (modes.length === 0)
    return [['no mode is enabled', 'set vip_arp to "true", if all control-plane nodes are in one subnet']];
  if (modes.length === 1 || !isKubeVipFrom(image, '1.2.2')) return [];
  return [
    [
      `${modes.join(' and ')} are true, and kube-vip accepts only one mode since v1.2.2`,
      'set the mode that your network does not use to "false"',
    ],
  ];
}

function ofAddress({ settings, image }: KubeVipManifest): readonly Refusal[] {
  if (!isOn(settings['cp_enable'])) return [];
  const name = 'address' in settings ? 'address' : 'vip_address';
  const [address, prefix] = vipIn(settings)?.split('/') ?? [];
  if (address === undefined) return [['cp_enable is true without an address', 'set address to the VIP']];
  if (prefix !== undefined)
    return [
      [`${name} has a prefix length, so kube-vip takes it for a DNS name`, `set ${name} to ${address}`],
    ];
  if (name === 'address' || 'vip_subnet' in settings || !isKubeVipFrom(image, '1.2.0')) return [];
  const former = 'vip_cidr' in settings ? ', which has replaced vip_cidr' : '';
  return [
    [
      `vip_address is set without vip_subnet${former}`,
      `set vip_subnet to "${address.includes(':') ? 128 : 32}"`,
    ],
  ];
}
