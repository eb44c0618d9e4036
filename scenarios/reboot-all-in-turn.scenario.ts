// What an update of the operating system does to the whole cluster.
import { scenario } from '../harness/index.ts';

const NODES = ['masters', 'nodes'] as const;

export default scenario({
  hypothesis:
    'When all nodes are drained and rebooted one after another, control-plane nodes first, clients lose no more than the design ' +
    'predicts for each, and each node is Ready again before the next one is drained.',
  faults: {
    drain: { fault: 'drain', oneOf: NODES },
    reboot: { fault: 'reboot', oneOf: NODES },
  },
  needs: ['master reboots', 'node reboots'],
  sameHost: true,
  losesQuorum: true,
  bodyTimeoutMs: 1_200_000,
  order: [{ inject: 'drain' }, { inject: 'reboot' }],
  async body({ hosts, inject, observe, steadyAgain }) {
    for (const node of await hosts(NODES)) {
      const drain = await inject('drain', node);
      const reboot = await inject('reboot', node);
      // A host can be back before its VIP has moved.
      await observe(1_000);
      await reboot.heal();
      await drain.heal();
      await steadyAgain();
    }
  },
});
