// The elasticity test of the reference document: 6 to 12 to 3 replicas with a control-plane node down.
import { scenario } from '../harness/index.ts';
import {
  demandNewService,
  describeIncompleteRollout,
  WORKLOAD_SCENARIO_PROBES,
} from '../harness/scenario-helpers.ts';

export default scenario({
  hypothesis:
    'While master2 is down, logapi scales from 6 to 12, to 3 and back to 6 replicas without a failed ' +
    'request.',
  faults: { powerCut: { fault: 'power-off', target: 'master2' } },
  needs: ['workload', 'separate workers'],
  checks: ['demands-kept', 'service-uninterrupted'],
  probes: WORKLOAD_SCENARIO_PROBES,
  otherChanges: [
    'a second Service for logapi exists for a while',
    'logapi is scaled to 12, to 3 and back to 6 replicas',
  ],
  async body({ cluster, demand, inject, logapi }) {
    // The VIP may have moved in an earlier scenario, and until nodes notice that, they miss changes of pods.
    await demandNewService({ cluster, demand }, 90_000);
    await inject('powerCut');
    for (const replicas of [12, 3, 6]) {
      // If master2 ran the leading controllers, others take over after 23.8 s; the pods themselves start within seconds.
      await demand(`${replicas} replicas of logapi available`, 45_000, async () => {
        if ((await logapi.state()).wanted !== replicas) await logapi.scaleTo(replicas);
        return describeIncompleteRollout(await logapi.state(), { replicas, version: 'v1' });
      });
    }
  },
});
