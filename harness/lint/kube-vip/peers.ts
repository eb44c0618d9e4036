// Compares the kube-vip manifests of several hosts with each other.
import { OWN_HOST_MARKER } from '../../config/kube-vip/manifests.ts';
import { isGoTrue, vipFromSettings } from '../../config/kube-vip/settings.ts';
import { isPlaceholderValue } from '../../config/placeholders.ts';
import { atLocations, type FindingLocation, type LintFinding } from '../../domain/finding.ts';
import { KUBE_VIP_LEASE_NAME, type KubeVipManifest } from '../../domain/kube-vip.ts';
import { fatalRule, defineRuleSet } from '../rule.ts';
import { isKubeVipModeKnown } from './start.ts';

export const KUBE_VIP_PEER_RULES = defineRuleSet({
  subject: 'kube-vip',
  needs: ['kubeVip'],
  rules: {
    'kube-vip-leases-differ': fatalRule(
      'The hosts of one VIP use different leases.',
      'Set the same lease and namespace on every host.',
    ),
    'kube-vip-same-name': fatalRule(
      'Several hosts take the lease under one name.',
      'Set vip_nodename from spec.nodeName.',
    ),
  },
  borrows: ['addresses-differ'],
  check: ({ kubeVip }) => lintKubeVipPeers(kubeVip),
});

/** Manifests with the same VIP are assumed to belong to the same cluster. */
function lintKubeVipPeers(manifests: readonly KubeVipManifest[]): readonly LintFinding[] {
  const electing = manifests.filter(
    (one) =>
      isKubeVipModeKnown(one) && isGoTrue(one.settings['cp_enable']) && isGoTrue(one.settings['vip_arp']),
  );
  const valuesOf = (peers: typeof electing, name: string, otherwise?: string): string[] =>
    peers
      .flatMap(({ settings }) => settings[name] ?? otherwise ?? [])
      .filter((one) => !isPlaceholderValue(one));
  const groups = [...Map.groupBy(electing, ({ settings }) => vipFromSettings(settings) ?? '')].filter(
    ([vip]) => !isPlaceholderValue(vip),
  );
  const findings = groups.flatMap(([vip, peers]) => {
    const twoHolders = {
      severity: 'mistake',
      ...atManifests(peers),
      consequence: 'several hosts hold the VIP',
    } as const;
    const leases = Object.entries({
      vip_leasename: KUBE_VIP_LEASE_NAME,
      cp_namespace: 'kube-system',
    }).flatMap(([name, otherwise]) => {
      const values = [...new Set(valuesOf(peers, name, otherwise))];
      const what = `the hosts of ${vip} use different leases: ${name} is ${values.join(' and ')}`;
      return values.length > 1
        ? [
            {
              id: 'kube-vip-leases-differ',
              ...twoHolders,
              what,
              remedy: `set the same ${name} on every host`,
            },
          ]
        : [];
    });
    // A DaemonSet is counted twice, because its one manifest runs on several hosts.
    const names = valuesOf([...peers, ...peers.filter(({ isStatic }) => !isStatic)], 'vip_nodename');
    const twice = names.find((name, index) => name !== OWN_HOST_MARKER && names.indexOf(name) < index);
    const remedy = 'set vip_nodename from the field spec.nodeName';
    if (twice === undefined) return leases;
    const what = `several hosts take the lease as ${twice}`;
    return [...leases, { id: 'kube-vip-same-name', ...twoHolders, what, remedy }];
  });
  const staticPodGroups = groups.filter(([, peers]) => peers.some(({ isStatic }) => isStatic));
  if (staticPodGroups.length < 2) return findings;
  const differ: LintFinding = {
    ...{
      id: 'addresses-differ',
      severity: 'weakness',
      ...atManifests(staticPodGroups.flatMap(([, peers]) => peers)),
    },
    what: `the static pods have different addresses: ${staticPodGroups.map(([vip]) => vip).join(' and ')}`,
    consequence: 'in one cluster, the address of the API is gone after a failover',
    remedy: 'if these hosts belong to one cluster, set the same address on every host',
  };
  return [...findings, differ];
}

function atManifests(manifests: readonly KubeVipManifest[]): FindingLocation {
  return atLocations(manifests.map(({ file, line }) => `${file}:${line}`));
}
