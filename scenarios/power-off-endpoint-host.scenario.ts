// Without a VIP, the API's address is the own address of one host, which no other host can take over. This shows that weakness.
import { scenario } from '../harness/index.ts';

export default scenario({
  hypothesis: 'When the host with the address of the API loses power, clients keep the API.',
  faults: { powerCut: { fault: 'power-off', target: 'endpoint-host' } },
  needs: ['endpoint host'],
  async body({ inject, observe }) {
    await inject('powerCut');
    // This outlasts the usual limits, so that they decide.
    await observe(45_000);
  },
});
