// The elasticity test of the reference document: 6 to 12 to 3 replicas with a control-plane node down.
import { scenario } from '../harness/index.ts';
import {
  demandNewService,
  describeIncompleteRollout,
  WORKLOAD_SCENARIO_PROBES,
} from '../harness/scenario-helpers.ts';

/**
 * The first step includes the failover that the design promises for new pods: a new scheduler (23.8 s), kubelets that give up a silent
 * connection (45 s), and the start of the pods (30 s).
 */
const STEPS = [
  [12, 100_000],
  [3, 45_000],
  [6, 45_000],
] as const;

export default scenario({
  hypothesis:
    'While master2 is down, logapi scales from 6 to 12, to 3 and back to 6 replicas without a failed ' +
    'request.',
  faults: { powerCut: { fault: 'power-off', target: 'master2' } },
  needs: ['workload', 'separate workers'],
  checks: ['demands-kept', 'service-uninterrupted'],
  probes: WORKLOAD_SCENARIO_PROBES,
  bodyTimeoutMs: 300_000,
  otherChanges: [
    'a second Service for logapi exists for a while',
    'logapi is scaled to 12, to 3 and back to 6 replicas',
  ],
  async body({ cluster, demand, inject, logapi }) {
    // The VIP may have moved in an earlier scenario, and until nodes notice that, they miss changes of pods.
    await demandNewService({ cluster, demand }, 90_000);
    await inject('powerCut');
    for (const [replicas, timeoutMs] of STEPS) {
      await demand(`${replicas} replicas of logapi available`, timeoutMs, async () => {
        if ((await logapi.state()).wanted !== replicas) await logapi.scaleTo(replicas);
        return describeIncompleteRollout(await logapi.state(), { replicas, version: 'v1' });
      });
    }
  },
});
