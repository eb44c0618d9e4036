// kubeadm's certificates are valid for a year. An upgrade renews them; without one, this is what it takes.
import { scenario } from '../harness/index.ts';
import { renewCertificates } from '../harness/scenario-helpers.ts';

export default scenario({
  hypothesis:
    'When the certificates of all control-plane nodes are renewed one after another, each costs clients at most what ' +
    'a restart of its apiserver costs.',
  faults: {},
  faultless: false,
  needs: ['kubeadm'],
  lastingChanges: ['kubeadm renews the certificates of each control-plane node'],
  steps: async ({ cluster, hosts }) =>
    (await hosts('masters')).map((master) => renewCertificates(cluster, master)),
  bodyTimeoutMs: 600_000,
  async body({ cluster, hosts, perform, steadyAgain }) {
    for (const master of await hosts('masters')) {
      await perform(renewCertificates(cluster, master));
      await steadyAgain();
    }
  },
});
