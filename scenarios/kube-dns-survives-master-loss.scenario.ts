// The reference document offers two ways to run kube-dns on all control-plane nodes. Both have to survive the loss of one.
import { scenario } from '../harness/index.ts';
import { switchDnsVariant } from '../harness/scenario-helpers.ts';

/** The VIP holder last: its loss stalls the watch of every kube-proxy, and then the variants cannot be switched. */
const LOSSES = [
  { variant: 'deployment', master: 'standby' },
  { variant: 'daemonset', master: 'vip-holder' },
] as const;

export default scenario({
  hypothesis:
    'When a control-plane node that runs a kube-dns pod loses power, DNS clients that retry get an answer, ' +
    'whether kube-dns runs as a Deployment with three replicas or as a DaemonSet.',
  faults: { powerCut: { fault: 'power-off', oneOf: ['standby', 'vip-holder'] } },
  needs: ['own build', 'own design', 'vip master', 'separate workers'],
  checks: ['dns-answered'],
  setting: {
    prepare: (cluster) => switchDnsVariant(cluster, LOSSES[0].variant),
    clear: (cluster) => switchDnsVariant(cluster, cluster.topology.dns ?? 'none'),
  },
  bodyTimeoutMs: 300_000,
  otherChanges: ['kube-dns is redeployed as a Deployment, then as a DaemonSet, and finally as before'],
  order: LOSSES.flatMap(
    ({ master }) => [{ inject: 'powerCut', on: master }, { heal: 'powerCut' }, 'steadyAgain'] as const,
  ),
  async body({ cluster, hosts, inject, note, observe, steadyAgain }) {
    for (const { variant, master } of LOSSES) {
      await switchDnsVariant(cluster, variant);
      note(`kube-dns runs as a ${variant}`);
      const [host] = await hosts(master);
      const powerCut = await inject('powerCut', host);
      await observe(10_000);
      await powerCut.heal();
      await steadyAgain(120_000);
    }
  },
});
