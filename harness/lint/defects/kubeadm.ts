// Finds flags that were added to static pod manifests by hand, and that kubeadm would drop when it rewrites the manifests.
import { atLocations, type Defect } from '../../domain/finding.ts';
import { type LostFlag, describeLostFlag, HOST_ADDRESS_FLAGS } from '../../domain/kubeadm-flags.ts';
import { formatNameList } from '../../util/text.ts';
import { defineRuleSet, weaknessRule } from '../rule.ts';
import { flagMismatchEffect } from './differences.ts';

export const KUBEADM_RULES = defineRuleSet({
  subject: 'Installers',
  needs: ['lostFlags'],
  rules: {
    'flags-not-in-kubeadm-config': weaknessRule(
      'A static pod has a flag that kubeadm would drop in an upgrade.',
      'Add the flag to extraArgs in the ConfigMap kubeadm-config.',
    ),
  },
  check: ({ lostFlags }) => lostFlagDefects(lostFlags),
});

/** kubeadm sets these flags for each node, so a node loses its value only if kubeadm-config has one value for all. */
const NODE_ADDRESS_FLAGS = [...HOST_ADDRESS_FLAGS, 'advertise-address'];

/** What happens if a node loses one of these flags. For other flags, the effect is the same as that of a difference between nodes. */
const LOST_FLAG_EFFECTS: Readonly<Record<string, string>> = {
  'encryption-provider-config': 'that node cannot read Secrets',
  'quota-backend-bytes': 'etcd refuses writes if its database is larger than the default quota',
  ...Object.fromEntries(
    NODE_ADDRESS_FLAGS.map((flag) => [
      flag,
      'that node gets the address in kubeadm-config instead of its own',
    ]),
  ),
};

function lostFlagDefects(lostFlags: readonly LostFlag[]): readonly Defect[] {
  return [...Map.groupBy(lostFlags, ({ program }) => program)].map(([program, lost]) => {
    const harmOf = ({ flag }: LostFlag): string | undefined =>
      LOST_FLAG_EFFECTS[flag] ?? flagMismatchEffect(flag);
    const harmful = lost.filter(harmOf);
    const harms = [...new Set(harmful.flatMap((one) => harmOf(one) ?? []))];
    const hosts = [...new Set(lost.map(({ host }) => host))];
    const when = `kubeadm writes the manifest from kubeadm-config when a node is upgraded or joins`;
    return {
      id: 'flags-not-in-kubeadm-config',
      severity: harms.length > 0 ? 'weakness' : 'note',
      ...atLocations(hosts),
      about: { programs: [`/manifests/${program}`], text: (harmful[0] ?? lost[0])?.flag },
      what: `${program} on ${formatNameList(hosts)} would lose ${formatNameList([...harmful, ...lost].map(describeLostFlag))} in an upgrade`,
      consequence: harms.length > 0 ? `${when}; then ${harms.join('; ')}` : when,
      proof: `kubeadm-config lacks ${[...new Set(lost.map(describeLostFlag))].join(', ')}`,
      remedy:
        (lost.some(({ flag }) => NODE_ADDRESS_FLAGS.includes(flag))
          ? 'remove the address of a single node from extraArgs; for the other flags, '
          : '') +
        'add each flag to extraArgs, and the folders of its files to extraVolumes, with kubectl -n kube-system edit configmap kubeadm-config; ' +
        'if patches set the flags, name their folder in upgrade.flags of the inventory',
    };
  });
}
