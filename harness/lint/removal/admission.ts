// Turns what is known about the admission of new pods into obstacles to a drain, and names what was not checked.
import type { AcceptedFinding } from '../../domain/finding.ts';
import { type SnapshotWithDesign, valueIfRead } from '../../domain/snapshot.ts';
import { isTemplatedKind, mapPods } from '../../domain/workloads/pods.ts';
import type { PodExposure } from '../../model/pods/exposure.ts';
import { type AffectedWorkload, affectedWorkloads } from '../../model/pods/workloads.ts';
import { formatNameList } from '../../util/text.ts';
import { WORKLOAD_ON_ONE_NODE_ID } from '../cluster/applications.ts';
import { acceptable, acceptedReason, ADMISSION_NOT_CHECKED_ID, type RemovalObstacle } from './obstacle.ts';

/** Returns the snapshot in which the doubts that holdfast.yaml accepts count as not checked. A refusal stays. */
export function setAsideAdmissionDoubts(
  snapshot: SnapshotWithDesign,
  accept: readonly AcceptedFinding[],
): SnapshotWithDesign {
  const known = valueIfRead(snapshot.pods);
  if (!known) return snapshot;
  const pods = mapPods(known, (pod, { name }) => {
    if (pod.admission?.outcome !== 'doubtful') return pod;
    const reason = acceptedReason(accept, ADMISSION_NOT_CHECKED_ID, name);
    if (reason === undefined) return pod;
    return {
      ...pod,
      admission: { outcome: 'unchecked', because: `${pod.admission.because} (accepted: ${reason})` },
    };
  });
  return { ...snapshot, pods };
}

/** This is an obstacle even if the workload keeps serving, because a refused pod does not come back with its node. */
export function admissionObstacle(
  { name: where, hit }: AffectedWorkload,
  accept: readonly AcceptedFinding[],
): RemovalObstacle | undefined {
  const all = hit.flatMap(({ admission }) =>
    admission && admission.outcome !== 'admitted' ? admission : [],
  );
  const worst =
    all.find(({ outcome }) => outcome === 'refused') ?? all.find(({ outcome }) => outcome === 'doubtful');
  if (!worst) return undefined;
  const isCertain = worst.outcome === 'refused';
  const obstacle = acceptable(
    { problem: 'not-admitted', where, because: worst.because, isCertain },
    WORKLOAD_ON_ONE_NODE_ID,
    accept,
  );
  return isCertain || obstacle.accepted !== undefined
    ? obstacle
    : { ...obstacle, id: ADMISSION_NOT_CHECKED_ID };
}

export function describeUncheckedAdmission(exposure: PodExposure): readonly string[] {
  const unchecked = affectedWorkloads(exposure)
    .filter(({ kind }) => isTemplatedKind(kind))
    .flatMap(({ name, hit }) =>
      hit
        .filter(exposure.isOnFailingNode)
        .flatMap(({ admission = { outcome: 'unchecked', because: 'the API was not asked' } }) =>
          admission.outcome === 'unchecked' ? { name, because: admission.because } : [],
        ),
    );
  return [...Map.groupBy(unchecked, ({ because }) => because)].map(
    ([because, same]) =>
      `whether the API admits new pods of ${formatNameList(same.map(({ name }) => name))}: ${because}`,
  );
}
