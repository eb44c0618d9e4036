// kubelet dies on the VIP holder. The reference document then stops keepalived by hand; the optional guard automates that.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When kubelet dies on the VIP holder, its static pods keep serving; the VIP moves only if a guard stops ' +
    'keepalived in that case, and any API outage lasts no longer than that failover.',
  faults: {
    crash: { fault: 'kill-process', target: 'vip-holder', params: { process: 'kubelet', stays: true } },
  },
  needs: ['vip', 'vip master'],
  async body({ inject, observe }) {
    await inject('crash');
    await observe(15_000);
  },
});
