// Finds the Services that the loss of nodes leaves without an endpoint, or without an external address.
import { namespaceOf, type ServiceFacts } from '../../domain/workloads/pods.ts';
import { groupNameOf, type OwnedPodFacts, type PodExposure } from './exposure.ts';

export interface EmptiedService {
  readonly name: string;
  /** The pods behind its endpoints. Empty if the endpoints are programs on the nodes themselves. */
  readonly pods: readonly OwnedPodFacts[];
  /** Whether the application could point the Service at another of its pods, as a database does with a new primary. */
  readonly mayFailOver: boolean;
}

/**
 * A Service that addresses one member of a group, such as "cache/redis-announce-0", is left out while another member's Service keeps its
 * endpoint. So is the Service of a Job.
 */
export function servicesWithoutEndpoints(
  services: readonly ServiceFacts[],
  exposure: PodExposure,
): readonly EmptiedService[] {
  if (services.length === 0) return [];
  const byName = new Map<string | undefined, OwnedPodFacts>();
  for (const workload of exposure.pods.workloads)
    for (const pod of workload.pods)
      byName.set(`${namespaceOf(workload.name)}/${pod.name}`, { pod, workload });
  const { failing, down } = exposure.nodes;
  const states = services.map(({ name, endpoints, namesPod }) => {
    const all = endpoints.map(({ node = '', pod }) => {
      const owned = byName.get(pod);
      return owned
        ? { owned, isHit: exposure.isHit(owned.pod), isLeft: exposure.isLeft(owned.pod) }
        : { owned, isHit: failing.has(node), isLeft: !failing.has(node) && !down.has(node) };
    });
    // A dual-stack Service lists each pod twice.
    const pods = [...new Set(all.flatMap(({ owned }) => owned ?? []))];
    const mayFailOver = !namesPod && pods.some(({ workload }) => workload.pods.some(exposure.isLeft));
    return {
      name,
      pods,
      mayFailOver,
      isHit: all.some(({ isHit }) => isHit),
      isLeft: all.some(({ isLeft }) => isLeft),
    };
  });
  const memberKey = ({ name, pods }: EmptiedService): string =>
    [name, ...pods.map(({ workload }) => workload.name)].map(groupNameOf).join(' ');
  const served = Map.groupBy(
    states.filter(({ isLeft, pods }) => isLeft && pods.length === 1),
    memberKey,
  );
  return states.filter(
    (one) => one.isHit && !one.isLeft && !served.has(memberKey(one)) && one.pods[0]?.workload.kind !== 'Job',
  );
}

export function servicesWithoutAddress(
  services: readonly ServiceFacts[],
  exposure: PodExposure,
): readonly ServiceFacts[] {
  return services.filter(({ exposedBy = [] }) => exposure.losesAll(exposedBy));
}
