// kubeadm's certificates expire after a year, those of all control-plane nodes within minutes.
import { scenario } from '../harness/index.ts';
import { renewCertificates } from '../harness/scenario-helpers.ts';

export default scenario({
  hypothesis:
    'When the certificates of all control-plane nodes have expired, new clients are rejected, and kubeadm certs renew on one node ' +
    'after another brings the API back without the loss of an acknowledged write.',
  faults: { expiry: { fault: 'expired-certs', target: 'masters' } },
  needs: ['kubeadm'],
  losesQuorum: true,
  lastingChanges: ['kubeadm renews the certificates of each control-plane node'],
  steps: async ({ cluster, hosts }) =>
    (await hosts('masters')).map((master) => renewCertificates(cluster, master)),
  bodyTimeoutMs: 600_000,
  async body({ cluster, inject, observe, perform, steadyAgain }) {
    const expiry = await inject('expiry');
    await observe(10_000);
    for (const master of expiry.targets) await perform(renewCertificates(cluster, master));
    await expiry.heal();
    await steadyAgain();
  },
});
