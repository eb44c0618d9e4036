// The workload does not depend on the control plane.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis:
    'When all control-plane nodes lose power, the API is unavailable but the workload on the workers keeps ' +
    'serving; when power returns, the control plane recovers without manual intervention.',
  faults: { powerCut: { fault: 'power-off', target: 'masters' } },
  needs: ['separate workers'],
  losesQuorum: true,
  async body({ inject, observe }) {
    await inject('powerCut');
    await observe(10_000);
  },
});
