// A rolling update, which the reference document leaves untested, with a control-plane node down. The node stays off until
// Kubernetes has noticed that.
import { scenario } from '../harness/index.ts';
import {
  demandNewService,
  describeIncompleteRollout,
  WORKLOAD_SCENARIO_PROBES,
} from '../harness/scenario-helpers.ts';

export default scenario({
  hypothesis: 'While master2 is down, logapi is updated from v1 to v2 without a single failed request.',
  faults: { powerCut: { fault: 'power-off', target: 'master2' } },
  needs: ['workload', 'separate workers'],
  checks: ['demands-kept', 'service-uninterrupted'],
  probes: WORKLOAD_SCENARIO_PROBES,
  bodyTimeoutMs: 300_000,
  otherChanges: [
    'a second Service for logapi exists for a while',
    'logapi is updated to v2, and rolled back to v1 after the scenario',
  ],
  async body({ cluster, demand, inject, kubernetesReacts, logapi, observe }) {
    // The VIP may have moved in an earlier scenario, and until nodes notice that, they miss changes of pods.
    await demandNewService({ cluster, demand }, 90_000);
    await inject('powerCut');
    await demand('6 replicas of logapi v2 available', 75_000, async () => {
      if ((await logapi.state()).version !== 'v2') await logapi.rollTo('v2');
      return describeIncompleteRollout(await logapi.state(), { replicas: 6, version: 'v2' });
    });
    // Terminated pods may stay listed for a minute until kubelet cleans up, so only ready ones count.
    await demand('no ready pod of logapi v1 left', 30_000, async () => {
      const old = (await logapi.pods()).filter(({ version, ready }) => version !== 'v2' && ready);
      return old.length === 0 ? undefined : `${old.length} ready pods of v1`;
    });
    await observe(2_000);
    await kubernetesReacts();
  },
});
