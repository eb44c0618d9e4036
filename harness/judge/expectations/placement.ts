// Finds the hosts on which pods and leaders ran at a given time of a record.
import type { Placement } from '../../domain/snapshot.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { eventsOfType } from '../scenario-view.ts';
import { inOrder } from '../timelines/series.ts';
import { CONTROLLERS } from '../../model/present-damage.ts';

const LOGAPI = /^default\/logapi-/;
const DNS = /^kube-system\/(kube-dns|(rke2-)?coredns)-(?!.*autoscaler)/;

/** Returns the nodes of the logapi pods, the DNS pods and the lease holders. A field is undefined if the record does not show it. */
export function placementAt({ events }: ScenarioRecord, atMs: number): Placement {
  const states = inOrder(eventsOfType(events, 'pod')).filter((one) => one.atMs <= atMs);
  const serving = [...new Map(states.map((state) => [state.pod, state])).values()].filter(
    ({ ready, deleted }) => ready && !deleted,
  );
  const nodesOf = (name: RegExp): readonly string[] | undefined => {
    const nodes = serving.flatMap(({ pod, node }) => (name.test(pod) && node) || []);
    return nodes.length === 0 ? undefined : [...new Set(nodes)].toSorted();
  };
  const leases = inOrder(eventsOfType(events, 'lease')).filter((one) => one.atMs <= atMs);
  const leaders = CONTROLLERS.flatMap((name) => leases.findLast(({ lease }) => lease === name)?.holder ?? []);
  return {
    logapi: nodesOf(LOGAPI),
    dns: nodesOf(DNS),
    leaders: leaders.length === CONTROLLERS.length ? leaders : undefined,
  };
}

/** Returns the host of the etcd leader, according to the latest report of any member. */
export function etcdLeaderAt({ events }: ScenarioRecord, atMs: number): string | undefined {
  const members = inOrder(eventsOfType(events, 'etcd.member')).filter((one) => one.atMs <= atMs);
  return members.findLast(({ memberId }) => memberId === members.at(-1)?.leaderId)?.host;
}
