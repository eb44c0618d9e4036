// Finds the hosts on which pods and leaders ran at a given time of a record.
import type { ComponentPlacement } from '../../../domain/snapshot.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { eventsOfType } from '../../timeline/scenario-view.ts';
import { sortedByTime } from '../../timeline/streaks.ts';
import { LEADER_ELECTED_PROGRAMS } from '../../../model/present-damage.ts';

const LOGAPI_POD_PATTERN = /^default\/logapi-/;
const DNS_POD_PATTERN = /^kube-system\/(kube-dns|(rke2-)?coredns)-(?!.*autoscaler)/;

/** Returns the nodes of the logapi pods, the DNS_POD_PATTERN pods and the lease holders. A field is undefined if the record does not show it. */
export function placementAt({ events }: ScenarioRecord, atMs: number): ComponentPlacement {
  const states = sortedByTime(eventsOfType(events, 'pod')).filter((one) => one.atMs <= atMs);
  const serving = [...new Map(states.map((state) => [state.pod, state])).values()].filter(
    ({ ready, deleted }) => ready && !deleted,
  );
  const nodesOf = (name: RegExp): readonly string[] | undefined => {
    const nodes = serving.flatMap(({ pod, node }) => (name.test(pod) && node) || []);
    return nodes.length === 0 ? undefined : [...new Set(nodes)].toSorted();
  };
  const leases = sortedByTime(eventsOfType(events, 'lease')).filter((one) => one.atMs <= atMs);
  const leaders = LEADER_ELECTED_PROGRAMS.flatMap(
    (name) => leases.findLast(({ lease }) => lease === name)?.holder ?? [],
  );
  return {
    logapi: nodesOf(LOGAPI_POD_PATTERN),
    dns: nodesOf(DNS_POD_PATTERN),
    leaders: leaders.length === LEADER_ELECTED_PROGRAMS.length ? leaders : undefined,
  };
}

/** Returns the host of the etcd leader, according to the latest report of any member. */
export function etcdLeaderAt({ events }: ScenarioRecord, atMs: number): string | undefined {
  const members = sortedByTime(eventsOfType(events, 'etcd.member')).filter((one) => one.atMs <= atMs);
  return members.findLast(({ memberId }) => memberId === members.at(-1)?.leaderId)?.host;
}
