// For any API endpoint: what an update of the operating system does to the control plane.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When all control-plane nodes are drained and rebooted one after another, the API endpoint always leads to a ' +
    'working one, and each node is Ready again before the next one is drained.',
  faults: {
    drain: { fault: 'drain', oneOf: 'masters' },
    reboot: { fault: 'reboot', oneOf: 'masters' },
  },
  needs: ['master reboots'],
  sameHost: true,
  bodyTimeoutMs: 600_000,
  order: [{ inject: 'drain' }, { inject: 'reboot' }],
  async body({ hosts, inject, observe, steadyAgain }) {
    for (const master of await hosts('masters')) {
      const drain = await inject('drain', master);
      const reboot = await inject('reboot', master);
      // A host can be back before its VIP has moved.
      await observe(1_000);
      await reboot.heal();
      await drain.heal();
      await steadyAgain();
    }
  },
});
