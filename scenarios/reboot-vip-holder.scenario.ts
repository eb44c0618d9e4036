// Maintenance without preparation: the VIP holder is rebooted cleanly.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When the VIP holder is rebooted cleanly, a control-plane node holds the VIP again within the promised time, and the ' +
    'rebooted node becomes Ready again.',
  faults: { reboot: { fault: 'reboot', target: 'vip-holder' } },
  needs: ['vip'],
  async body({ inject, observe, vipLeaves }) {
    const reboot = await inject('reboot');
    await vipLeaves(reboot.targets, 15_000);
    await observe(3_000);
  },
});
