// Builds the model's input from the record of a scenario.
import type { SnapshotWithDesign } from '../../../domain/snapshot.ts';
import { steadyCluster } from '../../../model/steady-cluster.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { eventsOfType, type InjectedFault } from '../../timeline/scenario-view.ts';
import { controlPlaneUnderEffects } from '../../../model/impact.ts';
import type { EtcdQuorumState } from '../../../model/quorum.ts';

/** Returns the cluster with etcd's members as they were before the first fault. */
export function recordedCluster({ run, events }: Pick<ScenarioRecord, 'run' | 'events'>): SnapshotWithDesign {
  return steadyCluster(run.topology, eventsOfType(events, 'snapshot')[0]?.snapshot);
}

/** Returns the state of etcd's quorum while the given faults are active. */
export function recordedQuorum(record: ScenarioRecord, faults: readonly InjectedFault[]): EtcdQuorumState {
  return controlPlaneUnderEffects(
    recordedCluster(record),
    faults.flatMap(({ effect }) => effect ?? []),
  ).quorum;
}
