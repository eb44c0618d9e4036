// A zone is a group of hosts that may fail together.
import type { HostPlan } from './description.ts';

export const ZONE_LABEL = 'topology.kubernetes.io/zone';

/** Maps each zone's target name, such as "zone:a", to the names of the hosts in that zone. */
export function hostsByZoneTarget({
  hosts,
}: {
  readonly hosts: readonly Pick<HostPlan, 'name' | 'zone'>[];
}): ReadonlyMap<`zone:${string}`, readonly string[]> {
  const zones = Map.groupBy(
    hosts.filter(({ zone }) => zone !== undefined),
    ({ zone = '' }) => zone,
  );
  return new Map([...zones].map(([zone, members]) => [`zone:${zone}`, members.map(({ name }) => name)]));
}

export function isZoneTarget(text: string): text is `zone:${string}` {
  return text.startsWith('zone:');
}
