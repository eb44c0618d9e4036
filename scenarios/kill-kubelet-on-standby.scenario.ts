// A process failure that must not matter: kubelet dies on a standby control-plane node.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When kubelet dies on a standby control-plane node, clients are not affected and the VIP does not move.',
  faults: {
    crash: { fault: 'kill-process', target: 'standby', params: { process: 'kubelet', stays: true } },
  },
  needs: ['vip master'],
  async body({ inject, observe }) {
    await inject('crash');
    await observe(12_000);
  },
});
