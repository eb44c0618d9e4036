// A failover takes seconds, but Kubernetes needs a minute to notice a dead node, and any other that has lost the API with it.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When the VIP holder stays off until Kubernetes has marked it as not Ready, API clients are served by another ' +
    'control-plane node, and all other nodes stay Ready.',
  faults: { powerCut: { fault: 'power-off', target: 'vip-holder' } },
  needs: ['vip'],
  checks: ['vip-moved-within-budget'],
  bodyTimeoutMs: 360_000,
  async body({ inject, kubernetesReacts }) {
    await inject('powerCut');
    await kubernetesReacts();
  },
});
