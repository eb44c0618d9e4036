// Finds flags that were added to static pod manifests by hand, and that kubeadm would drop when it rewrites the manifests.
import type { Defect } from '../../domain/finding.ts';
import { type LostFlag, lostFlagInWords } from '../../domain/kubeadm-flags.ts';
import { groupedBy } from '../../util/grouped.ts';
import { named } from '../../util/text.ts';
import { ruleSet, weakness } from '../rule.ts';
import { effectOf } from './differences.ts';

export const KUBEADM_RULES = ruleSet({
  subject: 'Installers',
  needs: ['lostFlags'],
  rules: {
    'flags-not-in-kubeadm-config': weakness(
      'A static pod has a flag that kubeadm would drop in an upgrade.',
      'Add the flag to extraArgs in the ConfigMap kubeadm-config.',
    ),
  },
  check: ({ lostFlags }) => kubeadmDefects(lostFlags),
});

/** What happens if a node loses one of these flags. For other flags, the effect is the same as that of a difference between nodes. */
const LOSSES: Readonly<Record<string, string>> = {
  'encryption-provider-config': 'that node cannot read Secrets',
  'quota-backend-bytes': 'etcd refuses writes if its database is larger than the default quota',
};

function kubeadmDefects(lostFlags: readonly LostFlag[]): readonly Defect[] {
  return [...groupedBy(lostFlags, ({ program }) => program)].map(([program, lost]) => {
    const harmOf = ({ flag }: LostFlag): string | undefined => LOSSES[flag] ?? effectOf(flag);
    const harmful = lost.filter(harmOf);
    const harms = [...new Set(harmful.flatMap((one) => harmOf(one) ?? []))];
    const hosts = [...new Set(lost.map(({ host }) => host))];
    const when = `kubeadm writes the manifest from kubeadm-config when a node is upgraded or joins`;
    return {
      id: 'flags-not-in-kubeadm-config',
      severity: harms.length > 0 ? 'weakness' : 'note',
      where: hosts.join(', '),
      what: `${program} on ${named(hosts)} would lose ${named([...harmful, ...lost].map(lostFlagInWords))} in an upgrade`,
      consequence: harms.length > 0 ? `${when}; then ${harms.join('; ')}` : when,
      proof: `kubeadm-config lacks ${[...new Set(lost.map(lostFlagInWords))].join(', ')}`,
      remedy:
        'add each flag to extraArgs, and the folders of its files to extraVolumes, with kubectl -n kube-system edit configmap kubeadm-config; ' +
        'if patches set the flags, name their folder in upgrade.flags of the inventory',
    };
  });
}
