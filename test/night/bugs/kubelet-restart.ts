// kubernetes#100277: after its restart, kubelet reports pods with a readiness probe as not Ready.
import { scenario } from '../../../harness/index.ts';
import type { ScenarioDefinition } from '../../../harness/scenario/definition.ts';
import { deployments } from './kubectl.ts';

/** It has no other workload. */
const HOST = '10-10-102-93.master';

/** The bug is a race: kubelet delays its first probe at random, and a probe that comes before the first status hides it. */
const RESTARTS = 3;

export function kubeletRestart(probes: object): ScenarioDefinition {
  const containers = [{ name: 'shop', image: 'holdfast/logapi:v1', imagePullPolicy: 'Never', ...probes }];
  return scenario({
    hypothesis: 'A restart of kubelet leaves healthy pods in their Service.',
    faults: { restart: { fault: 'kill-process', target: 'master3', params: { process: 'kubelet' } } },
    limits: ['bystanders outage 0s'],
    setting: deployments({ shop: { nodeName: HOST, containers } }),
    async body({ inject, observe }) {
      for (let restart = 0; restart < RESTARTS; restart += 1) {
        const fault = await inject('restart');
        await observe(5_000);
        await fault.heal();
        await observe(5_000);
      }
    },
  });
}
