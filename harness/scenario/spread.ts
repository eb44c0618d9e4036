// Spreads the pods of logapi over all workers. Kubernetes never moves a pod back, so after an eviction a single worker may have all pods.
import { listNodes } from '../kube/calls.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { type Logapi, LOGAPI_AS_DEPLOYED, type LogapiPod, missingOf } from '../measure/workload/logapi.ts';
import { hostsWithRole } from '../domain/description.ts';
import { groupedBy } from '../util/grouped.ts';
import type { Attempt } from '../util/wait.ts';

/** One attempt for `waitFor`: deletes surplus pods. The scheduler prefers workers without a logapi pod, so the replacements start there. */
export async function attemptSpread(cluster: Cluster, logapi: Logapi): Promise<Attempt<undefined>> {
  const missing = missingOf(await logapi.state(), LOGAPI_AS_DEPLOYED);
  if (missing !== undefined) return { missing };
  const surplus = await surplusPods(cluster, logapi);
  await Promise.all(surplus.map(({ name }) => logapi.deletePod(name)));
  return surplus.length === 0 ? { done: undefined } : { missing: 'a worker has no pod of logapi' };
}

/** Returns the pods that have to move to another worker. The list is empty if every schedulable worker has a pod. */
export async function surplusPods(cluster: Cluster, logapi: Logapi): Promise<readonly LogapiPod[]> {
  const [nodes, pods] = await Promise.all([listNodes(cluster), logapi.pods()]);
  const cordoned = nodes.flatMap(({ metadata, spec }) => (spec?.unschedulable ? metadata?.name : []));
  const workers = hostsWithRole(cluster.topology, 'node').flatMap(({ name }) =>
    cordoned.includes(name) ? [] : name,
  );
  return surplusOf(pods, workers);
}

export function surplusOf(all: readonly LogapiPod[], workers: readonly string[]): readonly LogapiPod[] {
  const pods = all.filter(({ deleting }) => !deleting);
  const byNode = groupedBy(pods, ({ node }) => node ?? '');
  if (workers.every((worker) => byNode.has(worker))) return [];
  const share = Math.max(1, Math.floor(pods.length / workers.length));
  return [...byNode.values()].flatMap((own) => own.slice(share));
}
