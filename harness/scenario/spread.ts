// Spreads the pods of logapi over all workers. Kubernetes never moves a pod back, so after an eviction a single worker may have all pods.
import { listNodes } from '../kube/calls.ts';
import type { Cluster } from '../cluster/cluster.ts';
import {
  type Logapi,
  LOGAPI_INITIAL_SPEC,
  type LogapiPod,
  describeIncompleteRollout,
} from '../measure/workload/logapi.ts';
import { hostsWithRole } from '../domain/description.ts';
import type { PollResult } from '../util/wait.ts';

/** One attempt for `waitFor`: deletes surplus pods. The scheduler prefers workers without a logapi pod, so the replacements start there. */
export async function attemptSpreadLogapi(cluster: Cluster, logapi: Logapi): Promise<PollResult<undefined>> {
  const missing = describeIncompleteRollout(await logapi.state(), LOGAPI_INITIAL_SPEC);
  if (missing !== undefined) return { missing };
  const surplus = await findSurplusLogapiPods(cluster, logapi);
  await Promise.all(surplus.map(({ name }) => logapi.deletePod(name)));
  return surplus.length === 0 ? { done: undefined } : { missing: 'a worker has no pod of logapi' };
}

/** Returns the pods that have to move to another worker. The list is empty if every schedulable worker has a pod. */
export async function findSurplusLogapiPods(cluster: Cluster, logapi: Logapi): Promise<readonly LogapiPod[]> {
  const [nodes, pods] = await Promise.all([listNodes(cluster), logapi.pods()]);
  const cordoned = nodes.flatMap(({ metadata, spec }) => (spec?.unschedulable ? metadata?.name : []));
  const workers = hostsWithRole(cluster.topology, 'node').flatMap(({ name }) =>
    cordoned.includes(name) ? [] : name,
  );
  return selectSurplusPods(pods, workers);
}

export function selectSurplusPods(
  all: readonly LogapiPod[],
  workers: readonly string[],
): readonly LogapiPod[] {
  const pods = all.filter(({ deleting }) => !deleting);
  const byNode = Map.groupBy(pods, ({ node }) => node ?? '');
  if (workers.every((worker) => byNode.has(worker))) return [];
  const share = Math.max(1, Math.floor(pods.length / workers.length));
  return [...byNode.values()].flatMap((own) => own.slice(share));
}
