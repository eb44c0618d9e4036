// Predicts for the preview which workloads the faults would stop.
import { predictNodeLoss } from '../model/impact.ts';
import { PodExposure } from '../model/pods/exposure.ts';
import { effectOnPods } from '../model/pods/nodes.ts';
import { affectedWorkloads } from '../model/pods/workloads.ts';
import type { Description } from '../domain/description.ts';
import type { ClusterPods } from '../domain/workloads/pods.ts';
import { isUnread, type SnapshotSection } from '../domain/snapshot.ts';
import type { PlannedFault } from '../scenario/safety/refusals.ts';

/**
 * @param cases the combinations of faults that may be active at the same time
 * @returns the "<namespace>/<name>" of each workload that has no ready pod left in at least one of the cases
 */
export function workloadsStoppedBy(
  cases: readonly (readonly PlannedFault[])[],
  design: Description,
  pods: SnapshotSection<ClusterPods> | undefined,
): { readonly stops?: SnapshotSection<readonly string[]> } {
  const harmful = cases
    .map((faults) => faults.flatMap((one) => effectOnPods(one) ?? []))
    .filter(({ length }) => length > 0);
  if (!pods || harmful.length === 0) return {};
  if (isUnread(pods)) return { stops: pods };
  const exposed = harmful.flatMap((effects) =>
    affectedWorkloads(new PodExposure(pods, predictNodeLoss({ design, pods }, effects))),
  );
  return { stops: [...new Set(exposed.flatMap(({ name, left }) => (left === 0 ? name : [])))].sort() };
}
