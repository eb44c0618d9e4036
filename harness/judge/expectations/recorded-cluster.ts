// Builds the model's input from the record of a scenario.
import { hostsWithRole } from '../../domain/description.ts';
import { type SnapshotWithDesign, type EtcdMember, valueIfRead, isBroken } from '../../domain/snapshot.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { eventsOfType, type InjectedFault } from '../scenario-view.ts';
import { controlPlaneUnderEffects } from '../../model/impact.ts';
import type { EtcdQuorumState } from '../../model/quorum.ts';

/**
 * Returns the cluster with etcd's members as they were before the first fault. Members in the description count as healthy, because the
 * steady state has verified them. Only the snapshot shows votes and additional members.
 */
export function recordedCluster({
  run: { topology: design },
  events,
}: Pick<ScenarioRecord, 'run' | 'events'>): SnapshotWithDesign {
  const hosts = hostsWithRole(design, 'etcd').map(({ name }) => name);
  const members = valueIfRead(eventsOfType(events, 'snapshot')[0]?.snapshot.etcd) ?? [];
  const own = hosts.map((host) => {
    const here = members.filter((member) => member.host === host);
    return here.find(({ health }) => health === 'healthy') ?? here[0];
  });
  if (hosts.length === 0 || own.includes(undefined)) return { design };
  const etcd = members.map((member): EtcdMember => {
    const isWorking = own.includes(member) || !isBroken(member.health);
    return { ...member, unreached: [], health: isWorking ? 'healthy' : member.health };
  });
  return { design, etcd };
}

/** Returns the state of etcd's quorum while the given faults are active. */
export function recordedQuorum(record: ScenarioRecord, faults: readonly InjectedFault[]): EtcdQuorumState {
  return controlPlaneUnderEffects(
    recordedCluster(record),
    faults.flatMap(({ effect }) => effect ?? []),
  ).quorum;
}
